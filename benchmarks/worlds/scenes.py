"""The workloads. Each builds a cluster and says what happens between two sessions. All are deterministic."""

import random
from datetime import UTC, datetime
from typing import Any

from benchmarks.stage import KIND_OF
from vcsched.kube import keys
from vcsched.kube.link import Bind, Deleted, Evict, SelectNode
from vcsched.simulator.minting import running_status
from vcsched.simulator.volumes import PROVISIONER, join
from vcsched.simulator.world import World, role

Obj = dict[str, Any]
GPU, RACK, ZONES = "nvidia.com/gpu", "example.com/rack", ("a", "b", "c")
START_S, STEP_S = datetime(2026, 1, 2, tzinfo=UTC).timestamp(), 5.0


class Scene:
    """A cluster and those who use it. A world says `begin` and `step`, and makes its jobs in `job`."""

    def __init__(self, size: int) -> None:
        self.size, self.random, self.world = size, random.Random(7), World()
        self.now = START_S - 3600  # what is there at the start was made an hour ago
        self.nodes: dict[str, Obj] = {}
        self.pods: dict[str, Obj] = {}  # by uid
        self.claims: dict[str, Obj] = {}  # by name
        self.jobs: dict[str, list[Obj]] = {}
        self.news: list[Obj | Deleted] = []
        self._taken = self._number = 0
        for name, value in (("low", 10), ("normal", 100), ("high", 1000)):
            self.world.priority_class(name, value)
        self.world.queue("default")
        self.begin()
        self.made()
        self.now = START_S

    def begin(self) -> None:
        raise NotImplementedError

    def step(self, number: int) -> None:
        raise NotImplementedError

    def name(self, stem: str) -> str:
        self._number += 1
        return f"{stem}{self._number}"

    def some(self, per_thousand: float) -> int:
        """So many for 1,000 nodes, and in proportion for others."""
        return max(1, round(per_thousand * self.size / 1000))

    def stamp(self) -> str:
        return datetime.fromtimestamp(self.now, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")

    def made(self, job: str = "") -> None:
        """What was added to the World since the last call is created now; it may be one job."""
        new, stamp = self.world.objects(self._taken), self.stamp()
        self._taken += len(new)
        for obj in new:
            meta = obj["metadata"]
            meta["creationTimestamp"] = stamp
            if obj["kind"] == "Pod":
                self.pods[meta["uid"]] = obj
            elif obj["kind"] == "Node":
                self.nodes[meta["name"]] = obj
            elif obj["kind"] == "PersistentVolumeClaim":
                self.claims[meta["name"]] = obj
        self.news += new
        if job:
            self.jobs[job] = new

    def delete(self, obj: Obj) -> None:
        meta = obj["metadata"]
        key = f"{meta['namespace']}/{meta['name']}" if "namespace" in meta else meta["name"]
        self.news.append(Deleted(KIND_OF[obj["kind"]], key, meta["uid"]))
        self.pods.pop(meta["uid"], None)

    def end(self, count: int, stem: str = "") -> None:
        """So many jobs that run are deleted."""
        running = [
            name
            for name, objects in self.jobs.items()
            if name.startswith(stem) and any("nodeName" in obj.get("spec", ()) for obj in objects)
        ]
        for name in self.random.sample(running, min(count, len(running))):
            for obj in reversed(self.jobs.pop(name)):
                self.delete(obj)

    def again(self, pod: Obj) -> None:
        """The pod is deleted, and its owner makes another one."""
        self.delete(pod)
        pod["metadata"] |= {"uid": pod["metadata"]["uid"] + "x", "creationTimestamp": self.stamp()}
        pod["spec"].pop("nodeName", None)
        pod["status"] = {"phase": "Pending"}
        self.pods[pod["metadata"]["uid"]] = pod
        self.news.append(pod)

    def lose(self, names: list[str]) -> None:
        """Nodes go, and their pods with them."""
        for pod in [pod for pod in self.pods.values() if pod["spec"].get("nodeName") in names]:
            (self.again if pod["spec"]["schedulerName"] == "volcano" else self.delete)(pod)
        for name in names:
            self.delete(self.nodes.pop(name))

    def gpu_node(self, number: int, **labels: str) -> None:
        labels |= {keys.ZONE: ZONES[number // 16 % 3], RACK: f"r{number // 16}"}
        self.world.node(f"n{number}", cpu=128, memory="1024Gi", resources={GPU: 8}, labels=labels)

    def answer(self, write: Any) -> None:
        """What kubelets, controllers and the provisioner of volumes make of a write."""
        if type(write) is Bind and write.uid in self.pods:
            pod = self.pods[write.uid]
            pod["spec"]["nodeName"], pod["status"] = write.node, running_status(self.stamp())
            self.news.append(pod)
        elif type(write) is Evict and write.uid in self.pods:
            self.again(self.pods[write.uid])
        elif type(write) is SelectNode and write.name in self.claims:
            claim, zone = self.claims.pop(write.name), self.nodes[write.node]["metadata"]["labels"][keys.ZONE]
            volume = self.world.volume(f"pv-{write.name}", size="100Gi", zone=zone)
            claim["metadata"].setdefault("annotations", {})["volume.kubernetes.io/selected-node"] = write.node
            join(claim, volume)
            self.made()
            self.news.append(claim)
            self.jobs.get(write.name.rpartition("-")[2], []).append(volume)


def _term(key: str, labels: dict[str, str]) -> Obj:
    return {"topologyKey": key, "labelSelector": {"matchLabels": labels}}


class Serving(Scene):
    """Models are served beside training. Each Deployment keeps its replicas on different nodes and even over the zones;
    each group of a LeaderWorkerSet stays in one rack. Training has a low priority, and asks for more than is left."""

    def begin(self) -> None:
        for number in range(self.size):
            self.gpu_node(number)
        self.world.queue("training")
        self.made()
        for make, count in ((self.group, 60), (self.deployment, 500), (self.training, 220)):
            for _ in range(self.some(count)):
                make()

    def deployment(self) -> None:
        name, gpus = self.name("model"), self.random.choice([1, 1, 1, 2])
        apart = {"requiredDuringSchedulingIgnoredDuringExecution": [_term(keys.HOSTNAME, {"app": name})]}
        self.world.replica_set(
            name, self.random.choice([2, 3, 3, 4, 6, 12]), cpu=8 * gpus, memory=f"{64 * gpus}Gi", requests={GPU: gpus},
            priority_class="high", affinity={"podAntiAffinity": apart}, spread=keys.ZONE,
        )  # fmt: skip
        self.made(name)

    def group(self) -> None:
        name = self.name("lws")
        together = {"requiredDuringSchedulingIgnoredDuringExecution": [_term(RACK, {"group": name})]}
        self.world.gang(
            name, pods=self.random.choice([2, 2, 4]), cpu=96, memory="768Gi", requests={GPU: 8}, labels={"group": name},
            priority_class="high", affinity={"podAffinity": together},
        )  # fmt: skip
        self.made(name)

    def training(self) -> None:
        name, (pods, gpus) = self.name("train"), self.random.choice([(1, 1), (1, 4), (1, 8), (2, 8), (4, 8), (8, 8)])
        self.world.gang(
            name, pods=pods, cpu=12 * gpus, memory=f"{96 * gpus}Gi", requests={GPU: gpus}, priority_class="low",
            queue=self.random.choice(["default", "training"]),
        )  # fmt: skip
        self.made(name)

    def step(self, number: int) -> None:
        for stem, make, count in (("model", self.deployment, 8), ("lws", self.group, 2), ("train", self.training, 4)):
            self.end(self.some(count), stem)
            for _ in range(self.some(count)):
                make()


class Spark(Scene):
    """Elastic jobs of a driver and its executors in 20 queues, each with requests of its own, as a vertical autoscaler
    sets them. They ask for about a third more than there is. Spot nodes come and go; each node has four daemons."""

    def begin(self) -> None:
        for number in range(20):
            self.world.queue(f"team{number}", weight=1 + number % 4)
        for number in range(self.size):
            self.node("spot" if number % 5 < 3 else "fixed")
        for _ in range(self.some(2500)):
            self.job()

    def node(self, kind: str) -> None:
        name, cpu = self.name(kind), self.random.choice([32, 48, 64])
        labels = {keys.ZONE: self.random.choice(ZONES), "capacity": kind}
        self.world.node(name, cpu=f"{cpu * 1000 - 190}m", memory=f"{cpu * 4 - 5}Gi", labels=labels)
        for daemon in ("proxy", "network", "logs", "metrics"):
            self.world.pod(f"{daemon}-{name}", node=name, cpu=0.1, memory="200Mi", scheduler="default-scheduler")
        self.made()

    def job(self) -> None:
        name, draw = self.name("etl"), self.random.randint
        driver = role(1, cpu=f"{draw(500, 2000)}m", memory=f"{draw(1000, 6000)}Mi", node_selector={"capacity": "fixed"})
        count = self.random.choice([2, 2, 4, 4, 8, 8, 16, 24])
        executors = role(count, cpu=f"{draw(1000, 4500)}m", memory=f"{draw(3000, 18000)}Mi")
        queue = f"team{min(19, int(self.random.expovariate(0.2)))}"
        self.world.gang(name, roles={"driver": driver, "executor": executors}, min_member=2, queue=queue)
        self.made(name)

    def step(self, number: int) -> None:
        self.lose(self.random.sample([name for name in self.nodes if name.startswith("spot")], self.some(4)))
        self.end(self.some(12))
        for _ in range(self.some(4)):
            self.node("spot")
        for _ in range(self.some(12)):
            self.job()


class Ci(Scene):
    """Bare pods, no two alike, each with a volume of its own. The nodes are full, and a few hundred pods wait."""

    def begin(self) -> None:
        self.world.storage_class()
        for number in range(self.size):
            self.world.node(f"n{number}", cpu=16, memory="64Gi", labels={keys.ZONE: ZONES[number % 3]})
            drivers = [{"name": PROVISIONER, "allocatable": {"count": 25}}]
            self.world.add({"kind": "CSINode", "metadata": {"name": f"n{number}"}, "spec": {"drivers": drivers}})
        self.made()
        for _ in range(self.some(6500)):
            self.job()

    def job(self) -> None:
        name, draw = self.name("build"), self.random.randint
        self.world.pod(
            name, cpu=f"{draw(10, 90) * 50}m", memory=f"{draw(8, 200) * 64}Mi", labels={"run": name},
            claims={"work": {"size": f"{draw(1, 100)}Gi"}},
            priority_class=self.random.choice(["low", "normal", "normal"]),
        )  # fmt: skip
        pod, claim = self.world.objects(len(self.world) - 2)[::-1]
        owner = {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": pod["metadata"]["uid"], "controller": True}
        claim["metadata"]["ownerReferences"] = [owner]
        self.made(name)

    def again(self, pod: Obj) -> None:
        """Nobody owns a build: it is gone, and is started anew."""
        for obj in self.jobs.pop(pod["metadata"]["name"]):
            self.delete(obj)
        self.job()

    def step(self, number: int) -> None:
        self.end(self.some(200))
        for _ in range(self.some(200)):
            self.job()


class Giants(Scene):
    """A few gangs of 500 to 2,000 pods (for 1,000 nodes) of one GPU in two queues, and more of them than fit. Nodes
    fail and are replaced. Now and then a gang ends, and a more important one comes."""

    def begin(self) -> None:
        for number in range(self.size):
            self.gpu_node(number)
        self.world.queue("research")
        self.made()
        self._next = self.size
        for number, pods in enumerate((2000, 1500, 1000, 1000, 1000, 500, 500, 2000, 1000, 500)):
            self.job(pods, ("low", "normal")[number % 3 == 0], ("default", "research")[number % 2])

    def job(self, pods: int, priority: str, queue: str) -> None:
        name = self.name("giant")
        self.world.gang(
            name, pods=self.some(pods), cpu=12, memory="96Gi", requests={GPU: 1}, priority_class=priority, queue=queue
        )
        self.made(name)

    def step(self, number: int) -> None:
        self.lose(self.random.sample(list(self.nodes), 1))
        self.gpu_node(self._next)
        self._next += 1
        self.made()
        if number % 6 == 1:
            self.job(self.random.choice([1000, 2000]), "high", self.random.choice(["default", "research"]))
        if number % 6 == 4:
            self.end(1)


class Backlog(Scene):
    """Sweeps: 50,000 jobs (for 1,000 nodes) of one pod in one queue, of a few sizes and two priorities."""

    JOBS = 50_000

    def begin(self) -> None:
        for number in range(self.size):
            self.gpu_node(number)
        self.made()
        for _ in range(self.some(self.JOBS)):
            self.job()

    def job(self) -> None:
        name, gpus = self.name("trial"), self.random.choice([1, 1, 1, 1, 2, 4])
        self.world.gang(
            name, cpu=self.random.choice([4, 8, 12]) * gpus, memory=f"{64 * gpus}Gi", requests={GPU: gpus},
            priority_class=self.random.choices(["low", "normal"], [9, 1])[0],
        )  # fmt: skip
        self.made(name)

    def step(self, number: int) -> None:
        self.end(self.some(40))
        for _ in range(self.some(40)):
            self.job()


class ShortBacklog(Backlog):
    """The same with a tenth as many pending jobs: about 4,800 run, and 4,500 wait instead of 45,000."""

    JOBS = 9_300


class Sized(Backlog):
    """15,000 jobs (for 1,000 nodes) of one pod with GPUs in two queues, each with CPUs and memory of its own and
    without `minResources`, so that all are admitted."""

    def begin(self) -> None:
        for number in range(self.size):
            self.gpu_node(number)
        self.world.queue("other")
        self.made()
        for _ in range(self.some(15_000)):
            self.job()

    def job(self) -> None:
        name, gpus, draw = self.name("trial"), self.random.choice([1, 1, 1, 2, 4, 8]), self.random.randint
        self.world.gang(
            name, cpu=f"{draw(4000, 15_000) * gpus}m", memory=f"{draw(20_000, 120_000) * gpus}Mi", requests={GPU: gpus},
            min_resources=None, queue=self.random.choice(["default", "other"]),
            priority_class=self.random.choices(["low", "normal"], [9, 1])[0],
        )  # fmt: skip
        self.made(name)


class Churn(Scene):
    """Agents change labels, taints and what is allocatable on 3 % of the nodes a session, while jobs wait that choose
    their nodes by labels."""

    def begin(self) -> None:
        for number in range(self.size):
            self.gpu_node(number, pool=f"p{number % 10}", health="good")
        for number in range(20):
            self.world.queue(f"team{number}")
        self.made()
        for _ in range(self.some(1500)):
            self.job()

    def job(self) -> None:
        name, (pods, gpus) = self.name("job"), self.random.choice([(1, 1), (1, 1), (1, 2), (1, 4), (1, 8), (4, 8)])
        wanted = {"health": "good"} | self.random.choice([{}, {"pool": f"p{self.random.randrange(10)}"}])
        self.world.gang(
            name, pods=pods, cpu=self.random.randint(4, 14) * gpus,
            memory=f"{self.random.choice([32, 64, 96]) * gpus}Gi",
            requests={GPU: gpus}, node_selector=wanted, queue=f"team{min(19, int(self.random.expovariate(0.2)))}",
            priority_class=self.random.choice(["low", "normal", "normal", "high"]),
        )  # fmt: skip
        self.made(name)

    def step(self, number: int) -> None:
        for node in self.random.sample(list(self.nodes.values()), self.some(30)):
            what, is_bad = self.random.randrange(4), self.random.random() < 0.2
            if what == 0:
                node["metadata"]["labels"]["health"] = "suspect" if is_bad else "good"
            elif what == 1:
                node["metadata"]["labels"]["example.com/checked-at"] = str(int(self.now))
            elif what == 2:
                node["spec"]["taints"] = [{"key": "maintenance", "effect": "NoSchedule"}] if is_bad else []
            else:
                node["status"]["allocatable"]["memory"] = f"{1024 * 1024 - self.random.randrange(2000)}Mi"
            self.news.append(node)
        self.end(self.some(8))
        for _ in range(self.some(8)):
            self.job()


WORLDS = {kind.__name__.lower(): kind for kind in (Serving, Spark, Ci, Giants, Backlog, Sized, Churn)}
