"""Computes how much work a pod loses if it is evicted, and how long its minimum run time protects it from eviction.

A pod loses what it has done since its start or its last checkpoint. Victims are compared in whole minutes, so that all
pods which have just started are equally cheap to evict.
"""

from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from functools import lru_cache
from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.conf.duration import parse_duration
from vcsched.kube.keys import (
    KEEP_BROKEN_GANG,
    LAST_CHECKPOINT,
    MIN_RUNTIME,
    POD_SCHEDULED,
    PODS,
    PROTECTION_LIMIT,
    SAFE_TO_FORCE_DELETE,
    WORK_KIND,
)
from vcsched.model.amounts.resources import CPU
from vcsched.model.gotext import parse_bool
from vcsched.model.queue import with_named_parents
from vcsched.model.work_kinds import work_kind_flaw

if TYPE_CHECKING:
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task

MINUTE_S: Final = 60.0
TERMS: Final = frozenset(
    {MIN_RUNTIME, PROTECTION_LIMIT, LAST_CHECKPOINT, KEEP_BROKEN_GANG, SAFE_TO_FORCE_DELETE, WORK_KIND}
)
"""The annotations that affect when a pod may be evicted or force-deleted."""
_SKEW_S: Final = 300.0  # how far the clock of a pod may be ahead


def saved_at(task: Task) -> float:
    """Return the unix time since which a pod's work would be lost by an eviction.

    That is the later of the pod's start and its last checkpoint. Return infinity if the pod has not started.
    """
    started = task.pod.status.start_time
    return inf if started is None else max(started.timestamp(), _checkpoint(task))


