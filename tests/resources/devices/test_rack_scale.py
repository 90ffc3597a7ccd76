"""A gang in one NVLink domain: 17 pods in a clique of 18 nodes, each with 4 GPUs and its node's one channel device."""

import pytest

from tests.support.device_world import DeviceWorld
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.keys import NVIDIA_GPU, TOPOLOGY_REQUIRED

CLIQUE, CHANNEL = "nvidia.com/gpu.clique", "compute-domain.nvidia.com"


def racks(gpus_by_claim, conf=BUILT_IN):
    """Three cliques. In `a` two nodes have lost their channel to small pods, and in `b` two have lost a GPU."""
    world = DeviceWorld(conf)
    world.device_class()
    world.device_class(CHANNEL)
    world.priority_class("high", 100)
    for name in (f"{clique}-{index}" for clique in "abc" for index in range(18)):
        world.node(name, cpu=64, labels={CLIQUE: name[0]}, **({} if gpus_by_claim else {"resources": {NVIDIA_GPU: 4}}))
        world.devices(name, 1, driver=CHANNEL)
        if gpus_by_claim:
            world.devices(name, 4)
    for name, options in (("channel", {"device_class": CHANNEL}), ("one", {}), ("four", {"count": 4})):
        world.claim_template(name, **options)
    one_gpu = {"devices": {"gpu": "one"}} if gpus_by_claim else {"requests": {NVIDIA_GPU: 1}}
    for node in ("a-0", "a-1", "b-0", "b-1", "c-0"):
        asked = {"devices": {"channel": "channel"}} if node[0] == "a" else one_gpu
        world.gang(f"on-{node}", min_member=0, cpu=1, spec={"nodeSelector": {"kubernetes.io/hostname": node}}, **asked)
    world.run()
    return world


def train(world, name, gpus_by_claim, **options):
    devices = {"channel": "channel"} | ({"gpu": "four"} if gpus_by_claim else {})
    options |= {} if gpus_by_claim else {"requests": {NVIDIA_GPU: 4}}
    world.gang(name, pods=17, cpu=8, devices=devices, group_annotations={TOPOLOGY_REQUIRED: CLIQUE}, **options)
    world.run(2)


def nodes_of(world, gang):
    return {node for pod, node in world.binds().items() if pod.startswith(f"default/{gang}-")}


@pytest.mark.slow
@pytest.mark.parametrize("gpus_by_claim", [False, True])
def test_the_gang_takes_the_one_clique_that_has_17_whole_nodes(gpus_by_claim):
    world = racks(gpus_by_claim)
    train(world, "first", gpus_by_claim)
    taken = world.taken()
    train(world, "second", gpus_by_claim)

    assert nodes_of(world, "first") == {f"c-{index}" for index in range(1, 18)}
    assert len(world.given("first-0")) == (5 if gpus_by_claim else 1)
    assert (world.bound("second"), world.taken()) == (0, taken)

    world.end("on-a-0-0")
    world.run()
    assert nodes_of(world, "second") == {f"a-{index}" for index in range(18) if index != 1}


@pytest.mark.slow
def test_the_gang_preempts_one_pod_to_get_a_clique():
    world = racks(True, BUILT_IN.replace("allocate,", "allocate, preempt,"))
    train(world, "first", True, priority_class="high")
    train(world, "second", True, priority_class="high")
    (victim,) = [name.removeprefix("default/") for name in world.evicted()]

    world.end(victim)
    world.run()
    assert [node[0] for node in nodes_of(world, "second")] == [victim[3]] * 17
