"""A waiting job is tried again when that can help, and not at every change."""

import pytest

from tests.matrix.configuration import configuration
from tests.support.harness import SessionWorld
from vcsched.kube import keys
from vcsched.simulator.storage.registry import stamp_of


@pytest.mark.limit
@pytest.mark.parametrize("request_for", [keys.TOPOLOGY_REQUIRED, keys.TOPOLOGY_PREFERRED])
def test_a_gang_with_a_topology_that_its_queue_refuses_waits_for_that_queue(request_for):
    world = SessionWorld()
    world.nodes(4, cpu=4, labels={"rack": "a"})
    world.queue("team", capability={"cpu": 8})
    own, other = world.running("own", on="n-0", cpu=4, queue="team"), world.running("other", on="n-1", cpu=4)
    world.gang("gang", pods=2, cpu=4, queue="team", min_resources=None, annotations={request_for: "rack"})
    world.session()
    world.session()
    blocked = world.job("gang").blocked

    world.delete(other.pods[0])
    world.session()
    assert world.job("gang").blocked is blocked is not None

    world.delete(own.pods[0])
    world.session()
    assert world.bound("gang") == 2


def test_a_renewed_reservation_does_not_have_the_jobs_behind_it_tried_again():
    world = SessionWorld(configuration())
    world.nodes(2, cpu=4)
    world.nodes(20, cpu=1, prefix="tiny")
    busy = world.running("busy", on="n-0", cpu=4)
    busy.pods[0]["status"]["startTime"] = stamp_of(world.now)
    gang = world.gang("gang", pods=2, cpu=4, min_resources=None)
    world.session()
    world.gang("small", cpu=2, min_resources=None)
    world.session()
    world.session()
    blocked, reserved = world.job("small").blocked, world.job("gang").reserved

    world.now = reserved.at + 1
    world.session()
    world.session()
    assert world.job("gang").reserved.at > reserved.at
    assert world.job("small").blocked is blocked is not None

    for obj in (*gang.pods, gang.group):
        world.delete(obj)
    world.session()
    assert world.bound("small") == 1
