"""A production trace of a GPU cluster as a World, with tasks that ask for whole GPUs.

The trace is Alibaba's cluster-trace-gpu-v2023. It has no license that would let us pass it on, so it is read from
`OPENB`, a folder with its CSV files (compressed with xz, without the prefix `openb_`).

Task after task is drawn from a mix, until they ask for a part of all GPUs that may be more than there are.
"""

import csv
import lzma
import os
import random
from functools import cache
from pathlib import Path
from typing import NamedTuple

from vcsched.simulator.world import World

FOLDER = Path(os.environ.get("OPENB") or Path(__file__).parents[2] / "shared" / "traces" / "openb")
GPU = "nvidia.com/gpu"


class Task(NamedTuple):
    """What a task asks for. One that asks for a part of a GPU gets a whole one."""

    gpus: int
    cpu_milli: int
    memory_mib: int
    gpu_milli: int = 1000  # of each GPU, where they are shared
    models: str = ""  # that will do, with bars between them


@cache
def mix(name: str) -> list[Task]:
    """The tasks of a mix, as they are in the file."""
    columns = "num_gpu", "cpu_milli", "memory_mib", "gpu_milli"
    return [Task._make((*[int(r[c]) for c in columns], r.get("gpu_spec") or "")) for r in rows(f"pod_list_{name}")]


def drawn(name: str, seed: int, part: float, *, shares: bool = False) -> list[Task]:
    """The tasks of a mix in random order, and further ones drawn from it, until they ask for this part of all GPUs."""
    known, chance = mix(name), random.Random(seed)
    waiting = known.copy()
    chance.shuffle(waiting)
    wanted = part * gpus()
    tasks: list[Task] = []
    while wanted > 0:
        tasks.append(waiting.pop() if waiting else chance.choice(known))
        wanted -= tasks[-1].gpus * (tasks[-1].gpu_milli / 1000 if shares else 1)
    return tasks


@cache
def gpus() -> int:
    """How many there are."""
    return sum(int(row["gpu"]) for row in rows("node_list_gpu_node"))


def cluster(tasks: list[Task]) -> World:
    """The GPU nodes, all empty, and each task as a job of its own, `t0` and so on, that waits for a node."""
    world = World()
    world.queue("default")
    for row in rows("node_list_gpu_node"):
        world.node(
            row["sn"], cpu=f"{row['cpu_milli']}m", memory=f"{row['memory_mib']}Mi", resources={GPU: int(row["gpu"])}
        )
    for number, task in enumerate(tasks):
        asked = {GPU: task.gpus} if task.gpus else {}
        world.gang(
            f"t{number}", cpu=f"{task.cpu_milli}m", memory=f"{task.memory_mib}Mi", requests=asked, phase="Inqueue"
        )
    return world


def rows(name: str) -> list[dict[str, str]]:
    """A file of the trace."""
    with lzma.open(FOLDER / f"{name}.csv.xz", "rt") as file:
        return list(csv.DictReader(file))
