"""A cluster as people have it: many queues in a tree, jobs of every size, more asked than there is.

At scale 1: 5,000 nodes of four kinds with 24,800 GPUs, 900 teams in 90 groups in 10 divisions, 87,000 jobs with 140,000
pods, of which about a thousand jobs wait once the cluster is full. The number of queues does not follow the scale.
Deterministic by seed.
"""

import math
import random
from typing import NamedTuple

from vcsched.kube.keys import HIERARCHY, HIERARCHY_WEIGHTS
from vcsched.simulator.fragments import Amount, NodeOptions, Obj
from vcsched.simulator.world import World

GPU = "nvidia.com/gpu"
SMALL_JOBS = 85_000  # without GPUs, beside the training jobs that follow from what queues deserve
KIND = "example.com/kind"


class Kind(NamedTuple):
    """One kind of node: so many racks of so many nodes, and what a node has."""

    racks: int
    nodes: int
    gpus: int
    cpus: int
    memory_gib: int


KINDS = {
    "h200": Kind(100, 16, 8, 192, 2048),
    "a100": Kind(75, 16, 8, 128, 1024),
    "l40s": Kind(25, 24, 4, 96, 512),
    "cpu": Kind(40, 40, 0, 128, 512),
}
TRAINING = {
    (1, 1): 30, (1, 2): 8, (1, 4): 9, (1, 8): 16, (4, 1): 6,
    (2, 8): 12, (4, 8): 11, (8, 8): 7, (16, 8): 3.5, (32, 8): 1.6, (64, 8): 0.5,
}  # fmt: skip
"""How often jobs have so many pods with so many GPUs each."""

PRIORITIES = {"low": (10, 25), "normal": (100, 65), "high": (1000, 10)}
"""Value, and how often."""


class Campus:
    """`world` holds the objects, `share` the GPUs that each team's queue deserves."""

    def __init__(self, scale: float = 1.0, seed: int = 7) -> None:
        self._random = random.Random(seed)
        self.world = World()
        self.share: dict[str, int] = {}
        self._ways = {"root": ("root", "1")}  # as drf has the hierarchy described
        self._jobs = 0
        for name, (value, _) in PRIORITIES.items():
            self.world.priority_class(name, value)
        self._queues(*self._nodes(scale))
        teams = list(self.share)
        for team in teams:
            self._training(team, self.share[team] * self._random.choice([0, 0.5, 1, 1.5, 2, 3, 4]))
        sizes = [1 + self.share[team] for team in teams]
        for team in self._random.choices(teams, sizes, k=int(SMALL_JOBS * scale)):
            pods = self._random.choices([1, 2, 4, 8], [79, 10, 7, 4])[0]
            self._job(team, pods, cpu=self._random.choice([1, 1, 1, 2, 4]))

    def newcomers(self, starving: int, others: int) -> list[Obj]:
        """Jobs that come later: some of teams that deserve much, and small ones of anybody."""
        before = len(self.world)
        rich = [team for team, share in self.share.items() if share >= 16]
        for team in self._random.sample(rich, min(starving, len(rich))):
            kind, pods = self._random.choice(["h200", "a100"]), self._random.choice([1, 2, 4])
            self._job(team, pods, gpu=8, cpu=32, kind=kind, priority="normal")
        for team in self._random.choices(list(self.share), k=others):
            self._job(team, 1, cpu=1)
        return self.world.objects(before)

    # ------------------------------------------------------------------ nodes and queues

    def _nodes(self, scale: float) -> tuple[int, int]:
        """All GPUs, and the CPUs of nodes without them."""
        gpus = cpus = 0
        for name, kind in KINDS.items():
            extra: NodeOptions = {}
            if kind.gpus:
                extra = {"resources": {GPU: kind.gpus}, "taints": [f"{GPU}=present:NoSchedule"]}
            for rack in range(max(1, int(kind.racks * scale))):
                place = {
                    "topology.kubernetes.io/zone": f"z{rack % 4}",
                    "example.com/rack": f"{name}-{rack}",
                    KIND: name,
                }
                for number in range(kind.nodes):
                    self.world.node(
                        f"{name}-{rack}-{number}",
                        cpu=kind.cpus,
                        memory=f"{kind.memory_gib}Gi",
                        pods=250,
                        labels=place,
                        **extra,
                    )
                gpus += kind.nodes * kind.gpus
                cpus += 0 if kind.gpus else kind.nodes * kind.cpus
        return gpus, cpus

    def _queues(self, gpus: int, cpus: int) -> None:
        """Divisions, groups and teams; shares fall off as they do among people."""
        self.world.queue("root")
        for division, d in self._parts("d", 10, gpus):
            self._queue(division, "root", d, cpus * d // gpus, guarantee=d // 5)
            for group, g in self._parts(f"{division}-g", 9, d):
                limit = g * 3 // 2 if self._random.random() < 0.35 else 0
                self._queue(group, division, g, cpus * g // gpus, limit=limit)
                for team, t in self._parts(f"{group}-t", 10, g):
                    limit = max(8, 2 * t) if self._random.random() < 0.3 else 0
                    self._queue(team, group, t, cpus * t // gpus, limit=limit)
                    self.share[team] = t

    def _parts(self, prefix: str, count: int, total: int) -> list[tuple[str, int]]:
        weights = [math.exp(self._random.gauss(0, 0.9)) for _ in range(count)]
        return [(f"{prefix}{number}", int(total * weight / sum(weights))) for number, weight in enumerate(weights)]

    def _queue(self, name: str, parent: str, gpus: int, cpus: int, guarantee: int = 0, limit: int = 0) -> None:
        deserved: dict[str, Amount] = {GPU: gpus, "cpu": cpus, "memory": f"{4 * cpus}Gi"}
        above, weights = self._ways[parent]
        self._ways[name] = f"{above}/{name}", f"{weights}/{max(1, gpus)}"
        described = dict(zip((HIERARCHY, HIERARCHY_WEIGHTS), self._ways[name], strict=True))
        self.world.queue(
            name,
            parent=parent,
            deserved=deserved,
            guarantee={GPU: guarantee} if guarantee else None,
            capability={GPU: limit} if limit else None,
            annotations=described,
        )

    # ------------------------------------------------------------------ jobs

    def _training(self, team: str, budget: float) -> None:
        """Training jobs of a team until they ask for `budget` GPUs."""
        while budget > 0:
            [(pods, gpus)] = self._random.choices(list(TRAINING), list(TRAINING.values()))
            if pods * gpus > max(8, 1.6 * budget):
                pods, gpus = 1, min(8, 1 << int(math.log2(max(1, budget))))
            kinds = ["h200", "a100", ""] if gpus == 8 else ["l40s", "", ""]
            cpu = gpus * self._random.choice([4, 8, 12])
            self._job(team, pods, gpu=gpus, cpu=cpu, kind=self._random.choice(kinds))
            budget -= pods * gpus

    def _job(self, team: str, pods: int, *, cpu: int, gpu: int = 0, kind: str = "", priority: str = "") -> None:
        """One gang; with GPUs it tolerates their nodes."""
        self._jobs += 1
        if not priority:
            [priority] = self._random.choices(list(PRIORITIES), [often for _, often in PRIORITIES.values()])
        self.world.gang(
            f"j{self._jobs}",
            pods=pods,
            queue=team,
            cpu=cpu,
            memory=f"{64 * gpu or 4 * cpu}Gi",
            priority_class=priority,
            requests={GPU: gpu} if gpu else {},
            tolerations=[GPU] if gpu else [],
            node_selector={KIND: kind} if kind else {},
        )
