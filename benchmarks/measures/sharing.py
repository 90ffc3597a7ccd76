"""Shared GPUs: how fast vGPU pods are placed, and how much of a production cluster `fragmentation` gives out."""

from typing import Any

from benchmarks import trace
from benchmarks.figures import Figure, Gate, Watch, rate, ratio
from benchmarks.measures.session import PER_S
from benchmarks.stage import Stage, binds, wire
from vcsched.conf.loader import BUILT_IN
from vcsched.kube import keys
from vcsched.simulator.world import World

NODES, GANGS, PODS = 5_000, 50, 100
LAPS = 5
SEEDS = 42, 43, 44
MEMORY = 24_000
PLUGIN = "{name: deviceshare, arguments: {deviceshare.VGPUEnable: true}}"
WITH_PLUGIN = f"{BUILT_IN}  - {PLUGIN}\n"
PACKING = f"""\
actions: allocate
compatibility: {{ignoresDevicePlugins: true}}  # no kubelet admits the pods
tiers:
- plugins: [{{name: priority}}, {{name: gang}}, {{name: drf}}, {{name: predicates}}, {PLUGIN},
            {{name: nodeorder}}, {{name: binpack}}, {{name: fragmentation}}]
"""
PUBLISHED = {
    "default": 95.23, "cpu050": 95.00, "cpu100": 95.21, "cpu200": 94.82, "cpu250": 93.20,
    "gpushare100": 86.64, "gpushare40": 93.96, "gpushare60": 91.25, "gpushare80": 89.08,
    "gpuspec10": 94.66, "gpuspec20": 94.66, "gpuspec25": 93.91, "gpuspec33": 87.84,
    "multigpu20": 95.53, "multigpu30": 96.36, "multigpu40": 96.91, "multigpu50": 97.09,
}  # fmt: skip
"""The percentage of GPUs that fragmentation gradient descent gives out (Weng et al., USENIX ATC 2023)."""


def vgpu() -> list[Figure]:
    """5,000 pods in gangs of 100 on 5,000 nodes of 8 GPUs: a third of a card each, beside whole `nvidia.com/gpu`."""
    third = {keys.VGPU_NUMBER: 1, keys.VGPU_MEMORY: MEMORY // 3, keys.VGPU_CORES: 33}
    shares, wholes, plain = _objects(third), _objects({keys.NVIDIA_GPU: 1}), _objects({})
    shared, whole, with_plugin, without = Watch(), Watch(), Watch(), Watch()
    for _ in range(LAPS):
        _place(shares, WITH_PLUGIN, shared)
        _place(wholes, BUILT_IN, whole)
        _place(plain, WITH_PLUGIN, with_plugin)
        _place(plain, BUILT_IN, without)
    return [
        rate("a third of a GPU", PER_S, GANGS * PODS, shared.laps),
        rate("whole GPUs", PER_S, GANGS * PODS, whole.laps),
        ratio("a third to whole GPUs", _ratios(shared, whole), at_least=0.25),
        ratio("no devices: with the plugin to without", _ratios(with_plugin, without), at_least=0.9),
    ]


def _ratios(ours: Watch, other: Watch) -> list[float]:
    return [theirs.cpu_s / lap.cpu_s for lap, theirs in zip(ours.laps, other.laps, strict=True)]


def _objects(requests: dict[str, int]) -> list[Any]:
    world, is_whole = World(), keys.NVIDIA_GPU in requests
    world.queue("default")
    for node in world.nodes(NODES, cpu=96, memory="768Gi", resources={keys.NVIDIA_GPU: 8} if is_whole else {}):
        if not is_whole:
            world.vgpus(node, 8, memory=MEMORY)
    for number in range(GANGS):
        world.gang(f"g{number}", pods=PODS, cpu=2, memory="8Gi", requests=requests)
    return wire(world.objects())


def _stage(objects: list[Any], configuration: str) -> Stage:
    """A scheduler that has the objects, and the answer to its read of the device configuration."""
    stage = Stage(World(), configuration)
    stage.writes()
    stage.put(objects)
    stage.cache.drain()
    return stage


def _place(objects: list[Any], configuration: str, watch: Watch) -> None:
    stage = _stage(objects, configuration)
    with watch.measure():
        bound = stage.scheduler.run_once().bound
    if bound != GANGS * PODS:
        raise RuntimeError(f"{bound} pods were bound instead of {GANGS * PODS}")


def mixes() -> list[Figure]:
    """The percentage of GPUs that is given out once 100 % were asked for, by mix; the mean of three orders."""
    given = {name: sum(given_out(name, seed) for seed in SEEDS) / len(SEEDS) for name in PUBLISHED}
    figures = [Figure(name, "% given out", [given[name]], True, gate=Gate(PUBLISHED[name])) for name in given]
    return [*figures, Figure("mean", "% given out", [sum(given.values()) / len(given)], True, gate=Gate(94.5))]


def given_out(mix: str, seed: int) -> float:
    """The percentage for one mix, when one session decides about all tasks in their order."""
    tasks, world = trace.drawn(mix, seed, 1.0, shares=True), World()
    world.queue("default")
    for row in trace.rows("node_list_gpu_node"):
        node = world.node(row["sn"], cpu=f"{row['cpu_milli']}m", memory=f"{row['memory_mib']}Mi", pods=1_000)
        world.vgpus(node, int(row["gpu"]), memory=MEMORY, model=f"<{row['model']}>", slots=100)
    for number, task in enumerate(tasks):
        requests = {keys.VGPU_NUMBER: task.gpus} if task.gpus else {}
        if task.gpus and task.gpu_milli < 1000:
            requests[keys.VGPU_MEMORY] = MEMORY * task.gpu_milli // 1000
        models = ",".join(f"<{model}>" for model in task.models.split("|") if model)  # types match by substring
        world.gang(
            f"t{number}",
            cpu=f"{task.cpu_milli}m",
            memory=f"{task.memory_mib}Mi",
            requests=requests,
            annotations={keys.USE_GPU_TYPE: models} if models else {},
            phase="Inqueue",
        )
    stage = _stage(wire(world.objects()), PACKING)
    stage.scheduler.run_once()
    bound = [tasks[int(bind.gang.rpartition("/t")[2])] for bind in binds(stage.writes())]
    return sum(task.gpus * task.gpu_milli for task in bound) / 10 / trace.gpus()
