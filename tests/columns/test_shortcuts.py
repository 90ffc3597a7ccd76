"""Machine code finds cells, fields, methods and names in ways of its own (deploy/native). In `make compiled` these
tests hold it to what Python does where the case is not the plain one."""

from __future__ import annotations

from collections import OrderedDict
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from hypothesis.extra.numpy import arrays

from vcsched.cache.deltas import add
from vcsched.columns.intern import InternColumn
from vcsched.columns.journal import EVICT, Op
from vcsched.columns.table import Sums
from vcsched.kube.printable import printable
from vcsched.metrics.waiting import WaitingGangs
from vcsched.model.amounts.reserve import admission_minimum
from vcsched.model.job import Job
from vcsched.model.waiting import notes
from vcsched.search.best_node import TopRows
from vcsched.search.nodes import Cell

FIELDS = ("status", "node", "hidden", "after_eviction", "op")


@pytest.mark.parametrize("step", [1, 2, -3])
@pytest.mark.parametrize("dtype", [np.float64, np.float32, np.int64, np.uint8])
def test_a_cell_is_read_from_either_end_however_its_column_lies(dtype: type, step: int) -> None:
    column = np.arange(-116, -110).astype(dtype)[::step]  # with -113 mypyc says that there may be an error
    rows = range(-len(column), len(column))

    assert [Cell([column.data], {"cpu": 0}, row)["cpu"] for row in rows] == 2 * column.tolist()


@pytest.mark.parametrize("row", [2, -3, 2**70])
def test_there_is_no_cell_beyond_the_ends(row: int) -> None:
    with pytest.raises(IndexError):
        Cell([np.zeros(2).data], {"cpu": 0}, row)["cpu"]


def test_a_column_that_was_given_up_is_not_read() -> None:
    column = np.zeros(2).data
    column.release()
    with pytest.raises(ValueError, match="released"):
        Cell([column], {"cpu": 0}, 0)["cpu"]


def test_what_may_only_be_read_is_not_written() -> None:
    tops, values = TopRows(), np.zeros(2)
    values.flags.writeable = False
    tops.set(values)
    with pytest.raises(TypeError, match="read-only"):
        tops.put(0, 1.0)


def test_a_field_is_found_whatever_the_class_is_and_becomes() -> None:
    tasks = [type("Task", (), {"__slots__": slots})() for slots in (FIELDS, ("a", *FIELDS))] + [SimpleNamespace()]
    for status, task in enumerate(tasks):
        task.status, task.node, task.hidden, task.after_eviction, task.op = status, None, False, False, None
    assert [Op(EVICT, task, None).was_status for task in (*tasks, tasks[0])] == [0, 1, 2, 0]

    type(tasks[0]).status = property(lambda task: 7)
    assert Op(EVICT, tasks[0], None).was_status == 7

    del tasks[1].status
    with pytest.raises(AttributeError):
        Op(EVICT, tasks[1], None)


def test_a_method_is_found_whatever_the_class_is_and_becomes() -> None:
    job = Job("a/b", 0)
    job.min_resources, job.gated_count = {"cpu": 9.0}, 1

    def gated(amount: float) -> object:
        return lambda *_: {"cpu": amount}

    def left(table: Sums) -> float:
        return admission_minimum(job, table)["cpu"]

    slotted = type("Slotted", (Sums,), {"__slots__": (), "amounts_of": gated(1.0)})
    below, with_dict = type("Below", (slotted,), {"__slots__": ()})(), type("WithDict", (slotted,), {})()
    assert [left(table) for table in (slotted(), below, below, with_dict)] == [8, 8, 8, 8]

    with_dict.amounts_of = gated(2.0)
    assert [left(with_dict), left(below)] == [7, 8]

    slotted.amounts_of = gated(3.0)  # type: ignore[attr-defined]
    assert left(below) == 6


def test_a_name_of_a_module_is_found_whatever_it_becomes(monkeypatch: pytest.MonkeyPatch) -> None:
    why = notes.Why("stage", "1 of 2")
    assert [why.obstacle, why.obstacle] == 2 * ["stage: # of #"]

    monkeypatch.setattr(notes, "_without_numbers", str.upper)
    assert why.obstacle == "stage: 1 OF 2"

    monkeypatch.delattr(notes, "_without_numbers")
    with pytest.raises((NameError, KeyError)):
        _ = why.obstacle


@pytest.mark.parametrize("before", ["", "é", "—", "🙂"])
def test_no_character_is_taken_for_printable_that_is_not(before: str) -> None:
    for code in (0, 0x1F, 0x7F, 0x9F, 0x2028, 0xD800):
        for place in range(40):  # sixteen are looked at together
            head, tail = before + "~" * place, " " * (39 - place)
            assert printable(f"{head}{chr(code)}{tail}") == f"{head}\\u{code:04x}{tail}"


@pytest.mark.parametrize("order", ["C", "F"])
def test_a_vector_is_added_to_one_row_however_the_table_lies(order: str) -> None:
    block = np.zeros((3, 2), order=order)  # type: ignore[call-overload]
    add(block, 1, np.arange(6.0)[::2], -1.0)
    assert block.tolist() == [[0, 0], [0, -2], [0, -4]]

    for row, vector in ((2, np.ones(3)), (0, np.ones(4))):
        with pytest.raises((IndexError, ValueError)):
            add(block, row, vector, 1.0)


KINDS = st.sampled_from(["float64", ">f8", "int64", "int32", "uint8", "bool", "complex64", "datetime64[s]", "S8"])
STEPS = st.sampled_from([1, 1, 2, -1])


def selected(column: Any, rows: Any) -> Any:
    """`column[rows]`, as compiled code does it."""
    interned: InternColumn[str] = InternColumn(0)
    interned.ids = column
    return interned.select(rows).ids


@given(arrays(KINDS, st.integers(0, 9)), STEPS, STEPS, st.data())
def test_rows_of_a_column_are_those_that_numpy_gives(column: Any, step: int, other: int, data: st.DataObject) -> None:
    column = column[::step]
    near = st.integers(-len(column) - 1, len(column))
    numbers = arrays(st.sampled_from(["int64", ">i8", "int32"]), st.integers(0, 5), elements=near)
    masks = arrays("bool", st.sampled_from([len(column), len(column), len(column) + 1]))
    rows = data.draw(numbers | masks)[::other]

    try:
        expected = column[rows]
    except IndexError:
        with pytest.raises(IndexError):
            selected(column, rows)
        return
    found = selected(column, rows)
    assert (found.dtype, found.shape, found.tobytes()) == (expected.dtype, expected.shape, expected.tobytes())
    assert found.flags.writeable
    assert not np.shares_memory(found, column)


def test_arrays_that_are_not_plain_columns_are_left_to_numpy() -> None:
    rows = np.array([1, 0])
    assert selected(np.arange(4).reshape(2, 2), rows).tolist() == [[2, 3], [0, 1]]
    assert selected(np.arange(2), rows.reshape(1, 2)).tolist() == [[1, 0]]
    assert selected(np.ma.masked_equal([5, 6], 5), rows).tolist() == [6, None]
    assert selected(np.array([[], None], dtype=object), rows).tolist() == [None, []]
    assert selected(np.arange(3), np.array([2, 0, 255], dtype=np.uint8).view(np.bool_)).tolist() == [0, 2]


def test_a_dict_of_another_kind_is_asked_to_pop_by_itself() -> None:
    gangs = WaitingGangs()
    waits = gangs._waits = OrderedDict()
    gangs.waits("a/b", "q", "no room", 0.0)
    gangs.over("a/b")
    gangs.over("a/b")
    assert list(waits) == []
