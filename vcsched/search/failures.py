"""Why nodes do not take a task: read from the kept answers of its shape, in the order in which plugins are asked.

A node counts for the first plugin that refuses it, with all reasons of that plugin up to the first that no
eviction can help (spec 03 §7.6).
"""

from __future__ import annotations

from dataclasses import dataclass
from itertools import groupby
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.table import BoolArray, IntArray
from vcsched.model.status import UNRESOLVABLE, UNSCHEDULABLE
from vcsched.model.waiting.fit_errors import INSUFFICIENT, FitRecord
from vcsched.search.kept_columns import FilterColumn
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.search.rules import Ask
    from vcsched.search.shape_state import ShapeState


def tolerable(cluster_state: ClusterState, state: ShapeState, *, room: bool) -> BoolArray:
    """bool[n]: nothing but plain Unschedulable stands against these rows. Who asks makes no difference to that."""
    fits = cluster_state.nodes.alive[: state.n].copy()
    if room:
        fits &= state.future_ok
    waiting = fits.copy()
    for columns in _by_plugin([column for column in state.filters if column.filter.reads != "job"]):
        failed = np.zeros(state.n, dtype=np.bool_)
        for column in columns:
            shown = waiting & ~(failed & ~fits)
            hard = shown & (column.codes != 0) & (column.codes != UNSCHEDULABLE)
            fits &= ~hard
            failed |= shown & (column.codes != 0)
        waiting &= ~failed
    return fits


@dataclass(slots=True)
class Openable:
    """The rows that an eviction could open, and for which state of the nodes they stand: -1 if they follow from more
    than the node objects, so that they have to be found again each time."""

    rows: IntArray
    changed: int
    steps: memoryview[int] | None = None  # `Sampling.steps`, once they were needed


def openable(cluster_state: ClusterState, state: ShapeState) -> Openable:
    """Found from columns that are up to date."""
    rows = np.flatnonzero(tolerable(cluster_state, state, room=False))
    follows = not state.live.looks_far and not any((kept.codes > UNSCHEDULABLE).any() for kept in state.room.filters)
    return Openable(rows, state.node.changed if follows else -1)


def record(cluster_state: ClusterState, state: ShapeState, *, room: bool, rows: IntArray | None) -> FitRecord:
    """The reasons of all rows (or of `rows`), counted."""
    nodes, n = cluster_state.nodes, state.n
    waiting = nodes.alive[:n].copy()
    if rows is not None:
        waiting = only(waiting, rows)
    examined = waiting.copy()
    counts: dict[str, int] = {}
    unresolvable = np.zeros(n, dtype=np.bool_)
    if room:
        counts = _lacking(cluster_state, state, waiting & ~state.future_ok)
        waiting &= state.future_ok
    for columns in _by_plugin(state.filters):
        failed = np.zeros(n, dtype=np.bool_)
        stopped = np.zeros(n, dtype=np.bool_)
        for column in columns:
            hit = waiting & ~stopped & (column.codes != 0)
            if not np.count_nonzero(hit):
                continue
            for number, text in enumerate(column.texts, start=1):
                if count := int(np.count_nonzero(hit & (column.reasons == number))):
                    counts[text] = counts.get(text, 0) + count
            failed |= hit
            stopped |= hit & (column.codes != UNSCHEDULABLE)
            unresolvable |= hit & (column.codes == UNRESOLVABLE)
        waiting &= ~failed
    return FitRecord(int(np.count_nonzero(examined & ~waiting)), counts, unresolvable)


def _lacking(cluster_state: ClusterState, state: ShapeState, short: BoolArray) -> dict[str, int]:
    """How many of the rows that are `short` of room lack which resource first."""
    counts: dict[str, int] = {}
    left = int(np.count_nonzero(short))
    for resource, amount in state.shape.request.items:
        if not left:
            break
        short &= cluster_state.nodes.future[resource, : state.n] > amount - EPSILON
        if count := left - int(np.count_nonzero(short)):
            counts[f"{INSUFFICIENT}{cluster_state.space.names[resource]}"] = count
            left -= count
    return counts


def passes(state: ShapeState, row: int) -> bool:
    """Whether one row will have room, and no filter refuses it."""
    live = state.live.refused
    return bool(state.future_ok[row] and not state.summary.refused[row] and (live is None or not live[row]))


def at(ask: Ask, state: ShapeState, row: int, *, room: bool, skip_pods: bool) -> list[tuple[int, str]]:
    """(code, reason) pairs of one row; `skip_pods` leaves out filters that read pods of the whole cluster."""
    if room and not state.future_ok[row]:
        return [(UNSCHEDULABLE, f"{INSUFFICIENT}{_short(state.cluster_state, state, row)}")]
    filters = state.filters
    state.room.judge(ask, row)
    if state.live.of_job:
        state.live.judge(ask, state.cluster_state, row)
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
    """The mask with nothing set but at these rows."""
    chosen = np.zeros_like(mask)
    chosen[rows] = mask[rows]
    return chosen


def _short(cluster_state: ClusterState, state: ShapeState, row: int) -> str:
    """The first resource that the row lacks."""
    future = cluster_state.nodes.cells.future
    for resource, amount in state.shape.request.items:
        if future[resource][row] <= amount - EPSILON:
            return cluster_state.space.names[resource]
    return ""


def _by_plugin(filters: list[FilterColumn]) -> list[list[FilterColumn]]:
    """The filters of each plugin that have ever given a reason, in the order in which they are asked."""
    refusing = [column for column in filters if column.texts]
    return [list(columns) for _, columns in groupby(refusing, lambda column: column.filter.plugin)]
