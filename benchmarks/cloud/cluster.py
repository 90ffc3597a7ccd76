"""The nodes and queues of the cloud.

Half of the nodes have 8 H100 as nvidia.com/gpu, 32 % have 8 B200 by DRA claim, 3 % share their cards among notebooks,
and 15 % have no GPU. Racks have 16 nodes and blocks 128. There are DaemonSets, a tainted control plane, and 16 teams in
4 departments.
"""

from random import Random
from typing import NamedTuple

from benchmarks.worlds.scenes import GPU, RACK, Obj
from vcsched.kube import keys
from vcsched.simulator.world import World

DRIVER, POOL, BLOCK = "gpu.nvidia.com", "example.com/pool", "example.com/block"
TEAMS = [f"{department}-{number}" for number in range(4) for department in ("research", "product", "applied", "infra")]
DAEMONS = ("proxy", "network", "logs", "metrics", "gpu-driver", "dcgm")  # the last two only beside GPUs


class Pool(NamedTuple):
    share: float
    cpu: int
    memory_gi: int


POOLS = {
    "h100": Pool(0.5, 112, 2000),
    "b200": Pool(0.32, 224, 2900),
    "shared": Pool(0.03, 112, 2000),
    "cpu": Pool(0.15, 96, 380),
}


def add_queues(world: World, count: dict[str, int]) -> None:
    """Add the priority classes, and each team's queue and claim templates. `count` has the nodes of each pool."""
    for name, value in (("low", 10), ("normal", 100), ("high", 1000)):
        world.priority_class(name, value)
    total = {
        "cpu": sum(count[name] * (pool.cpu - 2) for name, pool in POOLS.items()),
        "memory": sum(count[name] * (pool.memory_gi - 2) for name, pool in POOLS.items()) * 2**30,
        GPU: 8 * count["h100"],
        f"deviceclass/{DRIVER}": 8 * count["b200"],
        keys.VGPU_NUMBER: 80 * count["shared"],
        keys.VGPU_MEMORY: 640_000 * count["shared"],
        keys.VGPU_CORES: 800 * count["shared"],
    }
    weights = {team: 4 - number // 4 for number, team in enumerate(TEAMS)}
    deserved = {
        team: {name: amount * weight // 40 for name, amount in total.items()} for team, weight in weights.items()
    }
    world.queue("root")
    world.queue("default", parent="root")
    for department in dict.fromkeys(team.partition("-")[0] for team in TEAMS):
        teams = [team for team in TEAMS if team.startswith(department)]
        world.queue(department, parent="root", deserved={name: sum(deserved[t][name] for t in teams) for name in total})
        for team in teams:
            world.queue(team, parent=department, weight=weights[team], deserved=deserved[team])
            for gpus in (1, 2, 4, 8):
                selector = f'device.attributes["{DRIVER}"].productName == "B200"'
                world.claim_template(f"gpus-{gpus}", namespace=team, device_class=DRIVER, count=gpus, selector=selector)
    world.device_class(DRIVER)


def add_nodes(world: World, count: dict[str, int], random: Random) -> dict[str, Obj]:
    """Add all nodes with their devices and DaemonSet pods, and return the worker nodes by name."""
    nodes = {}
    for number in range(3):
        world.node(
            f"control-{number}", cpu=16, memory="64Gi", taints=["node-role.kubernetes.io/control-plane:NoSchedule"]
        )
        _add_daemons(world, f"control-{number}", 4)
    for pool, (_, cpu, memory_gi) in POOLS.items():
        for number in range(count[pool]):
            name = f"{pool}-{number}"
            labels = {POOL: pool, RACK: f"{pool}-r{number // 16}", BLOCK: f"{pool}-b{number // 128}"}
            node = nodes[name] = world.node(
                name,
                cpu=f"{cpu * 1000 - 300}m",
                memory=f"{memory_gi * 1024 - random.randrange(8)}Mi",
                labels=labels,
                resources={GPU: 8} if pool == "h100" else {},
                taints=[] if pool == "cpu" else [f"{GPU}:NoSchedule"],
            )
            if pool == "b200":
                world.devices(name, 8, driver=DRIVER, attributes={"productName": "B200"}, capacity={"memory": "180Gi"})
            elif pool == "shared":
                world.vgpus(node, 8, memory=80_000, model="H100")
            _add_daemons(world, name, 4 if pool == "cpu" else 6)
    return nodes


def _add_daemons(world: World, node: str, count: int) -> None:
    for daemon in DAEMONS[:count]:
        owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": daemon, "uid": daemon}}
        world.pod(
            f"{daemon}-{node}",
            node=node,
            owner=owner,
            namespace="kube-system",
            cpu=0.1,
            memory="200Mi",
            scheduler="default-scheduler",
            priority_class="system-node-critical",
            labels={"app": daemon},
        )
