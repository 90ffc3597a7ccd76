"""allocate: give nodes to pending tasks. A gang gets all the nodes that it needs, or none (spec 04 §4).

Jobs with nominated nodes are tried first. A partially bound gang is tried before jobs of equal or lower priority. After
that, the action repeatedly picks the next queue and tries one job of that queue. A try has three outcomes:

- The job reaches its minimum. The placement is committed, and the job gets another try for each further task.
- The gang fits only on resources that are being released. The gang stays pipelined until the session ends.
- The job does not fit. The job is blocked until one of its retry conditions is met.
"""

from collections import deque
from functools import cmp_to_key
from typing import TYPE_CHECKING, ClassVar

from vcsched.actions._rotation import QueueRotation
from vcsched.actions.placement.eligibility import is_due, may_be_placed
from vcsched.actions.placement.fit import takes
from vcsched.actions.placement.nominations import (
    has_nomination,
    place_on_nominated_nodes,
    show_leaving,
    withdraw_nominations,
)
from vcsched.actions.placement.placer import GangPlacer
from vcsched.actions.placement.reference import DomainTrials
from vcsched.cache.gangs.successors import Successors
from vcsched.framework import orders
from vcsched.model.hypernode import ROOT
from vcsched.model.status import PIPELINED

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

type Work = deque[Task]
"""The tasks of a job that are still to be placed, in task order."""


