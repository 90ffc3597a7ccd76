"""Claimants: which of the jobs that wait could get room by an eviction at all.

In a full cluster thousands of jobs wait and few may take anything from others: most queues hold their share, and most
jobs are no more important than what runs. That is found out once a queue, before a job is looked at.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterable, Iterator
from itertools import chain, islice
from operator import is_
from typing import TYPE_CHECKING

from vcsched.eviction.waiting.attempts import Signatures
from vcsched.eviction.waiting.equivalence import EquivalenceClass, Membership, equivalence_classes, kinds_version
from vcsched.model import readiness
from vcsched.model.status import BOUND, RUNNING, STATUSES

if TYPE_CHECKING:
    from vcsched.columns.live import Waiting
    from vcsched.framework.rule_points import Spares
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task


def waiting(ssn: Session) -> list[Job]:
    """Admitted jobs with pods that wait for a node. Nobody goes for a gang of which others are not even there."""
    expected, placeable = ssn.cache.successors.expected, ssn.cluster_state.placeable
    jobs = [*placeable.values(), *[job for key, job in ssn.cluster_state.best_effort.items() if key not in placeable]]
    return [job for job in jobs if not job.pending_phase and job not in expected]


def is_starving(ssn: Session, job: Job) -> bool:
    """Whether plugins let the job ask for room of others."""
    return ssn.valid(job) and ssn.job_starving(job)


def wants_room(ssn: Session, queue: Queue) -> bool:
    """False if the queue may take nothing from others, whatever it asks: of thousands of jobs none is looked at."""
    return all(spares is None or spares.wants(queue) for spares in _of_claims(ssn))


def _of_claims(ssn: Session) -> list[Spares | None]:
    """What the plugins that grant claims say of queues; None of one that has to be asked about each task."""
    return [ssn.reclaimable.traits(entry).spares for entry in ssn.preemptive.registered]


def reclaimers(ssn: Session, queue: Queue, jobs: Iterable[Job]) -> Iterator[Job]:
    """Those of them with a pod for which their queue may take room from others as things stand."""
    if not wants_room(ssn, queue):
        return
    if None in _of_claims(ssn):
        yield from jobs
        return
    may_claim: dict[Request, bool] = {}  # found out with the first who asks for it
    for job in jobs:
        for task in job.pending.values():
            claims = may_claim.get(task.request)
            if claims is None:
                claims = may_claim[task.request] = ssn.preemptive(queue, [task])
            if claims:
                yield job
                break


def reclaimers_in_turn(ssn: Session, queue: Queue, waiting: Waiting[Job]) -> Iterator[Job]:
    """The same of a queue whose turn it is, one by one: what it may take is asked again when pods have gone."""
    while waiting:
        changes = ssn.cluster_state.changes
        for job in reclaimers(ssn, queue, _popped(waiting)):
            yield job
            if changes != ssn.cluster_state.changes:
                break
        else:
            return


def _popped(waiting: Waiting[Job]) -> Iterator[Job]:
    while waiting:
        yield waiting.pop()


def claims_rest_on(ssn: Session) -> list[object]:
    """What `reclaimers` follows from beside the queue: the same objects as long as that is the same."""
    all_traits = [ssn.reclaimable.traits(entry) for entry in ssn.reclaimable.registered]
    rests_on: list[object] = [traits.spares.since for traits in all_traits if traits.spares is not None]
    if any(traits.spares is not None and traits.takes_back is None for traits in all_traits):
        rests_on.append(object())  # other queues have a say
    return rests_on


def pre_filters_pass(ssn: Session, task: Task) -> bool:
    """Whether nothing but a node is missing for the task to be placed."""
    if task.nominated:
        ssn.pre_filtered.add(task.uid)
    return ssn.pre_predicate(task) is None


def pre_filters_have_seen(ssn: Session, task: Task) -> bool:
    """Whether an action has asked them about this nominated task in this session, or would have, had its job not been
    passed over."""
    fit = task.job.fit_errors.get(task.uid) if task.job is not None else None
    return task.uid in ssn.pre_filtered or task.attempt is not None or (fit is not None and not fit.base)


def has_claim_for_all(ssn: Session, job: Job, tasks: Collection[Task]) -> bool:
    """Whether the queue may take room for as many pods as the gang still needs. What it deserves does not grow while
    others make way, so else it would be work in vain; where its pods ask for different things they have to be tried.
    Where no plugin keeps gangs together each pod is a gain."""
    lacking = job.min_available - readiness.counted(job.counts) - readiness.waiting(job.counts)
    if lacking < 2 or not ssn.job_pipelined or len({task.request for task in tasks}) > 1:
        return True
    return ssn.preemptive(job.queue, list(islice(tasks, lacking)))


class Preemptors:
    """Tells which jobs are more important than something in their queue, or than some of their own pods. Of each queue
    it keeps who could lose a pod to them: most jobs could not, and to ask all of them takes long."""

    def __init__(self) -> None:
        self._losers: dict[Queue, dict[Job, None]] = {}  # and some who have left the queue

    def __call__(self, ssn: Session, queue: Queue, jobs: Iterable[Job]) -> Iterator[Job]:
        losers = self._losers.get(queue)
        if not losers:
            return
        lowest = sys.maxsize
        for job in list(losers):
            if job.queue is not queue:
                del losers[job]
            elif job.priority < lowest and (job.counts[RUNNING] or job.counts[BOUND]):
                lowest = job.priority
        for job in jobs:
            if lowest < job.priority or job in losers:
                yield job

    def losers(self, queue: Queue, priority: int) -> list[Job]:
        """The jobs of a queue that could lose a pod to one of this priority."""
        return [job for job in self._losers.get(queue, ()) if job.priority < priority and job.queue is queue]

    def hear(self, ssn: Session, changed: Iterable[Job] | None) -> None:
        """These jobs have changed; None: any may have."""
        if changed is None:
            self._losers.clear()
            changed = ssn.preemptable.losers(ssn.cluster_state.attached.values())
        could_lose = ssn.preemptable.could_lose
        for job in changed:
            if job.queue is None:
                continue
            if could_lose(job):
                self._losers.setdefault(job.queue, {})[job] = None
            elif (losers := self._losers.get(job.queue)) is not None:
                losers.pop(job, None)


class _Waiting:
    """The admitted jobs of a queue that wait. They are sorted into twins when somebody wants to see them."""

    def __init__(self, queue: Queue) -> None:
        self.jobs: dict[Job, Membership | None] = {}  # None: not looked at since it changed
        self.departures = queue.departures  # as of when those who have left were last taken out
        self.equals: dict[Job, EquivalenceClass] = {}  # by the first of them; empty when one of the jobs has changed
        self._kinds: object = None  # their version when twins were told apart

    def firsts(self, ssn: Session) -> Iterator[Job]:
        """One of each twins."""
        if self._kinds != (kinds := kinds_version(ssn)):
            self._kinds, self.jobs, self.equals = kinds, dict.fromkeys(self.jobs), {}
        if not self.equals:
            self.equals = {equals.jobs[0]: equals for equals in equivalence_classes(ssn, self.jobs)}
        yield from self.equals


class EligibleJobs:
    """Those of the waiting jobs that could get room, kept by queue as long as nothing about the queue changes. Lives as
    long as its action."""

    def __init__(
        self,
        judge: Callable[[Session, Queue, Iterable[Job]], Iterator[Job]],
        hear: Callable[[Session, Iterable[Job] | None], None] | None = None,
    ) -> None:
        self._judge = judge
        self._hear = hear  # is told which jobs have changed
        self._waiting: dict[Queue, _Waiting] = {}
        self._found: dict[Queue, list[EquivalenceClass]] = {}
        self.signatures = Signatures()
        self._seen: object = None  # queues that had changed when this was last asked, or later in that session
        self._global_version = -1
        self._kinds: object = None
        self._among: object = None  # who could be placed; a trial puts fewer in their stead
        self._rested_on: list[object] = []

    def find(self, ssn: Session, rests_on: Iterable[object] = ()) -> Iterator[EquivalenceClass]:
        """All of them now. What was found is forgotten when one of the objects that it `rests_on` is another one."""
        changed, rests_on = self._follow(ssn), list(rests_on)
        if changed is None or not _same(rests_on, self._rested_on):
            self._found.clear()
            changed = list(self._waiting)
        self._rested_on = rests_on
        if self._kinds != (kinds := kinds_version(ssn)):  # twins may differ now
            self._kinds = kinds
            changed = list(dict.fromkeys([*self._found, *changed]))
        for queue in changed:
            self._found.pop(queue, None)
            waiting = self._waiting.get(queue)
            if waiting is not None and self._stayed(queue, waiting):
                found = [waiting.equals[job] for job in self._judge(ssn, queue, waiting.firsts(ssn))]
                if found:
                    self._found[queue] = found
        expected = ssn.cache.successors.expected
        for found in self._found.values():
            for equals in found:
                yield (
                    EquivalenceClass([job for job in equals.jobs if job not in expected], equals.task)
                    if expected
                    else equals
                )

    def everybody(self, ssn: Session) -> Iterator[EquivalenceClass]:
        """All who wait, whether they could get room or not. Who of them has changed is not known."""
        self.signatures.clear()
        yield EquivalenceClass(waiting(ssn))

    def _follow(self, ssn: Session) -> list[Queue] | None:
        """Take in which jobs have changed. Returns their queues; None: any may have."""
        cluster_state = ssn.cluster_state
        jobs, queues = cluster_state.earlier
        is_known = (
            queues is self._seen
            and cluster_state.global_version == self._global_version
            and cluster_state.placeable is self._among
        )
        self._seen, self._global_version, self._among = (
            cluster_state.touched_queues,
            cluster_state.global_version,
            cluster_state.placeable,
        )
        touched = {**jobs, **cluster_state.touched}.values() if is_known else None
        if self._hear is not None:
            self._hear(ssn, touched)
        if touched is not None:
            self._note(touched)
            return list(cluster_state.queues_since(queues))
        self._waiting.clear()
        self.signatures.clear()
        for job in chain(cluster_state.placeable.values(), cluster_state.best_effort.values()):
            if job.queue is not None and not job.pending_phase:
                self._of(job.queue).jobs[job] = None
        return None

    def _of(self, queue: Queue) -> _Waiting:
        waiting = self._waiting.get(queue)
        if waiting is None:
            waiting = self._waiting[queue] = _Waiting(queue)
        return waiting

    def _note(self, jobs: Iterable[Job]) -> None:
        """Keep those of the jobs that were admitted and wait, and drop the others."""
        for job in jobs:
            self.signatures.changed(job)
            if job.queue is None:
                continue
            waiting = self._of(job.queue)
            if not job.pending_phase and (job.placeable or job.counts[STATUSES]):
                waiting.jobs[job] = None
                waiting.equals.clear()
            elif job in waiting.jobs:
                del waiting.jobs[job]
                waiting.equals.clear()

    def _stayed(self, queue: Queue, waiting: _Waiting) -> bool:
        """Forget those who have left the queue. Whether somebody is still there."""
        if waiting.departures != queue.departures:
            waiting.departures = queue.departures
            for job in [job for job in waiting.jobs if job.queue is not queue]:
                del waiting.jobs[job]
                waiting.equals.clear()
                self.signatures.changed(job)
        return bool(waiting.jobs)


def _same(some: list[object], others: list[object]) -> bool:
    return len(some) == len(others) and all(map(is_, some, others))
