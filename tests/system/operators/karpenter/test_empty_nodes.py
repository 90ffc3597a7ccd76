"""No bought node stays empty for long, also if the pool cannot give a gang what it needs."""

import itertools

import pytest

from tests.system.operators import manifests as m
from tests.system.operators.karpenter import manifests as k
from tests.system.operators.karpenter.cloud import PATIENCE_S, REMOVAL_S

pytestmark = pytest.mark.operators


RACK = "example.com/rack"


def test_a_gang_above_the_maximum_of_the_pool_keeps_no_nodes(start):
    cloud = start(k.pool(4))

    cloud.apply(k.job("big", 6))

    cloud.expect_waiting("big")
    cloud.wait(lambda: not cloud.paid_nodes() and not cloud.request_pods())
    cloud.stays(lambda: not cloud.paid_nodes(), for_s=15)
    assert cloud.bought <= 4
    assert "the node pool did not grow" in cloud.explain("big")


def test_a_gang_releases_a_limit_that_was_raised_too_little_and_starts_at_the_next(start):
    """Karpenter repeats no refusal within five minutes."""
    cloud = start(k.pool(4))
    cloud.apply(k.job("big", 6))
    cloud.wait(lambda: cloud.bought == 4 and not cloud.paid_nodes())

    cloud.change_pool(k.pool(5))
    cloud.wait(lambda: len(cloud.paid_nodes()) == 5)
    cloud.wait(lambda: not cloud.paid_nodes(), 300 + PATIENCE_S)
    cloud.change_pool(k.pool(6))

    cloud.wait(lambda: cloud.running("big") == 6)


def test_only_one_gang_is_paid_for_if_the_pool_cannot_hold_two(start):
    cloud = start(k.pool(6))
    cloud.apply(m.queue("vision"), m.queue("speech"))

    cloud.apply(k.job("vision", 4, queue="vision"), k.job("speech", 4, queue="speech"))

    cloud.wait(lambda: 4 in (cloud.running("vision"), cloud.running("speech")))
    ranks = cloud.ranks("")
    cloud.wait(lambda: not cloud.empty_nodes() and not cloud.request_pods())
    cloud.stays(lambda: len(cloud.paid_nodes()) == 4 and cloud.ranks("") == ranks, for_s=15)
    assert cloud.bought <= 6


def test_an_empty_node_that_is_due_for_maintenance_goes_and_another_is_bought(start):
    cloud = start(k.pool(8))
    cloud.run(k.job("first", 1))
    cloud.announce_maintenance(cloud.nodes("first")[0])
    cloud.finish("first")

    cloud.apply(k.job("one", 1))

    cloud.wait(lambda: cloud.running("one") == 1, REMOVAL_S + 2 * PATIENCE_S)
    cloud.expect_settled(bought=2)


def test_a_rack_gang_releases_nodes_that_come_in_different_racks(start):
    cloud = start(k.pool(12), flags=["--node-wait=30s"])
    cloud.machines.labels = itertools.cycle([{RACK: "r0"}, {RACK: "r1"}])
    cloud.run(k.job("first", 1))

    cloud.apply(k.job("train", 4, within=RACK))

    cloud.wait(cloud.empty_nodes)
    cloud.wait(lambda: not cloud.empty_nodes() and not cloud.request_pods(), PATIENCE_S + REMOVAL_S)
    cloud.stays(lambda: not cloud.empty_nodes(), for_s=15)
    assert cloud.bought <= 5
    assert "the node pool did not grow" in cloud.explain("train")
