"""Tables grow in rows and in resources without losing a cell, and memoryviews show the arrays."""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.support.generators.effort import examples
from vcsched.columns.space import CPU, MEMORY, PODS, Space
from vcsched.columns.table import BoolArray, FloatArray, IntArray, Table


class Columns[Amounts, Count, Flag]:
    room: Amounts
    count: Count
    alive: Flag


class Small(Table, Columns[FloatArray, IntArray, BoolArray], columns=Columns):
    """A table of its own."""


class SmallByRow(Small):
    BY_ROW = True


steps = st.lists(
    st.one_of(
        st.tuples(st.just("row"), st.just(0), st.just(0)),
        st.tuples(st.just("resource"), st.integers(0, 6), st.just(0)),
        st.tuples(st.just("write"), st.integers(0, 30), st.integers(-9, 9)),
        st.tuples(st.just("free"), st.integers(0, 30), st.just(0)),
    ),
    max_size=60,
)


@pytest.mark.parametrize("kind", [Small, SmallByRow])
@pytest.mark.parametrize("ordered", [False, True])
@examples(40)
@given(events=steps)
def test_every_cell_keeps_its_value_while_the_table_grows(
    kind: type[Table], ordered: bool, events: list[tuple[str, int, int]]
) -> None:
    space = Space()
    table = kind(space, capacity=2, ordered=ordered)
    plain: dict[int, dict[int, float]] = {}
    for what, number, value in events:
        if what == "resource":
            space.offer([f"example.com/r{number}"])
        elif what == "row":
            row = table.new_row()
            assert row not in plain
            assert table.room[:, row].tolist() == [0.0] * space.width
            assert table.count[row] == 0
            plain[row] = {}
        elif plain:
            row = sorted(plain)[number % len(plain)]
            if what == "free":
                table.free(row)
                del plain[row]
            else:
                column = number % space.width
                table.cells.room[column][row] = value
                table.cells.count[row] = value
                plain[row][column] = float(value)
        check(table, plain)
    if not ordered:
        assert table.in_use == len(plain)


def check(table: Table, plain: dict[int, dict[int, float]]) -> None:
    expected = np.zeros((table.space.width, table.capacity))
    for row, cells in plain.items():
        for column, value in cells.items():
            expected[column, row] = value
    assert np.array_equal(table.room, expected)
    assert [list(cells) for cells in table.cells.room] == expected.tolist()


def test_a_freed_row_of_an_ordered_table_is_never_given_out_again() -> None:
    table = Small(Space(), capacity=2, ordered=True)
    first, second = table.new_row(), table.new_row()
    table.free(first)
    assert table.new_row() == second + 1


def test_kept_rows_move_together_and_the_others_are_zero() -> None:
    table = Small(Space(), capacity=4, ordered=True)
    for row in range(4):
        table.new_row()
        table.cells.count[row] = row + 1
        table.cells.room[CPU][row] = row + 1.0
    table.keep_rows(np.array([1, 3]))
    assert table.count.tolist() == [2, 4, 0, 0]
    assert table.room[CPU].tolist() == [2.0, 4.0, 0.0, 0.0]
    assert table.new_row() == 2


def test_amounts_are_told_by_name_without_zeros() -> None:
    space = Space()
    table = Small(space)
    row = table.new_row()
    space.offer(["nvidia.com/gpu"])
    gpu = space.index["nvidia.com/gpu"]
    table.cells.room[gpu][row] = 2000.0
    table.cells.room[CPU][row] = 5.0
    assert table.amounts_of("room", row) == {"cpu": 5.0, "nvidia.com/gpu": 2000.0}


def test_a_resource_keeps_its_column_and_people_hear_cpu_and_memory_first() -> None:
    space = Space()
    space.offer(["zz.com/a"])
    later = space.index["zz.com/a"]
    space.offer(["aa.com/b"])
    earlier = space.index["aa.com/b"]
    space.offer(["zz.com/a"])
    assert space.index["zz.com/a"] == later
    assert space.ranked([later, PODS, earlier, MEMORY, CPU]) == [CPU, MEMORY, earlier, PODS, later]
