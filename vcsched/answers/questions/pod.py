"""Answers `explain pod`: where a pod runs or why it waits, and the state of its gang."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.podgroup import examined, podgroup
from vcsched.answers.questions.schema import AboutPod, PodClaim, Reason
from vcsched.answers.questions.waiting import age
from vcsched.model.status import NAMES, PENDING

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.rules.devices.claims import ResourceClaim
    from vcsched.model.task import Task
    from vcsched.scheduler import Scheduler


def pod(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> AboutPod | None:
    """Explain the pod `args["key"]` ("namespace/name").

    Return None if it is unknown, as the unbound pods of other schedulers are.
    """
    task = next((task for task in cache.cluster_state.tasks.values() if task.key == args["key"]), None)
    if task is None:
        return None
    group = podgroup(cache, scheduler, {"key": task.job_key}) if task.job is not None else None
    fit = task.job.fit_errors.get(task.uid) if task.job is not None else None
    waits = task.status == PENDING
    return AboutPod(
        pod=task.key,
        status=NAMES[task.status],
        node=task.node_name,
        priority=task.priority,
        age_seconds=age(cache, task.created),
        why=(_own(task) or (group.why if group is not None else None)) if waits else None,
        nodes=examined(scheduler, task, fit) if waits and fit is not None else None,
        fits_on=task.attempt.node.name if waits and task.attempt is not None and task.attempt.node else None,
        group=group,
        claims=[_claim(claim) for claim in task.devices.claims] if task.devices is not None else [],
    )


def _claim(claim: ResourceClaim) -> PodClaim:
    classes = sorted({option.class_name for option in claim.spec.options}) if claim.spec is not None else []
    results = claim.status.allocation.devices.results if claim.status.allocation is not None else ()
    return PodClaim(claim.name, classes, [f"{r.driver}/{r.pool}/{r.device}" for r in results], len(claim.users))


def _own(task: Task) -> Reason | None:
    """Return why a pod waits regardless of its gang: it is invalid or has scheduling gates. Otherwise return None."""
    if task.flaw:
        return Reason("invalid", task.flaw)
    if task.gates:
        return Reason("gated", f"carries scheduling gates, remove them: {', '.join(task.gates)}")
    return None
