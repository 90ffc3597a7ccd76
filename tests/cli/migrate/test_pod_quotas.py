"""Kueue counts only the pods of ClusterQueues that have a quota of `pods`."""

import pytest

from tests.cli.migrate.flavored_cluster import cluster
from tests.cli.migrate.migrating import migrated
from tests.support.mixed_gpus import TREE, Mixed

QUEUE = """---
{apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: %s}, spec: {cohortName: %s,
 resourceGroups: [{flavors: [{name: any, resources: [{name: nvidia.com/gpu, nominalQuota: 8}, %s]}]}]}}
"""
LAB = "{apiVersion: kueue.x-k8s.io/v1beta2, kind: Cohort, metadata: {name: lab}, spec: {parentName: top}}\n"
PODS = "{name: pods, nominalQuota: 2}"


@pytest.mark.parametrize("cohort", ["lab", "top"])
def test_a_quota_of_pods_binds_only_the_queue_that_has_it(cohort):
    text = LAB + QUEUE % ("a", "lab", PODS) + QUEUE % ("b", cohort, "")
    world = cluster(text)

    world.submit("b", pods=5, min_member=1, gpus=1)
    world.submit("a", pods=5, min_member=1, gpus=1)

    assert (world.placed("a"), world.placed("b")) == (2, 5)
    assert "its limit of 2 pods" in migrated("-f", "-", given=text)["said"]


def test_queues_that_all_have_a_quota_of_pods_share_the_sum():
    world = cluster(QUEUE % ("a", "lab", PODS) + QUEUE % ("b", "lab", PODS))

    world.submit("b", gpus=1)
    world.submit("a", pods=5, min_member=1, gpus=1)

    assert (world.placed("a"), world.placed("b")) == (3, 1)


def test_a_maximum_of_yunikorn_binds_also_the_queues_without_guaranteed_pods():
    children = "[{name: a, resources: {guaranteed: {pods: 4}}}, {name: b}]"
    world = cluster(
        "partitions: [{name: x, queues: [{name: p, resources: {max: {pods: 4}}, queues: " + children + "}]}]"
    )

    world.submit("b", pods=5, min_member=1, gpus=1)

    assert world.placed("b") == 4


@pytest.mark.parametrize(("of_parent", "of_sibling"), [({}, {}), ({"pods": 4}, {}), ({"pods": 2}, {"pods": 2})])
def test_the_limit_of_a_parent_that_is_no_cohort_binds_all_its_queues(of_parent, of_sibling):
    world = Mixed(TREE, h100=1).teams("p", capability={"pods": 4}, deserved=of_parent)
    world.teams("a", parent="p", deserved=of_sibling).teams("b", parent="p")

    world.submit("b", pods=5, min_member=1, gpus=1)

    assert world.placed("b") == 4
