"""Handlers for Queues (spec 02 §10.7, 01 §6).

They write each queue's limits into the queue table, and attach the jobs that were waiting for a new queue to exist.
"""

import math
from typing import TYPE_CHECKING

from vcsched.columns.space import MEMORY
from vcsched.model.amounts import resources
from vcsched.model.eviction_pause import pause_of
from vcsched.model.queue import ROOT, Queue
from vcsched.model.user_caps import stated_caps

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.columns.space import Space
    from vcsched.kube.objects import Queue as QueueObject


def upsert(cache: SchedulerCache, obj: QueueObject) -> str:
    cluster_state = cache.cluster_state
    if obj.metadata.name == ROOT:
        cache.evictor.set_pause(pause_of(obj.metadata.annotations))
    queue = cluster_state.queues.get(obj.metadata.name)
    if queue is None:
        queue = cluster_state.queues[obj.metadata.name] = Queue(obj, cluster_state.queue_table.new_row())
        flaw = read_limits(cache, queue)
        cache.groups.queue_came(queue)
        return flaw
    if _scheduling_fields(queue.obj) == _scheduling_fields(obj):
        queue.obj = obj
        if queue.status_sent is None or queue.status_sent != obj.status.allocated:
            cluster_state.touched_queues[queue.name] = queue
        # The limits are unchanged, and so is their error. A NamespaceQueue with a fault has no limits.
        return "" if queue.fault else cache.refused.get((kind_of(queue.name), queue.name), "")
    queue.replace(obj)
    return read_limits(cache, queue)


def kind_of(name: str) -> str:
    """Return "Queue" or "NamespaceQueue": the kind of the object that defines the queue with this name."""
    return "NamespaceQueue" if "/" in name else "Queue"


def _scheduling_fields(obj: QueueObject) -> tuple[object, ...]:
    """Return the fields of a Queue that affect scheduling. `status.allocated` is left out: the scheduler writes it."""
    return obj.metadata.uid, obj.metadata.annotations, obj.spec, obj.status.state


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    cluster_state = cache.cluster_state
    queue = cluster_state.queues.get(key)
    if queue is None or (uid and queue.uid != uid):
        return
    del cluster_state.queues[key]
    if key == ROOT:
        cache.evictor.set_pause("")
    cluster_state.global_version += 1
    cache.groups.queue_gone(queue)
    cluster_state.touched_queues.pop(key, None)
    cluster_state.queue_table.free(queue.row)
    cache.gone_queues.append(key)


def limits_of(obj: QueueObject, space: Space) -> dict[str, tuple[resources.Amounts, str]]:
    """Return a queue's capability, guarantee and deserved amounts, as field name -> (amounts, error or "").

    An invalid entry is left out, and the other entries still apply. `policies.unreadable_limits` reports one in the
    capability. If a field names too many unknown resources, only its entries for resources that nodes offer apply.
    """
    found: dict[str, tuple[resources.Amounts, str]] = {}
    spec = obj.spec
    for field, listed in (
        ("capability", spec.capability), ("guarantee", spec.guarantee.resource), ("deserved", spec.deserved),
    ):  # fmt: skip
        amounts, errors = resources.readable_amounts(listed)
        flaws = [f"spec.{field}: {error}; that entry is ignored" for error in errors[:1] if field != "capability"]
        if unread := space.ask(amounts, is_of_admin=kind_of(obj.metadata.name) == "Queue"):
            amounts = {name: amounts[name] for name in amounts if name in space.index and name not in space.unoffered}
            flaws.append(f"spec.{field}: {unread}; only the entries for resources that nodes offer apply")
        found[field] = amounts, "; ".join(flaws)
    return found


def read_limits(cache: SchedulerCache, queue: Queue) -> str:
    """Write a queue's weight, capability, guarantee and deserved amounts into the queue table.

    Return a message about the invalid entries, or "".
    """
    limits = limits_of(queue.obj, cache.cluster_state.space)
    cache.cluster_state.space.ask(stated_caps(queue.obj.metadata.annotations), is_of_admin=True)
    table, index, row = cache.cluster_state.queue_table, cache.cluster_state.space.index, queue.row
    table.alive[row] = True
    table.weight[row] = queue.obj.spec.weight
    table.capability[:, row] = math.inf
    table.guarantee[:, row] = 0.0
    table.deserved[:, row] = 0.0
    for field, (amounts, _) in limits.items():
        cells = getattr(table.cells, field)
        for name, amount in amounts.items():
            cells[index[name]][row] = amount
    always = table.capability[: MEMORY + 1, row]
    always[always <= 0] = math.inf  # 0 CPUs or bytes means no limit
    cache.cluster_state.global_version += 1
    cache.cluster_state.touched_queues[queue.name] = queue
    return "; ".join(flaw for _, flaw in limits.values() if flaw)
