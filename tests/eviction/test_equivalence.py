"""Twins without hope are left aside, and all comes out as if each of them had been tried."""

from __future__ import annotations

from dataclasses import replace

import pytest
from hypothesis import HealthCheck, given, settings

from tests.actions.playing import LiveWorld
from tests.actions.situations import SHIPPED, Situation, situations
from tests.generators.effort import examples, play_until
from vcsched.conf.arguments import Arguments
from vcsched.eviction.waiting import equivalence
from vcsched.eviction.waiting.equivalence import (
    EquivalenceClass,
    PreemptorQueue,
    equivalence_classes,
    preemptors_by_queue,
)
from vcsched.framework.api import Plugin, Session


def decided(situation: Situation) -> list[object]:
    world = situation.world()
    world.play(4)
    return [(each.binds, [(gone.pod, gone.beneficiary) for gone in each.evictions]) for each in world.rounds]


@pytest.mark.inside
@pytest.mark.parametrize("conf", ["shipped", "tree", "hierarchical"])
def test_the_same_is_decided_as_if_nobody_had_a_twin(conf: str, monkeypatch: pytest.MonkeyPatch) -> None:
    is_hopeless, left_aside = PreemptorQueue._is_hopeless, []

    def noted(preemptors: PreemptorQueue, some: EquivalenceClass) -> bool:
        left_aside.append(is_hopeless(preemptors, some))
        return left_aside[-1]

    monkeypatch.setattr(PreemptorQueue, "_is_hopeless", noted)

    @settings(examples(10), suppress_health_check=[HealthCheck.too_slow])
    @given(situations(conf))
    def play(situation: Situation) -> None:
        situation = replace(situation, gangs=(*situation.gangs, *[gang for gang in situation.gangs if not gang.on]))
        with monkeypatch.context() as slow:
            slow.setattr(equivalence, "_sample", lambda ssn, job: None)
            expected = decided(situation)

        assert decided(situation) == expected

    play_until(play, lambda: any(left_aside))


def test_twins_that_get_hope_take_part_unless_their_turn_is_over() -> None:
    world = LiveWorld(SHIPPED)
    for name, cpu in (("a", 2), ("b", 1), ("c", 2), ("d", 1)):
        world.gang(name, cpu=cpu)
    ssn, hopeful = world.open(), {1000}
    found = equivalence_classes(ssn, dict.fromkeys(ssn.jobs.values()))
    [jobs] = preemptors_by_queue(ssn, found, ssn.valid, lambda task: task.request.get("cpu") in hopeful).values()
    jobs.review()
    assert jobs.pop().name == "b"

    hopeful.add(2000)
    jobs.review()

    assert [jobs.pop().name for _ in range(len(jobs))] == ["c", "d"]


class ByName(Plugin):
    """Tells twins apart, and does not say how."""

    name = "by-name"

    def open(self, ssn: Session) -> None:
        ssn.allocatable.add(self, lambda queue, task: task.name == "a-0", lack=lambda queue, task: None)


def test_nobody_is_left_aside_where_a_plugin_may_tell_twins_apart() -> None:
    world = LiveWorld(SHIPPED)
    plugins = world.scheduler.plugins
    plugins.append((plugins[-1][0]._replace(plugin="by-name"), ByName(Arguments())))
    world.gang("a", cpu=1)
    world.gang("b", cpu=1)
    ssn = world.open()

    found = equivalence_classes(ssn, dict.fromkeys(ssn.jobs.values()))
    [jobs] = preemptors_by_queue(ssn, found, ssn.valid, lambda task: False).values()
    jobs.review()

    assert len(jobs) == 2
