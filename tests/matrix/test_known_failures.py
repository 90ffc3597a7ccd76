"""The table of known failures names only cells that exist, and each of them once."""

from __future__ import annotations

from collections import Counter
from importlib import import_module
from pathlib import Path

from tests.matrix.columns import CELLS
from tests.matrix.known_failures import KNOWN_FAILURES

LISTED = [cell for cells in KNOWN_FAILURES.values() for cell in cells]


def test_every_known_failure_names_a_cell() -> None:
    for path in Path(__file__).parent.glob("test_*.py"):  # pytest may have collected this file alone
        import_module(f"{__package__}.{path.stem}")

    assert [cell for cell in LISTED if cell not in CELLS] == []


def test_every_cause_has_a_cell() -> None:
    assert [cause for cause, cells in KNOWN_FAILURES.items() if not cells] == []


def test_no_cell_is_listed_twice() -> None:
    assert [cell for cell, count in Counter(LISTED).items() if count > 1] == []
