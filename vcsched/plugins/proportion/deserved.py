"""Computes what each queue deserves, by dividing the cluster by weight until all queues are satisfied (spec 05 §7.2).

Each round divides the remaining resources among the queues that are not satisfied yet. A queue gets at most what it
requests, and at most its limit. The rest goes into the next round. A queue is satisfied when it has all that it
requests, or when a round gave it nothing.

A queue always gets its guarantee, even beyond its requests. The shares may then add up to more than the cluster. All
queues could be within their shares, and a queue would find no victims to reclaim its guarantee from. So in that case
the guarantees are given out before the division, except under `sharesAreLimits`.

`water_fill` does its floating-point operations in the same order as Volcano, so that the results are identical.
"""

from typing import NamedTuple

import numpy as np

from vcsched.columns.space import MEMORY, PODS
from vcsched.columns.table import BoolArray, FloatArray

_ROUNDS = 10_000
"""The most rounds of the division. It is not reached in practice: 1,000 queues with random requests need 20 to 120."""


class Vessels(NamedTuple):
    """The inputs for dividing the cluster among queues: each queue's weight, request, limit and guarantee.

    Amounts are by resource column and queue.
    """

    weight: FloatArray  # float64[Q]; below 0 counts as 0
    request: FloatArray
    limit: FloatArray
    guarantee: FloatArray


def limits(
    total: FloatArray, guaranteed: FloatArray, guarantee: FloatArray, capability: FloatArray
) -> tuple[FloatArray, FloatArray]:
    """Return two arrays of limits, by resource and queue: what queues may hold, and the most that they can deserve.

    A queue may hold its own `guarantee` plus what is guaranteed to no queue, up to its `capability`. `total` is the
    cluster's size and `guaranteed` the sum of all guarantees, both by resource. A capability of cpu or memory that is 0
    or less is no limit.

    The two arrays differ only for a resource other than cpu and memory that is entirely guaranteed to other queues. As
    in Volcano, the first limit is then 0 and the second is infinite (spec 05 §1.1).
    """
    capability = capability.copy()
    always = capability[: MEMORY + 1]
    always[always <= 0] = np.inf
    free = total - guaranteed
    unguaranteed: FloatArray = np.maximum(free, 0.0)
    most: FloatArray = np.minimum(unguaranteed[:, None] + guarantee, capability)
    absent = (free <= 0)[:, None] & (guarantee == 0)
    absent[: MEMORY + 1] = False
    return most, np.where(absent, np.inf, most)


def water_fill(total: FloatArray, queues: Vessels, tolerance: FloatArray) -> FloatArray:
    """Divide `total` among the queues by weight, and return what each deserves, by resource and queue.

    A queue gets at least its guarantee, and otherwise no more than its request and its limit. What it leaves goes to
    the other queues. `tolerance` has, for each resource, the difference below which amounts count as equal.
    """
    # from here on each queue is a row: rows are added in their order, on which the rounding depends
    weight, request, limit, guarantee = (np.ascontiguousarray(part.T) for part in queues)
    weight, most = np.maximum(weight, 0.0), np.minimum(limit, request)
    everything = deserved = np.zeros_like(request)
    unmet, parts = np.arange(len(request)), _parts(weight)
    negligible = np.where(np.arange(len(total)) == PODS, np.inf, tolerance)
    # at first a queue has entries for cpu and memory only, and a new entry counts as progress
    has_new_entry = bool(total[PODS:].any()) | guarantee[:, PODS:].any(axis=1)
    remaining = total
    for done in range(_ROUNDS):
        if parts is None:
            break
        capped: FloatArray = np.minimum(deserved + remaining * parts, most)
        new = np.maximum(capped, guarantee)
        gain, deserved = new - deserved, new
        rest = np.maximum(remaining - gain.sum(axis=0), 0.0)
        if not (np.count_nonzero(rest >= negligible) and np.count_nonzero(rest != remaining)):  # faster than any()
            break
        remaining, has_gained = rest, gain.any(axis=1)
        left = (request - new >= tolerance).any(axis=1) & (has_gained if done else has_gained | has_new_entry)
        if np.count_nonzero(left) < left.size:
            everything[unmet] = deserved
            unmet, weight, deserved = unmet[left], weight[left], deserved[left]
            request, most, guarantee, parts = request[left], most[left], guarantee[left], _parts(weight)
    everything[unmet] = deserved
    return everything.T


