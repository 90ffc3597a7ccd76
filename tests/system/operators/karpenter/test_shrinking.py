"""The autoscaler breaks no running gang, and a gang that loses a node gets another."""

import pytest

from tests.system.operators.karpenter import manifests as k
from tests.system.operators.karpenter.cloud import REMOVAL_S

pytestmark = pytest.mark.operators


SPOT_NOTICE = "aws-node-termination-handler/spot-itn"


def test_consolidation_evicts_no_rank(start):
    cloud = start(k.pool(8))
    cloud.run(filler := k.job("filler", 2, gpus=6, is_gang=False))
    ranks = cloud.run(k.job("train", 2, gpus=2))
    assert len(set(cloud.nodes("train"))) == 2

    cloud.delete(filler)

    cloud.stays(lambda: cloud.ranks("train") == ranks, REMOVAL_S)
    cloud.expect_settled(bought=2)


def test_a_zone_gang_gets_a_lost_node_replaced(start):
    cloud = start(k.pool(8))
    ranks = cloud.run(k.job("train", 3, within=k.ZONE))

    cloud.lose(cloud.nodes("train")[0])

    cloud.expect_running("train", 3)
    cloud.expect_settled(bought=4)
    assert len(cloud.ranks("train") & ranks) == 2


@pytest.mark.parametrize("mark", ["drain", "spot"])
def test_a_node_marked_for_removal_is_replaced_while_its_rank_still_runs(start, mark):
    cloud = start(k.pool(8))
    ranks = cloud.run(k.job("train", 2))
    node = cloud.nodes("train")[0]

    if mark == "drain":
        cloud.drain(node)
    else:
        cloud.taint(node, SPOT_NOTICE)

    cloud.wait(lambda: cloud.bought > 2)
    cloud.stays(lambda: cloud.ranks("train") == ranks)
    cloud.lose(node)
    cloud.expect_running("train", 2)
    cloud.expect_settled(bought=3)
    assert len(cloud.ranks("train") & ranks) == 1


def test_a_node_marked_for_removal_takes_no_gang_even_if_that_tolerates_every_taint(start):
    cloud = start(k.pool(8))
    cloud.run(k.job("first", 2, gpus=2))
    node = cloud.nodes("first")[0]
    cloud.taint(node, SPOT_NOTICE)

    cloud.apply(k.job("train", 2, gpus=2, tolerations=[{"operator": "Exists"}]))

    cloud.wait(lambda: cloud.is_refused("train") or cloud.bound("train"))
    cloud.stays(lambda: node not in cloud.nodes("train"))
