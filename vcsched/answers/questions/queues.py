"""Answers `vcsched queues`: the tree of queues, with each queue's usage, share, guarantee and limit of one resource."""

import math
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache, partial
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.board import resources_shown, types_of, unavailable
from vcsched.answers.questions.history import history
from vcsched.answers.questions.outside import outside
from vcsched.answers.questions.queue import bounds, deserved_of, pause_warnings, protection_limit, queue_warnings
from vcsched.answers.questions.queue_settings import settings_of
from vcsched.answers.questions.schema import Queues, Share, TypeShares
from vcsched.answers.questions.states import jobs_by_queue
from vcsched.answers.questions.waiting import all_waiting
from vcsched.answers.trials.changes import ignored_fields
from vcsched.columns.space import PODS
from vcsched.conf.sharing import missing_for_sharing
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import is_gpu, is_set_of_types
from vcsched.model.queue import ROOT
from vcsched.policies.autoscaler.autoscaler import Autoscaler

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.queue import Queue
    from vcsched.scheduler import Scheduler


def queues(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Queues | None:
    """Return the tree of queues with their use and shares of `args["resource"]`, or None if no node has the resource.

    The default resource is the cluster's main device, or else cpu.
    """
    total = dict(zip(cache.cluster_state.space.names, cache.cluster_state.total("alloc").tolist(), strict=False))
    name = args.get("resource") or resources_shown(cache.cluster_state, is_autoscaled=cache.part(Autoscaler).is_on)[0]
    if not (total.get(name) or (cache.part(Autoscaler).is_on and name in total)):
        return None
    waiting = all_waiting(cache)
    waits, live = Counter([job.queue_name for job in waiting]), jobs_by_queue(cache, waiting)
    whole, *types = [_shares(scheduler, each, waits, live) for each in (name, *types_of(cache.cluster_state, name))]
    return Queues(
        resource=name,
        total=whole.total,
        queues=whole.queues,
        offered=[each for each, amount in total.items() if amount and not is_set_of_types(each)],
        ignored=ignored_fields(scheduler),
        unavailable=whole.unavailable,
        types=types,
        warnings=pause_warnings(cache)
        + sorted(queue_warnings(cache.cluster_state, cache.cluster_state.queues.values())),
        autoscaled=cache.part(Autoscaler).is_on,
        outside=outside(cache, name, args.get("hidden", ())),
        missing_for_sharing=list(missing_for_sharing(scheduler.configuration)),
    )


def _shares(scheduler: Scheduler, name: str, waits: Mapping[str, int], live: Mapping[str, int]) -> TypeShares:
    """Return the rows of the queue table for one resource or GPU type.

    - `waits`: the number of waiting jobs, by queue name.
    - `live`: the number of jobs that have not ended, by queue name.
    """
    state = scheduler.cache.cluster_state
    column, idle = state.space.index[name], unavailable(state, name)
    written = lru_cache(None)(partial(resources.human, name))  # many queues have the same amounts
    guarantees, limits = bounds(state, column)
    rows = [
        Share(
            queue.name,
            depth,
            waits[queue.name],
            live[queue.name],
            state="" if queue.obj.status.state == "Open" else queue.obj.status.state,
            protection_limit_seconds=protection_limit(scheduler.cache, queue),
            settings=settings_of(queue, state.queues),
            **_amounts(scheduler, queue, name, guarantees[queue.row], limits[queue.row], written),
            **_pods(scheduler, queue),
        )
        for queue, depth in _tree(state.queues)
    ]
    return TypeShares(name, written(float(state.total("alloc")[column])), rows, written(idle) if idle else "")


def _tree(known: Mapping[str, Queue]) -> Iterator[tuple[Queue, int]]:
    """Yield each queue after its parent, with its depth. Queues whose parents form a cycle are left out."""
    below: dict[str, list[Queue]] = {}
    for queue in sorted(known.values(), key=lambda queue: queue.name):
        if queue.name != ROOT:
            parent = queue.obj.spec.parent
            below.setdefault(parent if parent in known else ROOT, []).append(queue)
    waiting = [(queue, 0) for queue in reversed(below.get(ROOT, []))]
    while waiting:
        queue, depth = waiting.pop()
        yield queue, depth
        waiting += [(child, depth + 1) for child in reversed(below.get(queue.name, []))]


def _pods(scheduler: Scheduler, queue: Queue) -> dict[str, str]:
    """Return the fields `pods` and `pod_limit` of a queue's row, or {} if the queue has no pod limit of its own."""
    own = [each for each in scheduler.cache.cluster_state.limits.over(queue.name) if each.queue == queue.name]
    if (limit := min([each.most[PODS] for each in own], default=math.inf)) == math.inf:
        return {}
    sums = scheduler.queue_statuses.held(queue)
    return {"pods": f"{sums[PODS] if len(sums) > PODS else 0:.0f}", "pod_limit": f"{limit:.0f}"}


def _amounts(
    scheduler: Scheduler, queue: Queue, name: str, guarantee: float, limit: float, written: Callable[[float], str]
) -> dict[str, str]:
    """Return the fields of a queue's row for the resource `name`, as text formatted by `written`.

    Fields that do not apply are left out. `lent` is the unused part of the queue's share, and `borrowed` is what the
    queue holds beyond its share.
    """
    sums, column = scheduler.queue_statuses.held(queue), scheduler.cache.cluster_state.space.index[name]
    held = sums[column] if column < len(sums) else 0.0
    due = deserved_of(scheduler, queue, name)
    amounts = {
        "deserved": due,
        "guaranteed": guarantee,
        "limit": limit,
        "lent": due - held if due is not None and due > held else None,
        "borrowed": held - due if due is not None and held > due else None,
    }
    told = {key: written(given) for key, given in amounts.items() if given and given < math.inf}
    told = {key: text for key, text in told.items() if text != "0"}  # a rounding error
    if limit == 0 and is_gpu(name):
        told["limit"] = "0"
    average = next((each.average for each in history(scheduler, queue) if each.resource == name), "")
    return {"used": written(held), **told, "average": average}
