"""A reason names the cause whose removal starts the job, and stays true."""

import re

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.faults.marks import require
from tests.system.week.judge import advice
from tests.system.week.judge.view import View

pytestmark = pytest.mark.slow


def without_free_h100s(cluster_of, a100=0):
    cluster = cluster_of("shipped", h100=2, a100=a100, cpu=4)
    cluster.submit("full", "b", size=2, gpus=8, cpu=64, model="h100")
    cluster.run(MINUTE)
    return cluster


def reason_of_new_job(cluster, **options):
    job = cluster.submit("job", "a", gpus=8, **options)
    cluster.run(5 * MINUTE)
    require(job.is_waiting and cluster.why(job), "the job waits with a reason")
    return cluster.why(job)


def test_gpus_of_another_type_are_not_counted_as_free(cluster_of):
    cluster = without_free_h100s(cluster_of, a100=1)

    assert "8 of 24 GPUs free" not in reason_of_new_job(cluster, size=2, model="h100")


def test_gpus_of_a_dead_node_are_not_counted_as_free(cluster_of):
    cluster = without_free_h100s(cluster_of, a100=1)
    cluster.nodes.fail("a0")

    assert "8 of 24 GPUs free" not in reason_of_new_job(cluster, size=2)


def test_missing_gpus_are_named_although_cpus_are_missing_too(cluster_of):
    cluster = without_free_h100s(cluster_of, a100=1)

    assert "gpu" in reason_of_new_job(cluster, cpu=64, model="h100").lower()


def test_a_misspelled_selector_is_named_on_a_full_cluster(cluster_of):
    assert re.search("selector|H100", reason_of_new_job(without_free_h100s(cluster_of), model="H100"))


def test_a_missing_toleration_is_named_on_a_full_cluster(cluster_of):
    assert "taint" in reason_of_new_job(without_free_h100s(cluster_of), tolerates=False)


def test_a_job_above_its_capability_is_also_told_that_no_gpu_is_free(cluster_of):
    cluster = without_free_h100s(cluster_of)
    cluster.set_capability("a", 4)

    assert "free" in reason_of_new_job(cluster)


def test_the_advised_capability_starts_the_job(cluster_of):
    cluster = cluster_of("sharing", h100=3)
    cluster.set_capability("a", 12)
    cluster.submit("runs", "a", gpus=8)
    cluster.run(MINUTE)

    reason = reason_of_new_job(cluster, size=2)

    assert advice.follow(cluster, View(cluster), cluster.jobs["job"], reason) == advice.STARTS


def test_a_job_whose_retry_waits_is_not_called_completed(cluster_of):
    cluster = cluster_of("shipped", h100=1)
    job = cluster.submit("crashes", "a", gpus=8, crashes=True)
    cluster.run(5)

    cluster.submit("next", "b", gpus=8)
    cluster.run(15 * MINUTE)

    require(job.starts and job.is_waiting, "the retry waits")
    assert "Completed" not in (cluster.explain(job).state, cluster.pod_group(job)["status"]["phase"])


def test_the_pods_or_the_podgroup_show_a_changed_capability(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    cluster.set_capability("a", 8)
    gang = cluster.submit("gang", "a", size=2, gpus=8)
    cluster.run(MINUTE)

    cluster.set_capability("a", 12)
    cluster.run(HOUR)

    require("gpu 12" in cluster.why(gang), "explain has the new capability")
    assert "gpu 12" in f"{cluster.pod_reason(gang)} {cluster.pod_group(gang)['status']}"


@pytest.mark.parametrize("shape", [{"size": 2, "one_rack": True}, {"size": 1}], ids=["in one rack", "one pod"])
def test_a_job_is_told_of_another_teams_reservation_that_its_priority_does_not_pass(cluster_of, shape):
    cluster = cluster_of("shipped", h100=8)
    cluster.submit("long", "b", size=6, gpus=8)
    cluster.run(MINUTE)
    cluster.submit("short", "b", size=2, gpus=8, work_s=HOUR, estimate_s=HOUR)
    cluster.run(MINUTE)
    cluster.submit("owner", "a", size=4, gpus=8, priority="low")
    cluster.run(20 * MINUTE)
    job = cluster.submit("job", "b", gpus=8, **shape)

    cluster.run(45 * MINUTE)

    require(job.is_waiting and View(cluster).causes(job) == ["fits"], "the job fits idle nodes")
    assert "held for" in cluster.why(job)
    assert "held for" in cluster.pod_reason(job)


@pytest.mark.parametrize("model", ["a100", "h100"])
def test_the_best_rack_of_a_full_cluster_has_the_gpu_type_of_the_gang(cluster_of, model):
    cluster = cluster_of("shipped", h100=4, a100=4)
    cluster.submit("all", "b", size=8, gpus=8)
    cluster.run(MINUTE)
    gang = cluster.submit("gang", "a", size=2, gpus=8, model=model, one_rack=True)

    cluster.run(MINUTE)

    assert f"the best, rack-{model[0]}0, has 0" in cluster.why(gang)


def test_helps_does_not_raise_a_capability_of_0_that_means_no_limit(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    cluster.set_capability("a", 4, cpu="0", memory="0")
    job = cluster.submit("job", "a", gpus=8)

    cluster.run(MINUTE)

    assert cluster.helps(job) == ["raise the capability of queue a (nvidia.com/gpu from 4 to 8)"]
