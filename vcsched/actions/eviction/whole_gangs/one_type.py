"""When pods are evicted for a gang, prefers a plan that puts the gang on a single GPU type, unless that plan has
costlier victims.
"""

from typing import TYPE_CHECKING

from vcsched.actions.eviction.search.cost import priorities_of
from vcsched.actions.eviction.whole_gangs.planner import GangPlanner
from vcsched.actions.eviction.whole_gangs.plans import undo_into_plan
from vcsched.actions.placement.one_type import single_types
from vcsched.columns.journal import EVICT
from vcsched.columns.node_set import ALL_NODES
from vcsched.queues.demand import total_of

if TYPE_CHECKING:
    from vcsched.actions.eviction.search.rules import VictimRules
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job


def prefer_one_type(rules: VictimRules, job: Job, statement: Statement) -> None:
    """If `statement` pipelines a gang on several GPU types, try to replace its operations with a plan for a single
    type.

    The victims of the new plan must not have a higher priority, or hold more GPUs, than those of the old plan.
    """
    ssn = rules.ssn
    if not (ssn.type_columns.typed and job.min_available > 1 and statement.has_evictions and ssn.job_pipelined(job)):
        return
    tasks = [op.task for op in statement.ops if op.kind != EVICT]
    uniform = single_types(ssn, job, tasks, ALL_NODES, ssn.node_table.alloc)
    if not uniform:
        return
    priority, gpus = _taken(ssn, statement)
    mixed, planner = undo_into_plan(ssn, statement), GangPlanner(rules)
    for nodes in uniform:
        other = planner.plan(job, tasks, set(), nodes)
        if other.has_evictions and (taken := _taken(ssn, other))[0] <= priority and taken[1] <= gpus:
            statement.absorb(other)
            return
        other.rollback()
    statement.replay(mixed.ops)


def _taken(ssn: Session, statement: Statement) -> tuple[float, float]:
    """Return the highest job priority among a statement's victims, and their GPUs."""
    victims = [op.task for op in statement.ops if op.kind == EVICT]
    total = total_of([task.request for task in victims])
    gpus = sum([total.get(base, 0.0) for base in ssn.type_columns.of_base], 0.0)
    return max([priorities_of(task)[0] for task in victims]), gpus
