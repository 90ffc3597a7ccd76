"""The judge counts the GPUs that a job lacks only because they are on different nodes. Each test plants the binds."""

import pytest

from tests.system.week.cluster import manifests
from tests.system.week.judge.findings import SAMPLE_H, Findings
from tests.system.week.judge.fragmentation import DOMAINS, NODES, Fragmentation
from tests.system.week.objects import Job
from tests.system.week.planted import PlantedCluster


def scattered(**queues):
    """Return a cluster in which each H100 node has four free GPUs."""
    cluster = PlantedCluster(**queues)
    cluster.submit("c", "h0", "h1", "h2", gpus=4)
    return cluster


def lost_gpus(cluster, samples=2):
    findings = Findings()
    judge = Fragmentation(cluster, findings)
    for _ in range(samples):
        judge.sample()
    return {kind: round(hours / SAMPLE_H) for kind, hours in findings.sums["fragmentation"].items()}


@pytest.mark.parametrize(("samples", "lost"), [(1, {}), (2, {NODES: 8}), (4, {NODES: 24})])
def test_scattered_gpus_count_from_the_second_sample_and_for_only_one_job(samples, lost):
    cluster = scattered()
    for _ in range(2):
        cluster.submit("a", gpus=8, model="h100")

    assert lost_gpus(cluster, samples) == lost


@pytest.mark.parametrize(
    "options",
    [
        pytest.param({"gpus": 4}, id="it fits"),
        pytest.param({"gpus": 8, "model": ""}, id="it fits another type"),
        pytest.param({"gpus": 8, "size": 2}, id="too few are free"),
        pytest.param({"gpus": 9}, id="no node is large enough"),
        pytest.param({"gpus": 4, "cpu": 95}, id="it lacks CPUs"),
        pytest.param({"gpus": 8, "tolerates": False}, id="a taint"),
        pytest.param({"gpus": 8, "is_protected": True}, id="a protection limit"),
    ],
)
def test_a_job_that_waits_for_another_reason_loses_nothing_to_fragmentation(options):
    cluster = scattered()
    cluster.submit("a", **{"model": "h100"} | options)

    assert lost_gpus(cluster) == {}


@pytest.mark.parametrize(
    "queues",
    [{"a": {"capability": {"": 7}}}, {"research": {"capability": {"h100": 7}}}, {"b": {"guarantee": {"h100": 5}}}],
)
def test_scattered_gpus_beyond_the_limits_of_a_queue_do_not_count(queues):
    cluster = scattered(**queues)
    cluster.submit("a", gpus=8, model="h100")

    assert lost_gpus(cluster) == {}


@pytest.mark.parametrize(("fitting", "lost"), [(1, {NODES: 8}), (2, {})])
def test_gpus_that_other_waiting_jobs_could_take_do_not_count_as_fragmented(fitting, lost):
    cluster = scattered()
    cluster.submit("a", gpus=8, model="h100")
    for _ in range(fitting):
        cluster.submit("b", gpus=4, model="h100")

    assert lost_gpus(cluster) == lost


def test_free_nodes_in_different_racks_count_for_a_gang_that_needs_one_rack():
    cluster = PlantedCluster()
    cluster.submit("c", "h0", gpus=8)
    cluster.submit("a", size=2, gpus=8, model="h100", one_rack=True)

    assert lost_gpus(cluster) == {DOMAINS: 16}


@pytest.mark.parametrize("manifest", [manifests.vcjob, manifests.indexed_job])
@pytest.mark.parametrize(("quota", "lost"), [(8, {NODES: 8}), (7, {})])
def test_a_job_without_pods_counts_if_its_quota_allows_them(manifest, quota, lost):
    cluster = scattered()
    cluster.api.create(manifests.quota("a", quota))
    cluster.api.create(manifest(Job("train", "a", gpus=8, model="h100", is_deferred=True)))

    assert lost_gpus(cluster) == lost


@pytest.mark.parametrize(("phase", "lost"), [("Running", {}), ("Succeeded", {NODES: 8})])
def test_a_job_that_depends_on_another_counts_only_once_that_has_completed(phase, lost):
    cluster = scattered()
    earlier = cluster.submit("a", "c0")
    later = Job("train", "a", gpus=8, model="h100", is_deferred=True, after=earlier.name)
    cluster.api.create(manifests.indexed_job(later))

    cluster.api.set_status(earlier.pods[0].obj, phase=phase)

    assert lost_gpus(cluster) == lost
