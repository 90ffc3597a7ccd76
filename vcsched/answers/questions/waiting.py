"""Answers `explain` without a name: all waiting jobs, each with one reason."""

from bisect import bisect_right
from collections.abc import Collection, Container, Iterable, Mapping
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.outside import pods_without_queue
from vcsched.answers.questions.podless import is_ours, podless
from vcsched.answers.questions.schema import AllWaiting, Reason, Waiting
from vcsched.answers.questions.states import PENDING, is_stopped, trouble_of
from vcsched.cache.gangs.job_states import counts_as_waiting, owner_of
from vcsched.kube.workloads import kinds
from vcsched.model import readiness
from vcsched.model.job_names import called
from vcsched.model.status import SUCCEEDED
from vcsched.model.waiting.diagnosis import Diagnosis
from vcsched.model.waiting.notes import Why
from vcsched.policies.node_health.stranded import StrandedPods

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.scheduler import Scheduler

MOST = 500
"""The most waiting jobs that an answer lists. The oldest jobs are chosen."""

_CREATED = attrgetter("created")


def waiting(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> AllWaiting:
    """Return the waiting jobs of the namespace `args["key"]`, or of all namespaces if the key is empty.

    Jobs in the namespaces `args["hidden"]` are counted, but not listed.
    """
    namespace, hidden = args.get("key", ""), args.get("hidden", ())
    waits = [job for job in all_waiting(cache) if job.namespace == namespace] if namespace else all_waiting(cache)
    answer = listed(cache, scheduler, waits, hidden=hidden)
    flaws = unreadable(cache, namespace)
    unread = [Waiting(key, Reason("invalid", flaw)) for key, flaw in flaws if key.partition("/")[0] not in hidden]
    seen = [
        job
        for job in cache.part(StrandedPods).jobs()
        if namespace in ("", job.namespace) and job.namespace not in hidden
    ]
    running = _oldest(cache, [job for job in seen if not job.is_waiting()], MOST)
    stranded = [
        f"{called(job)}: {cache.part(StrandedPods).why(cache.part(StrandedPods).of(job)[0]).sentence}"
        for job in running
    ]
    return AllWaiting(answer.count + len(flaws), [*unread[:MOST], *answer.first], stranded, cache.evictor.pause)


def all_waiting(cache: SchedulerCache) -> list[Job]:
    """Return the jobs that wait for any reason, including a missing queue.

    Wherever an answer counts waiting jobs, it counts these jobs plus the PodGroups that `unreadable` returns.
    """
    jobs, pending = cache.cluster_state.jobs, cache.cluster_state.pending_jobs()
    held = [jobs[key] for key in cache.binder.held_binds.jobs() if key in jobs and key not in pending]
    active = [job for job in pending.values() if counts_as_waiting(cache.cluster_state, job)]
    return [*active, *waiting_of(cache, held), *podless(cache, (PENDING,))]


def unreadable(cache: SchedulerCache, namespace: str = "") -> list[tuple[str, str]]:
    """Return the key and the error of each PodGroup that cannot be decoded.

    A PodGroup is left out if the scheduler still has a job for it that is pending or has pods.
    """
    jobs, pending = cache.cluster_state.jobs, cache.cluster_state.pending_jobs()
    return [
        (key, flaw)
        for (kind, key), flaw in cache.refused.items()
        if kind == "PodGroup"
        and key not in pending
        and not (key in jobs and jobs[key].tasks)
        and namespace in ("", key.partition("/")[0])
    ]


def namespaces(cache: SchedulerCache, _: Scheduler, __: Mapping[str, Any]) -> list[str]:
    """Return the namespaces that have jobs, workloads of this scheduler, or pods that hold devices outside
    any queue.
    """
    found = {each.metadata.namespace for each in cache.derived.workloads.by_uid.values() if is_ours(cache, each)}
    holders = {(task.namespace, task.request) for task in pods_without_queue(cache)}
    found |= {namespace for namespace, request in holders if any("/" in name for name in request.by_name)}
    return list(found | {job.namespace for job in cache.cluster_state.jobs.values()})


def waiting_of(cache: SchedulerCache, jobs: Iterable[Job]) -> list[Job]:
    """Return those of `jobs` that wait for resources, for pods or for volumes."""
    held = cache.binder.held_binds
    return [
        job
        for job in jobs
        if (job.is_waiting() and counts_as_waiting(cache.cluster_state, job)) or (held and held.told(job.key))
    ]


def listed(
    cache: SchedulerCache,
    scheduler: Scheduler,
    waits: Collection[Job],
    most: int = MOST,
    hidden: Container[str] = (),
) -> AllWaiting:
    """Return the number of waiting jobs, and the `most` oldest ones that are not in `hidden` namespaces."""
    seen = [job for job in waits if job.namespace not in hidden] if hidden else waits
    return AllWaiting(len(waits), [_line(cache, scheduler, job) for job in _oldest(cache, seen, most)])


def _oldest(cache: SchedulerCache, jobs: Collection[Job], most: int) -> list[Job]:
    """Return the `most` oldest jobs, ordered by submission time and key."""
    # In a forked process, merely accessing an object copies its memory page. So first narrow the jobs down by their
    # `created` time, and look up owners and keys only for the rest.
    by_age = sorted(jobs, key=_CREATED)
    if len(by_age) > most:
        last = _CREATED(by_age[most - 1])
        by_age = by_age[: bisect_right(by_age, last, key=_CREATED)]
    return sorted(by_age, key=lambda job: (submitted_at(cache, job), job.key))[:most]


def _line(cache: SchedulerCache, scheduler: Scheduler, job: Job) -> Waiting:
    return Waiting(
        pod_group=job.key,
        why=reason(obstacle(scheduler, job)),
        queue=job.queue_name,
        age_seconds=job_age(cache, job),
        placed=readiness.holding(job.counts),
        needs=job.min_available,
        created=readiness.valid(job.counts_of_existing()) - job.counts[SUCCEEDED],
        name=called(job) if called(job) != job.key else "",
        pods=sorted(task.name for task in job.pending.values())[:MOST] if job.bare else [],
    )


def is_under_way(job: Job) -> bool:
    """Return whether a job has started, and does not have to start again.

    This differs from `Job.has_started`, which counts finished pods towards the minimum and so stays true. A job such as
    an array is not under way while all its earlier pods have finished and its further pods have no node yet.
    """
    counts = job.counts
    return job.has_started() and (readiness.holding(counts) > 0 or readiness.valid(counts) == readiness.ready(counts))


def obstacle(scheduler: Scheduler, job: Job) -> Diagnosis:
    """Return why a job waits.

    A problem that the workload or the kubelet reports takes precedence over the scheduler's diagnosis.
    """
    if job.has_started():
        if is_stopped(scheduler.cache, job):  # it lacks nothing, not even the PodGroup that went at its end
            return Diagnosis([])
    elif (trouble := trouble_of(scheduler.cache, job)) is not None:
        return Diagnosis([Why(trouble.stage, trouble.sentence)])
    return scheduler.diagnoser.diagnose(job)


def reason(found: Diagnosis) -> Reason | None:
    """Convert a diagnosis to the `Reason` of an answer, or to None if it has no cause."""
    return Reason(found.code, found.sentence) if found.causes else None


def job_age(cache: SchedulerCache, job: Job) -> int | None:
    """Return the age of a job in seconds."""
    return age(cache, submitted_at(cache, job))


def submitted_at(cache: SchedulerCache, job: Job) -> float:
    """Return the unix time at which a job was submitted.

    For a batch/v1 Job that is the Job's own creation, which can be much earlier than that of its pods and its PodGroup.
    """
    owner = owner_of(cache.cluster_state, job)
    stamp = owner.metadata.creation_timestamp if owner is not None and owner.source == kinds.JOB.name else None
    if stamp is None and job.released and job.obj is not None:
        stamp = job.obj.metadata.creation_timestamp
    return job.created if stamp is None else min(job.created, stamp.timestamp())


def age(cache: SchedulerCache, created: float) -> int | None:
    """Return the seconds since the unix time `created`, or None if that time is unknown (0)."""
    return round(max(0.0, cache.clock() - created)) if created else None
