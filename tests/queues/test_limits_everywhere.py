"""Every part of the scheduler sees the same limits, wherever in the tree of queues they are."""

import pytest

from tests.queues.layouts import FLAT, IN_ALL_LAYOUTS, OWN, limited
from tests.queues.reserving_conf import RESERVING
from tests.support.answers.helps import helps
from tests.support.mixed_gpus import GPU, H100, T4, Mixed
from vcsched.answers.questions.queue import queue
from vcsched.answers.questions.queues import queues
from vcsched.cache.stages.sequences import limits_of


@IN_ALL_LAYOUTS
@pytest.mark.parametrize("capability", [{GPU: 4}, {"pods": 1}], ids=["gpus", "pods"])
def test_a_gang_counts_as_demand_only_if_the_limits_could_hold_it(layout, capability):
    world = limited(layout, capability, h100=2)
    world.add_job("a-gang", pods=2)

    ssn = world.open()

    assert ssn.usable.requested()[ssn.space.index[GPU]].sum() == (16_000 if layout == FLAT else 0)


@IN_ALL_LAYOUTS
def test_pods_beyond_a_limit_on_pods_are_no_demand(layout):
    world = limited(layout, {"pods": 2}, h100=1)
    world.add_job("a-array", pods=8, min_member=1, gpus=1)

    ssn = world.open()

    assert ssn.usable.requested()[ssn.space.index[GPU]].sum() == (8000 if layout == FLAT else 2000)


@IN_ALL_LAYOUTS
def test_a_pod_of_any_type_demands_no_forbidden_type(layout):
    world = limited(layout, {H100: 0}, h100=1, t4=1)
    world.add_job("a-job")

    ssn = world.open()

    requested = ssn.usable.requested().sum(axis=1)
    assert [requested[ssn.space.index[name]] for name in (H100, T4)] == [8000 * (layout == FLAT), 8000]


@IN_ALL_LAYOUTS
@pytest.mark.parametrize("gpus", [4, 8])
def test_a_job_is_admitted_to_preempt_only_if_that_brings_it_within_the_limits(layout, gpus):
    world = limited(layout, {GPU: 12}, h100=3)
    world.submit("a-peer", priority_class="high")
    world.submit("a-low", gpus=4)

    world.submit("a-urgent", pods=0, min_member=1, min_resources={GPU: gpus}, priority_class="high")

    assert world.job("a-urgent").phase == ("Inqueue" if layout == FLAT or gpus == 4 else "Pending")


def waits_beside_a_small_job(world):
    world.submit("a-small")
    world.submit("a-gang", pods=2)
    world.now += 3600
    world.wait()
    return world.job("a-gang")


@IN_ALL_LAYOUTS
def test_a_gang_reserves_nodes_only_if_the_limits_could_hold_it(layout):
    world = limited(layout, {GPU: 12}, conf=RESERVING, h100=2)

    assert (waits_beside_a_small_job(world).reserved is not None) == (layout == FLAT)


@IN_ALL_LAYOUTS
def test_a_reservation_ends_at_once_when_a_limit_over_it_is_lowered(layout):
    world = limited(layout, {GPU: 16}, conf=RESERVING, h100=2)
    gang = waits_beside_a_small_job(world)
    assert gang.reserved is not None

    owner = world.get("Queue", "a" if layout == OWN else "p")
    owner["spec"]["capability"][GPU] = "12"
    world.show(owner)
    world.play()

    assert (gang.reserved is not None) == (layout == FLAT)


def test_a_gang_reserves_nodes_above_a_capability_that_no_plugin_enforces():
    world = Mixed("conformance", conf=RESERVING, h100=2).teams(capability={GPU: 12})

    assert waits_beside_a_small_job(world).reserved is not None


@IN_ALL_LAYOUTS
def test_later_stages_are_planned_under_the_limits_that_apply(layout):
    world = limited(layout, {GPU: 12}, h100=2)
    world.submit("a-job")

    assert limits_of(world.cache.cluster_state, world.job("a-job")) == ({} if layout == FLAT else {GPU: 12_000})


@pytest.mark.slow
@IN_ALL_LAYOUTS
def test_the_advice_raises_only_the_capabilities_that_apply(layout):
    world = limited(layout, {GPU: 4}, h100=1)
    world.get("Queue", "a")["spec"]["capability"] = {GPU: "6"}
    world.submit("a-job")

    above = "" if layout in (OWN, FLAT) else f" and of parent queue p ({GPU} from 4 to 8)"
    assert helps(world, "a-job") == [f"raise the capability of queue a ({GPU} from 6 to 8){above}"]


@IN_ALL_LAYOUTS
def test_answers_warn_of_a_parents_capability_that_does_not_limit_its_children(layout):
    world = limited(layout, {GPU: 4}, h100=1)
    world.submit("a-job")

    for answer in queues(world.cache, world.scheduler, {}), queue(world.cache, world.scheduler, {"key": "a"}):
        assert [each.partition(":")[0] for each in answer.warnings] == ["queue p"] * (layout == FLAT)