def minute_of(when: float) -> float:
    """Convert a unix time to whole minutes since the epoch, rounding up. Infinity stays infinity."""
    return when if when == inf else -(-when // MINUTE_S)


def saved_minute(task: Task) -> float:
    """Return the minute (see `minute_of`) of a pod's start or last checkpoint. Victims are sorted by this value, so it
    is cached until the pod changes.
    """
    if task.saved_minute is None:
        task.saved_minute = minute_of(saved_at(task))
    return task.saved_minute


def saved_together(tasks: Iterable[Task]) -> dict[Task, float]:
    """Return, for each of these pods, the unix time since which its work would be lost by an eviction.

    That is `saved_at`, with one difference. A gang saves its state together, so the latest checkpoint of any of its
    pods in `tasks` counts for all of them.
    """
    times = {task: saved_at(task) for task in tasks}
    latest: dict[str, float] = {}
    for task in times:
        if task.job is not None and task.job.min_available > 1 and (checkpoint := _checkpoint(task)) > 0:
            latest[task.job_key] = max(checkpoint, latest.get(task.job_key, 0.0))
    return {task: max(when, latest.get(task.job_key, 0.0)) for task, when in times.items()} if latest else times


def dominant_share(request: Request, total: list[float], index: Mapping[str, int]) -> float:
    """Return the largest fraction of the cluster that a request takes of any resource.

    `total` has the cluster's amounts by column, and `index` maps each resource name to its column.
    """
    share = 0.0
    for name, amount in request.by_name.items():
        if name != PODS and total[index[name]] > 0:
            share = max(share, amount / total[index[name]])
    return share


def hours_lost(tasks: Iterable[Task], now: float) -> tuple[float, float]:
    """Return the GPU-hours and the CPU-hours of work that are lost if these pods are evicted now."""
    gpu_hours = cpu_hours = 0.0
    for task, when in saved_together(tasks).items():
        hours = max(0.0, now - when) / 3600
        gpus = sum([amount for name, amount in task.request.by_name.items() if name.endswith("/gpu")])
        gpu_hours += gpus / 1000 * hours
        cpu_hours += task.request.get(CPU) / 1000 * hours
    return gpu_hours, cpu_hours


def hours_text(gpu_hours: float, cpu_hours: float) -> str:
    """Return an amount of work such as `12.5 GPU-hours`, in CPU-hours if it has no GPUs; "" for none."""
    hours, unit = (gpu_hours, "GPU") if gpu_hours else (cpu_hours, "CPU")
    return f"{hours:,.{1 if hours >= 1 else 2}f} {unit}-hours" if hours >= 0.005 else ""


def protection_limit_s(queue: Queue | None, queues: Mapping[str, Queue]) -> float:
    """Return the longest minimum run time that a pod in this queue may have, in seconds.

    That is the shortest protection limit that the queue or an ancestor states. If none does, it is that of the
    configuration, which may be infinity.
    """
    limit = inf
    for each in with_named_parents(queue, queues):
        if (stated := _stated_s(each.obj.metadata.annotations, PROTECTION_LIMIT)) is not None:
            limit = min(limit, stated)
    return limit if limit < inf or queue is None else queue.default_protection_limit_s


def min_runtime_s(task: Task, queues: Mapping[str, Queue]) -> float:
    """Return for how many seconds after its start a pod is protected from eviction.

    That is the minimum run time that is stated for the pod, capped at its queue's protection limit.
    """
    asked = _asked_runtime_s(task, queues)
    return min(asked, protection_limit_s(task.job.queue, queues)) if asked and task.job is not None else asked


def protected_until(task: Task, queues: Mapping[str, Queue]) -> float:
    """Return when the minimum run time of a pod ends; 0 if it has none. Until the kubelet reports the pod's start, the
    time counts from its bind."""
    if not (least_s := min_runtime_s(task, queues)):
        return 0.0
    since = task.pod.status.start_time or scheduled_at(task)
    return 0.0 if since is None else since.timestamp() + least_s


def scheduled_at(task: Task) -> datetime | None:
    """Return when a pod was bound, if its conditions say so."""
    for condition in task.pod.status.conditions:
        if condition.type == POD_SCHEDULED and condition.status == "True":
            return condition.last_transition_time
    return None


def _asked_runtime_s(task: Task, queues: Mapping[str, Queue]) -> float:
    """Return the longest minimum run time that is stated on a pod, on its PodGroup or on its queue.

    A queue that states none inherits the value of its parent.
    """
    job = task.job
    longest = _stated_s(task.pod.metadata.annotations) or 0.0
    if job is None:
        return longest
    if job.obj is not None:
        longest = max(longest, _stated_s(job.obj.metadata.annotations) or 0.0)
    for queue in with_named_parents(job.queue, queues):
        if (stated := _stated_s(queue.obj.metadata.annotations)) is not None:
            return max(longest, stated)
    return longest


def has_other_terms(old: Mapping[str, str], new: Mapping[str, str]) -> bool:
    """Return whether a pod's last checkpoint or its minimum run time differs between the annotations `old` and
    `new`.
    """
    return old.get(LAST_CHECKPOINT) != new.get(LAST_CHECKPOINT) or old.get(MIN_RUNTIME) != new.get(MIN_RUNTIME)


def flaw_of_terms(annotations: Mapping[str, str], now: float) -> str:
    """Return why one of the eviction annotations (`TERMS`) is invalid, or "" if all are valid."""
    for name, meaning in (KEEP_BROKEN_GANG, "true"), (SAFE_TO_FORCE_DELETE, "false"):
        if name in annotations and parse_bool(annotations[name]) is None:
            return f"annotation {name} is {annotations[name][:80]!r} and is read as {meaning}; use true or false"
    if flaw := work_kind_flaw(annotations):
        return flaw
    if unreadable := unreadable_protections(annotations):
        return f"{unreadable[0]}; until then it is ignored"
    if (text := annotations.get(LAST_CHECKPOINT)) is None:
        return ""
    stated = f"annotation {LAST_CHECKPOINT} is {text[:80]!r}"
    if not unix_time(text):
        return f"{stated} and is ignored; use a time such as 2026-01-31T09:00:00Z"
    return f"{stated}, in the future, so the pod is evicted first" if unix_time(text) > now + _SKEW_S else ""


def unreadable_protections(annotations: Mapping[str, str]) -> list[str]:
    """Return a sentence for each protection limit or minimum run time that cannot be read."""
    return [
        f"annotation {name} is {annotations[name][:80]!r}; use a duration such as 30m or 24h"
        for name in (PROTECTION_LIMIT, MIN_RUNTIME)
        if name in annotations and _duration_s(annotations[name]) is None
    ]


def _stated_s(annotations: Mapping[str, str], key: str = MIN_RUNTIME) -> float | None:
    text = annotations.get(key)
    return None if text is None else _duration_s(text)


def _checkpoint(task: Task) -> float:
    text = task.pod.metadata.annotations.get(LAST_CHECKPOINT)
    return 0.0 if text is None else unix_time(text)


@lru_cache(maxsize=1024)
def _duration_s(text: str) -> float | None:
    try:
        seconds = parse_duration(text, with_days=True)
    except ValueError:
        return None
    return None if seconds < 0 else seconds


@lru_cache(maxsize=4096)
def unix_time(text: str) -> float:
    """Parse a time such as 2026-01-31T09:00:00Z into a unix time. Return 0 if the text is invalid."""
    try:
        when = datetime.fromisoformat(text)
    except ValueError:
        return 0.0
    return when.replace(tzinfo=when.tzinfo or UTC).timestamp()
