"""A job that others overtake while room is made for it."""

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import SHIPPED


def full(conf: str) -> LiveWorld:
    world = LiveWorld(conf)
    world.priority_class("high", 1)
    world.nodes(4, cpu=2)
    for number in range(4):
        world.running(f"low{number}", on=f"n-{number}", cpu=2)
    return world


def overtaken(conf=SHIPPED):
    """A victim of `urgent` has left, and kube-scheduler has bound a pod in its place."""
    world = full(conf)
    world.come_back = False
    world.gang("urgent", cpu=2, priority_class="high", min_resources=None)
    return world, take_freed_node(world)


def take_freed_node(world):
    world.play(2)
    node = world.nominated("urgent-0")
    world.pod(f"foreign-{node}", node=node, cpu=2, scheduler="default-scheduler")
    return node
