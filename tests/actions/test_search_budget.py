"""Victim searches that fail share a budget, and hold up neither the session nor a job that can be helped."""

from __future__ import annotations

import pytest

from tests.harness import SessionWorld
from vcsched.framework.search_budget import SearchBudget

HOPELESS = 12
PREEMPT = """
actions: enqueue, allocate, preempt
tiers:
- plugins: [{name: priority}, {name: gang, enablePreemptable: false}, {name: predicates}]
"""


@pytest.fixture
def world():
    """Gangs that each need one node more than evictions can free, and a budget that one of their searches uses up."""
    world = SessionWorld(PREEMPT)
    world.priority_class("high", 100)
    world.nodes(4, cpu=4)
    for number in range(4):
        world.running(f"busy{number}", on=f"n-{number}", cpu=4, priority_class="" if number else "high")
    for number in range(HOPELESS):
        urgent(world, f"hopeless{number}", pods=4, cpu=f"{3000 + number}m")
    world.scheduler.search_budget = SearchBudget(1)
    return world


def urgent(world, name, **options):
    world.gang(name, priority_class="high", min_resources=None, **options)


def steps_of_session(world):
    """Run a session after an event, so that no earlier failure stands, and return its tentative changes."""
    world.pod(f"event{len(world)}", scheduler="other", node="n-0")
    world.sync()
    log = world.cache.cluster_state.room_log
    before = log.position
    world.session()
    return log.position - before


def test_hopeless_searches_are_spread_over_sessions(world):
    spread = [steps_of_session(world) for _ in range(2 * HOPELESS)]
    world.scheduler.search_budget = SearchBudget()

    assert 0 < max(spread) <= 2 * steps_of_session(world) / HOPELESS  # a new search and a repeated one
    assert not world.evicted()


def test_a_job_behind_hopeless_ones_gets_its_turn(world):
    urgent(world, "last", pods=3, cpu=4)

    for _ in range(HOPELESS + 1):
        steps_of_session(world)

    assert len(world.evicted()) == 3


def test_a_new_job_does_not_wait_for_those_that_have_failed_before(world):
    for _ in range(HOPELESS + 2):
        steps_of_session(world)

    urgent(world, "new", pods=3, cpu=4)
    world.session()

    assert len(world.evicted()) == 3


def test_a_failed_search_is_repeated_although_new_ones_keep_exceeding_the_budget():
    budget, turns = SearchBudget(1), []
    for session in range(6):
        budget.begin(0.0)
        for search in ("old", (session, 1), (session, 2)):
            if budget.allows(search):
                budget.failed(search, 1)
                turns.append(search)

    assert turns.count("old") == 6
