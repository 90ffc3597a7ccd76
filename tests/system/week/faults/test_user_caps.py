"""Caps on users hold for vcjobs and on a cluster that scales. Each team's jobs name no user, and so count as one."""

import pytest

from tests.support.autoscaling import scaled_queues
from tests.support.autoscaling.scaled_pools import PURCHASE_S, has_pods, running, settled_size
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.objects import GPU
from tests.system.week.scaling.cloud import Pool
from vcsched.kube.keys import MAX_GPUS_PER_USER, MAX_JOBS_PER_USER

pytestmark = pytest.mark.slow

cluster_with, conf = scaled_queues.cluster_with, scaled_queues.conf
EITHER_CAP = pytest.mark.parametrize("cap", [{MAX_GPUS_PER_USER: "16"}, {MAX_JOBS_PER_USER: "2"}], ids=["gpus", "jobs"])


@EITHER_CAP
def test_an_autoscaler_buys_nodes_only_up_to_the_cap(cluster_with, cap):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.annotate_queue("a", cap)

    jobs = [cluster.submit(f"train-{number}", "a", gpus=8) for number in range(5)]
    cluster.run(2 * PURCHASE_S)
    assert (sum(job.is_running for job in jobs), len(cluster.cloud.bought)) == (2, 2)

    cluster.cancel(next(job for job in jobs if job.is_running))
    cluster.run(MINUTE + PURCHASE_S)
    assert sum(job.is_running for job in jobs) == 2


@EITHER_CAP
def test_a_vcjob_gets_pods_and_nodes_when_its_user_falls_below_the_cap(cluster_with, cap):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.annotate_queue("a", cap)
    first, _ = [running(cluster, name, gpus=8) for name in ("first", "second")]
    cluster.workloads.vcjob("train", "a", size=2, gpus=4)
    cluster.restart_scheduler()
    assert settled_size(cluster) == 2
    assert not has_pods(cluster, "train", 2, MINUTE)

    cluster.cancel(first)

    assert has_pods(cluster, "train", 2, 2 * PURCHASE_S)


def test_a_job_without_a_type_buys_none_of_which_its_user_has_enough(cluster_with):
    cluster = cluster_with(Pool("h100", 8), Pool("a100", 8, model="a100"))
    cluster.annotate_queue("a", {MAX_GPUS_PER_USER: f"{GPU}:h100=8"})
    cluster.set_capability("b", 8, model="a100")  # so that the scheduler knows this type
    running(cluster, "first", gpus=8, model="h100")

    jobs = cluster.submit_array("sweep", "a", [HOUR] * 2, gpus=8)

    assert cluster.run(PURCHASE_S, lambda: all(job.is_running for job in jobs))
    assert len(cluster.cloud.bought) == 3