def _fill_beside_guarantees(total: FloatArray, queues: Vessels, tolerance: FloatArray) -> FloatArray:
    """Divide like `water_fill`, but without letting the guarantees push the sum of the shares above `total`.

    A queue whose guarantee exceeds its share by weight gets the guarantee first. The other queues divide the rest.
    """
    aside = nothing = np.zeros_like(queues.guarantee)
    while True:
        others = queues._replace(request=np.where(aside > 0, 0.0, queues.request), guarantee=nothing)
        deserved: FloatArray = aside + water_fill(np.maximum(total - aside.sum(axis=1), 0.0), others, tolerance)
        if not (is_short := deserved < queues.guarantee).any():
            return deserved
        aside = np.where(is_short, queues.guarantee, aside)


def _parts(weight: FloatArray) -> FloatArray | None:
    """Return each queue's fraction of the total weight, as float64[Q, 1], or None if no queue has a weight."""
    weights = weight.sum()
    return (weight / weights)[:, None] if weights else None


def admission_limits(
    total: FloatArray, alive: BoolArray, takes_part: BoolArray, capability: FloatArray, guarantee: FloatArray
) -> FloatArray:
    """Return the most that each queue may hold in a cluster of the size `total`, by resource and queue row.

    `alive` marks the rows that have a queue. The result is 0 for a queue that is not marked in `takes_part`.
    """
    most, _ = limits(total, guarantee[:, alive].sum(axis=1), guarantee, capability)
    return np.where(takes_part, most, 0.0)


def divide(
    tolerance: FloatArray,
    total: FloatArray,
    alive: BoolArray,
    takes_part: BoolArray,
    weight: FloatArray,
    requested: FloatArray,
    capability: FloatArray,
    guarantee: FloatArray,
    group_sizes: FloatArray,
    group_members: BoolArray,
    kept_free: FloatArray,
) -> tuple[FloatArray, FloatArray]:
    """Divide the cluster's `total` among the queues. Return (what each deserves, the most that each may hold).

    Arrays of amounts are by resource and queue row.

    - `alive` marks the rows that have a queue, and `takes_part` the queues that get a share. All others get 0.
    - `group_sizes` and `group_members` describe the node groups to which several queues are confined (see
      `shared_groups`). These queues first divide their groups among themselves, and each queue's requests are cut to
      what it got there.
    - `kept_free` has the guarantees that are kept free even while unused. A guarantee of a GPU type also counts in the
      plain GPU resource here. No queue gets a share of another queue's guarantee.
    """
    rows = np.flatnonzero(takes_part)
    guaranteed = guarantee[:, alive].sum(axis=1)
    most, top = limits(total, guaranteed, guarantee[:, rows], capability[:, rows])
    unclaimed: FloatArray = np.maximum(total - kept_free.sum(axis=1), 0.0)
    top = np.minimum(top, unclaimed[:, None] + kept_free[:, rows])
    kept: FloatArray = np.minimum(kept_free[:, rows], top)
    floor = np.maximum(guarantee[:, rows], kept)
    vessels = Vessels(weight[rows], requested[:, rows], top, floor)
    for size, members in zip(group_sizes, group_members, strict=True):
        inside = members[rows]
        rivals = Vessels(vessels.weight[inside], vessels.request[:, inside], top[:, inside], floor[:, inside])
        if (rivals.request.sum(axis=1) > size).any():
            vessels.request[:, inside] = np.minimum(rivals.request, water_fill(size, rivals, tolerance))
    deserved, limit = np.zeros_like(requested), np.zeros_like(requested)
    divided = np.maximum(total - kept_free[:, ~takes_part].sum(axis=1), 0.0)
    filled = water_fill(divided, vessels, tolerance)
    if (is_over := kept_free.any(axis=1) & (filled.sum(axis=1) - divided >= tolerance)).any():
        filled[is_over] = _fill_beside_guarantees(divided * is_over, vessels, tolerance)[is_over]
    deserved[:, rows] = filled
    limit[:, rows] = most
    return deserved, limit
