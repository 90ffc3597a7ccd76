"""Who waits hears the first reason at once, another one when it has held, and new numbers rarely."""

from typing import Any

import pytest

from tests.support.harness import SessionWorld
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.link import Event, PodGroupStatus, PodStatus
from vcsched.kube.write.bodies import podgroup_status
from vcsched.model.waiting.blocked import RETRY_S
from vcsched.reporting.notices import NEW_REASON_DELAY_S, REPEAT_S


def news(world: SessionWorld) -> list[str]:
    """What was written about `waits` since the last call."""
    found = []
    for message in world.writes:
        if isinstance(message, PodStatus | PodGroupStatus) and message.name.startswith("waits"):
            found.append(type(message).__name__)
        elif isinstance(message, Event) and message.about.name.startswith("waits"):
            found.append(f"Event on {message.about.kind}")
    world.reply()
    for message in world.of_type(PodGroupStatus):
        group = world.get("PodGroup", message.name)
        group["status"] = podgroup_status(message)
        group["metadata"]["resourceVersion"] = str(int(group["metadata"].get("resourceVersion", 1)) + 1)
        world.upsert([group])
    world.writes.clear()
    return sorted(found)


@pytest.fixture
def waiting(world: SessionWorld) -> Any:
    """A gang of two that was told that half of the CPUs are in use."""
    world.nodes(2, cpu=2, memory="8Gi")
    world.running("busy", on=["n-0", "n-1"], cpu=1)
    world.gang("waits", pods=2, cpu=2, memory="1Gi", min_resources=None)
    world.session()
    assert news(world) == [
        "Event on Pod",
        "Event on Pod",
        "Event on PodGroup",
        "PodGroupStatus",
        "PodStatus",
        "PodStatus",
    ]
    world.session()
    return world


def test_new_numbers_are_told_rarely_and_on_the_podgroup_only(waiting: SessionWorld) -> None:
    for number in range(5):
        waiting.node(f"more-{number}", cpu=1)
        waiting.now += NEW_REASON_DELAY_S
        waiting.session()
    assert news(waiting) == []

    waiting.now += REPEAT_S
    waiting.session()
    assert news(waiting) == ["Event on PodGroup", "PodGroupStatus"]


def test_another_obstacle_is_told_when_it_has_held(waiting: SessionWorld) -> None:
    queue = waiting.get("Queue", "default", "")
    queue["status"] = {"state": "Closed"}
    waiting.upsert([queue])
    waiting.session()
    assert news(waiting) == []

    waiting.now += NEW_REASON_DELAY_S
    waiting.session()  # nothing else has happened
    assert "Event on Pod" in news(waiting)
    assert "queue default is Closed" in waiting.why("waits")


def test_an_obstacle_that_goes_again_is_not_told(waiting: SessionWorld) -> None:
    queue = waiting.get("Queue", "default", "")
    for state in ("Closed", "Open") * 5:
        queue["status"] = {"state": state}
        waiting.upsert([queue])
        waiting.now += NEW_REASON_DELAY_S - 1
        waiting.session()
    assert news(waiting) == []


def test_a_pod_that_was_told_that_it_fits_hears_once_that_it_does_not() -> None:
    """Autoscalers count the pods that are Unschedulable. Only Volcano's texts call a pod Schedulable."""
    world = SessionWorld(BUILT_IN + "\ncompatibility: {wholeTexts: true}\n")
    world.nodes(1, cpu=2)
    world.gang("waits", pods=2, cpu=2, min_resources=None)
    world.session()
    assert sorted(mark.conditions[0].reason for mark in world.marks().values()) == ["Schedulable", "Unschedulable"]
    news(world)

    world.pod("other", cpu=2, node="n-0")
    world.now += RETRY_S + 1
    world.session()
    assert news(world) == []
    world.now += NEW_REASON_DELAY_S
    world.session()
    assert news(world) == ["Event on Pod", "PodStatus"]


def test_a_gang_that_partly_fits_is_not_tried_again_while_nothing_changes() -> None:
    world = SessionWorld(BUILT_IN)
    world.nodes(1, cpu=2)
    world.gang("waits", pods=2, cpu=2, min_resources=None)
    attempts = []

    for _ in range(5):
        world.session()
        world.now += RETRY_S + 1
        attempts.append(world.cache.cluster_state.jobs["default/waits"].blocked)

    assert attempts[-1] is attempts[-2] is not None
