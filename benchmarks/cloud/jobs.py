"""The jobs of the cloud: how many there are of each kind, and the objects that each consists of."""

import math
from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random

from benchmarks.cloud.cluster import BLOCK, POOL, TEAMS
from benchmarks.worlds.scenes import GPU, RACK, Obj
from vcsched.kube import keys
from vcsched.simulator.world import World

OWNERS = {
    "Job": "batch/v1",
    "PyTorchJob": "kubeflow.org/v1",
    "Notebook": "kubeflow.org/v1",
    "LeaderWorkerSet": "leaderworkerset.x-k8s.io/v1",
}
GANG_NODES = {2: 34, 4: 26, 8: 18, 16: 11, 32: 6, 64: 3, 128: 2}  # with how often each is asked for


@dataclass(slots=True)
class Job:
    """A job and its progress. `kind` names the method of `Users` that built it; `cpu` and `memory_gi` are a pod's."""

    name: str
    kind: str
    pool: str
    size: int
    team: str
    priority: str
    left_s: float
    cpu: float = 0
    memory_gi: float = 0
    heads: list[Obj] = field(default_factory=list)  # its PodGroup or owner
    pods: dict[str, Obj] = field(default_factory=dict)  # by uid
    once_admitted: Callable[[], object] | None = None  # makes the pods of a vcjob
    minimum: int = 1
    bound: int = 0
    ends_at: float = math.inf


def population(count: dict[str, int], random: Random) -> list[tuple[str, str, int]]:
    """Return the kind, pool and size of each initial job. A gang takes at most half of its pool.

    The jobs ask for 150 % of the H100, 140 % of the B200, 110 % of the shared cards and 130 % of the CPU nodes.
    """
    wanted, small = [], {1: 60, 2: 15, 4: 12, 8: 13}
    for kind, pool, per_node, sizes in (
        ("serving", "h100", 0.15, {1: 5, 2: 4, 4: 1}),
        ("single", "h100", 8 * 0.6, small),
        ("gang", "h100", 0.75, GANG_NODES),
        ("single", "b200", 8 * 0.3, small),
        ("gang", "b200", 1.1, GANG_NODES),
        ("notebook", "shared", 640 * 1.1, {10: 4, 20: 4, 40: 2}),
        ("batch", "cpu", 21 * 1.3, {1: 60, 4: 25, 16: 12, 64: 3}),
    ):
        most = 2 ** int(math.log2(max(4, count[pool]) / 2)) if kind == "gang" else math.inf
        left = per_node * count[pool]
        while left > 0:
            size = min(most, random.choices(list(sizes), list(sizes.values()))[0])
            wanted.append((kind, pool, size))
            left -= size
    random.shuffle(wanted)
    return wanted


