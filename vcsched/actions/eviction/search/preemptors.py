"""Finds the pending jobs that may evict, and groups those that the scheduler treats alike into equivalence classes.

In a full cluster thousands of jobs are pending, and evictions can help few of them. An action therefore judges only one
job of each class. The other jobs of a class are sorted and tried only once the victim index shows that evictions could
help.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import chain
from typing import TYPE_CHECKING, Any

from vcsched.actions.eviction.search.further_pods import PODS_PER_TURN, may_grow
from vcsched.actions.eviction.victims.shares import limits_go_by_amounts
from vcsched.actions.placement.eligibility import may_be_placed
from vcsched.cache.writes.overtaken import OvertakenJobs
from vcsched.columns.change_log import Cursor
from vcsched.framework import orders
from vcsched.framework.signatures import job_signature, signature_version
from vcsched.model.object_faults import FAULTS
from vcsched.model.status import PIPELINED, STATUSES

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

type EquivalenceClass = list[Job]
"""Jobs with the same signature. The first one stands for all."""


def is_starving(ssn: Session, job: Job) -> bool:
    """Return whether pods may be evicted for a job now, and the plugins consider the job starving."""
    return _may_evict(ssn, job) and ssn.job_starving(job)


def _is_growing(ssn: Session, job: Job) -> bool:
    return job.has_started() and may_grow(ssn, job) and _may_evict(ssn, job)


def _may_evict(ssn: Session, job: Job) -> bool:
    """Return whether pods may be evicted for a pending job now.

    The job must be allowed to get nodes (see `may_be_placed`). The answer is also False in these cases:

    - The job's replacement pods have not been created yet.
    - Another scheduler has just taken the resources that were freed for the job.
    - The job waits for new nodes. It may then evict only spare pods, which exist to keep nodes warm, and there are
      none.
    """
    state = ssn.cluster_state
    if (job.key not in state.placeable and job.key not in state.best_effort) or ssn.expects_pods(job):
        return False
    pause = ssn.part(OvertakenJobs).pause_of(job, ssn.steady)
    if pause is not None and not ssn.compat.ignores_foreign_nominations:
        ssn.wake_in(pause.until - ssn.steady)
        return False
    return may_be_placed(ssn, job) and (state.spare_pods > 0 or not ssn.awaits_nodes(job))


def pending_jobs(ssn: Session) -> list[Job]:
    """Return all admitted jobs with pods that wait for a node."""
    state = ssn.cluster_state
    return state.object_faults.select(
        dict.fromkeys(chain(state.placeable.values(), state.best_effort.values())), _waits
    )


def _waits(job: Job) -> bool:
    is_admitted = job.queue is not None and not job.pending_phase and not job.fault
    return is_admitted and bool(job.placeable or job.counts[STATUSES])


class Preemptors:
    """Cache of the pending jobs that may evict, kept across sessions.

    The key is a queue. The value is the queue's jobs that `find` has accepted, in classes of jobs with equal
    signatures.

    - One queue is judged again when it changes.
    - All queues are judged again when the `version` that is passed to `find` changes.
    - A job's signature is computed on first use, and again after the job has changed.
    """

    def __init__(self) -> None:
        self._jobs: Cursor[Job] = Cursor()
        self._queues: Cursor[Queue] = Cursor()
        self._pending: dict[Queue, dict[Job, Hashable]] = {}  # with the signature, or None
        self._queue_of: dict[Job, Queue] = {}
        self._eligible: dict[Queue, list[EquivalenceClass]] = {}
        self._version: Hashable = None
        self._signature_version: Hashable = None

    def find(
        self,
        ssn: Session,
        may_evict: Callable[[Queue], bool],
        judge: Callable[[Queue, Iterable[Job]], Iterable[Job]],
        version: Hashable = None,
    ) -> list[EquivalenceClass]:
        """Return the pending jobs that may evict, in classes of jobs with equal signatures.

        - `may_evict`: returns False to rule out a whole queue.
        - `judge`: gets a queue and one job of each of its classes, and returns the jobs that may evict.
        - `version`: must change whenever these functions may answer differently about an unchanged queue.
        """
        jobs, queues = self._jobs.take(ssn.cluster_state.job_log), self._queues.take(ssn.cluster_state.queue_log)
        if jobs is None or self._signature_version != signature_version(ssn):
            self._signature_version = signature_version(ssn)
            self._pending, self._queue_of, self._eligible = {}, {}, {}
            jobs, queues = pending_jobs(ssn), None
        self._note(ssn, jobs)
        if queues is None or self._version != version:
            self._version, self._eligible = version, {}
            queues = self._pending
        for queue in queues:
            self._eligible.pop(queue, None)
            with ssn.isolate(queue):
                if queue in self._pending and may_evict(queue):
                    classes = self._classes(ssn, self._pending[queue])
                    if eligible := [classes[job] for job in judge(queue, classes)]:
                        self._eligible[queue] = eligible
        return [members for eligible in self._eligible.values() for members in eligible]

    def _note(self, ssn: Session, jobs: Iterable[Job]) -> None:
        for job in jobs:
            with ssn.isolate(job):
                before = self._queue_of.pop(job, None)
                if before is not None:
                    del self._pending[before][job]
                    if not self._pending[before]:
                        del self._pending[before]
                if job.queue is not None and _waits(job):
                    self._queue_of[job] = job.queue
                    self._pending.setdefault(job.queue, {})[job] = None

    def _classes(self, ssn: Session, jobs: dict[Job, Hashable]) -> dict[Job, EquivalenceClass]:
        classes: dict[Hashable, EquivalenceClass] = {}
        for job, signature in jobs.items():
            if signature is None:
                signature = job
                with ssn.isolate(job):
                    signature = jobs[job] = job_signature(ssn, job) if ssn.cluster_state.uses_caches else job
            classes.setdefault(signature, []).append(job)
        return {members[0]: members for members in classes.values()}


class PreemptorQueue:
    """The jobs of one queue for which an action tries to evict, in job order.

    Jobs are left out while `could_help` says that no eviction can help their pods. Starving jobs come first. `members`
    lists the starving jobs that have been queued so far.

    A job that already has its minimum is included if `grows(job)` is true. Such jobs come after the starving jobs of
    the same priority. Each is yielded again and again, for as long as it gains pods.
    """

    def __init__(self, ssn: Session, could_help: Callable[[Task], bool] | None, grows: Callable[[Job], bool]) -> None:
        self._ssn, self._could_help, self._grows = ssn, could_help, grows
        self._waiting, self._growing = orders.job_queue(ssn), orders.job_queue(ssn)
        self._key = ssn.job_order.sort_key()
        self._last: tuple[Any, ...] = ()  # the position in job order of the job that was popped last
        self._deferred: list[EquivalenceClass] = []
        self.members: list[Job] = []

    def add(self, jobs: EquivalenceClass) -> None:
        """Add a class of jobs that have equal signatures.

        If the jobs have only pending pods, they are not examined until the iteration starts.
        """
        # Evictions for other queues cannot change such jobs, so there is no need to look at them yet.
        if self._key is not None and jobs[0].is_all_pending():
            self._deferred.append(jobs)
            return
        for job in jobs:
            with self._ssn.isolate(job):
                self._push(job)

    def _push(self, job: Job) -> None:
        if is_starving(self._ssn, job):
            self._waiting.push(job)
            self.members.append(job)
        elif self._grows(job) and _is_growing(self._ssn, job):
            self._growing.push(job)

    def further_pods(self, job: Job) -> int:
        """Return how many of a job's pods above its minimum may act as preemptors, before the queue's next job."""
        if not self._grows(job) or job.placeable <= job.missing_pods() or not may_grow(self._ssn, job):
            return 0
        return int(not self._ssn.job_starving(job)) if self._waiting or self._growing else PODS_PER_TURN

    def __iter__(self) -> Iterator[Job]:
        """Yield the jobs for which to evict, in order.

        Whenever a job has got nodes, the jobs that no eviction could help so far are examined again, because that job's
        victims may have freed more than it needs.
        """
        self._review()
        while self._waiting or self._growing:
            job = self._pop()
            before = job.counts[PIPELINED]
            yield job
            if job.counts[PIPELINED] > before:
                self._review()
                with self._ssn.isolate(job):
                    if self._grows(job) and may_grow(self._ssn, job):
                        self._growing.push(job)

    def _pop(self) -> Job:
        if not self._waiting:
            return self._growing.pop()
        job = self._waiting.pop()
        if self._growing:
            rival = self._growing.pop()
            if rival.priority > job.priority and self._ssn.job_less(rival, job):
                self._waiting.push(job)
                return rival
            self._growing.push(rival)
        if self._deferred:
            self._last = self._position(job)
        return job

    def _review(self) -> None:
        deferred, self._deferred = self._deferred, []
        for jobs in deferred:
            if self._is_beyond_help(jobs[0]):
                self._deferred.append(jobs)
                continue
            for job in jobs:
                if not self._last or self._position(job) > self._last:
                    with self._ssn.isolate(job):
                        self._push(job)

    def _is_beyond_help(self, job: Job) -> bool:
        try:
            return self._could_help is not None and not any(map(self._could_help, distinct_tasks(job)))
        except FAULTS as error:
            self._ssn.refusals.by_fault(job, error)
            return False

    def _position(self, job: Job) -> tuple[Any, ...]:
        assert self._key is not None, "nothing is deferred if jobs can only be compared"
        return self._key(job), job.created, job.key


def distinct_tasks(job: Job) -> Iterable[Task]:
    """Return one pending task of the job for each form."""
    tasks = job.pending.values()
    return tasks if len(tasks) < 2 else {task.form: task for task in tasks}.values()


def by_queue(
    ssn: Session,
    classes: Iterable[EquivalenceClass],
    could_help: Callable[[Task], bool] | None,
    grows: Callable[[Job], bool] = lambda _: False,
) -> dict[Queue, PreemptorQueue]:
    """Distribute classes of equal jobs over one `PreemptorQueue` for each queue. Queues in which no job may evict are
    left out.

    `could_help(task)` returns False if no eviction can help a task. If it is None, every job is tried. `grows(job)`
    says whether a job may also evict for pods above its minimum.
    """
    if not limits_go_by_amounts(ssn) or not ssn.cluster_state.uses_caches:
        could_help = None

    def is_preemptor(job: Job) -> bool:
        with ssn.isolate(job):
            return is_starving(ssn, job) or (grows(job) and _is_growing(ssn, job))
        return False

    found: dict[Queue, PreemptorQueue] = {}
    for jobs in classes:
        queue = jobs[0].queue
        assert queue is not None
        if queue not in found:
            if not any(is_preemptor(job) for job in jobs):
                continue
            found[queue] = PreemptorQueue(ssn, could_help, grows)
        found[queue].add(jobs)
    return found
