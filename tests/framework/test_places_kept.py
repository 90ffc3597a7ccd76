"""What refused jobs are sorted by is kept from session to session, and is what it would be if it was asked for
again."""

from collections.abc import Callable, Iterable
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CONFIGURATIONS, Situation, situations
from tests.support.generators.effort import examples, play_until
from tests.support.harness import SessionWorld
from vcsched.columns.live import JoinedQueue
from vcsched.conf.loader import BUILT_IN
from vcsched.framework import orders
from vcsched.framework.blocked_jobs import BlockedJobs
from vcsched.framework.session import Session
from vcsched.model.job import Job
from vcsched.model.waiting.blocked import RetryCondition
from vcsched.plugins.priority import Priority

Places = Iterable[tuple[Any, Job]]


@pytest.mark.seeded
@pytest.mark.slow
@pytest.mark.inside
@pytest.mark.parametrize("conf", CONFIGURATIONS)
def test_a_place_that_is_kept_is_the_one_found_anew(conf: str, monkeypatch: pytest.MonkeyPatch) -> None:
    wrong: list[str] = []
    kept = 0

    def checked(place: Callable[[Any], Any], lines: Iterable[Places]) -> JoinedQueue[Any]:
        nonlocal kept
        for line in (read := [list(line) for line in lines]):
            for found, job in line:
                kept += 1
                if found != place(job):
                    wrong.append(f"{job.key}: {found}, not {place(job)}")
            if line != sorted(line):
                wrong.append(f"not in order: {line}")
        return JoinedQueue(place, map(iter, read))

    monkeypatch.setattr(orders, "JoinedQueue", checked)

    @settings(examples(15), suppress_health_check=[HealthCheck.too_slow])
    @given(situations(conf))
    def play(situation: Situation) -> None:
        situation.world().play(6)

        assert not wrong

    play_until(play, lambda: kept)


def test_who_has_started_comes_after_those_who_have_not() -> None:
    """Whatever its place was as long as it waited."""
    world = LiveWorld(BUILT_IN)
    world.nodes(1, cpu=2)
    world.pod("first", node="n-0", cpu=1)
    world.pod("second", node="n-0", cpu=1)
    world.gang("elastic", pods=3, min_member=1, cpu=1)
    world.gang("single", pods=1, cpu=1)
    world.play(2)
    world.vanish("first")
    world.play(3)
    assert (world.placed("elastic"), world.placed("single")) == (1, 0)

    world.vanish("second")
    world.play(2)

    assert (world.placed("elastic"), world.placed("single")) == (1, 1)


@pytest.mark.inside
@pytest.mark.usefixtures("object_faults_expected")
def test_a_plugin_that_misses_a_session_leaves_no_keys_behind(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without its part they are not to be compared with others."""
    world = LiveWorld(BUILT_IN)
    world.nodes(1, cpu=4)
    for name in ("first", "second", "third", "fourth"):
        world.pod(name, node="n-0", cpu=1)
    for name in ("a", "b", "c", "d", "e"):
        world.gang(name, cpu=1, phase="Inqueue")
    world.play(2)
    opened, lengths = Priority.open, set()

    def looked(place: Callable[[Any], Any], lines: Iterable[Places]) -> JoinedQueue[Any]:
        read = [list(line) for line in lines]
        lengths.update(len(key) - len(place(job)) for line in read for key, job in line)
        return JoinedQueue(place, map(iter, read))

    def fails(_: Priority, __: Session) -> None:
        raise OSError("away")

    monkeypatch.setattr(orders, "JoinedQueue", looked)
    for name, hook in (("first", opened), ("second", fails), ("third", opened), ("fourth", fails)):
        monkeypatch.setattr(Priority, "open", hook)
        world.vanish(name)
        world.play(2)

    assert lengths == {0}


def test_a_ground_on_which_nobody_waits_any_more_is_forgotten(world: SessionWorld) -> None:
    """Else queues without jobs take part in the turns, and others get their places."""
    world.nodes(1, cpu=1)
    world.running("blocker", on="n-0", cpu=1)
    world.gang("waits", cpu=1, phase="Inqueue")
    world.session()
    blocked_jobs, job = BlockedJobs(world.cache.cluster_state), world.job("waits")
    condition = RetryCondition(lambda: 1.0, 1.0)
    blocked_jobs.block(job, "allocate", [condition])
    assert list(blocked_jobs.retry_candidates("allocate").met) == [condition]

    blocked_jobs.lift(job)

    assert not blocked_jobs.retry_candidates("allocate").met
