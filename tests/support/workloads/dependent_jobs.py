"""Submits and ends jobs that wait for each other."""

from tests.support.workloads.operators import everything, indexed, made
from vcsched.kube.keys import AFTER
from vcsched.simulator.storage.registry import stamp_of


def submit(world, name, after=None, given=None, **spec):
    annotations = {} if after is None else {AFTER: after}
    job = made("batch/v1", "Job", name, indexed(2, given) | spec, annotations=annotations)
    job["metadata"]["creationTimestamp"] = stamp_of(world.now)
    job["status"] = {"startTime": stamp_of(world.now)}
    world.create(*everything(job))
    return job


def ended(job, how="Complete"):
    job["status"] = {"conditions": [{"type": how, "status": "True"}]}
    return job


def pods_of(world, name):
    return [each for key, each in world.made.items() if key.startswith(f"{name}-")]


def runs(world, name):
    world.create()
    return {"nodeName" in each["spec"] for each in pods_of(world, name)} == {True}
