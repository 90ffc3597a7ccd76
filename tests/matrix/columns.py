"""Makes a test a column of the matrix: one cell for each row and each combination of its variants.

    @column("preempt", action=("preempt", "gangpreempt"))
    def test_an_urgent_gang_starts(row: Row, action: str) -> None: ...

A cell is named `column/row/variant…`, which is also its test id: `pytest tests/matrix -k preempt/vgpu/`.
"""

from collections.abc import Callable, Iterable, Sequence
from itertools import product

import pytest

from tests.matrix.rows import ROWS

FAST_ROW = "gpu"
"""The cells of all other rows are marked `slow`."""


def column(
    name: str, *, rows: Iterable[str] = ROWS, without: Callable[..., bool] | None = None, **variants: Sequence[str]
) -> pytest.MarkDecorator:
    """Parametrize a test with `row` and the `variants`.

    `without` gets the same arguments as the test, and is true for the combinations that make no sense.
    """
    cells = []
    for row, *values in product(rows, *variants.values()):
        if without is not None and without(ROWS[row], *values):
            continue
        cell = "/".join((name, row, *values))
        marks = [] if row == FAST_ROW else [pytest.mark.slow]
        cells.append(pytest.param(ROWS[row], *values, id=cell, marks=marks))
    return pytest.mark.parametrize(("row", *variants), cells)
