"""A cluster of GPU nodes for the tests of reasons."""

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import SHIPPED
from vcsched.kube.keys import NVIDIA_GPU as GPU

H100 = {"model": "h100"}


def cluster(*used, conf=SHIPPED):
    """H100 nodes of 8 GPUs and 16 CPUs in one rack each, with these GPUs and CPUs in use, and an idle A100 node."""
    world = LiveWorld(conf)
    world.node("a100", cpu=16, resources={GPU: 8})
    for number, (gpus, cpu) in enumerate(used):
        world.node(f"h{number}", cpu=16, resources={GPU: 8}, labels=H100 | {"rack": f"r{number}"})
        world.running(f"old{number}", on=f"h{number}", cpu=cpu, requests={GPU: gpus})
    return world
