"""A gang that lost a pod keeps room for its successor, which a controller is about to make."""

import pytest

from tests.cache.gangs.gangs_with_losses import EVICTING, cluster
from tests.support.actions.playing import LiveWorld
from vcsched.conf.loader import BUILT_IN
from vcsched.simulator.world import role


@pytest.mark.parametrize(("conf", "queue"), [(BUILT_IN, "other"), *[(conf, "default") for conf in EVICTING]])
def test_a_newcomer_does_not_take_the_place_of_a_pod_whose_successor_is_not_there_yet(conf: str, queue: str) -> None:
    world = cluster(conf)
    world.gang("new", pods=1, cpu=1, queue=queue)
    world.vanish("old-1")
    world.play(2)
    assert world.placed("new") == 0

    world.pod("old-again", cpu=1, gang="old")
    world.play(2)

    assert (world.placed("old"), world.placed("new"), world.evictions()) == (3, 0, [])


def test_who_is_more_important_or_has_room_elsewhere_does_not_wait() -> None:
    world = cluster(nodes=4)
    world.gang("new", pods=1, cpu=1)
    world.gang("later", pods=1, cpu=1)
    world.vanish("old-1")
    world.play()
    assert world.placed("new") + world.placed("later") == 1

    world.gang("urgent", pods=1, cpu=1, priority_class="high", min_resources=None)
    world.play()

    assert world.placed("urgent") == 1


def test_room_is_kept_for_the_very_pods_that_are_missing() -> None:
    """The small one is back; the large one, of another role, is not."""
    world = LiveWorld(BUILT_IN)
    world.nodes(1, cpu=8)
    world.gang("old", min_member=3, roles={"head": role(1, cpu=1), "worker": role(2, cpu=3)}, on=["n-0"] * 3)
    world.play()
    world.vanish("old-head-0")
    world.vanish("old-worker-0")
    world.gang("new", pods=3, min_member=1, cpu=1)
    world.play()

    assert world.placed("new") == 1


def test_a_gang_has_nothing_to_wait_with_once_those_who_found_no_room_have_left() -> None:
    world = cluster()
    world.vanish("old-1")
    world.gang("urgent", pods=1, cpu=1, priority_class="high", min_resources=None)
    world.play()

    assert world.placed("urgent") == 1
    assert world.job("old").blocked is None


@pytest.mark.parametrize("comes_and_goes", [False, True])
def test_who_is_back_is_known_by_name(comes_and_goes: bool) -> None:
    """Pods of a StatefulSet are not alike: each has a volume, and so a node, of its own."""
    world = LiveWorld(BUILT_IN)
    world.nodes(3, labels={"disk": ["0", "1", "2"]}, cpu=1)
    world.gang("old", pods=0, min_member=3, phase="Running")
    for disk in "012":
        world.pod(f"old-{disk}", node=f"n-{disk}", cpu=1, gang="old", node_selector={"disk": disk})
    world.play()
    world.vanish("old-0")
    if comes_and_goes:
        world.pod("old-0", cpu=1, gang="old", node_selector={"disk": "0"})
        world.vanish("old-0")
    world.vanish("old-1")
    if not comes_and_goes:
        world.pod("old-1", cpu=1, gang="old", node_selector={"disk": "1"})
    world.gang("new", pods=2, min_member=1, cpu=1)
    world.play()

    assert world.placed("new") == 0


@pytest.mark.limit
def test_a_limit_of_the_queue_is_kept_for_them_too() -> None:
    world = LiveWorld(BUILT_IN)
    world.nodes(1, cpu=8)
    world.queue("small", capability={"cpu": 3})
    world.gang("old", pods=3, cpu=1, on=["n-0"] * 3, queue="small")
    world.play()
    world.vanish("old-0")
    world.gang("new", pods=1, cpu=1, queue="small")
    world.play()

    assert world.placed("new") == 0


@pytest.mark.parametrize("restarts", [False, True])
def test_the_reference_lets_newcomers_in(restarts: bool) -> None:
    world = cluster(BUILT_IN + "\ncompatibility: {lossStartsAnew: true}\n")
    world.vanish("old-1")
    if restarts:
        world.restart()
    world.gang("new", pods=1, cpu=1)
    world.play()

    assert world.placed("new") == 1


