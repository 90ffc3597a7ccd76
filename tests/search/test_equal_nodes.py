"""Which of several equally good nodes is taken."""

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.asking import world_with
from vcsched.simulator.world import role

PLUGINS = ("gang", "predicates")


def places(world: SessionWorld) -> list[str]:
    """The nodes of four small gangs on eight equal nodes."""
    world.nodes(8, cpu=2)
    for number in range(4):
        world.gang(f"g{number}", cpu=1, phase="Inqueue")
    world.session()
    return list(world.binds().values())


def test_equals_go_to_the_first_node_so_that_the_others_stay_whole() -> None:
    assert places(world_with(*PLUGINS)) == ["n-0", "n-0", "n-1", "n-1"]


@pytest.mark.parametrize("asked_for", ["{equalNodes: chance}", "{profile: reference}"])
def test_chance_is_given_back_by_a_switch(asked_for: str) -> None:
    assert places(world_with(*PLUGINS, compatibility=asked_for)) != ["n-0", "n-0", "n-1", "n-1"]


def test_a_gang_of_different_pods_that_takes_its_own_room_away_finds_another_way() -> None:
    """`any` fits everywhere and goes first, to the one node that `picky` may use."""
    world = world_with(*PLUGINS)
    world.node("only", cpu=1, labels={"disk": "ssd"})
    world.nodes(3, cpu=1)
    world.gang("mixed", roles={"any": role(1, cpu=1), "picky": role(1, cpu=1, node_selector={"disk": "ssd"})})

    world.session()

    assert world.bound("mixed") == 2
    assert world.binds()["default/mixed-picky-0"] == "only"
