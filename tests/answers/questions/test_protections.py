"""`explain` names whatever stops an eviction, and the job starts once that is gone."""

import pytest

from tests.support.actions.overtaking import overtaken
from tests.support.actions.playing import LiveWorld
from tests.support.actions.restarting_queue import cluster as with_two_queues
from tests.support.answers.explaining import ask
from vcsched.kube.keys import COOLDOWN_TIME, PREEMPTABLE
from vcsched.simulator.storage.registry import stamp_of

CONF = """
actions: enqueue, allocate, preempt, reclaim
tiers:
- plugins: [{name: conformance}, {name: pdb}, {name: cdp}, {name: predicates}, {name: proportion}, {name: priority}]
"""


def explained(world, name="urgent"):
    return ask(world, "podgroup", f"default/{name}")["why"]["sentence"]


def full(queue="default", **options):
    """Two pods of `queue` fill the only node, and an urgent one of queue `default` waits."""
    world = LiveWorld(CONF)
    world.priority_class("high", 10)
    world.queue("other")
    world.node("n", cpu=4)
    pods = world.running("old", on="n", pods=2, min_member=1, cpu=2, queue=queue, **options).pods
    world.gang("urgent", cpu=2, priority_class="high")
    return world, pods


def assert_it_waits_for(world, text):
    world.play(2)
    assert world.victims() == []
    assert explained(world).endswith(f"; it cannot evict {text}")


def assert_it_starts(world, name="urgent"):
    world.now += 600
    world.play(6)
    assert world.placed(name) == 1


@pytest.mark.parametrize("queue", ["default", "other"])
def test_a_job_that_is_not_preemptable_is_named(queue):
    world, pods = full(queue, annotations={PREEMPTABLE: "false"})
    assert_it_waits_for(world, f'old: that job has {PREEMPTABLE}: "false"')

    for pod in pods:
        pod["metadata"]["annotations"][PREEMPTABLE] = "true"
        world.show(pod)

    assert_it_starts(world)


@pytest.mark.parametrize(
    ("namespace", "text"),
    [("default", "old: PodDisruptionBudget keep"), ("secret", "a job of queue default: a PodDisruptionBudget")],
)
def test_a_disruption_budget_is_named_within_the_namespace(namespace, text):
    world, _ = full(labels={"app": "old"}, namespace=namespace)
    budget = world.disruption_budget("keep", {"app": "old"}, allowed=0, namespace=namespace)
    assert_it_waits_for(world, f"{text} allows no further eviction")

    world.delete(budget)
    world.session()

    assert world.victims() == ["old-1"]


def test_a_disruption_budget_that_allows_enough_is_not_blamed():
    world, pods = full(labels={"app": "old", COOLDOWN_TIME: "5m"})
    world.disruption_budget("keep", {"app": "old"}, allowed=1)
    scheduled = {"type": "PodScheduled", "status": "True", "lastTransitionTime": stamp_of(world.now)}
    for pod in pods:
        pod["status"]["conditions"] = [scheduled]
    world.play(2)

    assert "cooldown" in explained(world)
    assert "Budget" not in explained(world)
    assert_it_starts(world)


def test_a_cooldown_is_named_with_its_end():
    world, pods = full(labels={COOLDOWN_TIME: "5m"})
    scheduled = {"type": "PodScheduled", "status": "True", "lastTransitionTime": stamp_of(world.now)}
    for pod in pods:
        pod["status"]["conditions"] = [scheduled]

    assert_it_waits_for(world, f"old: its cooldown lasts until {stamp_of(world.now + 300)[11:16]} UTC")
    assert_it_starts(world)


def test_the_two_minutes_after_pods_were_deleted_are_named():
    world = with_two_queues()
    world.play()
    for number in range(2):
        world.vanish(f"steady-{number}")
    world.play(3)

    assert "it cannot evict low: pods of another queue were just deleted" in explained(world, "large")
    assert_it_starts(world, "large")


def test_a_protected_job_that_it_does_not_outrank_is_not_named():
    world, _ = full(annotations={PREEMPTABLE: "false"}, priority_class="high")
    world.play(2)

    assert explained(world) == "no CPU is free: old uses 4 of 4; this pod needs 2"


def test_another_scheduler_that_took_the_freed_node_is_named():
    world, node = overtaken()
    world.play(2)

    assert f"another scheduler took what was freed for it on node {node}, so it evicts nothing" in explained(world)
