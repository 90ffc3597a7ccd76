"""What a gang has lost and will get back: pods that have failed, leave or are gone, also before the scheduler began."""

import datetime

import pytest

from tests.cache.gangs.gangs_with_losses import EVICTING, cluster
from tests.support.actions.playing import LiveWorld
from vcsched.cache.gangs.successors import WITHIN_S
from vcsched.conf.loader import BUILT_IN
from vcsched.simulator.world import role


def patient(conf: str = BUILT_IN, nodes: int = 3) -> LiveWorld:
    """A gang of three that runs. Pods that are told to end are there until they `vanish`."""
    world = cluster(conf, nodes)
    world.leave_after = None
    return world


def test_room_is_kept_for_the_successor_of_a_pod_that_has_failed_and_stays() -> None:
    world = patient()
    world.gang("new", pods=1, cpu=1)
    world.finish("old-1", failed=True)

    world.play(2)

    assert world.placed("new") == 0


@pytest.mark.slow
@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("conf", [BUILT_IN, *EVICTING])
def test_room_elsewhere_is_kept_while_the_pod_is_still_leaving(conf: str, restarts: bool) -> None:
    """Its node is drained, and its successor is made when it has ended. Meanwhile room is freed on another node."""
    world = patient(conf, nodes=4)
    world.pod("short", node="n-3", cpu=1)
    world.play()
    world.drain("n-1", grace_s=30)
    world.vanish("short")
    if restarts:
        world.restart()
    world.gang("new", pods=1, cpu=1)
    world.play(29)
    assert world.placed("new") == 0

    world.vanish("old-1")
    world.play(2)
    world.pod("old-again", cpu=1, gang="old")
    world.play(2)

    assert (world.placed("old"), world.placed("new"), world.evictions()) == (3, 0, [])


def test_what_was_lost_before_a_restart_is_expected_all_the_same() -> None:
    world = patient()
    world.vanish("old-1")
    world.restart()
    world.gang("new", pods=1, cpu=1)
    world.play(2)
    assert world.placed("new") == 0

    world.pod("old-again", cpu=1, gang="old")
    world.play(2)

    assert (world.placed("old"), world.placed("new")) == (3, 0)


def test_after_a_restart_each_role_is_expected_to_ask_for_what_it_does() -> None:
    """Of the two pods that are gone one is a worker, the other the head, which asks for less than workers do."""
    world = LiveWorld(BUILT_IN)
    world.nodes(1, cpu=10)
    roles = {"head": role(2, min_member=2, cpu=1), "worker": role(2, min_member=2, cpu=4)}
    world.gang("old", roles=roles, on=["n-0"] * 4, phase="Running")
    world.play()
    world.vanish("old-head-0")
    world.vanish("old-worker-0")
    world.restart()
    world.gang("new", pods=2, min_member=1, cpu=0.5)
    world.gang("large", pods=1, cpu=1)
    world.play()

    assert (world.placed("new"), world.placed("large")) == (0, 0)


@pytest.mark.slow
def test_a_pod_that_never_ends_is_not_waited_for_longer_than_it_may_take() -> None:
    """The kubelet of a dead node does not say that its pods are gone."""
    world = patient(nodes=4)
    world.pod("short", node="n-3", cpu=1)
    world.play()
    world.drain("n-1", grace_s=30)
    world.vanish("short")
    world.gang("new", pods=1, cpu=1)
    world.play(int(30 + WITHIN_S) - 1)
    assert world.placed("new") == 0

    world.play(2)

    assert world.placed("new") == 1


def test_successors_that_nobody_makes_are_waited_for_some_seconds() -> None:
    world = patient()
    world.gang("new", pods=1, cpu=1)
    world.vanish("old-1")
    world.play(int(WITHIN_S) - 1)
    assert world.placed("new") == 0

    world.play(2)

    assert world.placed("new") == 1


def test_pods_that_have_succeeded_are_not_expected_again() -> None:
    world = patient()
    world.gang("new", pods=1, cpu=1)
    world.finish("old-1")
    world.vanish("old-1")
    world.play()

    assert world.placed("new") == 1


def test_a_pod_that_was_told_to_end_has_not_done_its_work_though_it_ends_well() -> None:
    """How its containers have ended is told before the pod is gone: its volumes may take a while to be let go."""
    world = patient()
    world.stop("old-1")
    world.finish("old-1")
    world.gang("new", pods=1, cpu=1)
    world.play(2)
    assert world.placed("new") == 0

    world.vanish("old-1")
    world.play(int(WITHIN_S) - 1)

    assert world.placed("new") == 0


