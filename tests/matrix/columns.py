"""Makes a test a column of the matrix: one cell for each row and each combination of its variants.

    @column("preempt", action=("preempt", "gangpreempt"))
    def test_an_urgent_gang_starts(row: Row, action: str) -> None: ...

A cell is named `column/row/variant…`, which is also its test id: `pytest tests/matrix -k preempt/vgpu/`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from itertools import product

import pytest

from tests.matrix.known_failures import KNOWN_FAILURES
from tests.matrix.rows import ROWS

FAST_ROW = "gpu"
"""The cells of all other rows are marked `slow`."""

CELLS: set[str] = set()
"""The names of the cells of all columns that have been imported."""

_CAUSE_OF = {cell: cause for cause, cells in KNOWN_FAILURES.items() for cell in cells}


def column(
    name: str, *, rows: Iterable[str] = ROWS, without: Callable[..., bool] | None = None, **variants: Sequence[str]
) -> pytest.MarkDecorator:
    """Parametrize a test with `row` and the `variants`.

    `without` gets the same arguments as the test, and is true for the combinations that make no sense. A known failure
    must fail by an assertion of its test: any other exception, and a pass, fail the run.
    """
    cells = []
    for row, *values in product(rows, *variants.values()):
        if without is not None and without(ROWS[row], *values):
            continue
        cell = "/".join((name, row, *values))
        CELLS.add(cell)
        marks = [] if row == FAST_ROW else [pytest.mark.slow]
        if cause := _CAUSE_OF.get(cell):
            marks.append(pytest.mark.xfail(reason=cause, strict=True, raises=AssertionError))
        cells.append(pytest.param(ROWS[row], *values, id=cell, marks=marks))
    return pytest.mark.parametrize(("row", *variants), cells)
