"""What topology costs: placement in racks and blocks, pending jobs that fit no rack, and reclaiming for a large gang.

The cluster has 5,000 nodes of 8 GPUs in 50 racks, 10 blocks and 2 zones. Each ratio is the median of five pairs of runs
that take turns, by CPU time.
"""

from collections.abc import Callable
from typing import Any

from benchmarks.figures import Figure, Watch, ratio
from benchmarks.stage import Stage, wire
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.keys import NVIDIA_GPU, TOPOLOGY_REQUIRED, ZONE
from vcsched.simulator.world import World

NODES, PAIRS = 5_000, 5
RACK, BLOCK = "example.com/rack", "example.com/block"
AWARE = BUILT_IN + "  - name: network-topology-aware\n"
EVICTING = BUILT_IN.replace("allocate,", "allocate, {},").replace(
    "name: gang\n", "name: gang\n    enableReclaimable: false\n"
)


def placement() -> list[Figure]:
    """Gangs in one rack or block each, by label and by HyperNode, against the same gangs without a topology."""
    figures = []
    for gangs, pods, label, tier in ((1_500, 4, RACK, 1), (3, 1_000, BLOCK, 2)):
        plain = _placer(_gangs(gangs, pods), BUILT_IN, gangs * pods)
        by_label = _placer(_gangs(gangs, pods, label=label), BUILT_IN, gangs * pods)
        by_tier = _placer(_gangs(gangs, pods, tier=tier), AWARE, gangs * pods)
        name = f"{gangs:,} gangs of {pods:,}, one {label.partition('/')[2]} each"
        figures.append(ratio(f"{name}, by label: rate to no topology", _pairs(plain, by_label)))
        figures.append(ratio(f"{name}, by HyperNode: rate to no topology", _pairs(plain, by_tier)))
    return figures


def unused() -> list[Figure]:
    """Gangs without a topology while the plugin is configured, against the same without it."""
    objects = _gangs(60, 100)
    plain = _placer(objects, BUILT_IN, 6_000)
    packed = _placer(_gangs(60, 100, tier=0), AWARE, 6_000)
    return [
        ratio("no HyperNodes: rate to no plugin", _pairs(plain, _placer(objects, AWARE, 6_000)), at_least=0.9),
        ratio("packed into HyperNodes (normal-pod.enable): rate to no plugin", _pairs(plain, packed)),
    ]


def hopeless() -> list[Figure]:
    """Sessions in which nothing changes, with 4,000 pending jobs that fit no rack and without them."""
    stages = []
    for jobs in (4_000, 0):
        world = _cluster()
        for rack in range(50):  # two nodes of each rack stay free
            nodes = [f"n-{rack * 100 + number}" for number in range(2, 100)]
            world.running(f"on-{rack}", on=nodes, cpu=8, requests={NVIDIA_GPU: 8})
        for number in range(jobs):
            asked = {TOPOLOGY_REQUIRED: RACK}
            world.gang(f"g{number}", pods=4, cpu=8, requests={NVIDIA_GPU: 8}, annotations=asked, min_resources=None)
        stages.append(Stage(world))
        stages[-1].settle()

    def sessions(stage: Stage) -> Callable[[], float]:
        return lambda: _cpu_s(lambda: [stage.session() for _ in range(200)])

    return [ratio("4,000 jobs that fit no rack: to an idle session", _pairs(*map(sessions, stages)), at_most=2)]


def gang_reclaim() -> list[Figure]:
    """500 nodes full of one-GPU jobs; a gang of 2,000 pods of another queue reclaims its share."""
    world = World()
    world.queue("default")
    world.queue("other")
    for node in world.nodes(500, cpu=64, memory="512Gi", resources={NVIDIA_GPU: 8}):
        for number in range(8):
            name = node["metadata"]["name"]
            world.running(f"{name}-{number}", on=name, queue="other", cpu=1, requests={NVIDIA_GPU: 1})
    world.gang("large", pods=2_000, cpu=1, requests={NVIDIA_GPU: 1}, phase="Inqueue")
    objects = wire(world.objects())

    def reclaiming(action: str) -> Callable[[], float]:
        def run() -> float:
            stage, watch = _staged(objects, EVICTING.format(action)), Watch()
            if (evicted := stage.session(watch).evicted) != 2_000:
                raise RuntimeError(f"{action} evicted {evicted} pods instead of 2,000")
            return watch.laps[0].cpu_s

        return run

    return [
        ratio("gangreclaim: time to reclaim's", _pairs(reclaiming("gangreclaim"), reclaiming("reclaim")), at_most=1)
    ]


def _cluster() -> World:
    world = World()
    world.queue("default")
    for rack in range(50):
        labels = {RACK: f"r{rack}", BLOCK: f"b{rack // 5}", ZONE: f"z{rack // 25}"}
        world.nodes(NODES // 50, cpu=64, memory="512Gi", resources={NVIDIA_GPU: 8}, labels=labels)
    return world


def _gangs(gangs: int, pods: int, *, label: str = "", tier: int | None = None) -> list[Any]:
    """The cluster with gangs of two-GPU pods. With a `tier` it has HyperNodes; gangs ask for no tier below 1."""
    world = _cluster()
    for number in range(gangs):
        asked = {TOPOLOGY_REQUIRED: label} if label else {}
        group = world.gang(f"g{number}", pods=pods, cpu=8, memory="32Gi", requests={NVIDIA_GPU: 2}, annotations=asked)
        if tier:
            group.group["spec"]["networkTopology"] = {"mode": "hard", "highestTierAllowed": tier}
    if tier is not None:
        for rack in range(50):
            world.hypernode(f"r{rack}", 1, nodes=[f"n-{rack * 100 + number}" for number in range(100)])
        for name, level, below, count, size in (("b", 2, "r", 10, 5), ("z", 3, "b", 2, 5)):
            for number in range(count):
                world.hypernode(f"{name}{number}", level, children=[f"{below}{number * size + i}" for i in range(size)])
    return wire(world.objects())


def _staged(objects: list[Any], configuration: str) -> Stage:
    stage = Stage(World(), configuration)
    stage.put(objects)
    stage.cache.drain()
    return stage


def _placer(objects: list[Any], configuration: str, pods: int) -> Callable[[], float]:
    def run() -> float:
        stage, watch = _staged(objects, configuration), Watch()
        if (bound := stage.session(watch).bound) != pods:
            raise RuntimeError(f"{bound} pods were bound instead of {pods}")
        return watch.laps[0].cpu_s

    return run


def _cpu_s(work: Callable[[], object]) -> float:
    watch = Watch()
    with watch.measure():
        work()
    return watch.laps[0].cpu_s


def _pairs(first: Callable[[], float], second: Callable[[], float]) -> list[float]:
    return [first() / second() for _ in range(PAIRS)]
