"""Evictions are made when they help, and nothing waits for resources that will not come."""

import pytest

from tests.support.actions.overtaking import full, overtaken, take_freed_node
from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CAPACITY, SHIPPED
from tests.support.situations.loading import load
from vcsched.cache.gangs.lingering import AT_LEAST_S, AT_MOST_S, OVERDUE_S
from vcsched.cache.writes.overtaken import FIRST_PAUSE_S
from vcsched.plugins.predicates.nominated import HELD_S
from vcsched.resources.volumes.attachments import DETACH_S


@pytest.mark.parametrize(("compatibility", "victims"), [("", ["low-0"]), ("awaitsTerminatingPods: true", [])])
def test_a_pod_that_should_have_ended_long_ago_is_not_waited_for(compatibility, victims):
    world = load("pod-that-never-ends", compatibility=compatibility, come_back=False)
    world.play(2)

    world.now += AT_LEAST_S
    world.play(4)

    assert world.victims() == victims
    assert world.placed("urgent") == len(victims)


@pytest.mark.parametrize(("grace_s", "awaited_s"), [(600, 600 + OVERDUE_S), (365 * 86_400, AT_MOST_S)])
def test_a_terminating_pod_is_waited_for_during_its_grace_period_but_an_hour_at_most(grace_s, awaited_s):
    world = LiveWorld(SHIPPED, leave_after=None)
    world.priority_class("high", 1)
    world.nodes(2, cpu=1)
    world.running("slow", on="n-0", cpu=1)
    world.running("low", on="n-1", cpu=1)
    world.stop("slow-0", grace_s)
    world.gang("urgent", cpu=1, priority_class="high", min_resources=None)
    world.now += awaited_s - 10
    world.play(2)
    assert world.victims() == []

    world.now += 10
    world.play(2)

    assert world.victims() == ["low-0"]


def test_a_node_that_another_scheduler_has_cleared_is_not_refilled():
    world = load("nominated-by-another-scheduler")

    world.play(2)

    assert not world.binds()
    assert "another scheduler has nominated" in world.marks()["default/quick"].conditions[0].message


@pytest.mark.parametrize("end", ["deleted", "not nominated", "too long", "less important"])
def test_the_nomination_of_another_scheduler_ends(end):
    world = load("nominated-by-another-scheduler")
    world.play(2)
    important = world.get("Pod", "important")

    if end == "deleted":
        world.vanish("important")
    elif end == "too long":
        world.now += HELD_S
    else:
        important["status"] |= {"nominatedNodeName": ""} if end == "not nominated" else {}
        important["spec"] |= {"priority": 1} if end == "less important" else {}
        world.show(important)
    world.play(2)

    assert world.binds() == {"default/quick": "n-0"}


@pytest.mark.slow
def test_a_victim_frees_its_volume_attachment_and_the_preemptor_waits_for_that():
    world = load("preempt-at-the-volume-limit", come_back=False)

    world.play(6)
    assert (world.victims(), world.binds()) == (["low-0"], {})
    assert world.nominated("urgent-0")

    world.take("VolumeAttachment", next(iter(world.of("VolumeAttachment")))["metadata"]["name"])
    world.play()
    assert world.placed("urgent") == 1


@pytest.mark.parametrize("conf", [SHIPPED, CAPACITY], ids=["proportion", "capacity"])
def test_an_important_gang_with_min_resources_is_admitted_to_a_full_cluster(conf):
    world = full(conf)
    for name in ("first", "second"):
        world.gang(name, pods=3, cpu=2, priority_class="high")
    world.gang("equal", cpu=2)

    world.play()
    assert [world.job(name).phase for name in ("first", "second", "equal")] == ["Inqueue", "Pending", "Pending"]

    world.play(3)
    assert world.placed("first") == 3


def test_a_gang_within_its_share_is_admitted_so_that_it_can_reclaim():
    world = full(SHIPPED)
    world.queue("other")
    world.gang("owed", pods=2, cpu=2, queue="other")

    world.play(4)

    assert world.placed("owed") == 2


