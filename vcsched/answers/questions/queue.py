"""Answers `explain queue`: a queue's usage, its limits and its waiting jobs."""

import math
from collections.abc import Collection, Container, Mapping
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.answers.questions.history import history
from vcsched.answers.questions.podless import podless
from vcsched.answers.questions.queue_settings import settings_of
from vcsched.answers.questions.schema import AboutQueue, QueueUsage, Usage
from vcsched.answers.questions.states import PENDING, count_live
from vcsched.answers.questions.waiting import listed, waiting_of
from vcsched.model.amounts import resources
from vcsched.model.amounts.algebra import add_into
from vcsched.model.amounts.gpu_types import is_set_of_types
from vcsched.model.queue import ROOT, with_named_parents
from vcsched.model.work import protection_limit_s
from vcsched.reporting.queue_statuses import charged_devices

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import FloatArray
    from vcsched.model.queue import Queue
    from vcsched.scheduler import Scheduler

SHOWN = 10
"""The most waiting jobs that are listed for a queue."""
_STOPPED = "queue {}: the scheduler has failed on it with {}, and starts none of its jobs; its events have the details"
_NOT_INHERITED = "queue {}: its capability does not limit the queues below it; use plugin capacity with enableHierarchy"


def queue(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> AboutQueue | None:
    """Explain the queue named `args["key"]`. Return None if it does not exist and no job refers to it."""
    name: str = args["key"]
    found = cache.cluster_state.queues.get(name)
    jobs = cache.cluster_state.jobs_without_queue.get(name, {}) | ({} if found is None else found.jobs)
    jobs |= {job.key: job for job in podless(cache, (PENDING,)) if job.queue_name == name}
    if found is None and not jobs:
        return None
    return AboutQueue(
        queue=name,
        exists=found is not None,
        is_open=found is not None and found.is_open(),
        state=found.obj.status.state if found is not None else "",
        jobs=count_live(cache, jobs.values()),
        waiting=listed(cache, scheduler, waiting_of(cache, jobs.values()), SHOWN, args.get("hidden", ())),
        queue_usage=usage(cache, scheduler, found, args.get("hidden", ())) if found is not None else None,
        protection_limit_seconds=protection_limit(cache, found),
        settings=settings_of(found, cache.cluster_state.queues),
        warnings=pause_warnings(cache)
        + queue_warnings(cache.cluster_state, with_named_parents(found, cache.cluster_state.queues)),
    )


def protection_limit(cache: SchedulerCache, queue: Queue | None) -> float | None:
    """Return the `vcsched.io/protection-limit` that applies to a queue, in seconds, or None if there is none.

    It caps the minimum run time and the cooldown by which the queue's pods can delay their eviction.
    """
    limit_s = protection_limit_s(queue, cache.cluster_state.queues)
    return limit_s if limit_s < math.inf else None


def pause_warnings(cache: SchedulerCache) -> list[str]:
    """Return a warning while evictions are paused."""
    return [cache.evictor.pause] if cache.evictor.pause else []


def queue_warnings(state: ClusterState, queues: Collection[Queue]) -> list[str]:
    """Return warnings about queues: unreadable settings, an error that stops a queue from being scheduled, and a
    capability that does not apply to child queues.
    """
    found = [f"queue {q.name} starts no job: {q.unreadable}" for q in queues if q.unreadable]
    found += [_STOPPED.format(q.name, error) for q in queues if (error := state.object_faults.stopped.get(q))]
    parents = {each.obj.spec.parent for each in state.queues.values() if not state.limits.is_hierarchical} - {ROOT}
    return found + [_NOT_INHERITED.format(q.name) for q in queues if q.name in parents and state.limits.over(q.name)]


def usage(
    cache: SchedulerCache, scheduler: Scheduler, queue: Queue, hidden: Container[str] = (), namespace: str = ""
) -> QueueUsage:
    """Return the usage of a queue and its descendants, with its deserved share and its capability, as quantities."""
    space = cache.cluster_state.space.names
    held = {name: amount for name, amount in zip(space, scheduler.queue_statuses.held(queue), strict=False) if amount}
    add_into(held, charged_devices(cache.cluster_state, queue))
    stated, due = resources.readable_amounts(queue.obj.spec.capability)[0], deserved(scheduler, queue)
    limit = {name: most for name, most in stated.items() if not cache.cluster_state.limits.ignores(name, most)}
    names = resources.in_order({"cpu", "memory", *held, *due} - {"pods"} | {*limit})
    rows = [
        Usage(
            name,
            resources.human(name, held.get(name, 0.0)),
            *(resources.human(name, given[name]) if name in given else "" for given in (limit, due)),
        )
        for name in names
        if not is_set_of_types(name)
    ]
    return QueueUsage(queue.weight, rows, history(scheduler, queue, hidden, namespace))


def deserved(scheduler: Scheduler, queue: Queue) -> dict[str, float]:
    """Return a queue's deserved share by resource, as the queue plugin computed it, or else `spec.deserved`."""
    dealt = _dealt(scheduler, queue)
    if dealt is None:
        return resources.readable_amounts(queue.obj.spec.deserved)[0]
    space = scheduler.cache.cluster_state.space.names
    return {name: due for name, due in zip(space, dealt.tolist(), strict=False) if 0 < due < math.inf}


def deserved_of(scheduler: Scheduler, queue: Queue, name: str) -> float | None:
    """Return a queue's deserved share of the resource `name`, or None if it has none.

    This is cheap enough to call for every queue.
    """
    state = scheduler.cache.cluster_state
    dealt, column = _dealt(scheduler, queue), state.space.index[name]
    if dealt is None:
        of_types = float(state.queue_table.deserved[offered_types(state, column), queue.row].sum())
        stated = resources.readable_amounts(queue.obj.spec.deserved)[0].get(name)
        return of_types if of_types > (stated or 0.0) else stated
    due = float(dealt[column]) if column < len(dealt) else 0.0
    base = state.gpu_types.columns.base_of(column)
    if due == 0 and base < len(dealt) and dealt[base] > 0:
        return 0.0  # its share consists of other GPU types, so it borrows all that it has of this one
    return due if 0 < due < math.inf else None


def offered_types(state: ClusterState, column: int) -> list[int]:
    """Return the resource columns of the GPU types that nodes offer, for the GPU resource in `column`."""
    return [each for each in state.gpu_types.columns.of_base.get(column, ()) if state.total("alloc")[each]]


def bounds(state: ClusterState, column: int) -> tuple[list[float], list[float]]:
    """Return two lists, indexed by queue row: the guarantee and the capability of each queue for the resource `column`.

    For GPUs, a queue may also state amounts by GPU type:

    - Its guarantee is the sum of its guarantees by type, if that exceeds its plain guarantee.
    - Its capability is at most the sum of its capabilities by type, provided that it limits every type.
    """
    table, types, total = state.queue_table, offered_types(state, column), state.total("alloc")
    guarantee = np.maximum(table.guarantee[column], table.guarantee[types].sum(axis=0))
    name = state.space.names[column]
    capability = np.array([math.inf if state.limits.ignores(name, n) else n for n in state.limits.stated[column]])
    if types and total[types].sum() >= total[column]:
        capability = np.minimum(capability, state.limits.stated[types].sum(axis=0))
    return guarantee.tolist(), capability.tolist()


def _dealt(scheduler: Scheduler, queue: Queue) -> FloatArray | None:
    """Return a queue's deserved share as a plugin computed it (float64, by resource column), or None if none did."""
    for _, plugin in scheduler.plugins:
        if plugin.deserved is not None and queue.row < plugin.deserved.shape[1]:
            given: FloatArray = plugin.deserved[:, queue.row]
            return _within_types(scheduler, queue, given) if plugin.name == "proportion" else given
    return None


def _within_types(scheduler: Scheduler, queue: Queue, given: FloatArray) -> FloatArray:
    """Return a copy of a queue's deserved share `given`, with the total of GPUs reduced to what the queue can use.

    `proportion` divides the total of GPUs and each GPU type separately. So a queue's total can include GPUs of types
    that its pods do not accept. The total is capped at the sum of the queue's shares by type, or at its guarantee if
    that is larger.
    """
    state, cut = scheduler.cache.cluster_state, given.copy()
    for base, types in state.gpu_types.columns.of_base.items():
        if of_types := sum(given[column] for column in types if column < len(given)):
            cut[base] = min(given[base], max(of_types, state.queue_table.guarantee[base, queue.row]))
    return cut
