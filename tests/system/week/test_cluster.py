"""The week's cluster behaves like a real one where its figures depend on it."""

from itertools import pairwise

import pytest

from tests.system.week.clock import HOUR, MINUTE


def test_the_real_controllers_group_a_job_and_count_it_in_its_queue(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    job = cluster.submit("train", "a", size=2, gpus=8, annotated=True)

    cluster.run(MINUTE)

    assert job.is_running
    assert cluster.pod_group(job)["spec"].items() >= {"minMember": 2, "queue": "a"}.items()
    assert cluster.queues()["a"]["status"].items() >= {"state": "Open", "running": 1}.items()


@pytest.mark.slow
def test_a_job_completes_over_a_restart_of_the_scheduler_and_is_deleted_later(cluster_of):
    cluster = cluster_of("shipped", h100=1)
    first, second = (cluster.submit(name, "a", gpus=8, work_s=HOUR, priority=name) for name in ("high", "low"))
    cluster.run(MINUTE)

    cluster.restart_scheduler()
    cluster.run(3 * HOUR)

    assert (first.state, second.state) == ("Deleted", "Complete")
    assert list(cluster.jobs.values()) == [second]


@pytest.mark.slow
def test_a_crashing_job_is_retried_with_doubling_delays_until_it_fails(cluster_of):
    cluster = cluster_of("shipped", h100=1)
    job, starts = cluster.submit("crashes", "a", gpus=1, crashes=True), []

    while cluster.starts(job, 15 * MINUTE):
        starts.append(cluster.clock.now)

    assert [later - earlier - 20 for earlier, later in pairwise(starts)] == [10, 20, 40, 80, 160, 320]
    assert job.state == "Failed"


@pytest.mark.slow
@pytest.mark.parametrize(("failure_policy", "counted"), [(True, 0), (False, 1)])
def test_a_drained_job_resumes_from_its_last_checkpoint(cluster_of, failure_policy, counted):
    cluster = cluster_of("shipped", h100=2)
    job = cluster.submit("train", "a", gpus=8, work_s=3 * HOUR, failure_policy=failure_policy)
    cluster.run(90 * MINUTE)

    cluster.nodes.drain(job.pods[0].node)

    assert cluster.run(3 * HOUR, until=lambda: job.state == "Complete")
    assert cluster.clock.elapsed_s // MINUTE == 90 + 120
    assert job.counted_failures == counted


@pytest.mark.slow
def test_a_pod_on_a_dead_node_stays_terminating_until_the_node_is_back(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    job = cluster.submit("train", "a", gpus=8)
    cluster.run(MINUTE)

    cluster.nodes.fail(node := job.pods[0].node)
    cluster.run(HOUR)
    assert [pod.is_terminating for pod in job.pods] == [True]

    cluster.nodes.repair(node)
    assert cluster.starts(job, MINUTE)


def test_a_suspended_job_has_no_pods_and_resumes_without_a_failure(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    job = cluster.submit("train", "a", size=2, gpus=8)
    cluster.run(MINUTE)

    cluster.suspend(job)
    cluster.run(MINUTE)
    assert job.pods == []

    cluster.resume(job)
    assert cluster.starts(job, MINUTE)
    assert job.failures == 0
