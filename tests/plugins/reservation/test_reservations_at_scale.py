"""reservation in a large, busy cluster: plans read few pods, and are not made again and again."""

import pytest

from tests.plugins.reservation.many import CONF
from tests.support.harness import SessionWorld
from tests.support.plugins.reserving import START
from vcsched.plugins.reservation.plan import ENOUGH_PODS
from vcsched.plugins.reservation.selection import LOOK_S


def full_pools(*pools):
    """Return a world with two full nodes in each pool, and by pool the jobs that fill them."""
    world, running = SessionWorld(CONF, now=START + 60), {}
    for pool in pools:
        world.queue(pool)
        for number in range(2):
            world.node(name := f"{pool}-{number}", cpu=4, labels={"pool": pool})
            running.setdefault(pool, []).append(world.running(f"on-{name}", on=name, cpu=4))
    return world, running


def submit(world, name, pool, queue, **more):
    world.gang(name, cpu=4, queue=queue, node_selector={"pool": pool}, phase="Inqueue", **more)


def finish(world, *jobs):
    for job in jobs:
        for pod in job.pods:
            pod["status"]["phase"] = "Succeeded"
        world.upsert(job.pods)


def after(world, seconds):
    world.now += seconds
    world.session()


def test_a_more_important_single_pod_elsewhere_leaves_a_gang_its_reservation():
    world, running = full_pools("a", "b")
    submit(world, "gang", "a", "a", pods=2)
    after(world, 120)
    world.priority_class("high", 10)
    submit(world, "single", "b", "a", priority_class="high")
    after(world, 120)
    assert world.job("single").reserved is not None

    submit(world, "small", "a", "b")
    for job in running["a"]:
        finish(world, job)
        after(world, 1)

    assert (world.bound("gang"), world.bound("small")) == (2, 0)


def test_while_gangs_keep_starting_the_next_ones_reserve_at_intervals():
    world, running = full_pools("a", "b", "c")
    for pool in "abc":
        world.gang(f"gang-{pool}", cpu=4, queue="a", pods=2, phase="Inqueue")  # they compete for the same nodes
    after(world, 120)
    finish(world, *running["a"])
    after(world, LOOK_S)
    assert world.job("gang-b").reserved is not None

    finish(world, *running["b"])
    after(world, 1)
    assert (world.bound("gang-b"), world.job("gang-c").reserved) == (2, None)
    after(world, LOOK_S)

    assert len(world.job("gang-c").reserved.nodes) == 2
    finish(world, *running["c"])
    after(world, 1)
    assert world.bound("gang-c") == 2


@pytest.mark.slow
@pytest.mark.parametrize("only_the_last", [False, True])
def test_a_plan_among_crowded_nodes_reads_further_ones_only_if_it_must(only_the_last):
    world, pods = SessionWorld(CONF, now=START + 60), ENOUGH_PODS // 2 + 1
    daemons = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "d", "uid": "d"}}
    world.nodes(3, cpu=pods, pods=2 * pods)
    for number in range(3):
        estimate = {"volcano.sh/running-estimate": f"{3 - number}h"}
        world.running(f"runs-{number}", on=f"n-{number}", pods=pods, cpu=1, annotations=estimate)
        port = 80 if only_the_last and number < 2 else 81
        world.pod(f"daemon-{number}", node=f"n-{number}", owner=daemons, ports=[port])
    world.gang("waits", cpu=1, ports=[80], phase="Inqueue")

    after(world, 120)

    assert world.job("waits").reserved.nodes == (("n-2",) if only_the_last else ("n-1",))
