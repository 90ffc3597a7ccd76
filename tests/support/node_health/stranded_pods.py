"""Pods of several owners on a node that stops being ready."""

from dataclasses import replace

from tests.support.harness import SessionWorld
from vcsched.kube import keys
from vcsched.kube.link import Evict
from vcsched.simulator.storage.registry import stamp_of

SAFE = {keys.SAFE_TO_FORCE_DELETE: "true"}
KUEUE = {keys.KUEUE_SAFE_TO_FORCE_DELETE: "true"}
JOB, VCJOB = "batch/v1 Job", "batch.volcano.sh/v1alpha1 Job"


def owned_by(gang, owner):
    api_version, kind = owner.split()
    reference = {"apiVersion": api_version, "kind": kind, "name": "owner", "uid": "owner", "controller": True}
    for pod in gang.pods:
        pod["metadata"]["ownerReferences"] = [reference]
    return gang


def running(owner=JOB, mode="annotated", **options):
    world = SessionWorld()
    world.cache.options = replace(world.cache.options, force_delete=mode)
    world.nodes(10, cpu=1)
    owned_by(world.gang("train", pods=2, cpu=1, on=["n-0", "n-1"], phase="Running", **options), owner)
    world.session()
    return world


def set_ready(world, status, *names, **spec):
    for node in [world.get("Node", name) for name in names]:
        node["status"]["conditions"] = [{"type": "Ready", "status": status, "lastTransitionTime": stamp_of(world.now)}]
        taints = [] if status == "True" else [{"key": keys.TAINT_UNREACHABLE, "effect": "NoSchedule"}]
        node["spec"] = {"taints": taints, **spec}
        world.upsert([node])
    world.session()


def deleted_after(world, seconds):
    world.now += seconds
    world.session()
    return sorted({write.name for write in world.of_type(Evict) if write.lost_node})


def tolerating(*seconds, key=keys.TAINT_UNREACHABLE, effect="NoExecute"):
    toleration = {"key": key, "operator": "Exists", "effect": effect}
    return {"tolerations": [toleration | {"tolerationSeconds": each} for each in seconds]}
