"""Runs a benchmark alternately on this checkout and on a baseline commit, and reports ratios of CPU time.

Absolute times mean little on a shared machine. The baseline runs its own version of a benchmark, because benchmarks use
internals that change. One that it lacks is taken from this checkout.
"""

import json
import os
import statistics
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from benchmarks import runner
from benchmarks.catalogue import SUITES
from benchmarks.figures import Figure, ratio
from benchmarks.releases import COMMITS, name_of

HERE = Path(__file__).resolve().parent

_IN_BASELINE = """
import importlib, json, pathlib, sys
ours, suite, name, module, function, result = sys.argv[1:]
import benchmarks, vcsched
assert pathlib.Path(vcsched.__file__).parents[1].samefile("."), f"vcsched is imported from {vcsched.__file__}"
from benchmarks.catalogue import SUITES
from benchmarks.runner import SWITCH_INTERVAL_S
benchmarks.__path__.append(ours)
sys.setswitchinterval(SWITCH_INTERVAL_S)
benchmark = SUITES.get(suite, {}).get(name) or getattr(importlib.import_module(module), function)
figures = [(each.name, each.unit, each.values, each.more_is_better, each.cpu) for each in benchmark() if each.cpu]
pathlib.Path(result).write_text(json.dumps(figures))
"""


def checkout(commit: str, folder: Path) -> Path:
    """Return the files of a release or commit, unpacked into `folder` once. A directory is used as it is."""
    if (Path(commit) / "vcsched").is_dir():
        return Path(commit).resolve()
    git = ["git", "-C", str(HERE.parent)]
    found = subprocess.run(
        [*git, "rev-parse", "--verify", "--quiet", "--end-of-options", f"{COMMITS.get(commit, commit)}^{{commit}}"],
        capture_output=True,
        text=True,
    )
    if found.returncode:
        problem = f"{commit} is neither a release or commit in this clone's history nor a checkout of vcsched"
        raise click.BadParameter(problem, param_hint="--baseline")
    tree = folder.resolve() / found.stdout.strip()
    if not tree.exists():
        folder.mkdir(parents=True, exist_ok=True)
        with TemporaryDirectory(dir=folder) as temporary:  # an interrupted run leaves no partial tree
            unpacked = Path(temporary, "tree")
            unpacked.mkdir()
            archive = subprocess.check_output([*git, "-c", "tar.umask=user", "archive", tree.name])  # a clone's modes
            subprocess.run(["tar", "-x", "-C", unpacked], input=archive, check=True)
            unpacked.rename(tree)
    return tree


def compare(suite: str, name: str, tree: Path, rounds: int) -> runner.Result:
    """Return each figure with one value for each round, and its ratio to the baseline if it has CPU times."""
    ours: list[list[Figure]] = []
    pairs: dict[str, list[tuple[Figure, Figure]]] = {}
    for _ in range(rounds):
        result = runner.run(suite, name)
        if result.failure or not any(figure.cpu for figure in result.figures):
            return result
        try:
            theirs = timed_figures(suite, name, tree)
        except subprocess.CalledProcessError as error:
            result.failure = f"the baseline cannot run this benchmark:\n{error.stderr}"
            return result
        ours.append(result.figures)
        for figure in result.figures:
            if figure.cpu and figure.name in theirs:
                pairs.setdefault(figure.name, []).append((figure, theirs[figure.name]))
    result.figures = [_over_rounds(figures) for figures in zip(*ours, strict=True)]
    for of, both in pairs.items():
        values = [time_ratio(new, old.cpu) for new, old in both]
        there = _over_rounds([old for _, old in both])
        note = f"baseline: {statistics.median(there.cpu):,.6g} {there.unit}"
        result.figures.append(ratio(f"{of}, to {name_of(tree.name)}", values, note=note))
    return result


def _over_rounds(figures: Sequence[Figure]) -> Figure:
    """Return one figure whose values are the medians of these."""
    cpu = [statistics.median(each.cpu) for each in figures if each.cpu]
    return replace(figures[-1], values=[each.median for each in figures], cpu=cpu)


def time_ratio(figure: Figure, baseline: list[float]) -> float:
    """Return the figure's median CPU time as a ratio to the baseline's. Less is better, also for a rate."""
    ours, theirs = statistics.median(figure.cpu), statistics.median(baseline)
    return theirs / ours if figure.more_is_better else ours / theirs


def timed_figures(suite: str, name: str, tree: Path) -> dict[str, Figure]:
    """Run a benchmark in a checkout, and return the figures that have CPU times, by name."""
    benchmark = SUITES[suite][name]
    with TemporaryDirectory() as folder:
        result = Path(folder, "figures.json")
        arguments = [HERE, suite, name, benchmark.__module__, benchmark.__name__, result]
        subprocess.run(
            [sys.executable, "-c", _IN_BASELINE, *arguments],
            cwd=tree,
            env={**os.environ, "PYTHONPATH": str(tree)},
            capture_output=True,
            text=True,
            check=True,
        )
        return {fields[0]: Figure(*fields) for fields in json.loads(result.read_text())}
