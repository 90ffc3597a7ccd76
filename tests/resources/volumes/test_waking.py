"""Who waits for storage is tried again when that changes, and for nothing else; nobody is evicted for it in vain."""

from typing import Any

import pytest

from tests.resources.volumes.storage_world import StorageWorld
from tests.support.actions.situations import SHIPPED
from vcsched.kube import keys
from vcsched.kube.link import KeepVolume, SelectNode


def waits(world: StorageWorld, gang: str) -> bool:
    """Whether the next session will pass over the gang."""
    job = world.job(gang)
    return job.blocked is not None and job.blocked.stands() and job not in world.cache.cluster_state.untried


def test_a_missing_claim_is_waited_for_and_not_asked_for_again() -> None:
    world = StorageWorld()
    world.nodes(2, cpu=4)
    world.gang("web", pods=1, cpu=1, claims=["data"])
    world.session()
    world.gang("other", pods=1, cpu=1)
    world.session()
    assert waits(world, "web")

    world.claim("data", node="n-1")
    world.sync()

    assert not waits(world, "web")


def test_a_free_volume_wakes_those_whom_it_suits() -> None:
    world = StorageWorld()
    world.nodes(2, cpu=4)
    world.storage_class("local", provisioner=keys.NO_PROVISIONER)
    world.volume("first", storage_class="local", size="1Gi")
    for name, size in (("small", "2Gi"), ("large", "9Gi")):
        world.claim(name, storage_class="local", size=size)
        world.gang(name, pods=1, cpu=1, claims=[name])
    world.session()
    assert waits(world, "small")
    assert waits(world, "large")

    world.volume("second", storage_class="local", size="3Gi")
    world.sync()

    assert not waits(world, "small")
    assert waits(world, "large")
    world.session()
    assert [message.claim_name for message in world.of_type(KeepVolume)] == ["small"]


def counted() -> tuple[StorageWorld, dict[str, Any]]:
    """A pod with a claim for 5Gi of a driver that says how much is left, and what it says: 1Gi."""
    world = StorageWorld()
    world.nodes(1, cpu=4, labels={keys.ZONE: "a"})
    world.storage_class("counted", provisioner="counts.example.com")
    world.claim("data", storage_class="counted", size="5Gi")
    world.gang("web", pods=1, cpu=1, claims=["data"])
    left = {
        "kind": "CSIStorageCapacity",
        "metadata": {"name": "a", "namespace": "default"},
        "storageClassName": "counted",
        "capacity": "1Gi",
        "nodeTopology": {"matchLabels": {keys.ZONE: "a"}},
    }
    world.sync()
    world.upsert([{"kind": "CSIDriver", "metadata": {"name": "counts.example.com"}, "spec": {"storageCapacity": True}}])
    return world, left


def test_a_report_of_storage_wakes_only_if_another_node_would_do() -> None:
    world, left = counted()
    world.upsert([left])
    world.session()

    world.upsert([{**left, "capacity": "2Gi"}])
    world.session()
    assert waits(world, "web")
    assert world.of_type(SelectNode) == []

    world.upsert([{**left, "capacity": "7Gi"}])
    world.session()
    assert len(world.of_type(SelectNode)) == 1


@pytest.mark.parametrize(
    "senseless",
    [
        {"capacity": "lots"},
        {"maximumVolumeSize": "lots"},
        {"nodeTopology": {"matchExpressions": [{"key": keys.ZONE, "operator": "Near", "values": ["a"]}]}},
    ],
    ids=["capacity", "largest volume", "topology"],
)
def test_a_report_of_storage_that_makes_no_sense_is_one_warning(
    senseless: dict[str, Any], caplog: pytest.LogCaptureFixture
) -> None:
    world, left = counted()
    world.gang("other", pods=1, cpu=1)

    world.upsert([{**left, "capacity": "7Gi", **senseless}])
    world.session()

    assert (world.bound("other"), world.of_type(SelectNode)) == (1, [])
    (warning,) = caplog.messages
    assert "CSIStorageCapacity default/a" in warning


def test_a_class_wakes_those_who_want_it() -> None:
    world = StorageWorld()
    world.nodes(2, cpu=4)
    for name in ("fast", "slow"):
        world.claim(name, storage_class=name)
        world.gang(name, pods=1, cpu=1, claims=[name])
    world.session()
    assert waits(world, "fast")

    world.storage_class("fast")
    world.sync()

    assert not waits(world, "fast")
    assert waits(world, "slow")


@pytest.mark.parametrize("zone", ["a", "b"])
def test_nobody_is_evicted_where_the_volume_cannot_follow(zone: str) -> None:
    world = StorageWorld(SHIPPED)
    world.priority_class("low", 1)
    world.priority_class("high", 100)
    for name in "ab":
        world.nodes(1, prefix=name, cpu=1, labels={keys.ZONE: name})
        world.running(f"old-{name}", on=f"{name}-0", cpu=1, priority_class="low")
    world.claim("data", zone=zone)
    world.gang("new", pods=1, cpu=1, claims=["data"], priority_class="high", min_resources=None)

    world.session()

    assert world.evicted() == [f"default/old-{zone}-0"]


@pytest.mark.parametrize(("zone", "evicted"), [("a", "guest-0"), ("b", "guest-1")])
def test_no_queue_takes_a_node_back_that_the_volume_does_not_reach(zone: str, evicted: str) -> None:
    world = StorageWorld(SHIPPED)
    world.queue("owner")
    for name in "ab":
        world.nodes(1, prefix=name, cpu=1, labels={keys.ZONE: name})
    world.running("guest", on=["a-0", "b-0"], cpu=1)
    world.claim("data", zone=zone)
    world.gang("new", pods=1, cpu=1, claims=["data"], queue="owner", min_resources=None)

    world.session()

    assert world.evicted() == [f"default/{evicted}"]
