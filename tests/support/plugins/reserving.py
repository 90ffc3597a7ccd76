"""A cluster with the plugin `reservation`, and a stream of small jobs."""

import datetime

from tests.support.harness import SessionWorld, start_pod
from vcsched.kube.link import Bind

START = datetime.datetime(2026, 1, 1, tzinfo=datetime.UTC).timestamp()
CONF = """
actions: "enqueue, allocate"
tiers:
- plugins: [{name: priority}, {name: gang}%s]
- plugins: [{name: overcommit}, {name: drf}, {name: predicates}, {name: proportion}, {name: binpack}]
"""


class Stream:
    """A full cluster of four nodes with four CPUs each, and always more jobs of one CPU than can run. Each runs for
    five to nine minutes."""

    def __init__(self, plugin: str = "", *, length: str = "") -> None:
        self.world = SessionWorld(CONF % plugin, now=START + 60)
        self.world.nodes(4, cpu=4)
        self._length = length
        self._ends: dict[str, float] = {}
        self._made = 0
        self.minutes(3)

    def minutes(self, count: int) -> None:
        """Pods end, others come, sessions run."""
        world = self.world
        for _ in range(count):
            world.now += 60
            world.tick(50)
            for name in [name for name, end in self._ends.items() if end <= world.now]:
                del self._ends[name]
                pod = world.get("Pod", f"{name}-0")
                pod["status"]["phase"] = "Succeeded"
                world.upsert([pod])
            while self._made < len(world.binds()) + 6:
                note = {"volcano.sh/running-estimate": self._length} if self._length else {}
                world.gang(f"small-{self._made}", cpu=1, annotations=note)
                self._made += 1
            for _ in range(2):
                world.session()
                self._start()

    def _start(self) -> None:
        """What was bound runs."""
        world = self.world
        for message in world.of_type(Bind):
            pod = world.get("Pod", message.name)
            if "nodeName" not in pod["spec"]:
                start_pod(pod, message.node, world.now)
                world.upsert([pod])
                name = message.gang.partition("/")[2]
                if name.startswith("small"):
                    self._ends[name] = world.now + 60 * (5 + int(name[6:]) % 5)


def cluster(*, plugin: str = "{name: reservation, arguments: {after: 1m}}", shares: bool = True) -> SessionWorld:
    """Two full nodes and a gang that needs one of them whole, for which the first is kept."""
    conf = CONF if shares else CONF.replace("{name: proportion}, ", "")
    world = SessionWorld(conf % f", {plugin}", now=START + 60)
    world.priority_class("high", 10)
    world.nodes(2, cpu=4)
    for name, node, cpu in (("short", "n-0", 3), ("rest", "n-0", 1), ("long", "n-1", 4)):
        note = {"volcano.sh/running-estimate": "10m" if node == "n-0" else "10h"}
        gang = world.running(name, on=node, cpu=cpu, annotations=note)
        gang.pods[0]["status"]["startTime"] = "2026-01-01T00:00:00Z"
    world.gang("large", pods=1, cpu=4, phase="Inqueue")
    world.now += 120
    world.session()
    return world


def end(world: SessionWorld, name: str) -> None:
    pod = world.get("Pod", f"{name}-0")
    pod["status"]["phase"] = "Succeeded"
    world.upsert([pod])
