"""The checker finds what it is there for: each count is made to rise once."""

import copy

import pytest

from tests.system.soak.checker import Checker, Obj
from tests.system.soak.script import HOME, Script
from vcsched.simulator.world import World


class Clock:
    """Time as the test tells it."""

    now = 0.0

    def __call__(self) -> float:
        return self.now


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def checker(clock: Clock) -> Checker:
    """It knows the nodes `n-0` and `n-1` of 2 CPUs."""
    checker = Checker(grace_s=60, clock=clock)
    checker.nodes.replace(World().nodes(2, cpu=2))
    return checker


def gang(checker: Checker, pods: int, **options: int) -> list[Obj]:
    made = World(namespace=HOME).gang("g", pods=pods, cpu=1, **options)
    checker.groups.replace([made.group])
    checker.pods.replace(made.pods)
    return made.pods


def on(node: str, pod: Obj) -> Obj:
    placed = copy.deepcopy(pod)
    placed["spec"]["nodeName"] = node
    return placed


def test_a_pod_whose_node_changes_was_bound_twice(checker: Checker) -> None:
    pod = gang(checker, pods=1)[0]
    checker.pods.take(on("n-0", pod))
    assert not checker.twice
    checker.pods.take(on("n-1", pod))
    assert checker.twice == ["soak/g-0: n-0, then n-1"]


def test_a_pod_made_anew_under_its_name_may_go_elsewhere(checker: Checker) -> None:
    pod = gang(checker, pods=1)[0]
    checker.pods.take(on("n-0", pod))
    pod["metadata"]["uid"] = "another"
    checker.pods.take(on("n-1", pod))
    assert not checker.twice


def test_a_node_with_more_than_it_has_is_overfilled(checker: Checker) -> None:
    pods = [on("n-0", pod) for pod in gang(checker, pods=3)]
    checker.pods.replace(pods[:2])
    assert not checker.overfilled
    checker.pods.replace(pods)
    assert checker.overfilled == ["n-0: cpu 3 of 2"]


def test_a_gang_may_stand_in_part_for_the_grace_only(checker: Checker, clock: Clock) -> None:
    checker.pods.take(on("n-0", gang(checker, pods=2)[0]))
    for clock.now in (0, 60):
        checker.look_at_gangs()
        assert not checker.in_part
    for clock.now in (61, 62):
        checker.look_at_gangs()
        assert checker.in_part == ["soak/g: 1 of 2 for 61 s"]


def test_an_eviction_is_told_from_other_deletions_by_the_grace_period(checker: Checker, clock: Clock) -> None:
    clock.now = 7
    for pod, grace_s in zip(gang(checker, pods=2, grace_s=5), (5, 1), strict=True):
        leaving = {"deletionTimestamp": "now", "deletionGracePeriodSeconds": grace_s}
        checker.pods.take({**pod, "metadata": pod["metadata"] | leaving})
    assert list(checker.evictions.values()) == [(7, "soak/g-0")]


def test_the_same_seed_is_the_same_world() -> None:
    one, same, other = (Script(seed, 60, 8) for seed in (1, 1, 2))
    assert (one.objects, one.steps) == (same.objects, same.steps)
    assert one.steps != other.steps
