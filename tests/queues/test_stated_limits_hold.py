"""A limit that a Queue states holds: also if it cannot be read, and under `profile: reference`."""

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf, entry
from vcsched.conf.loader import BUILT_IN
from vcsched.kube import keys
from vcsched.model.queue_times import KEYS, queue_times

GPU = keys.NVIDIA_GPU
SETTINGS = (keys.MAX_GPUS_PER_USER, keys.MAX_JOBS_PER_USER, keys.PROTECTION_LIMIT, keys.MIN_RUNTIME, *KEYS)
UNREADABLE = {key: {"annotations": {key: "soon"}} for key in SETTINGS} | {
    name: {"capability": {name: amount}} for name, amount in (("cpu", "heaps"), (f"{GPU}:a|b", 1))
}
TREE = conf(
    ["priority", "gang"],
    ["predicates", entry("capacity", enableHierarchy=True)],
    actions="enqueue, allocate, preempt, reclaim, backfill",
)
REFERENCE = BUILT_IN + "compatibility: {profile: reference}"


@pytest.mark.parametrize("field", UNREADABLE)
def test_jobs_below_an_unreadable_limit_wait_and_name_it_until_it_is_corrected(field):
    world = SessionWorld(TREE)
    world.nodes(1, cpu=8)
    world.queue("root")
    world.queue("lab", parent="root")
    world.queue("team", parent="lab")
    world.queue("other", parent="root")
    world.gang("runs", cpu=1, queue="team")
    world.session(2)

    world.queue("lab", parent="root", **UNREADABLE[field])
    for name, queue in ("waits", "team"), ("starts", "other"):
        world.gang(name, cpu=1, queue=queue)
    world.session(2)
    assert [world.bound(name) for name in ("runs", "waits", "starts")] == [1, 0, 1]
    assert (field in world.why("waits"), "lab" in world.why("waits"), world.evicted()) == (True, True, [])

    world.queue("lab", parent="root")
    world.session(2)
    assert world.bound("waits") == 1


def test_an_unreadable_cap_holds_without_a_queue_plugin():
    world = SessionWorld(conf(["gang"], ["predicates"]))
    world.nodes(1, cpu=8)
    world.queue("team", **UNREADABLE[keys.MAX_JOBS_PER_USER])
    world.gang("job", cpu=1, queue="team")
    world.gang("without-requests", queue="team")

    world.session(2)

    assert (world.binds(), keys.MAX_JOBS_PER_USER in world.why("job")) == ({}, True)


def test_a_typing_error_does_not_give_running_jobs_the_shorter_time_of_a_parent():
    parent = {keys.DEFAULT_TIME_LIMIT: "1h", keys.MAX_TIME_LIMIT: "30d"}

    assert queue_times([{keys.DEFAULT_TIME_LIMIT: "7 days"}, parent]).default_s == 30 * 86400


@pytest.mark.parametrize(
    ("stated", "bound"),
    [
        ({"capability": {"pods": 1}}, 1),
        ({"capability": {f"{GPU}:a100": 2}}, 2),
        ({"annotations": {keys.MAX_GPUS_PER_USER: f"{GPU}:a100=3"}}, 3),
    ],
)
def test_the_reference_profile_keeps_the_limits_of_a_queue(stated, bound):
    world = SessionWorld(REFERENCE)
    world.node("n", cpu=8, resources={GPU: 8}, labels={keys.GPU_PRODUCT: "a100"})
    world.queue("team", **stated)
    world.gang("job", pods=4, min_member=1, cpu=1, requests={GPU: 1}, queue="team")

    world.session(2)

    assert world.bound("job") == bound


@pytest.mark.parametrize(("allowed", "bound"), [("other", 0), ("*", 1)])
def test_the_reference_profile_keeps_other_namespaces_out(allowed, bound):
    world = SessionWorld(REFERENCE)
    world.nodes(1, cpu=8)
    world.queue("team")["spec"]["allowedNamespaces"] = [allowed]
    world.gang("job", cpu=1, queue="team")

    world.session(2)

    assert world.bound("job") == bound
