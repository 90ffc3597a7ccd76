"""Lets an eviction action take nodes that are merely held for other jobs.

`allocate` holds nodes for jobs that wait for terminating pods or for replacement pods. Such a hold counts against its
queue's share, but ending it destroys no work. So a hold ends in place of an eviction, and when it alone keeps evictions
from helping. The action's `VictimRules` say whose holds may end.
"""

from contextlib import contextmanager
from typing import TYPE_CHECKING

from vcsched.actions.eviction.victims.candidates import is_critical
from vcsched.cache.writes.nominations import nominated_node_name
from vcsched.columns.journal import ALLOCATE, EVICT
from vcsched.framework.statement import Statement, is_undone_at_close
from vcsched.model import readiness
from vcsched.model.status import PIPELINED

if TYPE_CHECKING:
    from collections.abc import Iterator

    from vcsched.actions.eviction.search.rules import VictimRules
    from vcsched.columns.journal import Op
    from vcsched.framework.statement import Plan
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class IdleHolds:
    """The nodes that earlier actions of this session hold for jobs that are not running.

    The holds are read from the session's journal when they are first needed.
    """

    def __init__(self, rules: VictimRules) -> None:
        self._ssn, self._rules = rules.ssn, rules
        self._earlier = len(rules.ssn.journal)
        self._holds: dict[Job, list[Op]] | None = None
        self._lasting: list[Job] = []

    def give_way(self, job: Job, statement: Statement) -> bool:
        """Try to end the holds of other jobs, in place of the evictions that `job` has planned in `statement`.

        Holds are ended for about as many pods as the statement has victims. If any hold was ended, the statement is
        undone, and the result is True: the caller must plan again. Otherwise the result is False.
        """
        if not (holds := self._read()):
            return False
        task = next(op.task for op in statement.ops if op.kind != EVICT)
        plan, count = statement.plan(), len(holds)
        wanted = sum([op.kind == EVICT for op in plan])
        for holder, pods in self._yielding(task, list(holds)):
            self._release(self._lift(holder))
            if (wanted := wanted - pods) <= 0:
                break
        if len(holds) == count and statement.replay(plan):
            holds.clear()  # a plugin refuses the replay, so no further plan is undone
        return len(holds) < count

    def are_in_the_way(self, task: Task) -> bool:
        """Return whether the task could use idle resources that are held for a job which must give way to it."""
        return bool(self._read()) and any(self._yielding(task, self._lasting))

    @contextmanager
    def lifted(self, job: Job, task: Task) -> Iterator[None]:
        """Undo the holds that are in the way of a job's `task`, for one search.

        Afterwards each holder gets its nodes back, unless the job has got one of them.
        """
        plans = {holder: self._lift(holder) for holder, _ in self._yielding(task, self._lasting)}
        try:
            yield
        finally:
            taken = {each.node for each in job.tasks.values() if each.status == PIPELINED}
            for holder, plan in reversed(plans.items()):
                again = self._ssn.statement()
                if taken.isdisjoint([op.node for op in plan]) and not again.replay(plan):
                    self._read()[holder] = again.ops
                else:
                    self._release(plan)

    def _read(self) -> dict[Job, list[Op]]:
        if self._holds is None:
            self._holds = _idle_holds(self._ssn.journal[: self._earlier])
            # Any other holder waits only for the nodes that it holds, and so would a job that took them.
            self._lasting = [job for job, ops in self._holds.items() if any(op.kind == ALLOCATE for op in ops)]
        return self._holds

    def _yielding(self, task: Task, holders: list[Job]) -> Iterator[tuple[Job, int]]:
        """Yield the `holders` that must give way to a task, the last first, with their pods on nodes that suit it.

        Each is judged when it is reached, so the holds that have ended meanwhile are taken into account.
        """
        ssn, holds, rows = self._ssn, self._read(), None
        for holder in reversed(holders):
            if holder in holds and holder is not task.job:
                rows = set(ssn.search.openable(ssn.search.ask(task)).tolist()) if rows is None else rows
                usable = [op.task for op in holds[holder] if op.node.row in rows]
                if usable and self._rules.may_end_hold(task, usable[0]):
                    yield holder, len(usable)

    def _lift(self, holder: Job) -> Plan:
        statement = Statement(self._ssn, is_dry_run=True)
        statement.ops = self._read().pop(holder)
        return statement.plan()

    def _release(self, plan: Plan) -> None:
        self._ssn.cluster_state.freed_log.rows.extend([op.node.row for op in plan if op.node is not None])
        self._ssn.committed()


def _idle_holds(journal: list[Op]) -> dict[Job, list[Op]]:
    """Return the holds that may end: by job, the tentative placements in `journal` that this session will not bind.

    A job is left out if the held pods complete its running gang, if other pods were evicted for them, or if they are
    protected from eviction.
    """
    holds: dict[Job, list[Op]] = {}
    for op in journal:
        if op.kind != EVICT and op.task.job is not None and is_undone_at_close(op):
            holds.setdefault(op.task.job, []).append(op)
    return {job: ops for job, ops in holds.items() if _is_idle(job, ops) and all(_may_lose(op.task) for op in ops)}


def _is_idle(job: Job, ops: list[Op]) -> bool:
    """Return whether a job's tentative placements `ops` are not needed to complete a running gang."""
    running = readiness.holding(job.counts) + readiness.waiting(job.counts) - len(ops)
    return not 0 < running < job.min_available


def _may_lose(task: Task) -> bool:
    is_unprotected = task.is_exposed or (task.preemptable and not is_critical(task))
    return is_unprotected and not (task.after_eviction or nominated_node_name(task))
