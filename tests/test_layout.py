"""What tests share is in modules of its own, so that a test file can change or move without breaking another."""

import ast
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]


def imported_test_modules(source: str) -> list[str]:
    """Return the `test_*` modules that a source imports. A test function from a shared module is none."""
    found = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            found += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            module = node.module or ""
            found.append(module)
            if node.level or (ROOT / module.replace(".", "/")).is_dir():
                found += [f"{module}.{alias.name}" for alias in node.names]
    return [name for name in found if re.search(r"(^|\.)test_", name)]


@pytest.mark.parametrize(
    "source",
    [
        "import tests.cli.test_a",
        "from tests.cli.test_a import b",
        "from tests.cli import test_a",
        "from . import test_a",
    ],
)
def test_each_way_to_import_a_test_file_is_found(source):
    assert imported_test_modules(source)


@pytest.mark.slow
def test_no_module_imports_a_test_file():
    benchmarks = [path for path in (ROOT / "benchmarks").rglob("*.py") if ROOT / "benchmarks/out" not in path.parents]
    paths = [*(ROOT / "tests").rglob("*.py"), *benchmarks]

    assert {path: found for path in paths if (found := imported_test_modules(path.read_text()))} == {}
