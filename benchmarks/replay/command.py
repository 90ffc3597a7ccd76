"""What `vcsched replay` costs, from the file to the report: a month of full load, and a public trace."""

import csv
import random
from collections.abc import Iterable, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from benchmarks.figures import Figure, Watch, duration
from benchmarks.replay.waiting import SHIPPED
from benchmarks.trace import FOLDER
from vcsched.cli.replay import replay

DAY_S = 86_400.0
DAYS, JOBS = 30, 600_000
NODES, GPUS, CPUS, MEMORY_GIB = 1_200, 8, 96, 512  # so many nodes, and what each has
QUEUES = 20
SIZES = (1, 1, 1, 1, 2, 2, 4, 8)  # GPUs of a pod
GANGS = (1,) * 17 + (2, 4, 8)  # pods of a job
LONGEST_S = 2 * DAY_S
AHEAD = "--conf", str(SHIPPED)  # with a plan for large jobs
PERIOD_S = "52"  # from session to session: what the command itself chooses for the whole month


def month() -> list[Figure]:
    """600,000 jobs in 30 days on 1,200 nodes, who ask for all GPUs there are, under the built-in configuration; and a
    tenth of that with the one in deploy/, which plans ahead for large jobs."""
    return [_month(1.0), _month(0.1, *AHEAD)]


def some_hours() -> list[Figure]:
    """A hundredth of that month, on the same nodes."""
    return [_month(0.01, *AHEAD)]


def openb() -> list[Figure]:
    """150 days of a GPU cluster: 8,152 tasks on 1,213 nodes."""
    with TemporaryDirectory() as folder:
        nodes = FOLDER / "node_list_gpu_node.csv.xz"
        jobs = FOLDER / "pod_list_default.csv.xz"
        return [_replayed("the public trace", jobs, nodes, Path(folder), *AHEAD)]


def _month(part: float, *more: str) -> Figure:
    with TemporaryDirectory() as name:
        folder = Path(name)
        jobs, nodes = folder / "jobs.csv", folder / "nodes.csv"
        _write(jobs, ("name", "submit", "runs", "pods", "queue", "cpu", "memory", "gpu"), _jobs(part))
        offered = CPUS, f"{MEMORY_GIB}Gi", GPUS
        _write(nodes, ("name", "cpu", "memory", "gpu"), ((f"n{number}", *offered) for number in range(NODES)))
        name = f"{part * JOBS:,.0f} jobs at full load" + (", planning ahead" if more else "")
        return _replayed(name, jobs, nodes, folder, "--period", PERIOD_S, *more)


def _jobs(part: float) -> Iterable[Sequence[object]]:
    """Their lengths are spread widely, and such that together they ask for all GPUs all the time."""
    chance, length_s = random.Random(1), part * DAYS * DAY_S
    drawn = [
        (chance.choice(SIZES), chance.choice(GANGS), min(chance.lognormvariate(8.5, 1.3), LONGEST_S))
        for _ in range(int(part * JOBS))
    ]
    longer = NODES * GPUS * length_s / sum(gpus * pods * runs_s for gpus, pods, runs_s in drawn)
    for number, (gpus, pods, runs_s) in enumerate(drawn):
        asked = gpus * CPUS // GPUS, f"{gpus * MEMORY_GIB // GPUS}Gi", gpus
        came_s, queue = chance.random() * length_s, f"q{chance.randrange(QUEUES)}"
        yield f"j{number}", f"{came_s:.1f}", f"{runs_s * longer:.1f}", pods, queue, *asked


def _write(file: Path, head: Sequence[str], rows: Iterable[Sequence[object]]) -> None:
    with file.open("w", newline="") as opened:
        csv.writer(opened).writerows([head, *rows])


def _replayed(name: str, source: Path, nodes: Path, folder: Path, *more: str) -> Figure:
    """The whole command, once."""
    watch, output = Watch(), folder / "report.html"
    with watch.measure():
        files = [str(source), "--nodes", str(nodes), "-o", str(output)]
        replay.main([*files, *more], standalone_mode=False)
    return duration(name, watch.laps)
