"""Trials: remove pods and place others tentatively, to see what the filters and queue limits would then accept.

A trial changes the cluster state itself, as the dry run of an eviction does, so every plugin judges the real situation.
All of it is undone before the session goes on.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.columns.journal import EVICT, Op
from vcsched.framework.statement import Statement
from vcsched.model.status import RELEASING
from vcsched.placement.fit import has_room

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.task import Task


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
