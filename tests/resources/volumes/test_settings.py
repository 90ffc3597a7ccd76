"""Flags and arguments about volumes have an effect; arguments from each load of `scheduler.conf` on."""

from collections.abc import Callable

import pytest

from tests.support.harness import SessionWorld
from vcsched.conf.loader import BUILT_IN
from vcsched.conf.reader import parse
from vcsched.kube import keys
from vcsched.simulator.volumes import PROVISIONER

LIMIT = {
    "kind": "CSINode",
    "metadata": {"name": "n-0"},
    "spec": {"drivers": [{"name": PROVISIONER, "allocatable": {"count": 0}}]},
}


def _out_of_reach(world: SessionWorld) -> None:
    world.claim("data", zone="b")


def _in_another_zone(world: SessionWorld) -> None:
    world.volume("disk", labels={keys.ZONE: "b"})
    world.claim("data", volume="disk")


def _beyond_the_limit(world: SessionWorld) -> None:
    world.volume("disk")
    world.claim("data", volume="disk")
    world.upsert([LIMIT])


@pytest.mark.parametrize(
    ("argument", "situation"),
    [
        ("predicate.VolumeBindingEnable", _out_of_reach),
        ("predicate.VolumeZoneEnable", _in_another_zone),
        ("predicate.NodeVolumeLimitsEnable", _beyond_the_limit),
    ],
)
def test_an_argument_leaves_a_rule_out_from_the_next_load_on(
    argument: str, situation: Callable[[SessionWorld], None]
) -> None:
    world = SessionWorld()
    world.nodes(1, cpu=1, labels={keys.ZONE: "a"})
    situation(world)
    world.gang("web", pods=1, cpu=1, claims=["data"])
    world.session()
    assert world.binds() == {}

    without = BUILT_IN.replace("name: predicates", f"name: predicates\n    arguments: {{{argument}: false}}")
    world.scheduler.configure(parse(without))
    world.session()

    assert world.binds() == {"default/web-0": "n-0"}
