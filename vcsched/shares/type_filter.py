"""Enforces the limits that queues have on GPU types, by refusing jobs at admission and filtering nodes."""

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.framework.plugin import UNSCHEDULABLE
from vcsched.queues.demand import by_column, request_of, stand_in
from vcsched.resources.gpu_types.scopes import TypeRules
from vcsched.shares.reach import filters_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.columns.table import FloatArray
    from vcsched.conf.configuration import Configuration
    from vcsched.framework.plugin import Ask, Nodes, Plugin
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.queues.limits import Limits

OVER_TYPE_LIMIT: Final = "node(s) with {name}, of which the queue may take no more"
OVER_NARROW_LIMIT: Final = "node(s) with {name}, of which its user may take no more"


def type_rules(configuration: Configuration, limits: Limits) -> TypeRules:
    """Return the settings of a configuration that decide which GPU types a pod can use."""
    filters, is_on = filters_of(configuration), not configuration.compatibility.shares_count_all
    return TypeRules(is_on, filters.taints, filters.affinity, limits.are_enforced, limits.is_hierarchical)


def unlimited_types(ssn: Session) -> list[int]:
    """Return the columns of the GPU types that no queue names in its capability or guarantee."""
    typed, table = ssn.type_columns.typed, ssn.queue_table
    if not typed:
        return []
    is_named = (np.isfinite(ssn.limits.stated) | (table.guarantee[:, : table.n] > 0))[:, table.alive[: table.n]]
    return [column for column in typed if not is_named[column].any()]


def choices(ssn: Session, task: Task) -> dict[int, float]:
    """Return the GPU types that a pending pod could get, depending on which node is chosen for it.

    The result maps each type's column to the amount that the pod would take. It is empty if the pod has a node already,
    or accepts only one type.
    """
    request, names, columns = task.request, ssn.space.names, ssn.type_columns
    if request.types is None or task.node is not None:
        return {}
    undecided = [column for column in sorted(request.types.scope) if names[column] not in request.types.amounts]
    return {column: request.get(names[columns.base_of(column)]) for column in undecided}


def refuse_types(
    plugin: Plugin,
    ssn: Session,
    reason: str,
    refused: Callable[[Ask], tuple[str, ...]],
    applies: Callable[[Ask], bool] | None = None,
) -> None:
    """Register a filter that keeps a pod off the nodes that have certain GPU types.

    `refused(ask)` returns the resource names of these types. `reason` is the message for a refused node, with `{name}`
    in place of the type.
    """

    def refuse(ask: Ask, nodes: Nodes, verdict: Any) -> None:
        for name in refused(ask):
            verdict.fail(nodes.alloc[name] > 0, reason.format(name=name), UNSCHEDULABLE)

    ssn.predicate.add(plugin, vector=refuse, reads="job", applies=applies, version=refused)
    ssn.refusals.node_limits.append(refuse)
    ssn.limited_by_node.add(plugin, lambda task: bool(refused(ssn.search.ask(task))))


def has_types(ask: Ask) -> bool:
    """Return whether a pod requests GPUs that have types."""
    return ask.task.request.types is not None


class TypeFilter:
    """Enforces the limits on GPU types for `proportion` and `capacity`, at admission and as a node filter."""

    _ssn: Session
    _limited: set[int]
    _limits: FloatArray
    _allows: Callable[[Queue, Task], bool]

    def register(self, plugin: Plugin, ssn: Session, limits: FloatArray, allows: Callable[[Queue, Task], bool]) -> None:
        """Add the filter to a session, if some GPU type is limited.

        `limits` are by resource and queue row. `allows(queue, task)` is the plugin's check of whether a queue may take
        a task.
        """
        self._ssn, self._limits, self._allows = ssn, limits, allows
        self._limited = ssn.type_columns.typed.keys() - unlimited_types(ssn)
        if self._limited:
            refuse_types(plugin, ssn, OVER_TYPE_LIMIT, self.refused, has_types)

    def admits(self, job: Job) -> bool:
        """Return whether a job may be admitted as far as limits on GPU types are concerned, and record why if not.

        A job is refused if its minimum would exceed such a limit even with nothing else running.
        """
        ssn = self._ssn
        if not self._limited or not job.min_types:
            return True
        if ssn.limits.could_ever_hold(job, by_column(ssn.space, job.min_types)):
            return True
        ssn.refusals.record(job, ssn.diagnoser.over_capabilities(job)[0])
        ssn.retry_on_hint(job, ssn.blocked_jobs.later_if_changed())  # a new node may give it another type
        return False

    def refused(self, ask: Ask) -> tuple[str, ...]:
        """Return the GPU types that a pod may not take now because of its queue's limits.

        In a dry run that assumes other pods have ended, only the gang's own usage counts against the limit.
        """
        ssn, task, types = self._ssn, ask.task, ask.task.request.types
        if types is None or ask.queue is None or ask.job is None or task.node is not None:
            return ()
        names, undecided, found = ssn.space.names, choices(ssn, task), []
        for column in sorted(self._limited):
            amount = task.request.get(names[ssn.type_columns.base_of(column)])
            if not amount or not (column in undecided or self._limits[column, ask.queue.row] <= 0):
                continue
            if ssn.open_dry_runs:
                held = ssn.job_table.cells.charged[column][ask.job.row]
                is_allowed = bool(held + amount <= self._limits[column, ask.queue.row])
            else:
                probe = self._probe(task, column, amount)
                is_allowed = self._allows(ask.queue, probe) and ssn.reservations.leave_room_for(ask.queue, probe)
            if not is_allowed:
                found.append(names[column])
        return tuple(found)

    def _probe(self, task: Task, column: int, amount: float) -> Task:
        """Return a copy of `task` that requests only `amount` of the GPU type in `column`, for a check of queue limits.

        The copy keeps the task's nominated node only if that node has this GPU type.
        """
        probe, node = stand_in(task, request_of({column: amount})), self._ssn.nodes.get(nominated_node_name(task))
        if node is None or not self._ssn.node_table.alloc[column, node.row]:
            probe.marked, probe.nominated = None, ""
        return probe