class Allocate:
    """The allocate action."""

    name: ClassVar = "allocate"

    def execute(self, ssn: Session) -> None:
        """Try the admitted jobs that are new, have changed, or whose retry condition is met."""
        show_leaving(ssn)
        if "enqueue" not in ssn.configuration.actions:
            for job in list(ssn.cluster_state.waiting_admission.values()):
                ssn.accounting.set_phase(job, "Inqueue")
        retry_candidates = ssn.blocked_jobs.retry_candidates(self.name)
        select = ssn.cluster.object_faults.select
        untried = select(retry_candidates.untried, lambda job: job.placeable and is_due(ssn, job))
        first = select(untried, lambda job: job.partially_bound or has_nomination(job)) + retry_candidates.partial_gangs
        work = {job: tasks for job in first if (tasks := self._begin(ssn, job))}
        self._ssn, self._placer, self._trials = ssn, GangPlacer(ssn), DomainTrials(ssn)
        place_on_nominated_nodes(ssn, work, _to_complete(ssn, work), lambda gang: self._could_be_whole(ssn, gang, work))
        done = set(first).difference(work)
        if partially_bound := _to_complete(ssn, work):
            self._complete(
                ssn,
                partially_bound,
                work,
                select(retry_candidates.jobs(), lambda job: job.placeable and is_due(ssn, job) and job not in done),
            )
        else:
            left = [job for job in untried if job not in done] if done else untried
            self._take_turns(ssn, QueueRotation(ssn, self._could_start, left, retry_candidates, done), work)
        for job in first:
            if job.pending:
                with ssn.guard(job):
                    withdraw_nominations(ssn, job)
            if job.counts[PIPELINED] and ssn.eviction_policy.keeps_nominations:
                ssn.blocked_jobs.lift(job)  # its further pods have failed, but each session must hold these nodes

    def _complete(self, ssn: Session, partially_bound: list[Job], work: dict[Job, Work], jobs: list[Job]) -> None:
        """Try to place the `partially_bound` gangs, and the other pending `jobs` around them.

        Each gang is tried before all jobs of equal or lower priority, even if the gang's queue has used up its share.
        `work` has each job's tasks that are still to be placed.
        """
        left = dict.fromkeys(jobs)
        for gang in partially_bound:
            ahead = [job for job in left if job.priority > gang.precedence()]
            if ahead and not self._could_be_whole(ssn, gang, work):
                continue  # a gang that cannot be completed does not change the order
            self._take_turns(ssn, QueueRotation(ssn, self._could_start, ahead), work)
            for job in ahead:
                del left[job]
            more = False
            with ssn.guard(gang, self.name):
                more = self._place(ssn, gang, work[gang])
                if ssn.part(Successors).are_guessed(gang):
                    _hold_what_fits(ssn, gang)
            if not more:
                left.pop(gang, None)
        self._take_turns(ssn, QueueRotation(ssn, self._could_start, list(left)), work)

    def _take_turns(self, ssn: Session, turns: QueueRotation, work: dict[Job, Work]) -> None:
        """Try to place each job that the rotation `turns` yields. Block the jobs of overused queues instead."""
        while (queue := turns.next_queue()) is not None:
            chosen = turns.next_job(queue)
            if chosen is None:
                continue
            more = is_overused = False
            with ssn.guard(chosen, self.name):
                is_overused = ssn.overused(queue)
                if is_overused:
                    self._overused(ssn, queue, chosen, turns)
                elif tasks := work.get(chosen) or self._begin(ssn, chosen):
                    work[chosen] = tasks
                    before = len(chosen.pending)
                    more = self._place(ssn, chosen, tasks)
                    if len(chosen.pending) < before and ssn.job_ready(chosen):
                        turns.served(queue)
            if not is_overused:
                turns.again(queue, chosen if more else None)

    def _place(self, ssn: Session, job: Job, tasks: Work) -> bool:
        """Place a job's minimum or, if the job already has that, one more task or sub-group.

        Return True if the job has started and has more tasks, so that it should be tried again. A job that does not fit
        is blocked.
        """
        statement = self._run(job, tasks)
        if statement is None:
            ssn.block(job, self.name)
        elif ssn.job_ready(job):
            if statement or tasks:
                ssn.blocked_jobs.lift(job)
            else:
                ssn.block(job, self.name)
            statement.commit()
            self._trials.keep(job)
            return bool(tasks)
        # Otherwise the job is only pipelined: its statement stays open until the session ends
        return False

    def _run(self, job: Job, tasks: Work) -> Statement | None:
        ssn = self._ssn
        if ssn.topology.is_searched_as_in_volcano(job):
            return self._trials.run(job, tasks)
        statement, reasons = self._placer.place(job, tasks, ssn.nodes_of(ROOT))
        reasons.record(ssn, job)
        ssn.topology.locate(job)
        return statement

    def _could_be_whole(self, ssn: Session, gang: Job, work: dict[Job, Work]) -> bool:
        """Return whether a partially bound gang could reach its minimum right now. This is a dry run."""
        is_whole = False
        with ssn.guard(gang, self.name):
            statement = self._run(gang, work[gang])
            if statement is not None:
                is_whole = ssn.job_ready(gang) or ssn.expects_pods(gang)
                statement.rollback()
            work[gang] = self._begin(ssn, gang)
        return is_whole and bool(work[gang])

    def _could_start(self, job: Job) -> bool:
        """Return whether a job could be placed now, or once terminating pods are gone. This is a dry run."""
        ssn, statement = self._ssn, None
        with ssn.guard(job, self.name):
            if (tasks := self._begin(ssn, job)) and (statement := self._run(job, tasks)) is not None:
                statement.rollback()
        return statement is not None

    def _begin(self, ssn: Session, job: Job) -> Work:
        """Clear a job's old reasons for waiting, and return the tasks to place.

        If the job may not be placed, block the job and return no tasks.
        """
        job.forget_reasons()
        with ssn.guard(job, self.name):
            if may_be_placed(ssn, job):
                return self._tasks(ssn, job)
            ssn.block(job, self.name)
        return deque()

    def _tasks(self, ssn: Session, job: Job) -> Work:
        """Return the job's pending tasks that request resources and have no gate, in task order."""
        waiting = [task for task in job.pending.values() if not (task.best_effort or task.has_foreign_gate)]
        return deque(orders.placement_order(ssn, job, waiting))

    def _overused(self, ssn: Session, queue: Queue, job: Job | None, turns: QueueRotation) -> None:
        """Block `job` and the remaining jobs of an overused queue, and record the reason."""
        hint = ssn.overused.hint(queue)
        while job is not None:
            ssn.retry_on_hint(job, hint)
            ssn.block(job, self.name)
            ssn.refusals.by_overuse(job)
            job = turns.next_job(queue)


def _hold_what_fits(ssn: Session, gang: Job) -> None:
    """Hold nodes for a gang that `allocate` has refused, by pipelining each pod on the node that it had found.

    This is for a gang that has lost pods, when the scheduler can only guess what their replacements will request. If it
    mistakes a lost launcher for one more worker, the gang seems not to fit. Without this hold, other jobs would take
    the nodes that the real replacements need.
    """
    statement = ssn.statement()  # stays open until the session ends
    for task in list(gang.pending.values()):
        node = task.attempt.node if task.attempt is not None else None
        if node is not None and takes(ssn, ssn.search.ask(task), node):
            statement.pipeline(task, node)


def _to_complete(ssn: Session, work: dict[Job, Work]) -> list[Job]:
    """Return the partially bound gangs in `work`, in the order in which to complete them: by `Job.precedence`, and then
    job order.

    These gangs get special treatment because the resources that they hold are wasted until they are complete.
    """
    partially_bound = [job for job in work if job.partially_bound and not ssn.compat.loss_starts_anew]

    def compare(a: Job, b: Job) -> int:
        is_first = ssn.job_less(a, b) if a.precedence() == b.precedence() else a.precedence() > b.precedence()
        return -1 if is_first else 1

    return sorted(partially_bound, key=cmp_to_key(compare))
