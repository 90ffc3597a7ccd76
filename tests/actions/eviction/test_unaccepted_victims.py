"""A victim counts against the limits of its queue until the API server has accepted its deletion."""

import pytest

from tests.support.actions.situations import CAPACITY, SHIPPED
from tests.support.harness import SessionWorld
from vcsched.kube import keys

GPU = keys.NVIDIA_GPU
NODE_GROUPS = CAPACITY.replace("{name: predicates}", "{name: nodegroup}, {name: predicates}")
IN_GROUP = {"nodeGroupAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": ["g"]}}
LIMITS = {
    "proportion": (SHIPPED, {"capability": {GPU: 16}}),
    "capacity": (CAPACITY, {"capability": {GPU: 16}}),
    "GPU type": (CAPACITY, {"capability": {f"{GPU}:h100": 16}}),
    "pods": (CAPACITY, {"capability": {"pods": 2}}),
    "GPUs of a user": (CAPACITY, {"annotations": {keys.MAX_GPUS_PER_USER: "16"}}),
    "node group": (NODE_GROUPS, {"annotations": {keys.NODE_GROUP_LIMITS: f'{{"g": {{"{GPU}": "16"}}}}'}}),
}
GANG = {"pods": 2, "cpu": 1, "requests": {GPU: 8}}


@pytest.fixture(params=LIMITS.values(), ids=LIMITS)
def preempting(request):
    """Queue `a` is at its limit beside free nodes, and has sent the evictions for its job `urgent`."""
    conf, limit = request.param
    world = SessionWorld(conf)
    world.nodes(6, cpu=64, resources={GPU: 8}, labels={keys.NODE_GROUP: "g", f"{GPU}.product": "h100"})
    world.priority_class("high", 100)
    for queue in world.queue("a", **limit), world.queue("b"):
        queue["spec"]["affinity"] = IN_GROUP
    world.gang("low", queue="a", **GANG)
    world.session()
    world.confirm()
    world.reply()
    world.gang("urgent", queue="a", priority_class="high", min_resources=None, **GANG)
    world.session()
    assert len(world.evicted()) == 2
    return world


def test_the_preemptor_starts_on_free_nodes_only_when_the_deletions_are_accepted(preempting):
    preempting.session(3)
    assert preempting.bound("urgent") == 0

    preempting.reply()
    preempting.session()

    assert (preempting.bound("urgent"), len(preempting.evicted())) == (2, 2)


def test_no_other_job_of_the_queue_takes_the_victims_part_but_other_queues_go_on(preempting):
    preempting.gang("same-queue", queue="a", min_resources=None, **GANG)
    preempting.gang("other-queue", queue="b", **GANG)

    preempting.session(2)

    assert (preempting.bound("same-queue"), preempting.bound("other-queue")) == (0, 2)


def test_the_limit_holds_when_the_deletions_fail(preempting):
    preempting.session()
    preempting.reply(ok=False, status=500, reason="etcd is down")
    preempting.session(3)

    assert preempting.bound("urgent") == 0


def test_the_next_scheduler_evicts_again_if_the_deletions_were_never_sent(preempting):
    preempting.session()
    preempting.restart()
    preempting.session(2)

    assert (preempting.bound("urgent"), len(preempting.evicted())) == (0, 4)
