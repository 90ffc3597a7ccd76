"""A seed repeats the examples of a property test."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

PROPERTY = """
from hypothesis import given, strategies as st

@given(st.integers(), st.text())
def test_property(number, text):
    print("drawn", number, ascii(text))
"""


def drawn(folder: Path, *options: str, **variables: str) -> list[str]:
    """Return the examples of the property in a new pytest process."""
    (folder / "test_property.py").write_text(PROPERTY)
    (folder / "literals.py").write_text(f"LITERALS = {[(1000 + n, f'text {n}') for n in range(100)]}")
    inherited = {name: value for name, value in os.environ.items() if name not in ("SEED", "CI")}
    output = subprocess.check_output(
        [sys.executable, "-m", "pytest", "-qs", "-p", "tests.support.seeds", *options],
        cwd=folder,
        env=inherited | variables | {"PYTHONPATH": str(Path(__file__).parents[2])},
        text=True,
    )
    return [line for line in output.splitlines() if line.startswith("drawn")]


@pytest.mark.slow
def test_examples_depend_on_the_seed_and_not_on_ci_or_imported_modules(tmp_path: Path) -> None:
    by_default = drawn(tmp_path)

    assert drawn(tmp_path, "-p", "literals", CI="true") == by_default
    assert drawn(tmp_path, SEED="2") != by_default
