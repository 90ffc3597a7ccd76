"""Works out why nodes refuse a task, from the cached filter results of the task's shape.

A node is counted under the first plugin that refuses it. That plugin may give several reasons. They are reported in
order, up to and including the first one that eviction cannot resolve (spec 03 §7.6).
"""

from collections.abc import Iterable
from dataclasses import dataclass
from itertools import groupby
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.table import BoolArray, IntArray
from vcsched.model.status import UNRESOLVABLE, UNSCHEDULABLE
from vcsched.model.waiting.fit_errors import INSUFFICIENT, Excluded, FitRecord
from vcsched.search.kept_columns import FilterColumn
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.search.rules import Ask
    from vcsched.search.shape_state import ShapeState


def tolerable(cluster_state: ClusterState, state: ShapeState, *, room: bool) -> BoolArray:
    """Return a mask of the nodes where evicting pods could help a shape: no filter refuses them as unresolvable or with
    an error.

    With `room`, a node must also have enough free resources. Filters with `reads="job"` are ignored, because their
    refusals are never unresolvable.
    """
    fits = cluster_state.nodes.alive[: state.n].copy()
    if room:
        fits &= state.future_ok
    for column in state.filters:
        if column.filter.reads != "job":
            fits &= (column.codes == 0) | (column.codes == UNSCHEDULABLE)
    return fits


@dataclass(slots=True)
class Openable:
    """The cached nodes where evicting pods could help one shape (see `tolerable`), as ascending `rows`.

    The entry is valid while `changed` equals the shape's `NodePart.changed`. `changed` is -1 if the result depends on
    more than the Node objects, and such an entry is never reused.
    """

    rows: IntArray
    changed: int
    steps: memoryview[int] | None = None  # the result of `Sampling.steps`, computed on first use


def openable(cluster_state: ClusterState, state: ShapeState) -> Openable:
    """Return the rows where eviction could help. The columns of `state` must be up to date."""
    rows = np.flatnonzero(tolerable(cluster_state, state, room=False))
    accepted = ~state.node.refused
    is_closed_by_room = any(((kept.codes > UNSCHEDULABLE) & accepted).any() for kept in state.room.filters)
    follows = not (state.live.depends_on_other_nodes or is_closed_by_room)
    return Openable(rows, state.node.changed if follows else -1)


def record(cluster_state: ClusterState, state: ShapeState, *, room: bool, rows: IntArray | None) -> FitRecord:
    """Count, by reason, the nodes that refuse a shape. Only `rows` are examined, or all nodes if `rows` is None.

    With `room`, a lack of free resources counts as a reason too.
    """
    nodes, n = cluster_state.nodes, state.n
    examined = nodes.alive[:n] if rows is None else only(nodes.alive[:n], rows)
    short = examined & ~state.future_ok if room else np.zeros(n, dtype=np.bool_)
    passing, unresolvable, items = examined & ~short, np.zeros(n, dtype=np.bool_), state.shape.request.items
    refusing = _refusing(state.filters, passing, unresolvable)
    counts = _lacking(cluster_state, items, short.copy()) | refusing
    found = FitRecord(int(np.count_nonzero(examined & ~passing)), counts, unresolvable)
    excluding: dict[str, int] = {}
    if state.node.refuses:
        usable = examined.copy()
        excluding = _refusing(state.node.filters, usable)
        refusing = _refusing(state.filters, usable & ~short) if refusing else {}
        short &= usable
        position = cluster_state.node_log.position
        found.excluded = Excluded(state.node.refused, position, cluster_state.epoch, list(excluding))
    if refusing and state.live.of_job:
        refused = examined & ~short & ~passing
        others = _refusing([column for column in state.filters if column.filter.reads != "job"], refused)
        found.job_reasons = frozenset(refusing.keys() - others.keys())
        found.closed_to_job = frozenset(np.flatnonzero(refused).tolist())
    found.decisive = _most_first(refusing) | _lacking(cluster_state, items[::-1], short) | _most_first(excluding)
    return found


