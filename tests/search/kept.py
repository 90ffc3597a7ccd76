"""Whether what is kept about shapes is what asking again would give, bit for bit (docs/design.md#caches)."""

from typing import Any

import numpy as np

from vcsched.columns.best import NEVER
from vcsched.columns.distinct_rows import DistinctRows
from vcsched.framework.plugin import Ask, Node, OneNode, OneVerdict
from vcsched.framework.points import Points
from vcsched.framework.statement import Statement
from vcsched.model.task import Task
from vcsched.search.kept_columns import ScoreColumn
from vcsched.search.node_part import NodeParts
from vcsched.search.search import NodeSearch
from vcsched.search.shape_state import ShapeState


def new_state(search: NodeSearch, points: Points, ask: Ask) -> ShapeState:
    """The state of a shape, made from nothing that is kept, and of which nothing is kept."""
    cluster_state = search.cluster_state
    distinct = cluster_state.distinct
    cluster_state.distinct = DistinctRows(cluster_state.nodes, cluster_state.room_log)
    scores = [(s, False) for s in points.node_order.scores] + [(s, True) for s in points.batch_node_order.scores]
    state = ShapeState(NodeParts(cluster_state), ask.shape, points.predicate.filters, scores)
    state.refresh(ask)
    cluster_state.distinct = distinct
    return state


def assert_kept_is_fresh(search: NodeSearch, points: Points, tasks: list[Task]) -> None:
    """Compare the kept state of each of the tasks' shapes with a new one."""
    seen = set()
    for task in tasks:
        ask = search.ask(task)
        if ask.shape in seen:
            continue
        seen.add(ask.shape)
        fresh = new_state(search, points, ask)
        _assert_picked(ask, search, fresh)
        kept = search.state(ask)
        _assert_equal(ask, kept, fresh)
        _assert_told_from_columns(ask, fresh)
        _assert_floats_are_arrays(ask, fresh)


def _scores(ask: Ask, state: ShapeState) -> list[ScoreColumn]:
    """The kept ones, by row, once somebody has asked about all rows."""
    state.totals(ask, np.arange(state.n))
    return state._kept


def _assert_picked(ask: Ask, search: NodeSearch, fresh: ShapeState) -> None:
    """What is picked while columns lag behind is one of the best rows."""
    kept = search._states.get(ask.shape)
    row = kept.pick(ask, lambda count: count // 2) if kept is not None else -1
    if kept is None or row < 0:
        return
    assert row in _best_rows(fresh)
    _same("values while columns lag", kept.tops.values, fresh.tops.values)


def _best_rows(fresh: ShapeState) -> list[int]:
    values = fresh.tops.values
    rows: list[int] = np.flatnonzero((values == values.max(initial=NEVER)) & (values != NEVER)).tolist()
    return rows


def _assert_equal(ask: Ask, kept: ShapeState, fresh: ShapeState) -> None:
    assert [c.filter for c in kept.filters] == [c.filter for c in fresh.filters]
    for column, new in zip(kept.filters, fresh.filters, strict=True):
        name = f"filter {column.filter.plugin} {column.filter.vector or column.filter.scalar}"
        _same(name, column.codes, new.codes)
        assert _texts(column) == _texts(new), name
    _same("rows with room now", kept.idle_ok, fresh.idle_ok)
    _same("rows with room soon", kept.future_ok, fresh.future_ok)
    if fresh.live.filters:
        _same("rows refused by live filters", kept.live.refused, fresh.live.refused)
    if not kept.needs_candidates:
        best = kept.best(ask, lambda count: count - 1)  # from here on single rows are moved
        assert kept.tops.best.ties == _best_rows(fresh)
        assert best in _best_rows(fresh) or best == -1
        _same("best row now", kept.tops.values, fresh.tops.values)
    assert kept.needs_candidates == fresh.needs_candidates
    for room in (True, False):
        rows = np.flatnonzero(fresh.passing(room=room))
        _same("passing rows", np.flatnonzero(kept.passing(room=room)), rows)
        if len(rows):
            _same("totals of passing rows", kept.totals(ask, rows), fresh.totals(ask, rows))
    for score, again in zip(_scores(ask, kept), _scores(ask, fresh), strict=True):
        name = f"score {score.score.plugin} {score.score.vector or score.score.scalar}"
        _same(name, score.values, again.values)
        assert score.constant == again.constant, name


def _assert_told_from_columns(ask: Ask, fresh: ShapeState) -> None:
    """What is told by sample is what the columns say by row."""
    rows = fresh.idle_ok & fresh.cluster_state.nodes.alive[: fresh.n]
    for column in fresh.filters:
        if column.filter.reads in ("node", "room"):
            rows &= column.codes == 0
    values = fresh.tops.values
    assert (values[~(rows & fresh.future_ok)] == NEVER).all()
    if not fresh.needs_candidates:
        order = sum((score.values for score in _scores(ask, fresh) if not score.batch), np.zeros(fresh.n))
        batch = np.zeros(fresh.n)
        for score in _scores(ask, fresh):
            if score.batch:
                batch = batch + (score.values if score.score.normalise is None else score.constant)
        _same("totals by row", values[values != NEVER], (order + batch)[values != NEVER])


def _assert_floats_are_arrays(ask: Ask, fresh: ShapeState) -> None:
    """Each formula that runs in both number worlds gives the same for every row."""
    for row in range(fresh.n):
        if not fresh.cluster_state.nodes.alive[row]:
            continue
        one = OneNode(fresh.cluster_state, row)
        for column in fresh.room.filters:
            verdict = OneVerdict()
            column.vector(ask, one, verdict)
            assert verdict.code == column.codes[row], column.filter
            if verdict.code:
                assert verdict.reason == column.texts[column.reasons[row] - 1]
        for score in fresh.room.scores:
            value = np.float64(score.vector(ask, one))
            assert value.tobytes() == score.values[row].tobytes(), (score.score, row, value, score.values[row])


def _texts(column: Any) -> list[str]:
    return [column.texts[reason - 1] if code else "" for code, reason in zip(column.codes, column.reasons, strict=True)]


def _same(what: str, kept: Any, fresh: Any) -> None:
    assert kept.dtype == fresh.dtype, what
    assert kept.tobytes() == fresh.tobytes(), f"{what}: kept {kept}, fresh {fresh}"


def operate(statement: Statement, kind: str, task: Task, node: Node) -> None:
    """One operation of a statement, by its name."""
    if kind == "evict":
        statement.evict(task, "preempt")
    elif kind == "allocate":
        statement.allocate(task, node)
    else:
        statement.pipeline(task, node)
