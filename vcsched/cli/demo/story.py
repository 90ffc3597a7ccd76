"""What the demo submits, and the expected result.

Sizes are proportional to the number of nodes, so the result looks the same with 50 nodes and with 3,000. The demo
submits:

- two queues of weight 2 and 1 that together ask for a sixth more than the cluster has;
- a queue whose limit admits half of its gangs;
- a gang that fits no node, a gang that must stay in one rack, and a gang with a new disk for each pod;
- a Job, a vcjob, a ReplicaSet and plain pods.

Admission lets in jobs for 1.2 times the cluster, and the total stays near that. The two big queues therefore both get
enough jobs admitted to fill their shares, whatever the order of arrival.

A vcjob creates its pods only after its admission, by which time the other jobs may have filled the cluster. The vcjob's
queue has a guarantee, which keeps resources free for those pods.
"""

import math
from dataclasses import dataclass
from datetime import UTC, datetime

from vcsched.kube.keys import GROUP_MIN_MEMBER, TOPOLOGY_REQUIRED
from vcsched.simulator.fragments import ClaimOptions, Obj
from vcsched.simulator.world import World

SET = "demo.vcsched.io/set"
"""The label that says to which `Set` of identical gangs a pod of the demo belongs."""

RACK = "demo.vcsched.io/rack"

NODE_CPU = 8
RACK_NODES = 10
LEAST_NODES = 50

RESEARCH, BATCH, CAPPED, ASSURED, DEFAULT = "research", "batch", "capped", "assured", "default"
VCJOB, VCJOB_API = "mpi", "batch.volcano.sh/v1alpha1"
"""The name of the set that is a vcjob, and the API version of vcjobs."""


@dataclass(frozen=True, slots=True)
class Set:
    """A set of identical gangs in the demo, of which between `least` and `most` must be placed.

    `size` is the number of pods in each gang. `shows` is the expected result, as text for the summary.
    """

    name: str
    queue: str
    gangs: int
    size: int
    least: int
    most: int
    shows: str

    @property
    def pods(self) -> int:
        return self.gangs * self.size


class Story:
    """The scenario of the demo.

    `nodes` has the cluster's nodes, `submitted` the objects to create, and `sets` the expected result for each group of
    jobs.
    """

    def __init__(self, nodes: int) -> None:
        world = World(start=datetime.now(UTC))
        racks = [f"r{number // RACK_NODES}" for number in range(nodes)]
        self.nodes: list[Obj] = world.nodes(nodes, cpu=NODE_CPU, labels={RACK: racks})
        self.sets: dict[str, Set] = {}
        room = nodes * NODE_CPU
        gang = room // 48  # pods of a gang in the two big queues
        small = gang // 2
        bare = disks = near = 5
        job = vcjob = 3
        left = room - 2 * small - small - bare - disks - near - job - vcjob  # for the two big queues, by weight
        world.queue(RESEARCH, weight=2, state=None)
        world.queue(BATCH, weight=1, state=None)
        world.queue(CAPPED, capability={"cpu": 2 * small}, state=None)
        world.queue(ASSURED, guarantee={"cpu": vcjob}, state=None)
        for name, queue, share, gangs in (("train", RESEARCH, left * 2 / 3, 34), ("crunch", BATCH, left / 3, 20)):
            fits = share / gang
            shows = f"{fits:.1f} gangs by weight"
            self._add(Set(name, queue, gangs, gang, math.floor(fits) - 1, math.ceil(fits), shows))
        self._add(Set("limited", CAPPED, 4, small, 2, 2, "2, the queue's limit"))
        self._add(Set("giant", DEFAULT, 1, 2, 0, 0, "0, larger than a node"))
        self._add(Set("racked", DEFAULT, 1, near, 1, 1, "all, in one rack"))
        self._add(Set("database", DEFAULT, 1, disks, 1, 1, "all, a disk for each pod"))
        self._add(Set("tune", DEFAULT, 1, job, 1, 1, "all, a Job"))
        self._add(Set(VCJOB, ASSURED, 1, vcjob, 1, 1, "all, a vcjob"))
        self._add(Set("web", DEFAULT, small, 1, small, small, "all, a ReplicaSet"))
        self._add(Set("bare", DEFAULT, bare, 1, bare, bare, "all, plain pods"))
        self._build(world)
        self.submitted: list[Obj] = world.objects(nodes)

    def _add(self, each: Set) -> None:
        self.sets[each.name] = each

    def _build(self, world: World) -> None:
        in_one_rack = {TOPOLOGY_REQUIRED: RACK}
        world.gang("racked-0", pods=self.sets["racked"].size, cpu=1, labels={SET: "racked"}, annotations=in_one_rack)
        for name in ("train", "crunch", "limited"):
            each = self.sets[name]
            for number in range(each.gangs):
                gang = f"{name}-{number}"
                world.gang(gang, pods=each.size, queue=each.queue, cpu=1, memory="1Gi", labels={SET: name})
        giant = self.sets["giant"]
        world.gang("giant-0", pods=giant.size, queue=giant.queue, cpu=NODE_CPU + 1, labels={SET: "giant"})
        world.storage_class()
        own = {"data": ClaimOptions(size="10Gi")}
        world.gang("database-0", pods=self.sets["database"].size, cpu=1, labels={SET: "database"}, claims=own)
        world.add(_job(self.sets["tune"]))
        world.add(_vcjob(self.sets[VCJOB]))
        world.replica_set("web", self.sets["web"].gangs, make_pods=False, cpu=1, labels={SET: "web"})
        for number in range(self.sets["bare"].gangs):
            world.pod(f"bare-{number}", cpu=1, labels={SET: "bare"})

    @property
    def pods(self) -> int:
        return sum(each.pods for each in self.sets.values())


def _template(each: Set) -> Obj:
    container = {"name": "work", "image": "registry.k8s.io/pause:3.10", "resources": {"requests": {"cpu": "1"}}}
    spec = {"schedulerName": "volcano", "restartPolicy": "Never", "containers": [container]}
    return {"metadata": {"labels": {SET: each.name}}, "spec": spec}


def _job(each: Set) -> Obj:
    """Return a Job with an annotation that makes its pods a gang."""
    template = _template(each)
    template["metadata"]["annotations"] = {GROUP_MIN_MEMBER: str(each.size)}
    meta = {"name": each.name, "namespace": "default"}
    spec = {"parallelism": each.size, "completions": each.size, "template": template}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": spec}


def _vcjob(each: Set) -> Obj:
    """Return a vcjob of one launcher and its workers."""
    replicas = {"launcher": 1, "worker": each.size - 1}
    tasks = [{"name": name, "replicas": count, "template": _template(each)} for name, count in replicas.items()]
    meta = {"name": each.name, "namespace": "default"}
    return {"apiVersion": VCJOB_API, "kind": "Job", "metadata": meta, "spec": {"queue": each.queue, "tasks": tasks}}
