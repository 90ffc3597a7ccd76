"""What only one pod may use at a time (upstream's VolumeRestrictions)."""

from typing import Any

import pytest

from tests.support.actions.situations import SHIPPED
from tests.support.harness import SessionWorld
from vcsched.conf.reader import parse

Obj = dict[str, Any]


def world_with(conf: str = SHIPPED) -> SessionWorld:
    """Two nodes and a claim for one pod."""
    world = SessionWorld(parse(conf))
    world.nodes(2, cpu=10)
    world.priority_class("low", 1)
    world.priority_class("high", 100)
    world.storage_class()
    world.volume("disk", modes=["ReadWriteOncePod"])
    world.claim("data", volume="disk", modes=["ReadWriteOncePod"])
    return world


def test_a_claim_for_one_pod_serves_one_pod() -> None:
    world = world_with()
    world.gang("first", pods=1, cpu=1, claims=["data"])
    world.gang("second", pods=1, cpu=1, claims=["data"])

    world.session()

    assert list(world.binds()) == ["default/first-0"]
    assert "ReadWriteOncePod access mode already in-use by another pod" in world.why("second")


def test_the_next_pod_gets_the_claim_when_the_first_is_gone() -> None:
    world = world_with()
    first = world.gang("first", pods=1, cpu=1, claims=["data"]).pods[0]
    world.gang("second", pods=1, cpu=1, claims=["data"])
    world.session()

    world.delete(first)
    world.session()

    assert list(world.binds()) == ["default/first-0", "default/second-0"]


def test_a_pod_of_higher_priority_takes_the_claim() -> None:
    world = world_with()
    world.running("old", on="n-1", cpu=1, claims=["data"], priority_class="low")
    world.running("other", on="n-0", cpu=1, priority_class="low")
    world.gang("new", pods=1, cpu=1, claims=["data"], priority_class="high")

    world.session()

    assert world.evicted() == ["default/old-0"]


def test_an_argument_leaves_the_rule_out() -> None:
    argument = "name: predicates\n    arguments: {predicate.VolumeRestrictionsEnable: false}"
    world = world_with(SHIPPED.replace("name: predicates", argument))
    world.gang("first", pods=1, cpu=1, claims=["data"])
    world.gang("second", pods=1, cpu=1, claims=["data"])

    world.session()

    assert len(world.binds()) == 2


@pytest.mark.parametrize(
    ("first", "second", "together"),
    [
        ({"gcePersistentDisk": {"pdName": "a"}}, {"gcePersistentDisk": {"pdName": "a"}}, False),
        ({"gcePersistentDisk": {"pdName": "a"}}, {"gcePersistentDisk": {"pdName": "b"}}, True),
        (
            {"gcePersistentDisk": {"pdName": "a", "readOnly": True}},
            {"gcePersistentDisk": {"pdName": "a", "readOnly": True}},
            True,
        ),
        (
            {"awsElasticBlockStore": {"volumeID": "v", "readOnly": True}},
            {"awsElasticBlockStore": {"volumeID": "v", "readOnly": True}},
            False,
        ),
        (
            {"rbd": {"monitors": ["x", "y"], "pool": "p", "image": "i"}},
            {"rbd": {"monitors": ["y", "z"], "pool": "p", "image": "i"}},
            False,
        ),
        (
            {"rbd": {"monitors": ["x"], "pool": "p", "image": "i"}},
            {"rbd": {"monitors": ["z"], "pool": "p", "image": "i"}},
            True,
        ),
        ({"iscsi": {"iqn": "q"}}, {"iscsi": {"iqn": "q", "readOnly": True}}, False),
    ],
    ids=["same", "another", "readers", "no readers", "common monitor", "other clusters", "one writes"],
)
def test_disks_that_cannot_be_shared_are_not(first: Obj, second: Obj, together: bool) -> None:
    world = SessionWorld(parse(SHIPPED))
    world.nodes(1, cpu=10)
    for name, disk in (("first", first), ("second", second)):
        world.gang(name, pods=1, cpu=1, spec={"volumes": [{"name": "disk", **disk}]})

    world.session()

    assert len(world.binds()) == 1 + together
