"""Kueue's flavors become GPU types, and each queue then gets of each type what Kueue gave it."""

import pytest
import yaml

from tests.cli.migrate.flavored_cluster import TEXT, cluster
from tests.cli.migrate.migrating import migrated
from tests.support.e2e.operator_kinds import install
from tests.support.mixed_gpus import GPU, H100
from vcsched.controllers.admission.queues import Tree
from vcsched.controllers.settings import QueueRules
from vcsched.simulator.cluster import ApiServer


@pytest.mark.parametrize(
    ("queue", "nodes"), [("a", {"h100": 3, "t4": 1}), ("b", {"h100": 4, "t4": 3}), ("c", {"t4": 3})]
)
def test_a_queue_borrows_of_its_own_flavors_within_the_limits_of_each(queue, nodes):
    world = cluster()

    world.submit(queue, jobs=10)

    assert world.pods_by_type(queue) == nodes


@pytest.mark.slow
@pytest.mark.parametrize("spare", [0, 1])
def test_a_queue_reclaims_its_quota_of_one_flavor_while_it_borrows_another(spare):
    world = cluster(h100=4 + spare, t4=3 + spare)
    world.submit("a", "h100", jobs=4)
    world.submit("b-cheap", "t4", jobs=3)

    world.submit("b", "h100", jobs=4)

    assert (world.pods_by_type("a"), world.pods_by_type("b")) == ({"h100": 1}, {"h100": 3, "t4": 3})


def test_a_cohort_s_limit_on_one_flavor_leaves_the_others_free():
    cohort = """---
{apiVersion: kueue.x-k8s.io/v1beta2, kind: Cohort, metadata: {name: %s}, spec: {parentName: %s,
 resourceGroups: [{flavors: [{name: %s, resources: [{name: nvidia.com/gpu, %s}]}]}]}}
"""
    above = cohort % ("top", "null", "cheap", "nominalQuota: 8")
    world = cluster(TEXT + cohort % ("lab", "top", "fast", "borrowingLimit: 0") + above)

    world.submit("b", jobs=10)

    assert world.pods_by_type("b") == {"h100": 4, "t4": 4}


def test_the_nodes_are_read_from_a_cluster_and_admission_accepts_the_queues(tmp_path):
    with ApiServer() as server:
        objects = list(yaml.safe_load_all(TEXT))
        install(server, objects)
        server.load(objects)
        answer = migrated("--kubeconfig", server.write_kubeconfig(tmp_path / "kubeconfig"), "--from", "kueue")

    assert answer["specs"]["c"]["capability"] == {H100: "0"}
    assert "added up" not in answer["said"]
    made = {}
    for queue in answer["queues"]:
        tree = Tree(made, lambda name: [each for each in made.values() if each["spec"]["parent"] == name])
        assert tree.refusals(None, queue, QueueRules()) == []
        made[queue["metadata"]["name"]] = queue


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
        ("{ name: cheap }", "{ name: other }", "it is not in the input"),
        ("nodeLabels: { pool: old }", "nodeLabels: { pool: empty }", "none of its Nodes is in the input"),
        ('gpu: "0"', 'gpu: "1"', "some of its nodes lack the label"),
        (
            'old }\nstatus:\n  allocatable: { nvidia.com/gpu: "0"',
            'old, nvidia.com/gpu.product: l4 }\nstatus:\n  allocatable: { nvidia.com/gpu: "1"',
            "its nodes have the types l4, t4",
        ),
    ],
)
def test_with_a_flavor_of_no_single_type_the_quotas_are_summed_and_the_cause_is_named(old, new, cause):
    answer = migrated("-f", "-", given=TEXT.replace(old, new))

    assert answer["specs"]["a"] == {"parent": "lab", "deserved": {GPU: "16"}}
    assert f"by type, because {cause}" in answer["said"]
    assert f"a: the quotas of the flavors fast, cheap are added up for {GPU};" in answer["said"]
