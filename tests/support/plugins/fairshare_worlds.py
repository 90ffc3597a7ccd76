"""Worlds with the plugin `fairshare`, and the usage that it has recorded."""

from pathlib import Path

from tests.support.harness import SessionWorld, wire
from tests.support.plugins.configuring import conf, entry
from vcsched.kube.link import ReadConfigMap, Wrote

GPU, HOUR = "nvidia.com/gpu", 3600
GPU_HOUR = 1000 * HOUR
# a used 10 GPU hours, 4 hours before the world begins
OWN = Path(__file__).with_name("fairshare-state-v1.json").read_text()


def text(*after, actions="enqueue, allocate", **arguments):
    plugin = entry("fairshare", {f"fairshare.{key}": value for key, value in arguments.items()})
    return conf(["priority", "gang"], [plugin, "drf", "predicates", *after], actions=actions)


def fair(*after, gpus=1, **arguments):
    world = SessionWorld(text(*after, **arguments))
    world.node("n", cpu=4, resources={GPU: gpus})
    return world


def plugin_of(world):
    return next(plugin for _, plugin in world.scheduler.plugins if plugin.name == "fairshare")


def used(world, namespace="a"):
    return plugin_of(world).ledger.used(("default", namespace, GPU), world.now) / GPU_HOUR


def use(world, namespace, hours, gpus=1, **options):
    gang = world.running(f"past-{len(world)}", on="n", requests={GPU: gpus}, namespace=namespace, **options)
    world.session()
    world.now += hours * HOUR
    for obj in (gang.group, *gang.pods):
        world.delete(obj)
        world.remove(obj["kind"], obj["metadata"]["name"], namespace)
    world._sent = len(world)
    world.session()


def answer_read(world, data, **result):
    obj = wire({"kind": "ConfigMap", "metadata": {"name": "x"}, "data": data}) if data is not None else None
    world.cache.link.put(Wrote(world.of_type(ReadConfigMap)[-1].no, **{"ok": True, "obj": obj} | result))
    world.cache.drain()
