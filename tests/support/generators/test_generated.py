"""On random situations the product does what the oracle permits."""

import functools
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import HealthCheck, Phase, Verbosity, given, settings
from hypothesis import strategies as st

from tests.cases import product
from tests.cases.loader import Case
from tests.support.oracle import run as oracle
from tests.support.oracle.model.resources import from_list
from tests.support.oracle.model.task import Task

from .families import FAMILIES, Family
from .judge import check
from .series import tell
from .situations import Draw, Situation, situations

PHASES = (Phase.generate, Phase.shrink)
SLOW = [HealthCheck.too_slow, HealthCheck.data_too_large]
few = functools.partial(
    settings, deadline=None, database=None, phases=PHASES, suppress_health_check=SLOW, verbosity=Verbosity.quiet
)
many = functools.partial(few, max_examples=3000)

by_name = functools.partial(pytest.mark.parametrize, "family", ids=lambda family: family.name)

ANY_ACTIONS = ("allocate", "preempt", "reclaim", "backfill", "enqueue")
EVICTING = [family for family in FAMILIES if "victims" in family.shows]
SHOWN = sorted(frozenset().union(*(family.shows for family in FAMILIES)) - {"hierarchy"})  # that needs its switch


def compare(family: Family, with_settings: Callable[[Any], Any], name: str) -> None:
    """Draw cases of a family and compare."""

    @with_settings
    @given(situations(family))
    def permitted(case: Case) -> None:
        check(case, product.run(case, profile="reference"), name)

    permitted()


@pytest.mark.slow
@by_name(FAMILIES)
def test_the_product_decides_within_what_the_oracle_permits(family: Family) -> None:
    compare(family, few(max_examples=80), family.name)


@pytest.mark.fuzz
@by_name(FAMILIES)
def test_the_product_decides_within_what_the_oracle_permits_on_thousands(family: Family) -> None:
    compare(family, many(), f"fuzz-{family.name}")


def crossed(draw: Draw) -> Case:
    """A case of a family that evicts, with more in it than the family has, actions in any order, and arguments."""
    family = draw.pick(EVICTING)
    more = frozenset(shown for shown in SHOWN if draw.once_in(6))
    case = Situation(draw, replace(family, shows=family.shows | more)).case()
    case.data["actions"] = [draw.pick(ANY_ACTIONS) for _ in range(draw.number(1, 4))]
    arguments = {
        "enableTopologyAwarePreemption": draw.once_in(3),
        "minCandidateNodesPercentage": 100,
        "predicateErrorCacheEnable": not draw.once_in(4),
    }
    case.data["configurations"] = [{"name": name, "arguments": arguments} for name in ("allocate", "preempt")]
    nodes = [node["metadata"]["name"] for node in case.of_kind("Node")]
    for pod in case.of_kind("Pod"):
        if "nodeName" in pod["spec"]:
            pod["status"] = {} if draw.once_in(6) else pod["status"]  # bound, and not yet running
        elif draw.once_in(5):
            pod["status"]["nominatedNodeName"] = draw.pick(nodes)
    for queue in case.of_kind("Queue"):
        if draw.once_in(12):
            queue["status"] = {"state": "Closed"}
    return case


def compare_crossed(with_settings: Callable[[Any], Any], name: str) -> None:
    """Draw cases in which families meet, and compare."""

    @with_settings
    @given(st.data())
    def permitted(data: st.DataObject) -> None:
        case = crossed(Draw.of(data))
        check(case, product.run(case, profile="reference"), name)

    permitted()


@pytest.mark.slow
def test_the_product_decides_within_what_the_oracle_permits_where_families_meet() -> None:
    compare_crossed(few(max_examples=150), "crossed")


@pytest.mark.fuzz
def test_the_product_decides_within_what_the_oracle_permits_where_families_meet_on_thousands() -> None:
    compare_crossed(many(), "fuzz-crossed")


def tell_stories(family: Family, with_settings: Callable[[Any], Any], name: str) -> None:
    """Draw stories of several sessions and judge each session."""

    @with_settings
    @given(st.data())
    def permitted(data: st.DataObject) -> None:
        tell(Draw.of(data), family, name)

    permitted()


@pytest.mark.slow
@by_name(FAMILIES)
def test_what_the_picture_keeps_over_sessions_changes_no_decision(family: Family) -> None:
    tell_stories(family, few(max_examples=25), f"series-{family.name}")


@pytest.mark.fuzz
@by_name(FAMILIES)
def test_what_the_picture_keeps_over_sessions_changes_no_decision_in_thousands(family: Family) -> None:
    tell_stories(family, many(), f"fuzz-series-{family.name}")


@pytest.mark.slow
@by_name(FAMILIES)
def test_the_oracle_never_fills_a_node_beyond_what_it_has(family: Family) -> None:
    """Of what a bound pod asks, no more is given out than was free."""

    @few(max_examples=20)
    @given(situations(family))
    def holds(case: Case) -> None:
        outcome = oracle.run(case.data, case.tiers)
        free = {obj["metadata"]["name"]: from_list(obj["status"]["allocatable"]) for obj in case.of_kind("Node")}
        tasks = [Task(obj, 0) for obj in case.of_kind("Pod")]
        for task in tasks:
            if task.node and task.status not in ("Succeeded", "Failed"):
                free[task.node].subtract(task.request)
        for task in tasks:
            node = outcome.binds.get(task.key)
            if node:
                free[node].subtract(task.request)
                asked = [name for name in task.request.names() if name != "pods"]
                assert all(free[node].get(name) >= 0 for name in asked), (task, node)

    holds()
