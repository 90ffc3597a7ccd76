"""`make decisions`: plays the same tests on the work tree and on a baseline, and shows the first write that differs."""

import hashlib
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from benchmarks.baseline import checkout
from tests.cases.loader import SHARED
from tests.decisions import record

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
BUILD = (ROOT / "build").resolve()
BASELINES = BUILD / "decisions"
TESTS = ("tests/decisions/weeks.py", "tests/decisions/company.py", "tests/matrix", "tests/cases")
LISTED = 10


@click.command()
@click.option("--baseline", default="HEAD", show_default=True, help="A release, a commit or the folder of a checkout.")
@click.option("-k", "expression", default="", help="Play only the tests that match, as with pytest.")
@click.option("--workers", type=click.IntRange(0), default=2, show_default=True, help="Processes that play tests.")
@click.argument("tests", nargs=-1)
def main(baseline, expression, workers, tests):
    """Compare all writes of the scheduler with those of a baseline. Exit code 1 if one differs or a test fails."""
    tests = tests or TESTS
    if missing := [each for each in tests if not _has(ROOT, each)]:
        raise click.UsageError(f"the work tree does not have {' or '.join(missing)}")
    tree = checkout(baseline, BASELINES)
    is_commit = tree.parent == BASELINES
    _prepare(tree)
    their_tests = [each for each in tests if _has(tree, each)]
    if not their_tests:
        raise click.UsageError(f"{baseline} does not have {' or '.join(tests)}")
    selection, their_selection = [*tests, "-k", expression], [*their_tests, "-k", expression]
    with TemporaryDirectory(prefix="vcsched-decisions-") as temporary:
        ours, theirs = Path(temporary, "ours"), Path(temporary, "theirs")
        have_passed = _play("the work tree", ROOT, selection, workers, ours)
        if not ours.exists():
            raise click.ClickException("no test of the work tree was played; see pytest's output above")
        # A commit never changes, so its record is kept.
        kept = tree / f"record-{hashlib.sha256(repr(their_selection).encode()).hexdigest()[:8]}"
        if is_commit and kept.exists():
            theirs = kept
        elif not _play(baseline, tree, their_selection, workers, theirs):
            have_passed = False
        elif is_commit:
            theirs = shutil.move(theirs, kept.with_suffix(".partial")).rename(kept)
        comparison = record.compare(ours, theirs)
    _report(comparison, baseline)
    if not have_passed:
        raise click.ClickException("tests have failed, so the records are incomplete")


def _has(tree, test):
    return (tree / test.partition("::")[0]).exists()


def _prepare(tree):
    """Give a baseline this package if it is older, and the same folder of Volcano's cases as the work tree."""
    is_our_copy = tree.is_relative_to(BUILD)
    if not (tree / "tests" / "decisions").exists():
        if not is_our_copy:
            raise click.BadParameter(f"{tree} has no tests/decisions; name its commit instead", param_hint="--baseline")
        for copy in shutil.copytree(HERE, tree / "tests" / "decisions").glob("*.py"):
            copy.write_text(copy.read_text().replace("tests.system.week", "tests.week"))  # its place in those commits
    if is_our_copy and SHARED.is_dir() and not (link := tree.parent / "shared").is_symlink():
        link.symlink_to(SHARED.parent)


def _play(name, tree, selection, workers, folder):
    """Record a tree's own tests on its own source. Returns whether they passed."""
    click.echo(f"Playing {name}")
    command = [sys.executable, "-m", "pytest", "-p", "tests.decisions.recorder", f"--decisions={folder}", *selection]
    is_compiled = any(tree.glob("vcsched/*.so"))
    command += ["-m", "not fuzz and not inside" if is_compiled else "not fuzz"]
    command += ["-p", "no:cacheprovider", "-n", str(workers), "--dist", "worksteal"]
    fixed = {"PYTHONPATH": str(tree), "PYTHONHASHSEED": "1", "OPENBLAS_NUM_THREADS": "1"}
    inherited = {name: value for name, value in os.environ.items() if name not in ("SEED", "EFFORT")}
    return subprocess.run(command, cwd=tree, env=inherited | fixed, check=False).returncode == 0


def _report(comparison, baseline):
    """Print the comparison. Raises `ClickException` unless it shows that the decisions are the same."""
    _list("Not compared, because only the work tree played them", comparison.only_ours)
    _list("Not compared, because only the baseline played them", comparison.only_theirs)
    if comparison.differences:
        _list("Tests that differ", [each.test for each in comparison.differences])
        first = min(comparison.differences, key=lambda each: each.number)
        click.echo(f"\nThe first difference is write {first.number} of {first.test}")
        for name, write in ("before it", first.before), ("baseline", first.theirs), ("work tree", first.ours):
            click.echo(f"  {name:<10} {json.dumps(write, ensure_ascii=False) if write else 'no write'}")
        if first.ours and first.theirs and first.ours["write"] == first.theirs["write"]:
            click.echo(
                f"  {'differs in':<10} {', '.join(k for k in first.ours if first.ours[k] != first.theirs.get(k))}"
            )
        raise click.ClickException(f"{len(comparison.differences)} of {comparison.tests} tests differ from {baseline}")
    if not comparison.equal:
        raise click.ClickException("no write was compared; select tests that both sides have")
    click.echo(", ".join(f"{count:,} {kind}" for kind, count in comparison.equal.most_common()))
    click.echo(f"All {comparison.equal.total():,} writes of {comparison.tests:,} tests are the same as in {baseline}.")


def _list(title, tests):
    if tests:
        more = [f"and {len(tests) - LISTED} more"] * (len(tests) > LISTED)
        click.echo("\n  ".join([f"{title}:", *tests[:LISTED], *more]))


if __name__ == "__main__":
    main()
