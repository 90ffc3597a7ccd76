"""How long an admitted job keeps its minimum from others, whatever plugins are configured."""

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.situations.loading import conf_of, load

SUSPENDED, SLA = "suspended-job-without-overcommit", "sla-beside-gang"


def test_a_suspended_job_is_named_and_passed_over_without_overcommit():
    world = load(SUSPENDED)
    world.play(2)
    assert world.placed("next") == 0
    assert "held for default/ray, which is admitted and lacks pods, until about 08:05 UTC" in world.why("next")

    world.now += 300
    world.play(2)

    assert world.placed("next") == 1


def test_under_capacity_a_gang_that_lacks_a_role_is_passed_over_too():
    world = LiveWorld(conf_of(SUSPENDED).replace("proportion", "capacity"))
    world.nodes(1, cpu=4)
    group = world.gang("odd", roles={"worker": 2}, cpu=2, phase="Inqueue").group
    group["spec"]["minTaskMember"] = {"worker": 1, "driver": 1}
    world.gang("next", cpu=4)
    world.play(2)
    assert "held for default/odd" in world.why("next")

    world.now += 300
    world.play(2)

    assert world.placed("next") == 1


def submit_small_jobs_while_both_end(world):
    for number in range(2):
        world.gang(f"small-{number}", cpu=1)
        world.play(2)
        world.finish(f"r{number}-0")
        world.play(2)


def test_a_job_past_its_sla_keeps_its_minimum_beside_gang():
    world = load(SLA)
    world.play(2)

    submit_small_jobs_while_both_end(world)

    assert world.placed("big") == 2


@pytest.mark.slow
def test_a_job_that_was_passed_over_keeps_its_minimum_from_its_deadline_on():
    world = load(SLA)
    group = world.get("PodGroup", "big")
    group["metadata"]["creationTimestamp"] = "2027-01-15T08:00:00Z"
    group["status"] = {"phase": "Inqueue"}
    world.play(2)
    assert "default/big" in world.cache.cluster_state.passed_over
    world.play(10)

    submit_small_jobs_while_both_end(world)

    assert world.placed("big") == 2


@pytest.mark.parametrize("obstacle", ["smaller node", "daemon"])
def test_an_overdue_job_that_no_nodes_could_take_keeps_nothing(obstacle):
    world = load(SLA)
    if obstacle == "daemon":
        owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "agent", "uid": "agent"}}
        world.pod("agent", node="n-0", cpu="100m", scheduler="default-scheduler", owner=owner)
    world.play(2)
    if obstacle == "smaller node":
        node = world.get("Node", "n-0")
        node["status"]["allocatable"]["cpu"] = "1900m"
        world.show(node)
    world.finish("r0-0")
    world.finish("r1-0")
    world.gang("small", cpu=1)

    world.play(3)

    assert world.placed("small") == 1
