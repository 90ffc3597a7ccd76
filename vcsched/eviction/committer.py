"""The result of an eviction action for a job: evictions are committed, and pipelined tasks are nominated."""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.columns.journal import EVICT, PIPELINE
from vcsched.eviction.give_back import give_back_needless

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job


class EvictionCommitter:
    """Commits or undoes what one action did for each job. Call `close` when the action ends."""

    def __init__(self, ssn: Session, action: str, *, reprieves: bool) -> None:
        self._ssn = ssn
        self._action = action
        self._needless: dict[Job, Statement] = {}
        self._reprieves = reprieves

    def settle(self, statement: Statement, job: Job, *, is_reprieved: bool = False) -> bool:
        """Keep the statement if the job can start with its pipelined tasks, else undo it. Returns whether it is kept.

        A job that needs no eviction is left to `allocate`. It holds its nodes until the action ends, so that no other
        job counts on them.
        """
        ssn = self._ssn
        if not statement or not ssn.job_pipelined(job):
            statement.rollback()
            return False
        if self._reprieves and not is_reprieved and not give_back_needless(ssn, statement, self._action):
            statement.rollback()
            return False
        if not statement.has_evictions and ssn.eviction_policy.keeps_nominations:
            self._needless.setdefault(job, ssn.statement()).absorb(statement)
            return True
        if job in self._needless:  # of its earlier turns
            statement.absorb(self._needless.pop(job))
        self.commit(statement, job)
        return True

    def commit(self, statement: Statement, job: Job) -> None:
        """Commit a job's statement. If it evicts, every pipelined task is nominated, also to a node that was free:
        without that node the job would not start, and the evictions would be unnecessary."""
        ssn, action = self._ssn, self._action
        if statement.has_evictions and ssn.eviction_policy.keeps_nominations:
            for op in statement.ops:
                if op.kind == PIPELINE:
                    op.after_eviction = op.task.after_eviction = True
        gangs = {op.task.job_key for op in statement.ops if op.kind == EVICT and op.reason != action}
        for _ in gangs:
            ssn.metrics.gang_evicted(action)
        if statement.has_evictions:
            ssn.metrics.eviction_committed(action)
        statement.beneficiary = job.key
        statement.commit()

    def close(self) -> None:
        """Release the nodes that jobs held without evicting."""
        for statement in self._needless.values():
            statement.rollback()
