"""Topology requirements under the configuration that the chart installs, and under Volcano's."""

import pytest

from tests.support import racks
from tests.support.e2e.daemon import CONFIGURATION
from tests.support.harness import SessionWorld
from vcsched.cli.migrate.volcano_conf import DEFAULT as VOLCANO


def two_racks(conf):
    world = SessionWorld(conf)
    for number in range(2):
        world.node(f"n-{number}", cpu=8)
        world.hypernode(f"rack-{number}", 1, nodes=[f"n-{number}"])
    return world


@pytest.mark.parametrize(("conf", "cpu", "nodes"), [(CONFIGURATION, 8, 0), (CONFIGURATION, 4, 1), (VOLCANO, 8, 2)])
def test_a_gang_that_demands_one_rack_starts_in_two_only_under_volcano_s_configuration(conf, cpu, nodes):
    world = two_racks(conf)
    racks.gang(world, "train", 2, 1, cpu=cpu)

    world.session(3)

    assert len(set(world.binds().values())) == nodes


def test_a_gang_that_demands_one_rack_waits_until_the_cluster_has_racks():
    world = SessionWorld(CONFIGURATION)
    world.node("n", cpu=8)
    racks.gang(world, "train", 2, 1, cpu=1)
    world.session(3)
    assert (world.binds(), "HyperNodes" in world.why("train")) == ({}, True)

    world.hypernode("rack", 1, nodes=["n"])
    world.session(2)

    assert world.bound("train") == 2
