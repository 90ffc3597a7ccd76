"""Rows share a sample exactly when all their cells are equal, whatever changed in which order."""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.support.generators.effort import examples
from vcsched.columns.distinct_rows import DistinctRows
from vcsched.columns.rowlog import RowLog
from vcsched.columns.space import Space
from vcsched.columns.table import BoolArray, FloatArray, IntArray, Table


class Columns[Amounts, Count, Flag]:
    idle: Amounts
    used: Amounts
    alive: Flag
    pods: Count


class Small(Table, Columns[FloatArray, IntArray, BoolArray], columns=Columns):
    """A table of its own."""


_number = st.integers(0, 300)
STEPS = st.lists(
    st.one_of(
        st.tuples(st.just("rows"), _number, _number),
        st.tuples(st.just("write"), _number, st.integers(0, 2)),
        st.tuples(st.just("write"), _number, st.integers(0, 2)),
        st.tuples(st.just("number"), _number, st.integers(0, 1)),
        st.tuples(st.just("sample"), _number, _number),
        st.tuples(st.just("resource"), _number, _number),
        st.tuples(st.just("renumber"), _number, _number),
    ),
    max_size=40,
)


@pytest.mark.slow
@examples(60)
@given(STEPS)
def test_rows_look_alike_where_all_their_cells_are_equal(steps: list[tuple[str, int, int]]) -> None:
    table, log = Small(Space(), capacity=2), RowLog()
    distinct = DistinctRows(table, log)
    epoch = 0
    for what, first, second in steps:
        if what == "rows":
            for _ in range(first % 80):
                table.new_row()
        elif what == "resource":
            table.space.offer([f"example.com/{first % 3}"])
        elif what == "renumber":
            table.keep_rows(np.arange(0, table.n, 2))
            epoch += 1
        elif what == "sample":
            distinct.refresh(epoch)
            assert_right(distinct, table)
        elif table.n:
            row = first % table.n
            if what == "write":
                table.cells.idle[second][row] = float(first % 2)
                table.cells.used[0][row] = float(second)
            else:
                table.cells.alive[row] = bool(second)
                table.cells.pods[row] = second
            log.rows.append(row)
    distinct.refresh(epoch)
    assert_right(distinct, table)


def assert_right(distinct: DistinctRows[Small], table: Small) -> None:
    """Samples have the cells of their rows, no two samples in use are the same, and all others are not in use."""
    samples, n = distinct.samples, table.n
    of = distinct.of
    assert len(of) == n
    for name in ("idle", "used"):
        assert np.array_equal(getattr(samples, name)[:, of], getattr(table, name)[:, :n])
    for name in ("alive", "pods"):
        assert np.array_equal(getattr(samples, name)[of], getattr(table, name)[:n])
    rows = {(*table.idle[:, row], *table.used[:, row], table.alive[row], table.pods[row]) for row in range(n)}
    assert len(set(of.tolist())) == len(rows)
    assert np.flatnonzero(distinct.in_use).tolist() == sorted(set(of.tolist()))