def _refusing(filters: list[FilterColumn], waiting: BoolArray, unresolvable: BoolArray | None = None) -> dict[str, int]:
    """Return how many of the nodes in the mask `waiting` these filters refuse, by reason.

    Both masks are modified: a refused node is cleared in `waiting`, and is set in `unresolvable` if eviction cannot
    help.
    """
    counts: dict[str, int] = {}
    for columns in _by_plugin(filters):
        undecided = waiting.copy()
        for column in columns:
            hit = undecided & (column.codes != 0)
            if not np.count_nonzero(hit):
                continue
            for text, count in zip(column.texts, np.bincount(column.reasons[hit]).tolist()[1:], strict=False):
                if count:
                    counts[text] = counts.get(text, 0) + count
            waiting &= ~hit
            undecided &= ~hit | (column.codes == UNSCHEDULABLE)
            if unresolvable is not None:
                unresolvable |= hit & (column.codes == UNRESOLVABLE)
    return counts


def _lacking(cluster_state: ClusterState, items: Iterable[tuple[int, float]], short: BoolArray) -> dict[str, int]:
    """Count the nodes in the mask `short` by the first resource that each has too little of, as "Insufficient cpu".

    `items` are the pod's (resource column, amount) pairs, in the order in which to check them. `short` is modified.
    """
    counts: dict[str, int] = {}
    left = int(np.count_nonzero(short))
    for resource, amount in items:
        if not left:
            break
        short &= cluster_state.nodes.future[resource, : len(short)] > amount - EPSILON
        if count := left - int(np.count_nonzero(short)):
            counts[f"{INSUFFICIENT}{cluster_state.space.names[resource]}"] = count
            left -= count
    return counts


def _most_first(counts: dict[str, int]) -> dict[str, int]:
    return dict(sorted(counts.items(), key=lambda item: (-item[1], item[0]))) if len(counts) > 1 else counts


def passes(state: ShapeState, row: int) -> bool:
    """Return whether a node passes all filters for a shape, and has enough free resources once terminating pods are
    gone.
    """
    live = state.live.refused
    return bool(state.future_ok[row] and not state.summary.refused[row] and (live is None or not live[row]))


def at(ask: Ask, state: ShapeState, row: int, *, room: bool, skip_pods: bool) -> list[tuple[int, str]]:
    """Return the (status code, reason) pairs of the first plugin that refuses one node, or an empty list if none does.

    With `room`, a lack of free resources is checked first. `skip_pods` ignores filters that read other pods.
    """
    if room and not state.future_ok[row]:
        return [(UNSCHEDULABLE, f"{INSUFFICIENT}{_short(state.cluster_state, state, row)}")]
    filters = state.filters
    state.room.evaluate(ask, row)
    if state.live.of_job:
        state.live.evaluate(ask, state.cluster_state, row)
    if not any(column.code_cells[row] for column in filters):
        return []
    for columns in _by_plugin(filters):
        found = []
        for column in columns:
            code = int(column.codes[row])
            if code and not (skip_pods and column.filter.reads == "pods"):
                found.append((code, column.texts[column.reasons[row] - 1]))
                if code != UNSCHEDULABLE:
                    break
        if found:
            return found
    return []


def only(mask: BoolArray, rows: IntArray) -> BoolArray:
    """Return a copy of the mask that is false outside of `rows`."""
    chosen = np.zeros_like(mask)
    chosen[rows] = mask[rows]
    return chosen


def _short(cluster_state: ClusterState, state: ShapeState, row: int) -> str:
    """Return the name of the first requested resource that a node has too little of, or "" if the
    shape's request fits.
    """
    future = cluster_state.nodes.cells.future
    for resource, amount in state.shape.request.items:
        if future[resource][row] <= amount - EPSILON:
            return cluster_state.space.names[resource]
    return ""


def _by_plugin(filters: list[FilterColumn]) -> list[list[FilterColumn]]:
    """Group the filters by plugin, in plugin order, leaving out those that have never refused a node."""
    refusing = [column for column in filters if column.texts]
    return [list(columns) for _, columns in groupby(refusing, lambda column: column.filter.plugin)]
