"""Makes a gang too young to reserve nodes."""

from tests.support.harness import SessionWorld
from vcsched.simulator.gangs import Gang
from vcsched.simulator.storage.registry import stamp_of


def made_now(world: SessionWorld, gang: Gang) -> Gang:
    """It has not waited long enough for nodes of its own."""
    for each in (gang.group, *gang.pods):
        each["metadata"]["creationTimestamp"] = stamp_of(world.now)
    return gang