@pytest.mark.parametrize("failed", [False, True])
def test_a_gang_that_was_stopped_as_a_whole_has_not_ended(failed: bool) -> None:
    world = patient()
    for number in range(3):
        world.stop(f"old-{number}")
        world.finish(f"old-{number}", failed=failed)
    world.play()

    assert world.job("old").phase == "Pending"


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("is_back", [False, True])
def test_a_role_that_is_missing_tears_a_gang_that_has_pods_enough(is_back: bool, restarts: bool) -> None:
    world = LiveWorld(BUILT_IN)
    world.nodes(5, cpu=1)
    roles = {"head": role(1, min_member=1, cpu=1), "worker": role(4, min_member=2, cpu=1)}
    world.gang("old", min_member=3, roles=roles, on=[f"n-{number}" for number in range(5)], phase="Running")
    world.play()
    world.gang("new", pods=1, cpu=1)
    world.vanish("old-head-0")
    if is_back:
        world.pod("old-head-again", cpu=1, gang="old", annotations={"volcano.sh/task-spec": "head"})
    if restarts:
        world.restart()
    world.play(2)

    assert (world.placed("old"), world.placed("new")) == (4 + is_back, 0)


def reserving(after: str) -> str:
    return BUILT_IN.replace("- name: gang", f"- name: gang\n  - name: reservation\n    arguments: {{after: {after}}}")


def test_what_is_kept_for_those_who_have_waited_long_may_complete_a_gang() -> None:
    world = patient(reserving("10s"), nodes=4)
    world.pod("short", node="n-3", cpu=1)
    world.gang("large", pods=2, cpu=1)
    world.now += 30
    world.play(12)
    assert world.job("large").reserved.nodes == ("n-0", "n-3")
    world.drain("n-1", grace_s=0)
    world.vanish("old-1")
    world.pod("old-again", cpu=1, gang="old")
    world.finish("short")
    world.play(2)

    assert world.placed("old") == 3


@pytest.mark.slow
def test_room_that_comes_bit_by_bit_is_gathered_for_a_gang_that_lost_several_pods() -> None:
    """There are always others who would take each bit."""
    world = LiveWorld(reserving("10m"))
    world.now = datetime.datetime(2026, 1, 1, 0, 1, tzinfo=datetime.UTC).timestamp()
    world.nodes(6, cpu=1)
    world.gang("old", pods=4, cpu=1, on=["n-0", "n-1", "n-2", "n-3"], phase="Running")
    small = [world.gang(f"small-{number}", pods=1, cpu=1, on=f"n-{number + 4}") for number in range(2)]
    world.play()
    for number in range(2):
        world.drain(f"n-{number}", grace_s=0)
        world.vanish(f"old-{number}")
        world.pod(f"old-again-{number}", cpu=1, gang="old")
    world.play(12)

    for gang in small:
        world.gang(f"after-{gang.group['metadata']['name']}", pods=1, cpu=1)
        world.finish(gang.pods[0]["metadata"]["name"])
        world.play(2)

    assert world.placed("old") == 4


def test_who_has_lost_everything_holds_no_room_in_vain_and_comes_after_those_who_do() -> None:
    world = LiveWorld(BUILT_IN)
    world.nodes(4, cpu=1)
    world.gang("all-gone", pods=2, cpu=1, on=["n-0", "n-1"], phase="Running")
    world.gang("half-gone", pods=2, cpu=1, on=["n-2", "n-3"], phase="Running")
    world.play()
    for number in range(2):
        world.vanish(f"all-gone-{number}")
        world.play()
    world.drain("n-3")
    for number in range(2):
        world.pod(f"all-gone-again-{number}", cpu=1, gang="all-gone")
    world.play(4)

    assert (world.placed("half-gone"), world.placed("all-gone")) == (2, 0)


def test_of_those_who_were_promised_room_a_gang_in_pieces_has_what_is_free() -> None:
    """One CPU of the node is free, the other when `short` has ended, and both are promised."""
    world = LiveWorld(BUILT_IN, leave_after=None)
    world.queue("other")
    world.nodes(1, cpu=1)
    world.node("wide", cpu=2)
    world.gang("old", pods=2, cpu=1, on=["n-0"]).pods[1]["status"]["nominatedNodeName"] = "wide"
    world.gang("new", pods=1, cpu=1, queue="other").pods[0]["status"]["nominatedNodeName"] = "wide"
    world.pod("short", node="wide", cpu=1)
    world.stop("short")
    world.play()

    assert (world.placed("old"), world.placed("new")) == (2, 0)
