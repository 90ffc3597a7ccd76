"""The company's stand-ins behave like Kubernetes where its figures depend on that."""

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.judge.manifests import is_ready

pytestmark = pytest.mark.slow


def replicas_over_time(cluster, server):
    """Return a set that gets the number of a server's pods, and of the ready ones, after each change of a pod."""
    seen = set()

    def count(*_):
        alive = [pod for pod in server.pods if not pod.is_terminating]
        seen.add((len(alive), sum(is_ready(pod.obj) for pod in alive)))

    cluster.api.watch("v1", "Pod", count)
    return seen


def test_a_rolling_update_replaces_all_replicas_with_a_quarter_more_and_a_quarter_unavailable(company_of):
    cluster = company_of(1, a=8)
    server = cluster.add_server("chat", "a", 4, gpus=1)
    cluster.run(3 * MINUTE)
    seen = replicas_over_time(cluster, server)

    server.roll()
    cluster.run(10 * MINUTE)

    assert [replica.array for replica in server.running] == ["chat-v2"] * 4
    assert (max(pods for pods, _ in seen), min(ready for _, ready in seen)) == (5, 3)


def test_a_second_rolling_update_removes_the_unready_replicas_of_the_first_before_any_ready_one(company_of):
    cluster = company_of(1, a=8)
    server = cluster.add_server("chat", "a", 4, gpus=1)
    cluster.run(3 * MINUTE)
    seen = replicas_over_time(cluster, server)
    server.roll()
    cluster.run(MINUTE)

    server.roll()
    cluster.run(10 * MINUTE)

    assert [replica.array for replica in server.running] == ["chat-v3"] * 4
    assert min(ready for _, ready in seen) == 3


def test_a_maintenance_drains_a_server_one_replica_at_a_time_and_returns_the_node(company_of):
    cluster = company_of(1, a=8)
    server = cluster.add_server("chat", "a", 3, {"maxUnavailable": 1}, gpus=1)
    cluster.run(3 * MINUTE)
    cluster.nodes.add("spare", "h100")
    seen = replicas_over_time(cluster, server)

    cluster.maintain("h0", MINUTE, 15 * MINUTE)
    cluster.run(15 * MINUTE)

    assert [pod.node for pod in server.pods] == ["spare"] * 3
    assert min(ready for _, ready in seen) == 2
    assert cluster.starts(cluster.submit("train", "a", gpus=8), 2 * MINUTE)


def test_a_quota_refuses_the_pods_of_a_job_until_another_has_ended(company_of):
    cluster = company_of(2, a=16)
    cluster.add_quota("a", 8)
    cluster.submit("first", "a", gpus=8, work_s=5 * MINUTE)
    second = cluster.submit("second", "a", gpus=1)

    cluster.run(4 * MINUTE)

    assert second.pods == []
    assert cluster.starts(second, 3 * MINUTE)


def test_a_deferred_job_gets_its_pods_when_the_job_before_it_has_completed(company_of):
    cluster = company_of(1, a=8)
    cluster.submit("first", "a", gpus=1, work_s=5 * MINUTE)
    second = cluster.submit("second", "a", gpus=1, is_deferred=True, after="first")

    cluster.run(4 * MINUTE)

    assert second.pods == []
    assert cluster.starts(second, 2 * MINUTE)


def test_a_preempted_vcjob_restarts_completes_and_is_deleted_with_its_pods(company_of):
    cluster = company_of(1, a=8)
    vcjob = cluster.submit_vcjob("train", "a", size=2, gpus=4, priority="low", work_s=10 * MINUTE)
    cluster.run(MINUTE)

    cluster.submit("urgent", "a", gpus=8, priority="high", work_s=5 * MINUTE)
    cluster.period_s = HOUR
    cluster.run(3 * HOUR)

    assert (set(cluster.evicted), vcjob.starts, vcjob.state) == ({vcjob}, 2, "Deleted")
    assert list(cluster.api.list("v1", "Pod")) == ["kube-system/agent-h0"]


def test_a_drained_notebook_comes_back_on_another_node(company_of):
    cluster = company_of(2, a=16)
    notebook = cluster.add_notebook("notebook", "a", gpus=1)
    cluster.run(MINUTE)

    cluster.nodes.drain(node := notebook.pods[0].node)

    assert cluster.starts(notebook, MINUTE)
    assert notebook.pods[0].node != node


def test_a_notebook_on_a_dead_node_is_replaced_only_when_the_node_is_back(company_of):
    cluster = company_of(2, a=16)
    notebook = cluster.add_notebook("notebook", "a", gpus=1)
    cluster.run(MINUTE)

    cluster.nodes.fail(node := notebook.pods[0].node)

    assert not cluster.starts(notebook, 10 * MINUTE)
    cluster.nodes.repair(node)
    assert cluster.starts(notebook, MINUTE)