def test_a_gang_is_completed_though_its_queue_deserves_less_by_now() -> None:
    """Four CPUs for two queues: who holds three has one more than its share since the other asks for its own."""
    world = LiveWorld(BUILT_IN)
    world.nodes(2, cpu=2)
    world.queue("other")
    world.gang("old", pods=3, cpu=1, on=["n-0", "n-0", "n-1"])
    world.play()
    world.vanish("old-0")
    world.gang("new", pods=2, min_member=1, cpu=1, queue="other")
    world.pod("old-again", cpu=1, gang="old")
    world.play(2)

    assert (world.placed("old"), world.placed("new")) == (3, 1)


def test_beyond_their_share_gangs_get_what_they_need_and_no_more() -> None:
    """Of eight CPUs both queues may hold four. The others of `new` fit no node."""
    world = LiveWorld(BUILT_IN + "\ncompatibility: {sharesCountAll: true, sharesAreLimits: true}\n")
    world.nodes(4, cpu=2, memory="100Gi")
    world.queue("other")
    world.gang("old", pods=8, min_member=3, cpu=1, memory="1Gi", on=["n-0", "n-0", "n-1"])
    world.gang("new", pods=8, min_member=1, cpu=1, memory="1Gi", queue="other", node_selector={"no": "node"})
    world.vanish("old-0")
    world.play(2)

    assert world.placed("old") == 4


@pytest.mark.parametrize(("are_limits", "placed"), [("true", 4), ("false", 7)])
def test_who_raises_its_minimum_has_lost_nothing(are_limits: str, placed: int) -> None:
    """Else a queue could take whatever it likes, pod by pod."""
    world = LiveWorld(f"{BUILT_IN}\ncompatibility: {{sharesAreLimits: {are_limits}}}\n")
    world.nodes(4, cpu=2)
    world.queue("other")
    greedy = world.gang("greedy", pods=1, cpu=1, on="n-0", phase="Running")
    world.play()
    greedy.group["spec"]["minMember"] = 8
    world.upsert([greedy.group])
    for number in range(7):
        world.pod(f"more-{number}", cpu=1, gang="greedy")
    world.gang("fair", pods=7, min_member=1, cpu=1, queue="other")
    world.play(2)

    assert world.placed("fair") == placed


def test_where_no_plugin_knows_gangs_nothing_is_left_of_expected_pods() -> None:
    """Every job counts as ready there, so what it is promised is committed."""
    world = cluster(BUILT_IN.replace("- name: gang", "- name: gang\n    enableJobReady: false"))
    world.vanish("old-1")
    world.play(2)

    assert len(world.job("old").tasks) == 2


def test_newcomers_of_the_queue_have_what_is_left_beside_them() -> None:
    world = cluster(nodes=4)
    world.gang("new", pods=1, cpu=1)
    world.vanish("old-1")
    world.play()

    assert world.placed("new") == 1


@pytest.mark.slow
def test_a_gang_that_waits_for_a_successor_is_taken_whole_or_not_at_all() -> None:
    world = cluster(EVICTING[0])
    world.gang("new", pods=1, cpu=1, queue="other")
    world.vanish("old-1")
    world.play(2)

    world.pod("old-again", cpu=1, gang="old")
    world.play(20)

    assert world.placed("old") in (0, 3)


@pytest.mark.slow
def test_who_was_refused_the_room_of_a_pod_that_nobody_makes_gets_it() -> None:
    """Also with a plugin that cannot say what has to change."""
    world = LiveWorld(
        """
actions: "allocate"
tiers:
- plugins: [{name: priority}, {name: gang}, {name: tdm, arguments: {tdm.revocable-zone.z: '00:00-23:59'}}]
- plugins: [{name: predicates}, {name: nodeorder}]
"""
    )
    world.nodes(1, cpu=4)
    world.gang("old", pods=2, cpu=2)
    world.play(3)
    world.vanish("old-0")
    world.gang("new", pods=1, cpu=2)

    world.play(60)

    assert world.placed("new") == 1
