"""The record notices every kind of change in what the scheduler writes, and `make decisions` reports it."""

import shutil

import pytest
from click.testing import CliRunner

from tests.decisions import record
from tests.decisions.__main__ import ROOT, main

BIND = {"session": 1, "write": "Bind", "name": "train-0", "node": "n-0"}
EVICT = {"session": 2, "write": "Evict", "name": "low-0"}
FEW_CELLS = ["tests/matrix/test_allocation.py", "-k", "/gpu", "--workers=0"]
LAST_OF_EQUAL_NODES = "\n\ndef _first(count):\n    return count - 1\n"


@pytest.fixture
def compared(tmp_path):
    def compare(ours, theirs):
        for side, tests in ("ours", ours), ("theirs", theirs):
            for test, writes in tests.items():
                record.save(tmp_path / side, test, writes)
        return record.compare(tmp_path / "ours", tmp_path / "theirs")

    return compare


@pytest.fixture
def checkout(tmp_path):
    """A copy of the work tree's source and tests, with their byte code."""
    for name in ("vcsched", "tests"):
        shutil.copytree(ROOT / name, tmp_path / name, symlinks=True)
    for name in ("deploy", "examples", "pyproject.toml"):
        (tmp_path / name).symlink_to(ROOT / name)
    return tmp_path


def test_equal_writes_are_counted_by_kind(compared):
    tests = {"a": [BIND, EVICT], "b": [BIND]}

    found = compared(tests, tests)

    assert (found.tests, found.equal, found.differences) == (2, {"Bind": 2, "Evict": 1}, [])


@pytest.mark.parametrize(
    ("ours", "number", "our_write", "their_write"),
    [
        pytest.param([BIND | {"node": "n-1"}, EVICT], 1, BIND | {"node": "n-1"}, BIND, id="another node"),
        pytest.param([BIND, EVICT | {"session": 3}], 2, EVICT | {"session": 3}, EVICT, id="a session later"),
        pytest.param([EVICT, BIND], 1, EVICT, BIND, id="another order"),
        pytest.param([BIND], 2, None, EVICT, id="one write fewer"),
        pytest.param([BIND, EVICT, EVICT], 3, EVICT, None, id="one write more"),
        pytest.param([], 1, None, BIND, id="no write"),
    ],
)
def test_the_first_write_that_differs_is_found(compared, ours, number, our_write, their_write):
    [difference] = compared({"a": ours}, {"a": [BIND, EVICT]}).differences

    assert (difference.number, difference.ours, difference.theirs) == (number, our_write, their_write)


def test_tests_that_one_side_lacks_are_named_and_not_compared(compared):
    found = compared({"both": [BIND], "new": [BIND]}, {"both": [BIND], "old": [BIND]})

    assert (found.tests, found.only_ours, found.only_theirs) == (1, ["new"], ["old"])


@pytest.mark.parametrize("arguments", [["--baseline=no-such-commit"], [f"--baseline={ROOT}", "tests/no_such_file.py"]])
def test_an_unknown_baseline_or_test_file_is_refused_before_anything_is_played(arguments):
    assert CliRunner().invoke(main, arguments).exit_code == 2


@pytest.mark.slow
def test_a_copy_decides_the_same_until_its_tie_break_is_changed(checkout):
    (checkout / "tests/matrix/test_exclusion.py").unlink()  # a file that only the work tree has is no obstacle
    same = CliRunner().invoke(main, [f"--baseline={checkout}", "tests/matrix/test_exclusion.py", *FEW_CELLS])
    with (checkout / "vcsched/search/search.py").open("a") as source:
        source.write(LAST_OF_EQUAL_NODES)
    changed = CliRunner().invoke(main, [f"--baseline={checkout}", *FEW_CELLS])

    assert (same.exit_code, changed.exit_code) == (0, 1), same.output + changed.output
    assert "differs in node" in changed.output
