"""Applies the result of an eviction action for a job: commits the evictions and nominates the pipelined tasks."""

from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.actions.eviction.search.reprieve import reprieve_victims
from vcsched.columns.journal import EVICT, PIPELINE
from vcsched.model.object_faults import FAULTS

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job

BATCH: Final = 64
"""Evictions are committed once this many victims and pipelined tasks have been collected."""


class EvictionCommitter:
    """Commits or undoes the evictions that one action has planned for each job. Call `close` when the action ends.

    - `reprieves`: whether to spare the victims that turn out to be unnecessary.
    - `batches`: whether to commit the evictions of several jobs together. More victims can then be spared, because a
      large victim of a later job may free enough for the earlier jobs too.
    - `has_failed`: whether a batch had to be undone.
    - `nominates_all`: whether to nominate pods even if their job evicts nothing. Set this after ending the holds of
      other jobs, which would otherwise get the resources again in the next session.
    """

    def __init__(self, ssn: Session, action: str, *, reprieves: bool, batches: bool = False) -> None:
        self.has_failed = self.nominates_all = False
        self._batches = batches
        self._batch: list[tuple[Job, Statement]] = []
        self._ssn = ssn
        self._action = action
        self._needless: dict[Job, Statement] = {}
        self._reprieves = reprieves

    def settle(self, statement: Statement, job: Job, *, is_reprieved: bool = False) -> bool:
        """Keep a job's statement if the job can start with its pipelined tasks, and otherwise undo it. Return whether
        it is kept.

        `is_reprieved` says that unnecessary victims have already been spared.

        A statement without evictions is normally not committed, because `allocate` will place the job. It stays in
        effect until the action ends, so that no other job counts on the same nodes. But if uncommitted evictions for
        other jobs exist, the job may depend on them, and is committed with them.
        """
        ssn = self._ssn
        if not statement or not ssn.job_pipelined(job):
            statement.rollback()
            return False
        if self._reprieves and not is_reprieved and not reprieve_victims(ssn, statement, self._action):
            statement.rollback()
            return False
        if not (statement.has_evictions or self._batch or self.nominates_all) and ssn.eviction_policy.keeps_nominations:
            self._needless.setdefault(job, ssn.statement()).absorb(statement)
            return True
        if job in self._needless:  # of its earlier turns
            statement.absorb(self._needless.pop(job))
        self._batch.append((job, statement))
        if self._batches and sum([len(each.ops) for _, each in self._batch]) < BATCH:
            ssn.committed()  # the next jobs see the statement as committed
            freed = [op.node.row for op in statement.ops if op.kind == EVICT and op.node is not None]
            ssn.cluster_state.freed_log.rows.extend(freed)
        else:
            self._commit_batch()
        return True

    def _commit_batch(self) -> None:
        batch, self._batch = self._batch, []
        if len(batch) < 2:
            self._commit_each(batch)
            return
        ssn, joint = self._ssn, self._ssn.statement()
        origins = {op.task: statement for _, statement in batch for op in statement.ops}
        entitled = _evicting_in_turn(batch)
        for _, statement in batch:
            joint.absorb(statement)
        try:
            is_intact = reprieve_victims(ssn, joint, self._action, entitled)
        except FAULTS:
            is_intact = False  # a fault is reported if it recurs in a job's own turn
        if not is_intact:
            self.has_failed = True
            joint.rollback()
            return
        for op in joint.ops:
            origins[op.task].ops.append(op)
        self._commit_each(batch)

    def _commit_each(self, batch: list[tuple[Job, Statement]]) -> None:
        for job, statement in batch:
            with self._ssn.isolate(job):
                self.commit(statement, job, nominates=True)

    def commit(self, statement: Statement, job: Job, *, nominates: bool = False) -> None:
        """Commit a job's evictions, and nominate its pipelined tasks to their nodes.

        Even a task whose node was already free is nominated. If the job lost that node, it would not start, and the
        evictions would be wasted. If the statement evicts nothing, tasks are nominated only with `nominates`.
        """
        ssn, action = self._ssn, self._action
        if (nominates or statement.has_evictions) and ssn.eviction_policy.keeps_nominations:
            for op in statement.ops:
                if op.kind == PIPELINE:
                    op.after_eviction = op.task.after_eviction = True
        gangs = {op.task.job_key for op in statement.ops if op.kind == EVICT and op.reason != action}
        for _ in gangs:
            ssn.metrics.gang_evicted(action)
        if statement.has_evictions:
            ssn.metrics.eviction_committed(action)
        job.nominated_until = inf
        statement.beneficiary = job.key
        statement.commit()

    def close(self) -> None:
        """Commit the last batch, and release the nodes that jobs held without evicting."""
        self._commit_batch()
        for statement in self._needless.values():
            statement.rollback()


def _evicting_in_turn(batch: list[tuple[Job, Statement]]) -> set[Job]:
    """Return the jobs of a batch whose own queue has lost pods to an earlier job of that batch.

    Such a job may have been allowed to reclaim only because of that loss. If the earlier job's victims are spared, the
    share of its queue must be checked again.
    """
    jobs: set[Job] = set()
    losers: set[str] = set()
    for job, statement in batch:
        if job.queue_name in losers:
            jobs.add(job)
        losers |= {op.task.job.queue_name for op in statement.ops} - {job.queue_name}
    return jobs
