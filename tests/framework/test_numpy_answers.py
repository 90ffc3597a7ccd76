"""A plugin may answer with numpy's numbers and bools, also where sessions are compiled code, which checks types."""

from collections.abc import Callable
from typing import Any

import numpy as np
import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import SHIPPED
from tests.support.custom_plugins import with_plugin
from vcsched.framework.api import Plugin, Session, VictimPolicyTraits

YES, ONE = np.bool_(True), np.int64(1)


def _no_room(_ask: Any, nodes: Any, verdict: Any) -> None:
    verdict.fail(np.less(nodes.idle["cpu"], 0), "never")


def _halve(_task: Any, scores: dict[str, Any]) -> None:
    scores.update(dict.fromkeys(scores, np.float32(0.5)))


PLACES: dict[str, Callable[[Any, Session], None]] = {
    "a vote": lambda plugin, ssn: ssn.job_enqueueable.add(plugin, lambda job: ONE),
    "an order": lambda plugin, ssn: ssn.job_order.add(plugin, lambda a, b: np.float32(b.priority - a.priority)),
    "a test": lambda plugin, ssn: ssn.allocatable.add(plugin, lambda queue, task: YES),
    "a filter": lambda plugin, ssn: ssn.predicate.add(plugin, vector=_no_room, reads="room", applies=lambda ask: YES),
    "a score": lambda plugin, ssn: ssn.node_order.add(
        plugin, lambda task, node: ONE, reads="pods", applies=lambda ask: YES, version=lambda ask: ONE
    ),
    "a reduced score": lambda plugin, ssn: (
        ssn.node_map.add(plugin, lambda task, node: ONE),
        ssn.node_reduce.add(plugin, _halve),
    )[0],
    "a domain's score": lambda plugin, ssn: ssn.hyper_node_order.add(
        plugin, lambda sub, names: dict.fromkeys(names, np.float32(1))
    ),
    "domains": lambda plugin, ssn: ssn.gradient_for_job.add(plugin, lambda job, name, purpose: ((name,),)),
    "victims": lambda plugin, ssn: ssn.preemptable.add(
        plugin, lambda task, others: (others, ONE), VictimPolicyTraits(could_lose=lambda job: YES)
    ),
}


class Answers(Plugin):
    """Registers one function."""

    name = "answers"
    register: Callable[[Any, Session], None]

    def open(self, ssn: Session) -> None:
        type(self).register(self, ssn)


@pytest.mark.parametrize("place", PLACES)
def test_numbers_and_bools_of_numpy_are_as_good_as_others(place: str, caplog: pytest.LogCaptureFixture) -> None:
    world = LiveWorld(SHIPPED)
    world.priority_class("high", 100)
    world.nodes(2, cpu=2)
    world.running("low", on="n-0", pods=2, cpu=1)
    world.gang("high", pods=3, cpu=1, priority_class="high", min_resources=None)
    parts = world.gang("parts", pods=1, cpu=1, priority_class="high", min_member=0, min_resources=None)
    parts.group["spec"]["subGroupPolicy"] = [
        {"name": "part", "matchLabelKeys": ["part"], "subGroupSize": 1, "minSubGroups": 1}
    ]
    parts.pods[0]["metadata"]["labels"]["part"] = "0"
    with_plugin(world, Answers)
    Answers.register = PLACES[place]

    world.play(5)

    assert (world.placed("high"), world.placed("parts")) == (3, 1)
    assert "failed" not in caplog.text


@pytest.mark.parametrize("difference", [0.25, np.float64(0.25)])
def test_a_small_difference_decides_an_order(difference: float) -> None:
    world = LiveWorld(SHIPPED)
    world.nodes(1, cpu=1)
    world.gang("early", cpu=1)
    world.gang("late", cpu=1)
    with_plugin(world, Answers)
    Answers.register = lambda plugin, ssn: ssn.job_order.add(
        plugin, lambda a, b: difference * (len(a.name) - len(b.name))
    )

    world.play(2)

    assert (world.placed("early"), world.placed("late")) == (0, 1)
