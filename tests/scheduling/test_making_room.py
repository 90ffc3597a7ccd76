"""Evictions are made when they help, and nothing waits for resources that will not come."""

from __future__ import annotations

import pytest

from tests.actions.playing import LiveWorld
from tests.actions.situations import CAPACITY, SHIPPED
from tests.scheduling.loading import load
from vcsched.cache.lingering import AT_LEAST_S, AT_MOST_S, OVERDUE_S
from vcsched.plugins.predicates.nominated import HELD_S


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


def test_a_victim_frees_its_volume_attachment_and_the_preemptor_waits_for_that():
    world = load("preempt-at-the-volume-limit", come_back=False)

    world.play(6)
    assert (world.victims(), world.binds()) == (["low-0"], {})
    assert world.nominated("urgent-0")

    world.take("VolumeAttachment", next(iter(world.of("VolumeAttachment")))["metadata"]["name"])
    world.play()
    assert world.placed("urgent") == 1


def full(conf: str) -> LiveWorld:
    world = LiveWorld(conf)
    world.priority_class("high", 1)
    world.nodes(4, cpu=2)
    for number in range(4):
        world.running(f"low{number}", on=f"n-{number}", cpu=2)
    return world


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
