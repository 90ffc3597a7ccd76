"""A pod that a filter refuses evicts the pod that is in its way, whichever action evicts."""

from itertools import product

import pytest

from tests.resources.volumes.attachments import limit
from tests.support.device_world import DeviceWorld
from tests.support.plugins.configuring import conf, entry
from vcsched.kube.keys import HOSTNAME, PREEMPTABLE
from vcsched.kube.objects.base import REQUIRED
from vcsched.simulator.storage.registry import stamp_of

pytestmark = pytest.mark.slow

WITHIN_QUEUE = ["preempt", "topology-aware", "gangpreempt"]
ACTIONS = [*WITHIN_QUEUE, "reclaim", "gangreclaim"]
PROFILES = ["default", "reference"]
VICTIM = {"priority_class": "low", "annotations": {PREEMPTABLE: "true"}}


def one_node(action, profile):
    """The node has CPUs to spare. The queue `owner` deserves all of them, and `default` none."""
    sections = {"compatibility": {"profile": profile}}
    if action == "topology-aware":
        action = "preempt"
        sections["configurations"] = [entry("preempt", {"enableTopologyAwarePreemption": True})]
    gang = entry("gang", enablePreemptable=False, enableReclaimable=False)
    plugins = ["priority", gang, "conformance", "predicates", "capacity"]
    world = DeviceWorld(conf(plugins, actions=f"enqueue, allocate, {action}, backfill", **sections))
    world.node("n-0", cpu=16)
    world.queue("owner", deserved={"cpu": 16})
    world.priority_class("low", 1)
    world.priority_class("high", 100)
    world.storage_class()
    return world


def claim(world, name, **options):
    world.volume(name, **options)
    world.claim(name, volume=name, **options)
    return {"claims": [name]}


# Each function returns the options of a pod that holds something, and of one that needs the same.


def attachment(world):
    world.upsert([limit("n-0", 1)])
    return claim(world, "old"), claim(world, "new")


def single_pod_claim(world):
    return [claim(world, "data", modes=["ReadWriteOncePod"])] * 2


def disk(world):
    return [{"spec": {"volumes": [{"name": "disk", "gcePersistentDisk": {"pdName": "a"}}]}}] * 2


def device(world, **options):
    world.device_class()
    world.devices("n-0", 1, **options)
    world.claim_template("one")
    return [{"devices": {"gpu": "one"}}] * 2


def part_of_device(world):
    return device(world, capacity={"memory": "8Gi"}, fields={"allowMultipleAllocations": True})


def host_port(world):
    return [{"ports": [80]}] * 2


def anti_affinity(world):
    term = {"labelSelector": {"matchLabels": {"app": "db"}}, "topologyKey": HOSTNAME}
    return {"labels": {"app": "db"}}, {"affinity": {"podAntiAffinity": {REQUIRED: [term]}}}


def spread(world):
    world.node("empty", cpu=16, taints=["closed:NoSchedule"])
    rule = {"maxSkew": 1, "topologyKey": HOSTNAME, "whenUnsatisfiable": "DoNotSchedule"}
    rule["labelSelector"] = {"matchLabels": {"app": "db"}}
    return {"labels": {"app": "db"}}, {"labels": {"app": "db"}, "spec": {"topologySpreadConstraints": [rule]}}


CLAIMS = [attachment, single_pod_claim, disk, device, part_of_device]
CONFLICTS = [*CLAIMS, host_port, anti_affinity, spread]


def urgent(world, action, **options):
    world.gang("urgent", priority_class="high", queue="default" if action in WITHIN_QUEUE else "owner", **options)


def play(world):
    """Run sessions, in which evicted pods terminate and then disappear. Return whether `urgent` started before that."""
    world.run()
    for key in world.evicted():
        pod = world.get("Pod", key.removeprefix("default/"))
        pod["metadata"]["deletionTimestamp"] = stamp_of(world.now + 30)
        world.upsert([pod])
    world.run(2)
    is_early = world.bound("urgent") > 0
    for key in world.evicted():
        world.end(key.removeprefix("default/"))
    world.run(2)
    return is_early


