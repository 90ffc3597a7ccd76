"""A pod that was evicted a moment ago is still on its node: nothing is bound beside it that it excludes."""

from typing import Any

import pytest

from tests.support.actions.situations import CAPACITY, HOST, SHIPPED
from tests.support.harness import SessionWorld

TERM = {"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": "alone"}}}
RULES: dict[str, dict[str, Any]] = {
    "port": {"ports": [8080]},
    "anti-affinity": {
        "labels": {"app": "alone"},
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [TERM]}},
    },
}


@pytest.mark.parametrize("rule", RULES)
@pytest.mark.parametrize(("last", "cpu"), [("backfill", None), ("allocate", 1)])
def test_nothing_is_bound_beside_a_leaving_pod_that_excludes_it(rule: str, last: str, cpu: int | None) -> None:
    world = SessionWorld(SHIPPED.replace("allocate, preempt, reclaim, backfill", f"preempt, {last}"))
    world.priority_class("low", 10)
    world.priority_class("high", 100)
    world.nodes(1, cpu=4)
    low = world.gang("low", cpu=2, on="n-0", phase="Running", priority_class="low", **RULES[rule])
    world.gang("high", cpu=3, priority_class="high", min_resources=None)
    world.gang("beside", cpu=cpu, priority_class="low", min_resources=None, **RULES[rule])

    world.session()
    assert world.evicted() == ["default/low-0"]
    assert world.bound("beside") == 0

    world.reply()
    world.session()
    assert world.bound("beside") == 0

    world.delete(low.pods[0])
    world.session(2)
    assert world.bound("beside") == 1


def test_a_pod_that_asks_for_nothing_keeps_the_node_that_another_left_for_it() -> None:
    world = SessionWorld(SHIPPED)
    world.queue("poor")
    world.queue("rich")
    world.nodes(1, cpu=4)
    world.running("more", on="n-0", cpu=2, queue="rich")
    rich = world.gang("rich", cpu=2, on="n-0", phase="Running", queue="rich", **RULES["anti-affinity"])
    world.gang("large", cpu=3, queue="poor")  # so that the queue deserves something
    world.gang("poor", cpu=None, queue="poor", min_resources=None, **RULES["anti-affinity"])

    world.session()
    assert world.evicted() == ["default/rich-0"]
    assert world.marks()["default/poor-0"].nominated == "n-0"

    world.reply()
    world.delete(rich.pods[0])
    world.session()
    assert world.bound("poor") == 1


@pytest.mark.limit
def test_a_gang_that_was_promised_a_part_starts_as_soon_as_its_queue_has_room_for_all() -> None:
    world = SessionWorld(CAPACITY)
    world.queue("small", capability={"cpu": 2})
    world.nodes(2, cpu=2)
    used = world.running("used", on="n-1", cpu=1, queue="small")
    world.running("full", on="n-1", cpu=1)
    leaving = world.running("leaving", on="n-0", cpu=2)
    leaving.pods[0]["metadata"]["deletionTimestamp"] = "2030-01-01T00:00:00Z"
    world.gang("gang", pods=2, cpu=1, queue="small", phase="Inqueue")
    world.session()
    assert world.bound("gang") == 0

    world.delete(used.pods[0])
    world.delete(leaving.pods[0])
    world.session()

    assert world.bound("gang") == 2
