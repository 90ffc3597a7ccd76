"""Machine code reads cells and fields in ways of its own (deploy/native). In `make compiled` these tests hold it to
what Python does where the case is not the plain one."""

from __future__ import annotations

from types import SimpleNamespace

import numpy as np
import pytest

from vcsched.columns.journal import EVICT, Op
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