@pytest.mark.parametrize(
    "conf", [SHIPPED.replace("preempt, ", ""), SHIPPED + "compatibility: {admissionIgnoresEvictions: true}"]
)
def test_it_is_not_admitted_where_it_cannot_preempt(conf):
    world = full(conf)
    world.gang("urgent", pods=3, cpu=2, priority_class="high")

    world.play(2)

    assert world.job("urgent").phase == "Pending"


@pytest.mark.slow
def test_a_volume_that_is_never_detached_is_not_waited_for():
    world = load("preempt-at-the-volume-limit", come_back=False)
    world.play(6)
    world.node("other", cpu=64)
    world.running("filler", on="other", cpu=64)
    world.now += DETACH_S - 10
    world.play(2)
    assert world.victims() == ["low-0"]

    world.now += 10
    world.play(4)

    assert (world.victims(), world.placed("urgent")) == (["low-0", "filler-0"], 1)


def test_a_job_that_another_scheduler_overtakes_says_so_and_pauses_twice_as_long_each_time():
    world, node = overtaken()
    for victims, pause_s in ((1, FIRST_PAUSE_S), (2, 2 * FIRST_PAUSE_S)):
        world.play()
        world.now += pause_s - 4
        world.play(2)
        assert len(world.victims()) == victims
        assert f"another scheduler took what was freed for it on node {node}" in world.why("urgent")
        world.now += 2
        node = take_freed_node(world)
    assert len(world.victims()) == 3


def test_an_overtaken_job_starts_on_a_node_that_becomes_free():
    world, _ = overtaken()
    world.play()

    world.node("new", cpu=2)
    world.play()

    assert world.binds() == {"default/urgent-0": "new"}


def test_with_the_switch_an_overtaken_job_evicts_again_at_once():
    world, _ = overtaken(SHIPPED + "compatibility: {ignoresForeignNominations: true}")

    world.play(2)

    assert len(world.victims()) == 2


def test_a_job_is_told_that_an_idle_node_is_held_for_a_gang_that_waits_on_another():
    world = LiveWorld(SHIPPED, leave_after=None)
    world.nodes(2, cpu=4)
    world.node("tainted", cpu=8, taints=["pool:NoSchedule"])
    world.running("old", on="n-0", cpu=4)
    world.play()
    world.stop("old-0")
    world.gang("pair", pods=2, cpu=4, min_resources=None)
    world.play(2)

    world.gang("small", cpu=1, min_resources=None)
    world.play()

    held = "idle resources of node n-1 are held for default/pair, which waits for pods to terminate"
    assert world.why("small").startswith(held)


@pytest.mark.parametrize(("namespace", "whom"), [("default", "default/urgent"), ("sales", "a job of queue default")])
def test_a_job_is_told_for_whom_idle_resources_are_held(namespace, whom):
    world = LiveWorld(SHIPPED, leave_after=None)
    world.priority_class("high", 1)
    world.node("n", cpu=4)
    world.node("tainted", cpu=4, taints=["pool:NoSchedule"])
    world.running("low", on="n", cpu=2)
    world.gang("urgent", cpu=4, priority_class="high", min_resources=None)
    world.play(2)

    world.gang("small", cpu=1, namespace=namespace, min_resources=None)
    world.play()

    held = f"idle resources of node n are held for {whom}, which waits for pods to terminate"
    assert world.why("small", namespace).startswith(held)


@pytest.mark.parametrize(("priority_class", "starts"), [("high", "again"), ("", "urgent-0")])
def test_a_preemptor_leaves_a_free_node_to_a_partially_bound_gang_of_its_priority(priority_class, starts):
    world = LiveWorld(SHIPPED, leave_after=None)
    world.priority_class("high", 1)
    world.nodes(2, cpu=4)
    protected = {"annotations": {"volcano.sh/preemptable": "false"}, "priority_class": priority_class}
    world.gang("pair", pods=2, cpu=4, **protected)
    world.play(2)
    world.node("full", cpu=4)
    world.running("low", on="full", cpu=4)
    world.gang("urgent", cpu=4, priority_class="high", min_resources=None)
    world.play(2)
    assert world.nominated("urgent-0") == "full"

    world.vanish("pair-1")
    world.pod("again", gang="pair", cpu=4, **protected)
    world.play()

    assert list(world.rounds[-1].binds) == [f"default/{starts}"]
