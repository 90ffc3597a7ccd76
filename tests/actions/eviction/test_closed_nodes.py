"""Nodes that were closed to a job when it was last tried, and are not any more."""

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CAPACITY_ONE_TIER, HOST, UNWEIGHED


def test_a_node_that_was_closed_when_the_job_was_tried_is_not_closed_for_good() -> None:
    world = LiveWorld(UNWEIGHED.replace("reclaim", "preempt", 1))
    world.priority_class("low", 10)
    world.priority_class("high", 100)
    node = world.node("n-0", cpu=2, unschedulable=True)
    world.gang("urgent", pods=1, cpu=1, priority_class="high", min_resources=None)
    world.play(3)
    node["spec"]["unschedulable"] = False
    world.running("low", on="n-0", pods=2, cpu=1, priority_class="low")  # they were faster
    world.upsert([node])

    world.play(3)

    assert world.placed("urgent") == 1


def test_reclaim_goes_where_a_pod_has_come_that_its_own_wants_to_be_beside() -> None:
    world = LiveWorld(CAPACITY_ONE_TIER)
    world.nodes(4, cpu=1)
    world.queue("rich", deserved={"cpu": 1})
    world.queue("ours", deserved={"cpu": 1})
    for number in range(4):
        world.running(f"rich{number}", on=f"n-{number}", cpu=1, queue="rich")
    beside = {"labelSelector": {"matchLabels": {"app": "data"}}, "topologyKey": HOST}
    affinity = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [beside]}}
    world.gang("near", cpu=1, queue="ours", min_resources=None, affinity=affinity)
    world.play(2)
    world.running("data", on="n-2", queue="ours", labels={"app": "data"})

    world.play(4)

    assert world.victims() == ["rich2-0"]
    assert world.placed("near") == 1
