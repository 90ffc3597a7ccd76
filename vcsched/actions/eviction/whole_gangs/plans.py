"""Plans to evict for a gang, and what they cost."""

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.actions.eviction.search.cost import loss_of
from vcsched.actions.eviction.victims.gangs import count_partitions
from vcsched.columns.journal import EVICT
from vcsched.search.slots import slots_in

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Plan, Statement
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class Cost(NamedTuple):
    """The cost of a plan to evict for a gang. Costs are compared field by field, and the lowest wins."""

    priority: float  # the highest of a victim's job
    work: float  # that the victims lose
    gangs: int  # jobs that fall below their minimum
    stranded: int  # victims for which no node has free resources
    pods: int
    partitions: int  # segments and sub-groups that lose a pod


class GangPlan(NamedTuple):
    """Evictions and pipelined pods that have been tried in a dry run and then undone.

    The evictions come first in the plan, because a pod cannot be given devices that a victim still holds.
    """

    cost: Cost
    ops: Plan


def undo_into_plan(ssn: Session, statement: Statement) -> GangPlan:
    """Undo a statement of evictions and placements, and return its operations with their cost, as a plan that can be
    replayed.
    """
    victims = [op.task for op in statement.ops if op.kind == EVICT]
    jobs: dict[Job, bool] = {task.job: task.job.is_whole() for task in victims}
    without_node = stranded(ssn, victims)
    ops = tuple(sorted(statement.plan(), key=lambda op: op.kind != EVICT))  # the reprieve has mixed them
    broken = sum([job.is_whole() and not is_whole for job, is_whole in jobs.items()])
    return GangPlan(
        Cost(*loss_of(ssn, victims), broken, without_node, len(victims), count_partitions(ssn, victims)), ops
    )


def stranded(ssn: Session, victims: list[Task]) -> int:
    """Return an estimate of how many of these victims could not restart elsewhere, because no node has enough free
    resources.

    The estimate places the largest victims first.
    """
    table = ssn.node_table
    counts: Counter[Form] = Counter([task.form for task in victims])
    one_of = {task.form: task for task in victims}
    free, missing = table.future, 0
    for task in sorted(one_of.values(), key=_size, reverse=True):
        slots = slots_in(free[:, : table.n], task.request.as_pending().items)
        rows = ssn.search.openable(ssn.search.ask(task)) if slots.any() else np.zeros(0, dtype=np.int64)
        rows = rows[slots[rows] > 0]
        rows = rows[np.argsort(slots[rows], kind="stable")]
        placed = np.diff(np.minimum(np.cumsum(slots[rows]), counts[task.form]), prepend=0.0)
        missing += counts[task.form] - int(placed.sum())
        if len(rows):
            free = free.copy() if free is table.future else free
            for column, amount in task.request.as_pending().items:
                free[column, rows] -= amount * placed
    return missing


def _size(task: Task) -> list[tuple[int, float]]:
    request = task.request.without_types()
    return sorted([(column, amount) for column, amount in request.items if amount > 0], reverse=True)
