"""Nodes and pods to which binds are refused are passed over for a while, and longer each time."""

from collections.abc import Callable

import pytest

from tests.support.harness import SessionWorld, start_pod
from vcsched.cache.writes.refusing import MOST_S, RefusingNodes
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.link import Bind, Evict, Wrote

Policy = Callable[[Bind], bool]


def play(world: SessionWorld, refuses: Policy, seconds: int) -> dict[str, str]:
    """Run a session a second; the API server answers each bind as its policy says. Gives the binds that held."""
    standing: dict[str, str] = {}
    for _ in range(seconds):
        world.now += 1
        world.session()
        for bind in world.of_type(Bind):
            pod = world.get("Pod", bind.name, bind.namespace)
            if refuses(bind):
                world.cache.link.put(Wrote(bind.no, ok=False, status=403, reason="denied by policy"))
            else:
                world.cache.link.put(Wrote(bind.no, ok=True, status=201))
                standing[bind.name] = bind.node
                start_pod(pod, bind.node, world.now)
                world.upsert([pod])
        for evicted in world.of_type(Evict):
            standing.pop(evicted.name, None)
            world.cache.link.put(Wrote(evicted.no, ok=True, status=200))
            world.delete(world.get("Pod", evicted.name, evicted.namespace))
        world.writes.clear()
        world.cache.drain()
    return standing


@pytest.mark.slow
def test_gangs_are_whole_though_a_policy_refuses_three_of_ten_nodes(world: SessionWorld) -> None:
    world.nodes(10, cpu=8)
    for number in range(12):
        world.gang(f"g{number}", pods=4, cpu=1)

    standing = play(world, lambda bind: bind.node in ("n-0", "n-1", "n-2"), seconds=20)

    assert len(standing) == 48
    assert not {"n-0", "n-1", "n-2"} & set(standing.values())


def test_a_pod_that_is_refused_everywhere_keeps_no_node_from_others(world: SessionWorld) -> None:
    world.nodes(1, cpu=8)
    world.gang("odd", pods=1, cpu=1)
    play(world, lambda bind: True, seconds=10)
    world.gang("others", pods=4, cpu=1)

    standing = play(world, lambda bind: bind.name.startswith("odd"), seconds=2)

    assert len(standing) == 4


@pytest.mark.parametrize("pods_come_first", [False, True])
@pytest.mark.parametrize("conf", ["", "\ncompatibility: {piecesHoldRoom: true}\n"])
def test_a_gang_that_never_was_whole_gives_its_room_back(conf: str, pods_come_first: bool) -> None:
    world = SessionWorld(BUILT_IN + conf)
    world.nodes(1, cpu=4)
    gang = world.gang("odd", pods=4, cpu=1)
    if pods_come_first:
        world.upsert(gang.pods)
        world.scheduler.run_once()

    def refuses(bind: Bind) -> bool:
        return bind.name == "odd-3"

    play(world, refuses, seconds=3)
    world.gang("others", pods=4, cpu=1)
    assert not play(world, refuses, seconds=3)
    world.now += 300

    assert len(play(world, refuses, seconds=3)) == (0 if conf else 4)


def test_a_gang_that_ran_keeps_what_it_has_left(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    gang = world.gang("ran", pods=4, cpu=1)
    assert len(play(world, lambda bind: False, seconds=2)) == 4
    world.delete(gang.pods[0])
    for _ in range(3):
        world.now += 300
        world.session()
    assert world.evicted() == []


@pytest.mark.parametrize("pods", [4, 1], ids=["the others wait", "the others are gone"])
@pytest.mark.parametrize(("phase", "left"), [("Inqueue", 0), ("Running", 1), ("Unknown", 1)])
def test_a_gang_that_an_earlier_scheduler_left_in_pieces_gives_its_room_back_unless_it_may_have_run(
    world: SessionWorld, phase: str, left: int, pods: int
) -> None:
    world.nodes(1, cpu=4)
    world.gang("torn", pods=pods, min_member=4, cpu=2, on=["n-0"], phase=phase)
    world.sync()
    world.cache.successors.find_partially_bound()
    world.session(3)
    assert world.evicted() == []
    world.now += 301
    world.session()

    assert len(world.evicted()) == 1 - left


def test_who_waits_for_a_refusing_node_hears_of_it(world: SessionWorld) -> None:
    world.node("small", cpu="500m")
    world.nodes(1, cpu=8)
    world.gang("odd", pods=1, cpu=1)
    play(world, lambda bind: True, seconds=1)
    world.session()
    assert "1 node(s) to which the API server refused binds" in world.why("odd")


def test_each_refusal_in_a_row_counts_for_longer_up_to_a_limit() -> None:
    nodes, now, pauses = RefusingNodes(), 0.0, []
    for _ in range(12):
        nodes.refused("n", "job", now)
        nodes.refused("n", "job", now)  # of the same attempt
        (until,) = nodes.passed_over("job", now).values()
        pauses.append(until - now)
        now = until
    assert pauses[:3] == [10, 20, 40]
    assert pauses[-1] == MOST_S
    assert nodes.passed_over("another", now) == {}
    nodes.refused("n", "another", now)
    assert "n" in nodes.passed_over("third", now)
    nodes.took("n", "third")
    assert nodes.passed_over("third", now) == {}
    nodes.passed_over("third", now + 3 * MOST_S)
    assert not nodes


def test_nothing_is_bound_again_in_a_namespace_that_is_being_deleted(world: SessionWorld) -> None:
    world.nodes(1, cpu=8)
    world.gang("goes", pods=2, cpu=1, phase="Inqueue")
    text = "unable to create new content in namespace default because it is being terminated"
    world.session()
    world.reply(ok=False, status=403, reason=text)

    for _ in range(5):
        world.now += MOST_S
        world.session()

    assert world.bound("goes") == 2
    assert world.why("goes") == "namespace default is being deleted, and the pods with it"
    assert not world.cache.binder.refusing
