"""Dry runs that remove some pods and place others, to see what the filters and queue limits would then accept.

The class `DryRun` changes the cluster state itself, so every plugin sees the situation as it would be. All of it is
undone before the session goes on. It has nothing to do with the trials of `plan` and `when`, which run in a forked
process.
"""

from collections import deque
from typing import TYPE_CHECKING

from vcsched.actions.placement.fit import WithoutLeaving, blockers, takes
from vcsched.actions.placement.placer import GangPlacer
from vcsched.actions.placement.pod_run import AFTER_EVICTIONS
from vcsched.actions.placement.reasons import Reasons
from vcsched.columns.journal import EVICT, Op
from vcsched.model.status import RELEASING

if TYPE_CHECKING:
    from vcsched.columns.node_set import NodeSet
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class DryRun:
    """A dry run of removals and placements of pods. The caller must call `close`, which undoes them all.

    Set `is_complete` if the dry run removes every pod that is expected to end. Only then are the guarantees of queues
    enforced in it.
    """

    def __init__(self, ssn: Session, *, is_complete: bool = False) -> None:
        self._ssn, self._outer_dry_runs = ssn, ssn.open_dry_runs
        self._statement = ssn.dry_run()
        self._journal_length = len(ssn.journal)
        self._was_quiet = ssn.accounting.quiet
        ssn.accounting.quiet = True  # no job changes for good, so no status has to be computed again
        ssn.open_dry_runs += not is_complete

    def remove(self, task: Task) -> None:
        """Treat a pod as ended: filters no longer see it, and its queue is no longer charged for it."""
        if task.job is not None and task.job.attached and task.status != RELEASING:
            self._statement.evict(task, "")
        if not task.hidden:  # ledgers do not track this pod, or one of them protects it from a real eviction
            self._statement.ops.append(Op(EVICT, task, task.node))
            self._ssn.accounting.place(task, RELEASING, task.node, hidden=True)

    def fits(self, task: Task, node: Node) -> bool:
        """Return whether a pending task fits a node once its terminating pods are gone."""
        return takes(self._ssn, self._ssn.search.ask(task), node)

    def blockers(self, task: Task, node: Node) -> list[Task]:
        """Return the pods on other nodes that keep a pending task off a node."""
        return blockers(self._ssn, self._ssn.search.ask(task), node)

    def place(self, task: Task, node: Node) -> bool:
        """Put a pending task on a node, where filters see it from now on. Returns False if a ledger refuses."""
        if not task.held:
            return not self._statement.pipeline(task, node)
        with WithoutLeaving(self._ssn, node):
            return not self._statement.pipeline(task, node)

    def start(self, task: Task, node: Node) -> bool:
        """Put a pending task on a node as `allocate` would now. Returns False if it does not fit."""
        choice = self._ssn.search.choice_at(self._ssn.search.ask(task), node.row)
        if choice is not None and choice.idle:
            return not self._statement.allocate(task, node)
        return self.fits(task, node) and self.place(task, node)

    def place_gang(self, job: Job, tasks: list[Task], nodes: NodeSet) -> list[tuple[Task, Node]]:
        """Place all these tasks of a job on `nodes` with the gang placer. Return (task, node) pairs, or [] on
        failure.
        """
        parts = GangPlacer(self._ssn, AFTER_EVICTIONS).parts
        statement = parts.place_pods(
            job, tasks[0].subjob or job.subjobs[job.key], deque(tasks), nodes, Reasons(), wanted=len(tasks)
        )
        if statement is None:
            return []
        places = [(op.task, op.node) for op in statement.ops]
        self._statement.absorb(statement)
        return places

    def mark(self) -> int:
        """Return a position for `rollback`."""
        return self._statement.mark()

    def rollback(self, mark: int) -> None:
        """Undo everything after the mark."""
        self._statement.rollback(mark)

    def close(self) -> None:
        """Undo all removals and placements of this dry run."""
        try:
            self.rollback(0)
            del self._ssn.journal[self._journal_length :]
        finally:
            self._ssn.accounting.quiet = self._was_quiet
            self._ssn.open_dry_runs = self._outer_dry_runs
