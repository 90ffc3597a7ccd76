"""What evictions do to a team's limits, retries and disruption budgets."""

import pytest

from tests.support.deploy.rendering import chart
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.company.scenario import gpus
from tests.system.week.faults.marks import require

pytestmark = pytest.mark.slow


@pytest.fixture
def shared(company_of):
    """One node, with the chart's configuration for reclaim. The team `owner` has three quarters of the shares."""
    objects = chart(custom={"scheduler_reclaim_enable": True})
    cluster = company_of(1, objects["ConfigMap/vcsched-scheduler-configmap"]["data"]["volcano-scheduler.conf"])
    cluster.add_team("owner", 3)
    cluster.add_team("borrower", 1)
    return cluster


def reclaim_one_gpu(cluster):
    job = cluster.submit("small", "owner", gpus=1, work_s=10 * MINUTE)
    require(cluster.starts(job, HOUR) and cluster.evicted, "the owner reclaims a GPU")


@pytest.mark.parametrize("has_policy", [True, False])
def test_a_reclaimed_job_starts_again(shared, has_policy):
    job = shared.submit("train", "borrower", gpus=1, size=8, failure_policy=has_policy)
    shared.api.patch(shared.api.get("batch/v1", "Job", "train", "borrower"), {"spec": {"backoffLimit": 6}})
    require(shared.starts(job, MINUTE), "the borrower starts")

    reclaim_one_gpu(shared)

    assert shared.starts(job, HOUR), job.state


def test_reclaim_takes_a_borrowed_gang_and_keeps_the_budget_of_a_server_within_its_share(shared):
    gang = shared.submit("train", "borrower", gpus=1, size=6, priority="serving")
    shared.run(10 * MINUTE)
    server = shared.add_server("chat", "borrower", 2, budget={"minAvailable": 2}, gpus=1)
    shared.run(5 * MINUTE)
    require(gang.is_running and [pod.phase for pod in server.pods] == ["Running"] * 2, "the node is full")

    reclaim_one_gpu(shared)

    assert {job.name for job in shared.evicted} == {"train"}


def test_a_queue_keeps_its_capability_if_the_scheduler_restarts_as_soon_as_a_preemptor_runs(company_of, monkeypatch):
    """The victim is a vcjob without policies, so its other pods stay when the first is gone."""
    vcjob = manifests.vcjob
    monkeypatch.setattr(manifests, "vcjob", lambda job: (obj := vcjob(job)) | {"spec": obj["spec"] | {"policies": []}})
    cluster = company_of(8)
    cluster.add_queue("a", gpus(h100=32), capability={"": 32})
    low = cluster.submit_vcjob("low", "a", gpus=8, size=4, priority="low")
    assert cluster.starts(low, MINUTE)
    urgent = cluster.submit("urgent", "a", gpus=8, size=4, priority="high")
    assert cluster.starts(urgent, 20 * MINUTE)

    cluster.restart_scheduler()
    cluster.run(10 * MINUTE)

    assert (len(low.placed), len(urgent.placed)) == (0, 4)
