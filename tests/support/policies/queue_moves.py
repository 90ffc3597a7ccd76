"""Edits that try to take started pods into another queue."""

import pytest

from tests.support.plugins.configuring import conf, entry
from tests.support.policies.allowed_namespaces import ACTIONS
from tests.support.workloads.operators import QUEUE, everything, indexed, made
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube.keys import GROUP_MIN_MEMBER, GROUP_NAME, PLUGINS_GROUP

GANG = entry("gang", enableReclaimable=False)
FLAT = conf(["priority", GANG], ["predicates", "proportion", "reservation"], actions=ACTIONS)
RESTARTS = pytest.mark.parametrize("restarts", [False, True], ids=["live", "restarted"])


def teams(configuration=FLAT, cpu=8, world=None, has_lists=True, **limits):
    world = WorkloadWorld(configuration) if world is None else world
    world.node("n", cpu=cpu)
    world.queue("root")
    for queue, namespace in (("ours", "default"), ("theirs", "speech")):
        world.queue(queue, **limits)["spec"]["allowedNamespaces"] = [namespace] if has_lists else []
    world.namespace("default")
    return world


def settle(world, *objects, restarts=False):
    world.sync()
    if restarts:
        world.restart()
    world.create(*objects)
    world.confirm_charges()


def edit(world, objects, part="annotations", **values):
    for obj in objects:
        (obj["spec"] if part == "spec" else obj["metadata"].setdefault(part, {})).update(values)
    world.upsert(objects)


def cpus(world):
    """The CPUs that count against each queue that has any."""
    state = world.cache.cluster_state
    return {name: used / 1000 for name, q in state.queues.items() if (used := state.queue_table.alloc[0, q.row])}


def run_job(world, **meta):
    objects = everything(made("batch/v1", "Job", "first", indexed(2), **meta))
    settle(world, *objects)
    return objects


def run_gang(world, queue="ours"):
    world.gang("first", pods=2, cpu=1, queue=queue)
    settle(world)
    return [world.get("PodGroup", "first", "default"), *world.made.values()]


def owner_annotation(world, queue):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[:1], **{QUEUE: queue})


def owner_label(world, queue):
    edit(world, run_job(world, labels={QUEUE: "ours"})[:1], "labels", **{QUEUE: queue})


def pod_annotation(world, queue):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[1:2], **{QUEUE: queue})


def lone_pods(world, queue):
    pods = [world.pod(name, cpu=1, annotations={QUEUE: "ours"}) for name in "ab"]
    settle(world)
    edit(world, pods, **{QUEUE: queue})
    world.restart()  # only then is it read again


def namespace_default(world, queue):
    edit(world, [world.get("Namespace", "default")], **{QUEUE: "ours"})
    run_job(world)
    edit(world, [world.get("Namespace", "default")], **{QUEUE: queue})


def podgroup_spec(world, queue):
    edit(world, run_gang(world)[:1], "spec", queue=queue)


def other_podgroup(world, queue):
    pods = run_job(world, annotations={QUEUE: "ours"})[1:]
    world.gang("other", pods=0, min_member=1, min_resources=None, queue=queue)
    edit(world, pods, **{GROUP_NAME: "other"})


MOVES = [owner_annotation, owner_label, pod_annotation, lone_pods, namespace_default, podgroup_spec, other_podgroup]


def missing_podgroup(world, name):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[1:], **{GROUP_NAME: name})


def missing_group_of_another_api(world, name):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[1:], "labels", **{PLUGINS_GROUP: name})


def unreadable_owner(world, text):
    edit(world, run_job(world, annotations={QUEUE: "ours"})[:1], **{GROUP_MIN_MEMBER: text})


def deleted_podgroup(world, name):
    group = made("scheduling.volcano.sh/v1beta1", "PodGroup", name, {"minMember": 2, "queue": "ours"})
    for pod in "ab":
        world.pod(pod, cpu=1, annotations={GROUP_NAME: name})
    settle(world, group)
    world.delete(group)


LOSSES = [missing_podgroup, missing_group_of_another_api, unreadable_owner, deleted_podgroup]
ESCAPES = pytest.mark.parametrize(
    ("move", "queue"), [*((move, "theirs") for move in MOVES), *((move, "absent") for move in MOVES + LOSSES)]
)
