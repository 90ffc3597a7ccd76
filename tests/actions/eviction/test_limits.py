"""A queue at its limit: who has to make way does so wherever it runs, and no more than the limit asks for."""

import random
from itertools import islice

import pytest

from tests.actions.laws import Laws
from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CAPACITY, SHIPPED, TOPOLOGY_AWARE, TREE
from vcsched.actions.eviction.victims.candidates import PreemptionContext
from vcsched.actions.eviction.victims.limits import AT_ONCE, LimitVictims
from vcsched.columns.journal import EVICT

CONFS = {"capacity": CAPACITY, "proportion": SHIPPED, "topology-aware": TOPOLOGY_AWARE}


def limited(conf: str, *, nodes: int = 4, cpu: int = 4) -> LiveWorld:
    """The queue `small` may hold 4 cpu, others deserve the rest."""
    world = LiveWorld(conf)
    for name, value in (("low", 10), ("middle", 50), ("high", 100)):
        world.priority_class(name, value)
    world.nodes(nodes, cpu=cpu)
    world.queue("small", capability={"cpu": 4}, deserved={"cpu": 4})
    world.queue("other", deserved={"cpu": 12})
    return world


@pytest.mark.limit
@pytest.mark.parametrize("conf", CONFS.values(), ids=CONFS)
def test_victims_may_run_on_several_nodes_beside_idle_room(conf: str) -> None:
    world = limited(conf)
    for node in range(4):
        world.running(f"low-{node}", on=f"n-{node}", cpu=1, queue="small", priority_class="low")
    world.gang("urgent", cpu=3, queue="small", priority_class="high", min_resources=None)

    world.play_until_quiet()

    assert len(world.victims()) == 3
    assert world.placed("urgent") == 1


@pytest.mark.limit
@pytest.mark.parametrize("conf", CONFS.values(), ids=CONFS)
def test_the_room_may_be_where_no_victim_runs(conf: str) -> None:
    world = limited(conf, nodes=2)
    world.running("low", on="n-0", pods=4, cpu=1, queue="small", priority_class="low")
    world.gang("urgent", pods=2, cpu=1, queue="small", priority_class="high", min_resources=None)

    world.play_until_quiet()

    assert len(world.victims()) == 2
    assert world.placed("urgent") == 2


@pytest.mark.limit
@pytest.mark.parametrize("conf", CONFS.values(), ids=CONFS)
def test_what_a_limit_leaves_to_two_gangs_is_counted_together(conf: str) -> None:
    world = limited(conf)
    world.running("low", on="n-0", pods=2, cpu=2, queue="small", priority_class="low")
    for name in ("first", "second"):  # for each of them one pod of `low` has to go
        world.gang(name, pods=2, cpu=1, queue="small", priority_class="high", min_resources=None)

    Laws(world).play()

    assert sorted(world.victims()) == ["low-0", "low-1"]
    assert world.placed("first") == world.placed("second") == 2


@pytest.mark.limit
def test_in_a_full_cluster_those_go_who_leave_room_and_nobody_besides() -> None:
    world = limited(CAPACITY, nodes=2)
    world.running("full", on="n-0", pods=3, cpu=1, queue="other", priority_class="high")
    world.running("full-too", on="n-1", pods=1, cpu=1, queue="other", priority_class="high")
    world.running("lowest", on="n-0", cpu=1, queue="small", priority_class="low")
    world.running("there", on="n-1", pods=3, cpu=1, queue="small", priority_class="middle")
    world.gang("urgent", cpu=2, queue="small", priority_class="high", min_resources=None)

    world.play(2)

    assert sorted(name.partition("-")[0] for name in world.victims()) == ["there", "there"]


@pytest.mark.limit
def test_a_victim_that_frees_both_node_and_limit_is_the_only_one() -> None:
    world = limited(CAPACITY, nodes=3, cpu=2)
    world.running("theirs", on=["n-0", "n-1"], cpu=1, queue="other", priority_class="high")
    world.running("lowest", on=["n-0", "n-1"], min_member=1, cpu=1, queue="small", priority_class="low")
    world.running("large", on="n-2", cpu=2, queue="small", priority_class="middle")
    world.gang("urgent", cpu=2, queue="small", priority_class="high", min_resources=None)

    assert asked_to_go(world, "preempt") == {"lowest", "large"}
    assert world.cache.evictor.sent == 1
    assert [gone.pod for gone in world.cache.evictor.ledger.latest] == ["default/large-0"]


@pytest.mark.limit
def test_a_gang_that_loses_a_pod_for_the_node_and_the_rest_for_the_limit_goes_whole() -> None:
    world = limited(CAPACITY, nodes=3, cpu=3)
    world.running("theirs", on=["n-1", "n-1", "n-2", "n-2"], cpu=1, queue="other", priority_class="high")
    world.running("mine", on="n-0", cpu=1, queue="small", priority_class="low")
    world.running("gang", on=["n-0", "n-1", "n-2"], min_member=2, cpu=1, queue="small", priority_class="low")
    world.gang("urgent", cpu=3, queue="small", priority_class="high", min_resources=None)

    Laws(world).play()

    assert sorted(world.victims()) == ["gang-0", "gang-1", "gang-2", "mine-0"]


