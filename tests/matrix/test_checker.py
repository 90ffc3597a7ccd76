"""The checker accepts a resource that is fully used, and finds each kind that is given twice."""

import pytest

from tests.matrix.checker import GivenTwice, check
from vcsched.kube import keys
from vcsched.simulator.devices import DRIVER
from vcsched.simulator.fragments import Obj, PodOptions
from vcsched.simulator.world import World

HALF_OF_A_CARD = {keys.VGPU_IDS: "GPU-n-0,NVIDIA,8000,0:"}


@pytest.fixture
def world() -> World:
    """Objects without a scheduler: the nodes `n` and `other`, each with 4 CPUs, 2 GPUs and one shared card."""
    world = World()
    for name in ("n", "other"):
        world.vgpus(world.node(name, cpu=4, memory="4Gi", pods=3, resources={keys.NVIDIA_GPU: 2}), 1, memory=16_000)
    return world


def allocate(world: World, claim: str, device: str = "gpu-0", **fields: object) -> None:
    result = {"request": "gpu", "driver": DRIVER, "pool": "n", "device": device, **fields}
    world.resource_claim(claim)["status"] = {"allocation": {"devices": {"results": [result]}}}


def share(memory: str) -> Obj:
    return {"shareID": "id", "consumedCapacity": {"memory": memory}}


@pytest.mark.parametrize(
    ("options", "fitting", "resource"),
    [
        ({"cpu": 2}, 2, "cpu of node n"),
        ({"memory": "2Gi"}, 2, "memory of node n"),
        ({"requests": {keys.NVIDIA_GPU: 1}}, 2, "nvidia.com/gpu of node n"),
        ({}, 3, "pods of node n"),
        ({"ports": [8000]}, 1, "port 8000/TCP of node n"),
        ({"annotations": {keys.NUMA_CPUS: "1"}}, 1, "CPU 1 of node n"),
        ({"annotations": HALF_OF_A_CARD}, 2, "memory of card GPU-n-0"),
    ],
    ids=["cpu", "memory", "gpus", "pods", "port", "pinned-cpu", "card"],
)
def test_one_pod_more_than_fits_is_found(world: World, options: PodOptions, fitting: int, resource: str) -> None:
    world.running("fitting", on="n", pods=fitting, **options)
    check(world)

    world.pod("extra", node="n", **options)

    with pytest.raises(GivenTwice, match=f"^{resource}: .*extra"):
        check(world)


def test_ports_and_cpus_of_different_nodes_do_not_conflict(world: World) -> None:
    world.running("spread", on=["n", "other"], ports=[8000], annotations={keys.NUMA_CPUS: "0-3"})

    check(world)


def test_overlapping_ranges_of_pinned_cpus_are_found(world: World) -> None:
    world.pod("first", node="n", annotations={keys.NUMA_CPUS: "0-2"})
    world.pod("second", node="n", annotations={keys.NUMA_CPUS: "2,3"})

    with pytest.raises(GivenTwice, match="CPU 2 of node n: first, second"):
        check(world)


def test_a_terminating_pod_holds_its_resources_until_it_has_ended(world: World) -> None:
    victim = world.pod("victim", node="n", cpu=4)
    victim["metadata"]["deletionTimestamp"] = "2026-01-01T00:01:00Z"
    world.pod("preemptor", node="n", cpu=4)
    with pytest.raises(GivenTwice, match="cpu of node n"):
        check(world)

    victim["status"]["phase"] = "Failed"

    check(world)


def test_a_device_in_two_claims_is_found_also_without_its_slice(world: World) -> None:
    allocate(world, "first")
    allocate(world, "beside", device="gpu-1")
    allocate(world, "monitor", adminAccess=True)
    check(world)

    allocate(world, "second")

    with pytest.raises(GivenTwice, match="n/gpu-0: first, second"):
        check(world)


@pytest.mark.parametrize("extra", [share("1Gi"), {}], ids=["share", "whole-device"])
def test_a_claim_beyond_the_capacity_of_a_shared_device_is_found(world: World, extra: Obj) -> None:
    world.devices("n", 1, capacity={"memory": "16Gi"}, fields={"allowMultipleAllocations": True})
    allocate(world, "first", **share("8Gi"))
    allocate(world, "second", **share("8Gi"))
    check(world)

    allocate(world, "extra", **extra)

    with pytest.raises(GivenTwice, match=r"memory of device .*: first, second, extra"):
        check(world)


def test_two_shares_of_a_device_that_cannot_be_shared_are_found(world: World) -> None:
    world.devices("n", 1, capacity={"memory": "16Gi"})
    allocate(world, "first", **share("8Gi"))
    allocate(world, "second", **share("8Gi"))

    with pytest.raises(GivenTwice, match="n/gpu-0: first, second"):
        check(world)


def test_a_volume_in_two_claims_is_found(world: World) -> None:
    world.volume("disk")
    world.claim("first", volume="disk")
    check(world)

    world.claim("second", volume="disk")

    with pytest.raises(GivenTwice, match="volume disk: first, second"):
        check(world)


def test_a_read_write_once_claim_on_two_nodes_is_found(world: World) -> None:
    world.claim("data", zone="a")
    world.running("readers", on="n", pods=2, claims=["data"])
    check(world)

    world.pod("remote", node="other", claims=["data"])

    with pytest.raises(GivenTwice, match="claim data: n, other"):
        check(world)
