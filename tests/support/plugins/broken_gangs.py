"""A broken gang that stands in another job's way."""

from tests.support.harness import SessionWorld
from tests.support.node_health.stranded_pods import VCJOB, owned_by
from vcsched.cli import shipped
from vcsched.simulator.storage.registry import stamp_of

SHIPPED = shipped.CONFIGURATION.read_text()
READY = [{"type": "Ready", "status": "True"}]
SURVIVORS = ["default/train-0", "default/train-1"]


def add_broken(world, name="train", on=("n-0", "n-1"), owner=VCJOB, conditions=READY, **options):
    """Add a gang that has run, and of which one pod waits."""
    gang = world.gang(name, pods=len(on) + 1, cpu=1, on=on, phase="Running", **options)
    for pod in gang.pods[:-1]:
        pod["status"] |= {"conditions": conditions, "startTime": stamp_of(world.now)}
    return owned_by(gang, owner) if owner else gang


def in_the_way(conf=SHIPPED, world_type=SessionWorld, **options):
    world = world_type(conf)
    world.nodes(2, cpu=1)
    add_broken(world, **options)
    world.gang("waits", cpu=1)
    return world
