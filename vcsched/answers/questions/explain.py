"""Answers the question `explain` for each kind of object, from the state that the last session left.

A job's reason is the one in its condition and event, with current numbers. `cli.explain` formats the answers.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.board import resources_shown
from vcsched.answers.questions.job import job
from vcsched.answers.questions.node import node
from vcsched.answers.questions.outside import outside
from vcsched.answers.questions.pod import pod
from vcsched.answers.questions.podgroup import podgroup
from vcsched.answers.questions.questions import Answer, Failed
from vcsched.answers.questions.queue import queue
from vcsched.answers.questions.schema import AboutPod, AboutPodGroup, AboutQueue, AllWaiting
from vcsched.answers.questions.waiting import waiting
from vcsched.model.waiting.codes import NO_ROOM

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.scheduler import Scheduler

_ABOUT: Mapping[str, Answer] = {
    "podgroup": podgroup,
    "job": job,
    "pod": pod,
    "queue": queue,
    "node": node,
}
_KINDS = {"podgroup": "PodGroup", "pod": "Pod", "queue": "Queue", "node": "Node"}


def explain(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Any:
    """Explain the object with the kind `args["kind"]` and the key `args["key"]`. Return None if it is unknown."""
    kind, key = args["kind"], args.get("key", "")
    answer = _ABOUT[kind](cache, scheduler, args)
    if answer is not None:
        _add_outside(cache, answer.group if isinstance(answer, AboutPod) else answer, args)
        return answer
    if (flaw := cache.refused.get((_KINDS.get(kind, ""), key))) is not None:
        return Failed(f"{kind} {key} cannot be used: {flaw}")
    if kind == "podgroup" and (pod_of_it := _bare_pod(cache, key)):
        return Failed(f"there is no podgroup {key}; its pods do without one: vcsched explain pod {pod_of_it}", 404)
    if cache.options.shard and kind != "queue":
        return Failed(f"there is no {kind} {key} in shard {cache.options.shard}; ask the other shards", 404)
    return None


def explain_all(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> AllWaiting:
    """Answer `explain` without a name: list the waiting jobs, each with its reason."""
    answer = waiting(cache, scheduler, args)
    _add_outside(cache, answer, args)
    return answer


def _add_outside(cache: SchedulerCache, answer: object, args: Mapping[str, Any]) -> None:
    """Set `answer.outside`: how much of the cluster's main device, such as GPUs, is held by pods that belong to no
    queue.

    An answer about a job gets this field only if the job requests that device and waits for free resources.
    """
    if not isinstance(answer, AllWaiting | AboutQueue | AboutPodGroup):
        return
    device = resources_shown(cache.cluster_state)[0]
    if isinstance(answer, AboutPodGroup):
        lacks_room = answer.why is not None and answer.why.stage == NO_ROOM
        found = cache.cluster_state.jobs.get(answer.pod_group) if lacks_room else None
        if found is None or not _asks_for(found, device):
            return
    answer.outside = outside(cache, device, args.get("hidden", ()))


def _asks_for(job: Job, resource: str) -> bool:
    stated = job.obj.spec.min_resources if job.obj is not None else None  # a vcjob has no pods until it is admitted
    return resource in (stated or ()) or any(task.request.get(resource) for task in job.pending.values())


def _bare_pod(cache: SchedulerCache, key: str) -> str:
    """Find a pod without a PodGroup that seems to belong to the workload `key` ("namespace/name"), by its name prefix.

    Return the pod's key, or "".
    """
    start = f"{key}-"
    for task in cache.cluster_state.tasks.values():
        if task.job is not None and task.job.bare and task.key.startswith(start):
            return task.key
    return ""
