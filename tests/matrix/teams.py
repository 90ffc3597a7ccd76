"""Teams that reclaim from each other, for any row."""

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from vcsched.kube.keys import NVIDIA_GPU
from vcsched.simulator.storage.registry import stamp_of

HOUR = 3600
RECLAIMS = [(action, shares) for action in ("reclaim", "gangreclaim") for shares in ("proportion", "capacity")]
RECLAIMING = pytest.mark.parametrize("setup", RECLAIMS, ids="-".join)


class Teams(Cluster):
    """Nodes of 8 GPUs, of which the queues own equal parts. `of_a` are the annotations of queue `a`."""

    def __init__(self, setup, nodes: int, queues: str = "ab", of_a=None, **arguments) -> None:
        super().__init__(configuration(evicts=setup[0], shares=setup[1], reclaims_gangs=True, arguments=arguments))
        self.preempts = setup[0].endswith("preempt")
        self.nodes(nodes, cpu=640, resources={NVIDIA_GPU: 8})
        self.priority_class("lowest", -100)
        for name in queues:
            deserved = {"cpu": 100, NVIDIA_GPU: 8 * nodes // len(queues)}
            self.queue(name, deserved=deserved, annotations=of_a if name == "a" else None)

    def started(self, name: str, on: list[int], hours: float, gpus: int = 8, queue: str = "a", **options):
        nodes = [f"n-{number}" for number in on]
        options.setdefault("min_member", len(on))
        gang = self.running(name, on=nodes, cpu=1, requests={NVIDIA_GPU: gpus}, queue=queue, **options)
        for pod in gang.pods:
            pod["status"]["startTime"] = stamp_of(self.now - hours * HOUR)
        return gang

    def wants(self, gpus: int = 8, pods: int = 1, name: str = "new", **options) -> None:
        """Add a job that may evict those of queue `a`."""
        options = ({"queue": "a", "priority_class": "high"} if self.preempts else {"queue": "b"}) | options
        self.gang(name, pods=pods, cpu=1, requests={NVIDIA_GPU: gpus}, min_resources=None, **options)

    def ends_a_job(self, queue: str = "a") -> None:
        """Let a job end on a further GPU, which then leaves the cluster."""
        node = self.node("n-99", cpu=1, resources={NVIDIA_GPU: 1})
        self.started("short", [99], hours=0, gpus=1, queue=queue)
        self.step(times=3)
        self.jobs.finish("short")
        self.step(times=2)
        self.delete(node)

    def outcome(self) -> tuple[bool, list[str]]:
        """Return whether the new job runs, and the jobs that have lost pods."""
        self.step(times=8)
        return bool(self.nodes_of("new")), sorted({victim[0].rpartition("-")[0] for victim in self.victims})
