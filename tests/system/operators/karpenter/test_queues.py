"""Only a capability stops a purchase, and a gang reclaims only if no nodes come."""

import itertools

import pytest

from tests.system.operators import manifests as m
from tests.system.operators.karpenter import manifests as k

pytestmark = pytest.mark.operators


ONLY_WITH_SHARING = pytest.mark.parametrize("has_sharing", [True], ids=["sharing"])


def run_vision(cloud):
    """Create two teams, of which one runs a gang on four nodes; return its ranks."""
    cloud.apply(m.queue("vision"), m.queue("speech"))
    return cloud.run(k.job("vision", 4, queue="vision"))


def test_a_second_team_buys_nodes_and_evicts_nobody_while_they_boot(start):
    cloud = start(k.pool(8))
    ranks = run_vision(cloud)
    cloud.machines.boot_s = itertools.repeat(15)

    cloud.run(k.job("speech", 2, queue="speech"))

    assert cloud.ranks("vision") == ranks
    cloud.expect_settled(bought=6)


@ONLY_WITH_SHARING
def test_a_second_team_reclaims_when_the_pool_is_at_its_maximum(start):
    cloud = start(k.pool(4))
    run_vision(cloud)

    cloud.run(k.job("speech", 2, queue="speech"))

    cloud.expect_settled(bought=4)


@ONLY_WITH_SHARING
@pytest.mark.parametrize(
    ("ready", "cpu"), [(0, "100m"), (1, "30")], ids=["the owner is refused", "the gang is refused"]
)
def test_an_owner_evicts_nobody_while_the_last_nodes_boot_for_a_borrower(start, ready, cpu):
    cloud = start(k.pool(6))
    ranks = run_vision(cloud)
    cloud.machines.boot_s = itertools.chain([1] * ready, itertools.repeat(40))
    cloud.apply(k.job("newer", 2, queue="vision"))
    cloud.wait(lambda: f"those that are ready take {ready} of" in cloud.explain("newer"))
    waiting = {pod["metadata"]["uid"] for pod in cloud.pods("newer")}
    owner = k.job("speech", 1, queue="speech")
    owner["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"] = {"cpu": cpu}

    cloud.run(owner)
    cloud.finish("speech")

    cloud.expect_running("newer", 2)
    assert (cloud.ranks("vision"), cloud.ranks("newer")) == (ranks, waiting)


def test_a_refused_gang_keeps_its_partial_order_if_another_team_frees_the_pool(start):
    cloud = start(k.pool(6))
    run_vision(cloud)
    cloud.machines.boot_s = itertools.repeat(70)
    cloud.apply(k.job("speech", 6, queue="speech"))
    cloud.wait(lambda: "they may be too few" in cloud.explain("speech"))

    cloud.finish("vision")

    cloud.wait(lambda: cloud.running("speech") == 6, within_s=120)
    cloud.expect_settled(bought=6)


@ONLY_WITH_SHARING
def test_reclaim_of_fixed_gpu_nodes_does_not_wait_for_a_cpu_pool(start):
    cloud = start(k.pool(8, "cpu", size="cpu"))
    cloud.add_nodes(*(k.fixed_node(f"n{n}") for n in range(4)))
    run_vision(cloud)

    cloud.run(k.job("speech", 2, queue="speech"))

    cloud.expect_settled(bought=0)


def test_the_guarantee_of_an_idle_queue_does_not_keep_a_gang_from_its_new_nodes(start):
    cloud = start(k.pool(8))
    cloud.apply(m.queue("prod", guarantee={"resource": {k.GPU: "8"}}, deserved={k.GPU: "8"}))

    cloud.run(k.job("train", 2))

    cloud.expect_settled(bought=2)


