"""Reasons and commands follow the nodes as they come and go."""

import itertools
import re

import pytest

from tests.system.operators.karpenter import manifests as k

pytestmark = pytest.mark.operators


def test_a_zone_gang_becomes_unschedulable_when_its_scattered_nodes_go(start):
    cloud = start()
    cloud.add_nodes(k.fixed_node("n0", zone="a"), k.fixed_node("n1", zone="b"))
    cloud.apply(k.job("train", 2, within=k.ZONE))
    cloud.wait(lambda: cloud.reasons("train") == {"Topology"})
    cloud.expect_waiting("train")

    cloud.lose("n0")
    cloud.lose("n1")

    cloud.wait(lambda: cloud.reasons("train") == {"Unschedulable"}, within_s=20)


def test_when_and_explain_say_that_nodes_are_on_their_way(start):
    cloud = start(k.pool(8))
    cloud.machines.boot_s = itertools.repeat(3600)
    cloud.apply(k.job("train", 4))
    cloud.wait(lambda: cloud.bought == 4)
    cloud.expect_waiting("train")

    when = " ".join(cloud.command(f"when job/train -n {cloud.namespace}").output.split())

    for answer in (when, cloud.explain("train")):
        assert "it waits for nodes, which the autoscaler is adding" in answer
        assert not re.search("will not start|tolerat", answer)


def test_queue_create_and_submit_need_no_force_on_an_empty_pool(start):
    cloud = start(k.pool(8, labels={k.GPU_TYPE: "NVIDIA-A100"}))

    created = cloud.command(f"queue create lab --capability {k.GPU}=64")
    submitted = cloud.command(
        f"submit -n {cloud.namespace} -q lab --name train --image none --pods 4 --gpus 8 --gpu-type a100 -- true"
    )

    assert (created.exit_code, submitted.exit_code) == (0, 0)
    cloud.expect_running("train", 4)
    cloud.expect_settled(bought=4)
