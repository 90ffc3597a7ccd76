"""Explains why a gang has fewer pods than its minimum."""

from typing import TYPE_CHECKING

from vcsched.cache.gangs.job_states import needed_pods
from vcsched.cache.gangs.successors import MOST_JOB_PAUSE_S
from vcsched.cache.writes.evictions import DELETED, FORCE_DELETE
from vcsched.kube.keys import EVICTED_FOR
from vcsched.model import podflags, readiness
from vcsched.model.job_names import kind_and_name
from vcsched.model.rules.quota import shortfall, too_small
from vcsched.model.status import FAILED, RELEASING
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.notes import Why
from vcsched.model.waiting.recovery import RELEASED
from vcsched.model.waiting.words import counted, named
from vcsched.policies.node_health.stranded import StrandedPods

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob


def incomplete(cache: SchedulerCache, job: Job) -> Why | None:
    """Return why a gang has too few pods in total, in a role, or in a sub-group; None if it has enough."""
    pods, minimum = readiness.valid(job.counts), job.min_available
    if pods < minimum:
        if stranded := cache.part(StrandedPods).of(job):
            return cache.part(StrandedPods).why(stranded[0])
        if evicted := after_eviction(cache, job):
            return evicted
        if job.counts[RELEASING]:
            return messages.PODS_DELETED(leaving=job.counts[RELEASING], pods=pods, minimum=minimum)
        if job.counts[FAILED]:
            return messages.PODS_FAILED(failed=job.counts[FAILED], pods=pods, minimum=minimum)
        if obstacle := _full_quota(cache, job):
            return messages.PODS_OVER_QUOTA(pods=pods, minimum=minimum, obstacle=obstacle)
        return messages.PODS_MISSING(
            pods=pods, minimum=needed_pods(cache.cluster_state, job), part="the gang", advice=_advice(job)
        )
    if job.policies and (why := _of_sub_groups(job)):
        return why
    if job.invalid is None:
        return None
    for role, minimum in job.role_minimum.items():
        pods = readiness.valid(job.role_counts[role]) if role in job.role_counts else 0
        if pods < minimum:
            return messages.PODS_MISSING(pods=pods, minimum=minimum, part=f"role {role}", advice=_advice(job))
    return Why(codes.INCOMPLETE, job.invalid.message)


def _of_sub_groups(job: Job) -> Why | None:
    """Return a reason if a job's pending pods cannot start because its sub-groups are too few or too small."""
    if job.restored or not job.pending:  # pods that succeeded before a restart may belong to any sub-group
        return None
    existing = [sub for sub in job.subjobs.values() if sub.policy and (sub.tasks or sub.collected)]
    small = {sub for sub in existing if readiness.valid(sub.counts) < sub.min_available}
    for policy, minimum in job.group_minimums().items():
        own = [sub for sub in existing if sub.policy == policy]
        if len(own) < minimum:
            return Why(
                codes.INCOMPLETE,
                f"subGroupPolicy {policy} finds {counted(len(own), 'sub-group')}, and minSubGroups is {minimum}; "
                "check its labelSelector and matchLabelKeys",
            )
        if len(own) - len(lacking := [sub for sub in own if sub in small]) < minimum:
            return _too_small(job, lacking[0])
    stuck = [task.subjob for task in job.pending.values() if task.subjob in small] if small else []
    is_needed = len(stuck) == len(job.pending) or readiness.valid(job.counts) - len(stuck) < job.min_available
    return _too_small(job, stuck[0]) if stuck and is_needed and stuck[0] is not None else None


def _too_small(job: Job, sub: SubJob) -> Why:
    part = f"sub-group {sub.key.removeprefix(f'{job.key}/').removesuffix('-')}"
    advice = f"{_advice(job)}, or lower subGroupSize" if job.derived is None else _advice(job)
    return messages.PODS_MISSING(pods=readiness.valid(sub.counts), minimum=sub.min_available, part=part, advice=advice)


def _advice(job: Job) -> str:
    kind, name = kind_and_name(job)
    if kind in ("PodGroup", "Pod"):
        return "create the others" if job.tasks else "create them"
    return f"see the status and events of {kind.lower()}/{name}"


def after_eviction(cache: SchedulerCache, job: Job) -> Why | None:
    """Return a reason if a gang's pods were evicted and its controller has not replaced them yet, or None."""
    has_lost = job.counts[RELEASING] or job.counts[FAILED]
    has_victims = has_lost and any(podflags.makes_way(task.pod) for task in job.tasks.values())
    if not (has_victims or job.is_all_pending()):
        return None
    state, since = cache.cluster_state, max(job.created, cache.clock() - MOST_JOB_PAUSE_S)
    for entry in reversed(cache.evictor.ledger.latest):
        if entry.at < since:
            break
        if entry.job == job.key and entry.outcome == DELETED and entry.action != FORCE_DELETE:
            winner = state.jobs.get(entry.beneficiary)
            return RELEASED() if entry.action == podflags.RELEASE else _evicted_for(winner, job)
    for task in job.tasks.values():  # after a restart, the ledger is empty
        for said in task.pod.status.conditions:
            if said.type == EVICTED_FOR and said.message in state.tasks:
                return _evicted_for(state.tasks[said.message].job, job)
    return _evicted_for(None, job) if has_victims else None


def _evicted_for(winner: Job | None, job: Job) -> Why:
    return messages.EVICTED(whom="" if winner is None else f" for {named(winner, job.namespace)}")


def _full_quota(cache: SchedulerCache, job: Job) -> str:
    """Describe a ResourceQuota that would reject the next pod of a gang of identical pods; "" if there is none."""
    quotas = cache.cluster_state.quotas.get(job.namespace)
    if not quotas or not job.tasks or len(job.role_minimum) > 1:
        return ""
    spec = next(reversed(job.tasks.values())).pod.spec
    if not (short := shortfall(quotas, [spec])):
        return ""
    never = too_small(quotas, spec, job.min_available)
    return f"{never} for the gang" if never else f"{short} for another"
