"""Trials on a drained cluster: would the filters and queue limits accept a gang after running pods have ended?

A trial removes pods from the cluster state itself, as the dry run of an eviction does, so every plugin judges the real
situation. All of it is undone before the session goes on.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.columns.journal import EVICT, Op
from vcsched.framework.statement import Statement
from vcsched.model.lengths import never_ends
from vcsched.model.status import ALLOCATED, BINDING, BOUND, PIPELINED, RELEASING, RUNNING
from vcsched.model.task import Request
from vcsched.placement.fit import has_room

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

_CHARGED = frozenset({ALLOCATED, BINDING, BOUND, PIPELINED, RUNNING})  # also where the pod's node has been deleted


class Trial:
    """Tentative removals and placements of pods. The caller must call `close`, which undoes them all."""

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self._statement = Statement(ssn, is_trial=True)
        self._journal_length = len(ssn.journal)
        self._was_quiet = ssn.accounting.quiet
        ssn.accounting.quiet = True  # no job changes for good, so no status has to be computed again

    def remove(self, task: Task) -> None:
        """Treat a pod as ended: filters no longer see it, and its queue is no longer charged for it."""
        if task.job is not None and task.job.attached and task.status != RELEASING:
            self._statement.evict(task, "")
        if not task.hidden:  # ledgers do not track this pod, or one of them protects it from a real eviction
            self._statement.ops.append(Op(EVICT, task, task.node))
            self._ssn.accounting.place(task, RELEASING, task.node, hidden=True)

    def fits(self, task: Task, node: Node) -> bool:
        """Return whether the node has the resources for a pending task and all filters accept it there."""
        search = self._ssn.search
        return has_room(self._ssn, task, node) and not search.reasons_at(search.ask(task), node.row, room=False)

    def place(self, task: Task, node: Node) -> bool:
        """Put a pending task on a node, where filters see it from now on. Returns False if a ledger refuses."""
        return not self._statement.pipeline(task, node)

    def mark(self) -> int:
        """Return a position for `rollback`."""
        return self._statement.mark()

    def rollback(self, mark: int) -> None:
        """Undo everything after the mark. Pods keep the record of their last real attempt, which autoscalers read."""
        attempts = [(op.task, op.task.attempt) for op in self._statement.ops[mark:]]
        self._statement.rollback(mark)
        for task, attempt in attempts:
            task.attempt = attempt

    def close(self) -> None:
        """Undo the whole trial."""
        try:
            self.rollback(0)
            del self._ssn.journal[self._journal_length :]
        finally:
            self._ssn.accounting.quiet = self._was_quiet


def total_request(tasks: Sequence[Task]) -> dict[int, float]:
    """Return the sum of the tasks' requests, by resource column."""
    total: dict[int, float] = {}
    for task in tasks:
        for column, amount in task.request.items:
            total[column] = total.get(column, 0.0) + amount
    return total


def queue_would_allow(ssn: Session, queue: Queue, tasks: Sequence[Task]) -> bool:
    """Return whether the queue's limits would allow these pending tasks of one gang after the pods of other jobs have
    ended. Pods that never end stay charged."""
    total, capability = total_request(tasks), ssn.queue_table.cells.capability
    probe, request = tasks[0], Request(tuple(total.items()), {}, False, 0.0, 0.0)
    if ssn.limited and any(amount > capability[column][queue.row] for column, amount in total.items()):
        # Over the capability, draining cannot help. Whether it is enforced is for the plugins to say.
        return _allows(ssn, queue, probe, request)
    trial = Trial(ssn)
    try:
        drained: set[Queue] = set()
        sources = [queue]
        while sources:
            for source in sources:
                drained.add(source)
                for job in source.jobs.values():
                    if job is probe.job or job.is_all_pending():
                        continue
                    if _allows(ssn, queue, probe, request):
                        return True
                    for task in job.tasks.values():
                        if task.status in _CHARGED and not never_ends(task, ssn.now):
                            trial.remove(task)
            sources = [other for other in _limiting_queues(ssn, queue, probe, request) if other not in drained]
        return _allows(ssn, queue, probe, request)
    finally:
        trial.close()


def _allows(ssn: Session, queue: Queue, probe: Task, request: Request) -> bool:
    """Return whether the queue could hold the task `probe` if it had this request."""
    own, probe.request = probe.request, request
    try:
        return ssn.allocatable(queue, probe)
    finally:
        probe.request = own


def _limiting_queues(ssn: Session, queue: Queue, probe: Task, request: Request) -> list[Queue]:
    """Return the queues whose pods count against a limit that refuses this request, such as that of a parent queue."""
    own, probe.request = probe.request, request
    try:
        return list({other: None for limit in ssn.reclaimable.limits(queue, probe) for other in limit.queues})
    finally:
        probe.request = own