def check_that_the_holder_is_evicted(conflict, action, profile, holder, needer):
    world = one_node(action, profile)
    holds, needs = conflict(world)
    world.gang("before", cpu=1, **VICTIM)
    world.gang("holder", **VICTIM, **holds, **holder)
    world.gang("after", cpu=1, **VICTIM)
    world.run()
    assert len(world.binds()) == 3
    urgent(world, action, **needs, **needer)

    is_early = play(world)

    assert world.bound("urgent") == 1
    assert not is_early or conflict is spread  # which counts no terminating pod
    assert "default/holder-0" in world.evicted()
    spares_others = profile == "default" or action == "topology-aware"
    assert len(world.evicted()) == 1 or not spares_others


def cases(conflicts, actions):
    """Return (conflict, action, profile) for all that the default profile can do, and Volcano's searches too."""
    return [
        (conflict, action, profile)
        for conflict, action, profile in product(conflicts, actions, PROFILES)
        if profile == "default" or is_seen_by_reference(conflict, action)
    ]


def is_seen_by_reference(conflict, action):
    """Return whether Volcano's search asks the filter of `conflict` again after it has taken a victim."""
    counted_once = (anti_affinity, spread, *[single_pod_claim] * (action in ("preempt", "reclaim")))
    return action == "topology-aware" or conflict not in counted_once


@pytest.mark.parametrize(("conflict", "action", "profile"), cases(CONFLICTS, ACTIONS))
def test_the_pod_in_the_way_is_evicted(conflict, action, profile):
    check_that_the_holder_is_evicted(conflict, action, profile, {"cpu": 1}, {"cpu": 1})


@pytest.mark.parametrize("holder", [{}, {"cpu": 1}], ids=["nothing", "cpu"])
@pytest.mark.parametrize(("conflict", "action", "profile"), cases(CLAIMS, WITHIN_QUEUE))
def test_a_pod_that_needs_only_a_volume_or_device_preempts(conflict, action, profile, holder):
    check_that_the_holder_is_evicted(conflict, action, profile, holder, {})


@pytest.mark.parametrize(("conflict", "action", "profile"), cases(CONFLICTS, ACTIONS))
def test_nobody_is_evicted_if_the_pod_in_the_way_must_stay(conflict, action, profile):
    world = one_node(action, profile)
    holds, needs = conflict(world)
    world.gang("holder", cpu=1, priority_class="high", queue="default" if action in WITHIN_QUEUE else "owner", **holds)
    world.gang("other", cpu=15, **VICTIM)
    world.run()
    assert len(world.binds()) == 2
    urgent(world, action, cpu=1, **needs)

    play(world)

    assert (world.evicted(), world.bound("urgent")) == ([], 0)


@pytest.mark.parametrize(("conflict", "action", "profile"), cases([attachment, device], ACTIONS))
def test_nobody_is_evicted_for_a_claim_that_a_protected_pod_shares(conflict, action, profile):
    world = one_node(action, profile)
    holds, needs = conflict(world)
    if conflict is device:
        world.resource_claim("model")
        holds = {"devices": ["model"]}
    world.gang("stays", cpu=1, priority_class="high", queue="default" if action in WITHIN_QUEUE else "owner", **holds)
    world.gang("other", cpu=1, **VICTIM, **holds)
    world.run()
    assert len(world.binds()) == 2
    urgent(world, action, cpu=1, **needs)

    play(world)

    assert (world.evicted(), world.bound("urgent")) == ([], 0)


@pytest.mark.parametrize(("conflict", "action", "profile"), cases([single_pod_claim, device, host_port], ACTIONS))
def test_nobody_is_evicted_for_a_gang_whose_second_pod_would_not_fit(conflict, action, profile):
    world = one_node(action, profile)
    holds, needs = conflict(world)
    world.gang("holder", cpu=1, **VICTIM, **holds)
    world.run()
    urgent(world, action, pods=2, cpu=1, **needs)

    play(world)

    assert (world.evicted(), world.bound("urgent")) == ([], 0)


@pytest.mark.parametrize("profile", PROFILES)
@pytest.mark.parametrize("conflict", CLAIMS)
def test_a_gang_of_pods_that_need_only_a_volume_or_device_starts_whole_or_not_at_all(conflict, profile):
    world = one_node("preempt", profile)
    first, second = conflict(world)
    world.gang("pair", min_member=2, **first)
    world.pod("pair-1", gang="pair", **second)

    world.run(2)

    assert (world.binds(), world.taken()) == ({}, 0)
