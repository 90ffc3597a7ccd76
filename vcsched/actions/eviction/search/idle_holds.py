"""Lets `reclaim` take nodes that are merely held for other jobs, before it evicts running pods.

`allocate` holds nodes for jobs that wait for terminating pods or for replacement pods. Such a hold counts against its
queue's share, but ending it destroys no work. Two kinds of job can lose their holds: jobs that borrow, and jobs that
have crashed on the nodes that were freed for them.
"""

from typing import TYPE_CHECKING

from vcsched.actions.eviction.victims.candidates import is_critical
from vcsched.actions.eviction.victims.shares import share_lets_go
from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.columns.journal import EVICT
from vcsched.framework.statement import is_undone_at_close, undo
from vcsched.model import readiness

if TYPE_CHECKING:
    from vcsched.columns.journal import Op
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class IdleHolds:
    """The nodes that earlier actions of this session hold for jobs that are not running.

    The holds are read from the session's journal, and only when a job is about to evict.
    """

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self._earlier = len(ssn.journal)
        self._holds: dict[Job, list[Op]] | None = None

    def give_way(self, job: Job, statement: Statement) -> bool:
        """Try to end the holds of other jobs, in place of the evictions that `job` has planned in `statement`.

        Holds are ended for about as many pods as the statement has victims. If any hold was ended, the statement is
        undone, and the result is True: the caller must plan again. Otherwise the result is False.
        """
        ssn = self._ssn
        if self._holds is None:
            self._holds = _idle_holds(ssn.journal[: self._earlier])
        if not self._holds:
            return False
        reclaimer = next(op.task for op in statement.ops if op.kind != EVICT)
        plan, count = statement.plan(), len(self._holds)
        wanted = sum([op.kind == EVICT for op in plan])
        rows = set(ssn.search.openable(ssn.search.ask(reclaimer)).tolist())
        for holder, ops in reversed(list(self._holds.items())):
            usable = [op.task for op in ops if op.node.row in rows]
            if not usable or holder is job or _is_out_of_reach(holder, job):
                continue
            is_crashing = holder.has_crashed and holder.freed_until > ssn.steady and ssn.expects_pods(holder)
            if is_crashing or (holder.queue is not job.queue and share_lets_go(ssn, reclaimer, usable[0])):
                self._end(self._holds.pop(holder))
                if (wanted := wanted - len(usable)) <= 0:
                    break
        if len(self._holds) == count and statement.replay(plan):
            self._holds = {}  # a plugin refuses the replay, so no further plan is undone
        return len(self._holds) < count

    def _end(self, ops: list[Op]) -> None:
        for op in reversed(ops):
            undo(self._ssn, op)
            self._ssn.cluster_state.freed_log.rows.append(op.node.row)
        self._ssn.committed()


def _idle_holds(journal: list[Op]) -> dict[Job, list[Op]]:
    """Return the holds that `reclaim` may end: by job, the tentative placements in `journal` that will not be bound in
    this session.

    A job is left out if the held pods complete its running gang, if other pods were evicted for them, or if they are
    protected from eviction.
    """
    holds: dict[Job, list[Op]] = {}
    for op in journal:
        if op.kind != EVICT and op.task.job is not None and is_undone_at_close(op):
            holds.setdefault(op.task.job, []).append(op)
    return {job: ops for job, ops in holds.items() if _is_idle(job, ops) and all(_may_lose(op.task) for op in ops)}


def _is_idle(job: Job, ops: list[Op]) -> bool:
    """Return whether the nodes held for a job may be taken away. `ops` are the tentative placements that hold them.

    The job's queue must be reclaimable, and the held pods must not be needed to complete a running gang.
    """
    running = readiness.holding(job.counts) + readiness.waiting(job.counts) - len(ops)
    return job.queue is not None and job.queue.reclaimable and not 0 < running < job.min_available


def _is_out_of_reach(holder: Job, job: Job) -> bool:
    home = holder.queue
    return home is not None and home is not job.queue and not home.is_reclaimable_by(job.queue)


def _may_lose(task: Task) -> bool:
    is_unprotected = task.is_exposed or (task.preemptable and not is_critical(task))
    return is_unprotected and not (task.after_eviction or nominated_node_name(task))
