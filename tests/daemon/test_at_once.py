"""When a session begins before its time: soon, not too often, and not for what could not start."""

from tests.support.harness import SessionWorld
from vcsched.daemon.at_once import APART_S, GATHER_S, REST, AtOnce


def due(world: SessionWorld, clock: AtOnce, now: float) -> float | None:
    world.sync()
    return clock.due(world.cache.cluster_state.untried, now)


def test_a_whole_gang_is_due_once_its_pods_had_time_to_arrive(world: SessionWorld) -> None:
    world.gang("whole", pods=2, cpu=1)
    assert due(world, AtOnce(), 10.0) == 10.0 + GATHER_S


def test_a_gang_that_lacks_pods_is_not_waited_for(world: SessionWorld) -> None:
    world.gang("half", pods=2, min_member=3, cpu=1)
    assert due(world, AtOnce(), 10.0) is None


def test_a_job_that_was_refused_is_not_due_again_because_its_status_was_written(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    gang = world.gang("wide", pods=2, cpu=1)
    world.session()
    world.upsert([gang.group])
    assert due(world, AtOnce(), 10.0) is None


def test_sessions_keep_apart_the_more_the_longer_they_take(world: SessionWorld) -> None:
    world.gang("whole", pods=2, cpu=1)
    clock = AtOnce()
    clock.ran(10.0, 10.001, cpu_s=0.001)
    assert due(world, clock, 10.001) == 10.0 + APART_S
    clock.ran(10.0, 11.0, cpu_s=1.0)
    assert due(world, clock, 11.0) == 11.0 + REST


def test_a_session_that_waited_for_a_core_does_not_lengthen_the_rest(world: SessionWorld) -> None:
    world.gang("whole", pods=2, cpu=1)
    clock = AtOnce()
    clock.ran(10.0, 11.0, cpu_s=0.1)
    assert due(world, clock, 11.0) == 11.0 + REST * 0.1


def test_a_lone_pod_waits_only_for_the_rest_after_the_last_session(world: SessionWorld) -> None:
    world.pod("lone", cpu=1)
    clock = AtOnce()
    clock.ran(9.99, 9.991, cpu_s=0.001)
    assert due(world, clock, 10.0) == 10.0
    clock.ran(10.0, 11.0, cpu_s=1.0)
    assert due(world, clock, 11.0) == 11.0 + REST


def test_the_pods_that_follow_a_lone_pod_are_gathered(world: SessionWorld) -> None:
    world.nodes(1, cpu=9)
    clock, waits = AtOnce(), []
    for number, now in enumerate((10.0, 10.2, 10.4, 11.0)):
        world.pod(f"p{number}", cpu=1)
        waits.append(due(world, clock, now) != now)
        world.session()
    assert waits == [False, True, True, False]


def test_a_pod_that_comes_with_a_gang_is_not_alone(world: SessionWorld) -> None:
    world.pod("first", cpu=1)
    world.gang("whole", pods=2, cpu=1)
    assert due(world, AtOnce(), 10.0) == 10.0 + GATHER_S


def test_a_pod_does_not_hurry_past_a_gang_whose_pods_are_arriving(world: SessionWorld) -> None:
    world.gang("half", pods=2, min_member=3, cpu=1)
    world.pod("small", cpu=1)
    assert due(world, AtOnce(), 10.0) == 10.0 + GATHER_S


def test_the_first_pod_of_an_elastic_gang_waits_for_the_others(world: SessionWorld) -> None:
    world.gang("elastic", pods=1, min_member=1, cpu=1)
    assert due(world, AtOnce(), 10.0) == 10.0 + GATHER_S
