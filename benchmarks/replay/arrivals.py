"""The trace in time: when its jobs came and how long they ran, made so dense that queues form on a small cluster.

Every eighth of the GPU nodes, and the jobs of the last month that ended within half a day. They come 250 times as
fast and run as long as they did; those of 8 GPUs come ten times as often.
"""

from benchmarks.trace import GPU, rows
from vcsched.cli.replay.workload import Arrival, Maker, Workload, in_order, node, queue

EVERY = 8
FROM_S = 10_300_000
LONGEST_S = 12 * 3600
DENSER = 250
LARGE, OFTEN = 8, 10
APART_S = 60


def trace() -> Workload:
    """An empty cluster with one queue, and all jobs, each of one pod; one that asks for a part of a GPU gets a whole
    one."""
    maker, found = Maker(), []
    for row in rows("pod_list_default"):
        came, count = float(row["creation_time"]), int(row["num_gpu"])
        if not row["scheduled_time"] or came < FROM_S:
            continue
        runs_s = float(row["deletion_time"]) - float(row["scheduled_time"])
        if runs_s > LONGEST_S:
            continue
        for copy in range(OFTEN if count == LARGE else 1):
            at_s, name = (came - FROM_S) / DENSER + copy * APART_S, f"j{len(found)}"
            found.append(maker.job(name, at_s, runs_s, _amounts(row, count), pods=1, queue="default"))
    nodes = [node(row["sn"], _amounts(row, int(row["gpu"]))) for row in _nodes()]
    return Workload("openb", [queue("default"), *nodes], in_order(found))


def gpus() -> int:
    """How many the cluster has."""
    return sum(int(row["gpu"]) for row in _nodes())


def asked(arrival: Arrival) -> int:
    """How many GPUs a job asks."""
    return int(arrival.pods[0].spec.containers[0].resources.requests.get(GPU, 0))


def _amounts(row: dict[str, str], count: int) -> dict[str, str | int]:
    amounts: dict[str, str | int] = {"cpu": f"{row['cpu_milli']}m", "memory": f"{row['memory_mib']}Mi"}
    return {**amounts, GPU: count} if count else amounts


def _nodes() -> list[dict[str, str]]:
    return rows("node_list_gpu_node")[::EVERY]
