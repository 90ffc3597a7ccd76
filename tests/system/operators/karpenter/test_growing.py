"""A job that the pool could hold starts, on as many new nodes as it needs."""

import itertools

import pytest

from tests.system.operators.karpenter import manifests as k
from tests.system.operators.karpenter.cloud import REMOVAL_S

pytestmark = pytest.mark.operators


def test_an_indexed_job_starts_from_zero_and_its_nodes_go_when_it_ends(start):
    cloud = start(k.pool(8))

    cloud.run(k.job("train", 4))

    cloud.expect_settled(bought=4)
    cloud.finish("train")
    cloud.wait(lambda: not cloud.paid_nodes())


def test_a_vcjob_starts_from_zero(start):
    cloud = start(k.pool(16))

    cloud.apply(k.vcjob("train", 2))

    cloud.expect_running("train", 2)
    cloud.expect_settled(bought=2)


def test_a_vcjob_that_needs_the_whole_pool_starts_although_the_pool_shrinks(start):
    cloud = start(k.pool(4))
    long = cloud.run(k.job("long", 2, is_gang=False))
    cloud.run(k.job("short", 2, is_gang=False))
    cloud.apply(k.vcjob("train", 4))

    cloud.finish("short")
    cloud.stays(lambda: cloud.ranks("long") == long, REMOVAL_S)
    cloud.finish("long")

    cloud.expect_running("train", 4)
    cloud.expect_settled(bought=6 if cloud.bought > 4 else 4)  # the nodes of `short` may be kept or bought again


def test_a_zone_gang_buys_its_nodes_in_one_zone(start):
    cloud = start(k.pool(12, zones="abc"))

    cloud.run(k.job("train", 4, within=k.ZONE))

    assert len(cloud.domains("train", k.ZONE)) == 1
    cloud.expect_settled(bought=4)


def test_a_zone_gang_buys_in_the_zone_whose_pool_can_hold_it(start):
    cloud = start(k.pool(2, "a", zones="a"), k.pool(4, "b", zones="b"))

    cloud.run(k.job("train", 4, within=k.ZONE))

    assert cloud.domains("train", k.ZONE) == {"b"}
    cloud.wait(lambda: not cloud.empty_nodes() and not cloud.request_pods())


def test_a_zone_gang_buys_one_node_when_the_free_gpus_are_in_two_zones(start):
    cloud = start(*(k.pool(4, zone, zones=zone) for zone in "ab"))
    for zone in "ab":
        cloud.run(k.job(f"half-{zone}", 1, gpus=4, nodeSelector={k.ZONE: zone}))

    cloud.run(k.job("train", 2, gpus=4, within=k.ZONE))

    assert len(cloud.domains("train", k.ZONE)) == 1
    cloud.expect_settled(bought=3)


def test_a_gang_keeps_its_first_nodes_from_small_jobs_until_the_last_is_ready(start):
    cloud = start(k.pool(4))
    cloud.machines.boot_s = itertools.count(2, 7)
    cloud.apply(k.job("train", 4))

    for ready in range(1, 5):
        cloud.wait(lambda ready=ready: len(cloud.machines.booted & cloud.paid_nodes()) >= ready)
        cloud.apply(k.job(f"small-{ready}", 1, gpus=2))

    cloud.wait(lambda: cloud.bound("train") == 4, within_s=10)
    cloud.expect_settled(bought=4)


@pytest.mark.parametrize("larger", ["A100", "H100"])
def test_a_gang_without_a_type_gets_the_one_whose_pool_can_hold_it(start, larger):
    pools = [k.pool(4 if name == larger else 2, name.lower(), labels={k.GPU_TYPE: name}) for name in ("A100", "H100")]
    cloud = start(*pools)

    cloud.run(k.job("train", 4))

    assert cloud.domains("train", k.GPU_TYPE) == {larger}


def test_a_gang_without_a_type_starts_on_a_mixture_if_no_pool_can_hold_it(start):
    cloud = start(*[k.pool(2, name.lower(), labels={k.GPU_TYPE: name}) for name in ("A100", "H100")])

    cloud.run(k.job("train", 4))

    assert cloud.domains("train", k.GPU_TYPE) == {"A100", "H100"}


def test_a_gang_buys_its_gpu_type_while_the_other_type_is_at_its_maximum(start):
    a100, h100 = {k.GPU_TYPE: "A100"}, {k.GPU_TYPE: "H100"}
    cloud = start(k.pool(2, "a100", labels=a100), k.pool(4, "h100", labels=h100))
    first = cloud.run(k.job("first", 2, nodeSelector=a100))
    cloud.apply(k.job("second", 2, nodeSelector=a100))
    cloud.expect_waiting("second")

    cloud.run(k.job("train", 3, nodeSelector=h100))

    assert cloud.domains("train", k.GPU_TYPE) == {"H100"}
    cloud.expect_settled(bought=5)
    assert cloud.ranks("first") == first
