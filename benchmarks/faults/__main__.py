"""`python -m benchmarks.faults`: plays the trace with each variant and seed, and prints a table."""

import json
import os
import subprocess
import sys
from collections.abc import Callable
from dataclasses import astuple
from functools import reduce
from math import sqrt
from operator import add
from statistics import fmean, stdev
from typing import Any

import click
import numpy as np
from rich.console import Console
from rich.table import Table

from benchmarks import baseline
from benchmarks.faults.inputs import DAYS
from benchmarks.faults.play import Outcome, configuration

ROOT = baseline.HERE.parent
TRACE = ROOT.parent / "shared" / "traces" / "faults" / "faults.csv"
RELEASE, OPT_IN, NO_OPT_IN = VARIANTS = "0.3.0", "opt-in", "no-opt-in"

_IN_TREE = """
import json, sys, benchmarks
benchmarks.__path__.append(sys.argv[1])
from benchmarks.faults.play import played
print(json.dumps(vars(played(**json.loads(sys.argv[2])))))
"""

WAITING = "GPU-hours held while another job waits"
ROWS: dict[str, Callable[[Outcome], float]] = {
    "interruptions of gangs": lambda run: len(run.recoveries_s),
    "interruptions of single pods": lambda run: run.small_interruptions,
    "minutes until whole, median": lambda run: np.median(run.recoveries_s or [0]) / 60,
    "minutes until whole, 90th percentile": lambda run: np.percentile(run.recoveries_s or [0], 90) / 60,
    "minutes until whole, mean": lambda run: fmean(run.recoveries_s or [0]) / 60,
    "GPU-hours held by broken gangs": lambda run: run.held_gpu_h,
    WAITING: lambda run: run.waiting_gpu_h,
    "GPU-hours held that another job lacks": lambda run: run.blocked_gpu_h,
    "GPU-hours of running jobs": lambda run: run.working_gpu_h,
}
RATIOS = (WAITING, OPT_IN, RELEASE), (WAITING, NO_OPT_IN, RELEASE)


@click.command(context_settings={"show_default": True})
@click.option("--only", "variants", multiple=True, type=click.Choice(VARIANTS), help="May be repeated.")
@click.option("--seeds", type=click.IntRange(1), default=1, help="Each has other jobs, and the trace's next nodes.")
@click.option("--nodes", type=click.Choice(["100", "200", "400"]), default="400", help="The size of the cluster.")
@click.option("--days", type=click.IntRange(1, DAYS), default=DAYS)
@click.option("--load", type=click.FloatRange(0, 2), default=0.8, help="The part of the GPU time that jobs ask for.")
@click.option("--reservation", is_flag=True, help="Keep this plugin, which takes several times as long.")
@click.option("--trace", type=click.Path(exists=True, dir_okay=False, resolve_path=True), default=str(TRACE))
def main(variants: tuple[str, ...], seeds: int, **options: Any) -> None:
    """Play a trace of node faults here and in release 0.3.0. Figures are for all seeds together."""
    options["nodes"] = int(options["nodes"])
    runs = {name: [_run(name, seed=seed, **options) for seed in range(seeds)] for name in variants or VARIANTS}
    table = Table("", *runs)
    for row, figure in ROWS.items():
        table.add_row(row, *(f"{figure(_total(outcomes)):,.1f}" for outcomes in runs.values()))
    Console(width=120).print(table)
    for row, ours, theirs in RATIOS:
        if ours in runs and theirs in runs:
            values = ([ROWS[row](run) for run in runs[name]] for name in (ours, theirs))
            click.echo(f"{row}, {ours} to {theirs}: {_ratio(*values)}")


def _run(variant: str, *, reservation: bool, **options: Any) -> Outcome:
    tree = baseline.checkout(RELEASE, baseline.HERE / "out" / "baselines") if variant == RELEASE else ROOT
    conf = configuration(reserves=reservation)
    options |= {"conf": conf, "opts_in": variant != NO_OPT_IN}
    command = [sys.executable, "-c", _IN_TREE, baseline.HERE, json.dumps(options)]
    environment = os.environ | {"PYTHONPATH": str(tree), "PYTHONHASHSEED": "0"}
    return Outcome(**json.loads(subprocess.check_output(command, cwd=tree, env=environment)))


def _total(outcomes: list[Outcome]) -> Outcome:
    return Outcome(*(reduce(add, values) for values in zip(*map(astuple, outcomes), strict=True)))


def _ratio(ours: list[float], theirs: list[float]) -> str:
    """Return the ratio of two means, with its standard error if there are several pairs."""
    if not any(theirs):
        return "undefined"
    ratio = sum(ours) / sum(theirs)
    if len(ours) == 1:
        return f"{ratio:.3g}"
    error = stdev(a - ratio * b for a, b in zip(ours, theirs, strict=True)) / sqrt(len(ours)) / fmean(theirs)
    return f"{ratio:.3g} (standard error {error:.2g})"


if __name__ == "__main__":
    main()
