"""`task-topology` beside the shipped plugins, on nodes with GPUs."""

import pytest

from tests.support.harness import SessionWorld
from vcsched.cli.shipped import CONFIGURATION
from vcsched.kube import keys

APART = {keys.TASK_TOPOLOGY_ANTI_AFFINITY: "ps"}


@pytest.fixture(params=["before", "after"])
def world(request):
    ours, other = "  - name: task-topology\n", "  - name: fragmentation\n"
    world = SessionWorld(
        CONFIGURATION.read_text().replace(other, ours + other if request.param == "before" else other + ours)
    )
    for number in range(4):
        world.node(f"gpu-{number}", cpu=64, memory="512Gi", resources={keys.NVIDIA_GPU: 8})
    return world


def nodes_of(world, role):
    return sorted(node for pod, node in world.binds().items() if role in pod)


@pytest.mark.parametrize("busy_cpus", [None, 0, 8], ids=["empty", "GPUs without CPUs", "GPUs with CPUs"])
@pytest.mark.parametrize("requests", [{}, {keys.NVIDIA_GPU: 1}], ids=["cpu", "gpu"])
def test_pods_are_kept_apart_and_together_as_their_job_asks(world, requests, busy_cpus):
    if busy_cpus is not None:
        world.pod("busy", node="gpu-0", cpu=busy_cpus, requests={keys.NVIDIA_GPU: 4})
    asked = APART | {keys.TASK_TOPOLOGY_AFFINITY: "ps,worker"}
    world.gang("job", roles={"ps": 4, "worker": 4}, cpu=8, requests=requests, group_annotations=asked)

    world.session()

    assert nodes_of(world, "ps") == nodes_of(world, "worker") == [f"gpu-{number}" for number in range(4)]


def test_pods_without_gpus_still_prefer_nodes_without_gpus(world):
    for name in ("cpu-0", "cpu-1"):
        world.node(name, cpu=16, memory="64Gi")
    world.gang("job", roles={"ps": 2}, cpu=8, group_annotations=APART)

    world.session()

    assert nodes_of(world, "ps") == ["cpu-0", "cpu-1"]
