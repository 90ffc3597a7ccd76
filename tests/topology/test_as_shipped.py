"""Topology requirements under the configuration that the chart installs."""

from tests.support import racks
from tests.support.e2e.daemon import CONFIGURATION
from tests.support.harness import SessionWorld
from tests.system.week.faults.marks import known_fault, setting_up


@known_fault("a hard topology is ignored without the plugin network-topology-aware")
def test_a_gang_that_demands_one_rack_does_not_start_in_two():
    world = SessionWorld(CONFIGURATION)
    for number in range(2):
        world.node(f"n-{number}", cpu=8)
        world.hypernode(f"rack-{number}", 1, nodes=[f"n-{number}"])
    racks.gang(world, "train", 2, 1, cpu=8)

    with setting_up():
        world.session(3)

    assert world.binds() == {}
