"""The schedulers that take turns in a comparison: kube-scheduler, this vcsched, and other builds of it.

`BESIDE_ALSO` lists the folders of those builds as `PATH` does, such as `build/compiled` after `make native`.
`BESIDE_ROUNDS` is the number of turns.
"""

import contextlib
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import vcsched
from benchmarks.figures import Figure, ratio
from benchmarks.measures.endtoend import ACCOUNT, NAMESPACE
from benchmarks.measures.start import MeasuredDaemon
from tests.support.controlplane.beside import kube_scheduler
from tests.support.controlplane.build import tool
from tests.support.controlplane.launch import ControlPlane

OURS, THEIRS = "volcano", "upstream"
ROUNDS = int(os.environ.get("BESIDE_ROUNDS", "5"))


class Scheduler(NamedTuple):
    """`name` is the `schedulerName` of its pods; `folder` has the package `vcsched`."""

    title: str
    name: str
    folder: Path | None = None

    @contextlib.contextmanager
    def started(self, plane: ControlPlane, *gates: str) -> Iterator[int]:
        """Run it, vcsched with the default period, and yield its pid. `gates` are flags of kube-scheduler."""
        if self.folder is None:
            with kube_scheduler(plane.folder, plane.admin, self.name, *gates, percent=0) as pid:
                yield pid
            return
        account = plane.service_account_kubeconfig(NAMESPACE, ACCOUNT)
        environment = {"PYTHONPATH": str(self.folder), "PYTHONSAFEPATH": "1"}  # nothing from the current directory
        with contextlib.closing(MeasuredDaemon(account, "--schedule-period=1s", environment=environment)) as daemon:
            yield daemon.pid


def schedulers() -> list[Scheduler]:
    """Return the schedulers, kube-scheduler first."""
    version = subprocess.check_output([tool("kube-scheduler"), "--version"], text=True).split()[-1]
    found = [
        Scheduler(f"kube-scheduler {version}", THEIRS),
        Scheduler("vcsched", OURS, Path(vcsched.__file__).parents[1]),
    ]
    for folder in filter(None, os.environ.get("BESIDE_ALSO", "").split(os.pathsep)):
        if not Path(folder, "vcsched").is_dir():
            raise RuntimeError(f"BESIDE_ALSO: {folder} has no package vcsched; `make native` builds build/compiled")
        found.append(Scheduler(folder, OURS, Path(folder).resolve()))
    return found


def side_by_side(what: str, unit: str, values: dict[Scheduler, list[float]], at_most: float | None) -> list[Figure]:
    """Return each scheduler's values, and their ratios to kube-scheduler's in the same round."""
    figures, theirs = [], next(iter(values.values()))
    for scheduler, own in values.items():
        figures.append(Figure(f"{what}, {scheduler.title}", unit, own, by_median=True))
        if scheduler.name == OURS:
            ratios = [one / other for one, other in zip(own, theirs, strict=True)]
            figures.append(ratio("… to kube-scheduler", ratios, at_most=at_most))
    return figures