@pytest.mark.parametrize("selector", [{}, {k.ZONE: "b"}], ids=["any zone", "that zone"])
def test_a_reservation_in_one_zone_does_not_stop_a_purchase_in_another(start, selector):
    cloud = start(k.pool(2, "a", zones="a"), k.pool(8, "b", zones="b"), reserve_after="3s")
    long = cloud.run(k.job("long", 1, nodeSelector={k.ZONE: "a"}))
    cloud.apply(k.job("train", 2, nodeSelector={k.ZONE: "a"}))
    cloud.stays(lambda: not cloud.bound("train"), for_s=15)
    cloud.wait(lambda: "reserved for it" in cloud.report(), within_s=30)  # up to 10 s after its node is ready

    cloud.run(k.job("small", 1, gpus=2, nodeSelector=selector))

    assert cloud.ranks("long") == long
    cloud.finish("long")
    cloud.expect_running("train", 2)
    cloud.wait(lambda: len(cloud.paid_nodes()) == 3 and not cloud.request_pods())


def test_a_capability_stops_a_purchase(start):
    cloud = start(k.pool(8))
    cloud.apply(m.queue("limited", capability={k.GPU: "16"}))
    cloud.run(k.job("first", 2, queue="limited"))

    cloud.apply(k.job("second", 2, queue="limited"))

    cloud.expect_waiting("second")
    cloud.expect_settled(bought=2)


def test_a_gang_at_its_capability_is_told_of_the_pools_limit(start):
    cloud = start(k.pool(2), k.pool(4, "cpu", size="cpu"))
    cloud.apply(m.queue("limited", capability={k.GPU: "24"}))
    cloud.run(k.job("first", 1, queue="limited"))
    cloud.apply(k.job("second", 3, queue="limited"))

    cloud.wait(lambda: "NodePool gpu allow at most 2 of its 3 pods" in cloud.explain("second"))

    cloud.change_pool(k.pool(3))
    cloud.wait(lambda: "NodePool gpu allow" not in cloud.explain("second"))


def test_a_refused_gang_starts_if_its_limit_is_raised_while_the_capability_is_in_use(start):
    h100, a100 = ({k.GPU_TYPE: name} for name in ("h100", "a100"))
    cloud = start(k.pool(0, "h100", labels=h100), k.pool(4, "a100", labels=a100))
    cloud.apply(m.queue("limited", capability={k.GPU: "16"}), k.job("train", 2, queue="limited", nodeSelector=h100))
    cloud.wait(lambda: "did not grow" in cloud.explain("train"))
    cloud.run(k.job("first", 2, queue="limited", nodeSelector=a100))
    cloud.change_pool(k.pool(2, "h100", labels=h100))
    cloud.wait(lambda: "did not grow" not in cloud.explain("train"))

    cloud.finish("first")

    cloud.wait(lambda: cloud.running("train") == 2)


def test_a_capability_also_counts_the_nodes_that_boot(start):
    cloud = start(k.pool(8))
    cloud.machines.boot_s = itertools.repeat(30)
    cloud.apply(m.queue("limited", capability={k.GPU: "16"}), k.job("first", 2, queue="limited"))
    cloud.wait(lambda: cloud.bought == 2)

    cloud.apply(k.job("another", 2, queue="limited"))

    cloud.expect_running("first", 2)
    cloud.expect_settled(bought=2)


def test_a_gang_keeps_its_capability_until_its_lost_node_is_replaced(start):
    cloud = start(*(k.pool(8, each, labels={k.GPU_TYPE: each}) for each in ("h100", "a100")))
    cloud.apply(m.queue("limited", capability={k.GPU: "16"}))
    cloud.run(k.job("train", 2, queue="limited", nodeSelector={k.GPU_TYPE: "h100"}))
    cloud.apply(k.job("sweep", 4, is_gang=False, queue="limited", nodeSelector={k.GPU_TYPE: "a100"}))
    cloud.expect_waiting("sweep")

    cloud.lose(cloud.nodes("train")[0])

    cloud.expect_running("train", 2)
    cloud.expect_settled(bought=3)