@pytest.mark.limit
def test_a_limit_that_queues_share_is_made_way_for_by_the_one_that_holds_too_much() -> None:
    world = limited(TREE)
    world.queue("root")
    world.queue("team", parent="root", capability={"cpu": 4}, deserved={"cpu": 4})
    world.queue("rich", parent="team", deserved={"cpu": 1})
    world.queue("poor", parent="team", deserved={"cpu": 3})
    for node in range(4):
        world.running(f"r-{node}", on=f"n-{node}", cpu=1, queue="rich")
    world.gang("p", cpu=3, queue="poor", min_resources=None)

    world.play_until_quiet()

    assert len(world.victims()) == 3
    assert world.placed("p") == 1


GPU = "nvidia.com/gpu"


def asked_to_go(world: LiveWorld, action: str) -> set[str]:
    """Who was evicted by this action of a session, be it on trial."""
    ssn = world.open()
    for each in world.scheduler.actions:
        if each.name in ("enqueue", action):
            each.execute(ssn)
    asked = {op.task.name.partition("-")[0] for op in ssn.journal if op.kind == EVICT}
    ssn.close()
    return asked


@pytest.mark.limit
@pytest.mark.parametrize("conf", [CAPACITY, SHIPPED], ids=["capacity", "proportion"])
def test_preempt_asks_nobody_who_holds_nothing_of_what_the_limit_lacks(conf: str) -> None:
    world = LiveWorld(conf)
    for name, value in (("low", 10), ("middle", 50), ("high", 100)):
        world.priority_class(name, value)
    world.node("n", cpu=16, resources={GPU: 2})
    world.queue("small", capability={GPU: 1})
    world.running("busy", on="n", cpu=1, requests={GPU: 1}, queue="small", priority_class="middle")
    world.running("plain", on="n", pods=4, cpu=1, queue="small", priority_class="low")
    world.gang("urgent", cpu=1, requests={GPU: 1}, queue="small", priority_class="high", min_resources=None)

    assert asked_to_go(world, "preempt") == {"busy"}


@pytest.mark.limit
def test_who_holds_nothing_of_what_a_limit_lacks_is_in_nobodys_way() -> None:
    world = LiveWorld(TREE)
    world.node("n", cpu=16, resources={GPU: 2})
    world.queue("root")
    world.queue("team", parent="root", capability={GPU: 1})
    world.queue("rich", parent="team", deserved={"cpu": 1})
    world.queue("poor", parent="team", deserved={"cpu": 1, GPU: 1})
    world.running("busy", on="n", cpu=1, requests={GPU: 1}, queue="rich")
    world.running("plain", on="n", pods=4, cpu=1, queue="rich")
    world.gang("starves", cpu=1, requests={GPU: 1}, queue="poor", min_resources=None)

    world.play_until_quiet()

    assert world.victims() == ["busy-0"]
    assert world.placed("starves") == 1


@pytest.mark.slow
@pytest.mark.inside
def test_of_a_queue_at_its_limit_only_the_first_pods_are_looked_at(monkeypatch: pytest.MonkeyPatch) -> None:
    may_look_at, asked = PreemptionContext.may_look_at, []
    monkeypatch.setattr(
        PreemptionContext, "may_look_at", lambda ctx, task: asked.append(task) or may_look_at(ctx, task)
    )
    world = LiveWorld(SHIPPED)
    world.priority_class("high", 1)
    world.nodes(1, cpu=5 * AT_ONCE, pods=1000)
    world.running("low", pods=5 * AT_ONCE, min_member=1, cpu=1, on="n-0")
    for number in range(4):
        world.gang(f"high{number}", cpu=1, priority_class="high", min_resources=None)
    world.play()

    assert len(world.rounds[0].evictions) == 4
    assert len(asked) == 4 * AT_ONCE


@pytest.mark.limit
@pytest.mark.parametrize("seed", range(5))
def test_pods_under_a_limit_come_as_if_all_were_sorted_however_far_others_have_looked(seed: int) -> None:
    world, rng = limited(CAPACITY), random.Random(seed)
    for number in range(8):
        world.running(f"g{number}", on="n-0", pods=5, queue="small", priority_class=rng.choice(["low", "high"]))
    world.sync()
    tasks = list(world.cache.cluster_state.tasks.values())
    for task in tasks:
        task.created = float(rng.randrange(3))
    counted, expected = (
        LimitVictims(world.cache.cluster_state.jobs.values, None),
        sorted(tasks, key=lambda task: (task.job.priority, -task.created, task.uid)),
    )

    for count in (3, 20, 1, 50):
        assert list(islice(counted, count)) == expected[:count]
