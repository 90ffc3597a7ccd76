"""Finds broken gangs that should release their nodes, because some job could then start.

The job that starts is either a pending job, or a broken gang that restarts on other nodes. The gang placer checks each
option in a dry run, with all filters and queue limits.
"""

from collections import deque
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.actions.placement.dry_run import DryRun
from vcsched.actions.placement.placer import GangPlacer
from vcsched.actions.placement.pod_run import AFTER_EVICTIONS
from vcsched.cache.gangs.successors import Successors
from vcsched.framework.orders import by_queue, waiting_tasks
from vcsched.framework.search_budget import steps_taken
from vcsched.framework.signatures import job_signature
from vcsched.model.object_faults import FAULTS
from vcsched.model.status import PIPELINED
from vcsched.policies.node_health.stranded import StrandedPods
from vcsched.queues.demand import needs_of

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_STEPS_OF_A_JOB: Final = 4  # what a look at a candidate costs apart from its placements


class Release(NamedTuple):
    """A set of broken gangs to release, and the job that can then start.

    If `starter` is itself one of `gangs`, it restarts on other nodes.
    """

    gangs: list[Job]
    starter: Job


class ReleaseSearch:
    """One session's search for broken gangs whose release lets a job start.

    `survivors` maps each gang that may be released to its remaining pods, with the most important gang first.
    """

    def __init__(self, ssn: Session, survivors: dict[Job, list[Task]]) -> None:
        self._ssn, self._survivors = ssn, survivors
        self._refused: set[Hashable] = set()  # signatures of candidates

    def candidates(self) -> deque[Job]:
        """Return the jobs that a release might let start, in the order in which to try them.

        The broken gangs themselves come first. All other waiting jobs follow, in queue order and job order.
        """
        state = self._ssn.cluster_state
        queues, jobs = by_queue(self._ssn, (state.placeable | state.waiting_admission).values())
        found = deque(self._survivors)
        while queues:
            waiting = jobs[queues.pop().name]
            while waiting:
                if (job := waiting.pop()) not in self._survivors:
                    found.append(job)
        return found

    def find(self, candidates: deque[Job]) -> Release | None:
        """Return which broken gangs to release so that one of the `candidates` can start, or None.

        The jobs are popped from the left of `candidates`, until one would start or the session's search budget is used
        up. The next session can continue with the rest.
        """
        start = steps_taken(self._ssn)
        while candidates and self._ssn.search_budget.allows_more(steps_taken(self._ssn) - start):
            try:
                if candidates[0] in self._survivors:
                    found = self._for_broken(candidates.popleft())
                else:
                    found = self._for_waiting(candidates)
            except FAULTS as error:
                self._ssn.faults.caught(error, "no gang is released for the job that it fails for")
                continue
            if found is not None:
                return found
        return None

    def _for_broken(self, gang: Job) -> Release | None:
        """Return a `Release` that lets the broken `gang` run again, or None.

        The options are tried in this order:

        - Release `gang` itself, and restart it elsewhere.
        - Release other broken gangs, and complete `gang` on their nodes.
        - Release both `gang` and other broken gangs.
        """
        if not self._may_start(gang):
            return None
        others = [other for other in self._survivors if other is not gang]
        for gangs in [[gang], others, [gang, *others]] if others else [[gang]]:
            if (found := self._least(gang, gangs)) is not None:
                return found
        return None

    def _for_waiting(self, candidates: deque[Job]) -> Release | None:
        """Return a `Release` for the first pending job in `candidates` that could start if the broken gangs were gone,
        or None.

        The jobs that are tried are popped from the left of `candidates`. If the job that could start has no pods yet,
        it is admitted instead, and the result is None.
        """
        ssn, gangs = self._ssn, list(self._survivors)
        # The surviving pods are removed only once for all candidates.
        job, trial = candidates.popleft(), self._without(gangs)
        start = steps_taken(ssn)
        try:
            while not self._might_start(job):
                if not (candidates and ssn.search_budget.allows_more(steps_taken(ssn) - start)):
                    return None
                job = candidates.popleft()
        finally:
            trial.close()
        if job.placeable:
            return self._least(job, gangs)
        ssn.admit(job)  # its controller now creates the pods by which a later search judges it
        ssn.committed()
        candidates.clear()
        return None

    def _might_start(self, job: Job) -> bool:
        ssn = self._ssn
        ssn.search_budget.other_steps += _STEPS_OF_A_JOB
        if job in self._survivors or not job.attached or job.counts[PIPELINED]:
            return False
        if not job.placeable:
            return job.pending_phase and not job.tasks and self._fits_by_sums(job) and self._may_be_admitted(job)
        if not self._may_start(job) or (signature := job_signature(ssn, job)) in self._refused:
            return False
        self._refused.add(signature)
        return bool(self._place(job)) and (not job.pending_phase or self._may_be_admitted(job))

    def _may_start(self, job: Job) -> bool:
        ssn, layout = self._ssn, self._ssn.topology.request(job)
        if ssn.expects_pods(job) or ssn.part(StrandedPods).running(job):
            return False  # a pod on a dead node may never be replaced
        if job.pause.lasts(ssn.steady) or ssn.topology.is_searched_as_in_volcano(job) or ssn.awaits_nodes(job):
            return False
        return (layout is None or not layout.flaw) and ssn.valid(job)

    def _may_be_admitted(self, job: Job) -> bool:
        ssn = self._ssn
        if job.denial or job.fault or job.queue is None or not job.queue.is_open():
            return False
        return not ssn.diagnoser.over_capabilities(job) and ssn.job_enqueueable.despite_shortage(job)

    def _fits_by_sums(self, job: Job) -> bool:
        index, nodes = self._ssn.space.index, self._ssn.cluster_state.nodes
        free = nodes.future[:, : nodes.n] @ self._ssn.usable.pools().in_service
        return all(name in index and amount <= free[index[name]] for name, amount in needs_of(job).amounts.items())

    def _least(self, job: Job, gangs: list[Job]) -> Release | None:
        """Return a `Release` of only those `gangs` whose nodes or queue limits `job` needs in order to start.

        Return None if releasing all the gangs is not enough, or if the job can start without a release.
        """
        nodes = self._nodes_after(job, gangs)
        if not nodes or self._nodes_after(job, []):
            return None
        there = [each for each in gangs if each is job or any(t.node_name in nodes for t in self._survivors[each])]
        if len(there) < len(gangs) and self._nodes_after(job, there):  # the others may matter for a queue's limit
            gangs = there
        for spared in list(gangs):
            rest = [each for each in gangs if each is not spared]
            if rest and self._nodes_after(job, rest):
                gangs = rest
        return Release(gangs, job)

    def _nodes_after(self, job: Job, gangs: list[Job]) -> set[str]:
        """Return the names of the nodes on which a job would start if `gangs` were released. The set is empty if it
        would not start.
        """
        successors, own = self._ssn.part(Successors), self._survivors[job] if job in gangs else []
        replacements = [successors.replacement_for(task) for task in own]
        trial = self._without(gangs)
        try:
            for task in replacements:
                successors.insert(task)
            self._ssn.topology.forget(job)
            return self._place(job)
        finally:
            for task in replacements:
                successors.remove(task)
            self._ssn.topology.forget(job)
            trial.close()

    def _without(self, gangs: list[Job]) -> DryRun:
        trial = DryRun(self._ssn, is_complete=True)
        try:
            for gang in gangs:
                for task in self._survivors[gang]:
                    trial.remove(task)
        except BaseException:
            trial.close()
            raise
        return trial

    def _place(self, job: Job) -> set[str]:
        if (statement := pipelined(self._ssn, job)) is None:
            return set()
        nodes = {op.node.name for op in statement.ops}
        statement.rollback()
        return nodes


def pipelined(ssn: Session, job: Job) -> Statement | None:
    """Pipeline a job's minimum on the resources that will be free once terminating pods are gone.

    Return the open statement, or None if the job does not fit.
    """
    statement = GangPlacer(ssn, AFTER_EVICTIONS).place(job, deque(waiting_tasks(ssn, job))).statement
    if statement is None or ssn.job_pipelined(job):
        return statement
    statement.rollback()
    return None
