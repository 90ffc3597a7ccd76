"""Lets time pass for the pods of a world."""

from vcsched.kube import keys
from vcsched.kube.link import Notice, PodStatus, ReadConfigMap, Wrote
from vcsched.kube.write import overlay
from vcsched.simulator.storage.registry import stamp_of


def play(world, minutes):
    """Let time pass in steps of five minutes, while the pods take the conditions that the scheduler writes."""
    for _ in range(minutes // 5):
        world.now += 300
        first = len(world.writes)
        world.create()
        for write in world.writes[first:]:
            found = isinstance(write, PodStatus) and world.made.get(write.name)
            if found and overlay.pod_status(found, write, stamp_of(world.now)):
                world.upsert([found])
            if isinstance(write, Notice | ReadConfigMap):
                world.cache.link.put(Wrote(write.no, ok=True))


def runs(member):
    conditions = {each["type"] for each in member["status"].get("conditions", ())}
    return "nodeName" in member["spec"] and keys.STOPPED not in conditions