class Users:
    """Draws random jobs, and adds their objects to a World."""

    def __init__(self, world: World, random: Random) -> None:
        self.world, self.random = world, random
        self._number = 0

    def submit(self, kind: str, pool: str, size: int) -> Job:
        """Add a job with a random team, priority and duration."""
        self._number += 1
        minutes, priorities = {
            "gang": (90, (2, 7, 1)),
            "single": (20, (6, 4, 0)),
            "serving": (180, (0, 0, 1)),
            "notebook": (120, (0, 1, 0)),
            "batch": (5, (5, 5, 0)),
        }[kind]
        team = self.random.choices(TEAMS, [1 / (2 + number) for number in range(len(TEAMS))])[0]
        priority = self.random.choices(("low", "normal", "high"), priorities)[0]
        name, left_s = f"{kind}{self._number}", 60 * minutes * self.random.lognormvariate(0, 1)
        job = Job(name, kind, pool, size, team, priority, left_s)
        getattr(self, kind)(job)
        return job

    def options(self, job: Job, gpus: int, **annotations: str) -> Obj:
        """Return the options of a pod with whole GPUs, and with the CPUs and memory that are common beside them."""
        cpus = self.random.choice([10, 12, 13] if gpus == 8 else [4, 6, 8, 8, 12]) * (2 if job.pool == "b200" else 1)
        job.cpu, job.memory_gi = cpus * gpus, self.random.choice([64, 128, 200, 240]) * gpus
        asked = {"devices": {"gpu": f"gpus-{gpus}"}} if job.pool == "b200" else {"requests": {GPU: gpus}}
        if job.kind != "serving" and self.random.random() < 0.3:
            annotations[keys.RUNNING_ESTIMATE] = f"{math.ceil(job.left_s / 1800) * 30}m"
        return self.common(job, **annotations) | asked | {"cpu": job.cpu, "memory": f"{job.memory_gi}Gi"}

    def common(self, job: Job, **annotations: str) -> Obj:
        return {
            "namespace": job.team,
            "priority_class": job.priority,
            "node_selector": {POOL: job.pool},
            "tolerations": [] if job.pool == "cpu" else [GPU],
            "annotations": annotations | {keys.QUEUE_NAME: job.team},
        }

    def owner(self, job: Job, kind: str, spec: Obj) -> Obj:
        meta = {"name": job.name, "namespace": job.team}
        return self.world.add({"apiVersion": OWNERS[kind], "kind": kind, "metadata": meta, "spec": spec})

    def gang(self, job: Job) -> None:
        """Training on `size` nodes: a PyTorchJob, or a vcjob, whose pods are created only after its admission."""
        required = ""
        if job.size <= 64 and self.random.random() < 0.6:
            required = RACK if job.size <= 8 else BLOCK
        topology = {keys.TOPOLOGY_REQUIRED: required} if required else {}
        topology |= {} if required == RACK else {keys.TOPOLOGY_PREFERRED: RACK if job.size <= 64 else BLOCK}
        options, job.minimum = self.options(job, 8, **topology), job.size
        if self.random.random() < 0.5:
            owner = self.owner(job, "PyTorchJob", {"pytorchReplicaSpecs": {"Worker": {"replicas": job.size}}})
            for index in range(job.size):
                labels = {keys.KUBEFLOW_REPLICA_TYPE: "worker", "training.kubeflow.org/replica-index": str(index)}
                self.world.pod(f"{job.name}-worker-{index}", owner=owner, labels=labels, **options)
            return
        least = {"cpu": job.cpu * job.size, "memory": f"{job.memory_gi * job.size}Gi"}
        least |= {GPU: 8 * job.size} if job.pool == "h100" else {}
        self.world.gang(
            job.name,
            pods=0,
            min_member=job.size,
            min_resources=least,
            queue=job.team,
            namespace=job.team,
            priority_class=job.priority,
            group_annotations=topology,
        )
        job.once_admitted = lambda: [
            self.world.pod(f"{job.name}-{n}", gang=job.name, **options) for n in range(job.size)
        ]

    def single(self, job: Job) -> None:
        """A Job of one pod with `size` GPUs."""
        self.world.pod(f"{job.name}-0", owner=self.owner(job, "Job", {"parallelism": 1}), **self.options(job, job.size))

    def serving(self, job: Job) -> None:
        """A replica of a LeaderWorkerSet of `size` nodes in one rack; a replica of one pod takes half a node."""
        job.minimum = job.size
        options = self.options(job, 8 if job.size > 1 else 4, **{keys.TOPOLOGY_REQUIRED: RACK})
        self.owner(job, "LeaderWorkerSet", {"replicas": 1, "leaderWorkerTemplate": {"size": job.size}})
        owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": job.name, "uid": job.name}}
        for index in range(job.size):
            labels = {keys.LWS_NAME: job.name, keys.LWS_GROUP_INDEX: "0", keys.LWS_WORKER_INDEX: str(index)}
            self.world.pod(f"{job.name}-0-{index}", owner=owner, labels=labels, **options)

    def notebook(self, job: Job) -> None:
        """`size` GB of a card."""
        self.owner(job, "Notebook", {})
        owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": job.name, "uid": job.name}}
        self.world.pod(
            f"{job.name}-0",
            owner=owner,
            labels={keys.NOTEBOOK_NAME: job.name},
            cpu=self.random.choice([1, 2, 4]),
            memory=f"{self.random.choice([8, 16, 32])}Gi",
            **self.common(job),
            requests={keys.VGPU_NUMBER: 1, keys.VGPU_MEMORY: job.size * 1000, keys.VGPU_CORES: job.size},
        )

    def batch(self, job: Job) -> None:
        """A Job of `size` independent pods without GPUs."""
        owner, cpu = self.owner(job, "Job", {"parallelism": job.size}), self.random.choice([1, 2, 4, 4, 8, 8])
        memory = f"{cpu * self.random.choice([2, 3, 4, 6])}Gi"
        for index in range(job.size):
            self.world.pod(f"{job.name}-{index}", owner=owner, cpu=cpu, memory=memory, **self.common(job))
