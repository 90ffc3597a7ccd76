"""The reprieve of victims."""

import pytest

from tests.actions.eviction.budgeted import PREEMPT
from tests.support.harness import SessionWorld
from tests.support.mixed_gpus import CONF, GUIDE, Mixed
from vcsched.actions.eviction.search.reprieve import reprieve_victims
from vcsched.kube.keys import HOSTNAME

PODS = 64


@pytest.mark.slow
def test_only_the_needed_victim_is_evicted_without_checking_the_gang_for_each_of_the_others():
    world = SessionWorld(PREEMPT)
    world.nodes(PODS, cpu=2)
    for number in range(PODS):
        world.running(f"small{number}", on=f"n-{number}", cpu=1, ports=[80] if number == 40 else [])
    world.gang("large", pods=PODS, cpu=1, ports=[80], phase="Inqueue")
    ssn = world.open()
    statement, log = ssn.statement(), ssn.cluster_state.room_log
    for number in range(PODS):
        statement.evict(world.task(f"small{number}-0"), "preempt")
        statement.pipeline(world.task(f"large-{number}"), ssn.nodes[f"n-{number}"], after_eviction=True)
    before = log.position

    assert reprieve_victims(ssn, statement, "preempt")

    assert [op.task.name for op in statement.ops if op.task.job.name != "large"] == ["small40-0"]
    assert log.position - before < PODS * PODS  # one by one takes twice as many


@pytest.mark.parametrize("conf", [CONF, GUIDE], ids=["unreserved", "reserved"])
def test_a_small_pod_gives_its_node_to_a_large_one_so_that_one_victim_does_for_both(conf):
    world = Mixed(conf=conf, evicts="")
    world.node("wide", cpu=10)
    world.gang("ends", cpu=3, spec={"activeDeadlineSeconds": 3600})
    world.play_until_quiet()
    for name, cpus in ("x", 7), ("y", 5):
        world.node(name, cpu=cpus)
        world.gang(name, cpu=cpus, node_selector={HOSTNAME: name}, spec={"activeDeadlineSeconds": 86400})
    world.play_until_quiet()
    world.gang("large", pods=2, cpu=5, min_resources=None)
    world.play_until_quiet()
    world.now += 700
    world.play_until_quiet()
    assert bool(world.task("large-0").job.reserved) == (conf == GUIDE)
    world.gang("small", pods=2, cpu=2, phase="Inqueue")
    ssn = world.open()
    statement = ssn.statement()
    for name in "xy":
        statement.evict(world.task(f"{name}-0"), "preempt")
    for pod, node in ("small-0", "x"), ("small-1", "x"), ("large-0", "wide"), ("large-1", "y"):
        statement.pipeline(world.task(pod), ssn.nodes[node], after_eviction=True)

    assert reprieve_victims(ssn, statement, "preempt")

    assert sorted(op.task.name for op in statement.ops) == ["large-0", "large-1", "small-0", "small-1", "x-0"]
