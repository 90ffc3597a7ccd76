"""The PodGroups that the controller generates for Jobs: their annotation on pods, their phase, and their cost."""

from collections import Counter

import pytest

from tests.system.week.clock import MINUTE
from tests.system.week.cluster.client import MemoryClient
from vcsched.controllers.podgroup import BIND_S
from vcsched.kube.keys import GROUP_NAME, QUEUE_NAME
from vcsched.kube.watch import ungrouped
from vcsched.simulator.storage.errors import ApiError

EACH_GANG = pytest.mark.parametrize("annotated", [False, True], ids=["derived", "annotated"])


@pytest.fixture
def cluster(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    for queue in cluster.queues().values():  # with such a list, each pod's status also records its queue
        cluster._api.patch(queue, {"spec": {"allowedNamespaces": None}})
    assert cluster.starts(cluster.submit("first", "b", gpus=1), MINUTE)  # the controller now watches Jobs
    cluster.run(MINUTE)
    return cluster


@pytest.fixture
def api(monkeypatch):
    """Counts requests by verb and resource, and forbids those in `api.forbidden`."""
    asked, serve = Counter(), MemoryClient._serve
    asked.forbidden = set()

    def counted(client, method, target, *rest):
        asked[what := f"{target.verb(method)} {target.resource.plural} {target.subresource}".strip()] += 1
        if what in asked.forbidden:
            raise ApiError(403, "forbidden")
        return serve(client, method, target, *rest)

    monkeypatch.setattr(MemoryClient, "_serve", counted)
    return asked


def annotated_pods(cluster, job):
    pods = cluster._api.list("v1", "Pod").values()
    name = cluster.pod_group(job)["metadata"]["name"]
    return sum(pod["metadata"].get("annotations", {}).get(GROUP_NAME) == name for pod in pods)


def counts(cluster):
    status = cluster.queues()["a"]["status"]
    return {phase: status[phase] for phase in ("pending", "inqueue", "running", "completed") if status.get(phase)}


@pytest.mark.slow
@EACH_GANG
def test_a_job_that_starts_promptly_costs_one_write_for_each_pod_and_no_read(cluster, api, annotated):
    job = cluster.submit("j", "a", size=10, gpus=1, work_s=5 * MINUTE, annotated=annotated)
    cluster.run(MINUTE)
    assert annotated_pods(cluster, job) == 10
    cluster.run(10 * MINUTE)

    del api["patch queues status"]
    assert api.pop("patch podgroups") <= (3 if annotated else 2)
    assert api == {"create pods binding": 10, "create podgroups": 1}


@EACH_GANG
def test_pods_that_wait_get_the_annotation_at_once(cluster, annotated):
    job = cluster.submit("j", "a", size=2, gpus=8, annotated=annotated)

    assert cluster.run(BIND_S - 1, lambda: annotated_pods(cluster, job) == 2)


def test_a_scheduler_that_waits_for_the_annotation_gets_it_in_time(cluster, monkeypatch):
    monkeypatch.setattr(ungrouped, "_is_ready", lambda _: False)
    job = cluster.submit("j", "a", size=2, gpus=1)

    assert cluster.run(ungrouped.WAIT_S - 1, lambda: annotated_pods(cluster, job) == 2 and not job.pending)


def test_pods_get_the_annotation_while_no_scheduler_runs_and_start_with_the_next(cluster):
    cluster._scheduler.stop()
    job = cluster.submit("j", "a", size=2, gpus=1)
    assert cluster.run(MINUTE, lambda: annotated_pods(cluster, job) == 2)

    cluster.restart_scheduler()

    assert cluster.starts(job, MINUTE)


def test_the_bind_of_a_pod_that_has_waited_carries_the_annotation_if_the_controller_fails(cluster, api):
    api.forbidden.add("patch pods")
    job = cluster.submit("j", "a", size=2, gpus=8)
    cluster.run(MINUTE)

    cluster.nodes.add("new", "h100", "rack-h0")

    assert cluster.starts(job, 5 * MINUTE)
    assert annotated_pods(cluster, job) == 2


def test_a_role_that_may_not_list_namespaces_still_finds_their_queue(api, cluster_of):
    api.forbidden.add("list namespaces")
    cluster = cluster_of("shipped", h100=1)
    job = cluster.submit("j", "a", gpus=1)
    cluster.run(1)

    assert cluster.pod_group(job)["spec"]["queue"] == "a"


@pytest.mark.slow
@EACH_GANG
def test_a_queue_counts_a_job_as_running_until_it_is_suspended_or_has_completed(cluster, annotated):
    job = cluster.submit("j", "a", size=2, gpus=1, work_s=10 * MINUTE, annotated=annotated)
    cluster.run(MINUTE)
    assert counts(cluster) == {"running": 1}

    cluster.suspend(job)
    cluster.run(5 * MINUTE)
    assert counts(cluster) in ({"pending": 1}, {"inqueue": 1})

    cluster.resume(job)
    cluster.run(MINUTE)
    cluster.restart_scheduler()
    cluster.run(20 * MINUTE)
    assert counts(cluster) == {"completed": 1}


@pytest.mark.slow
@EACH_GANG
def test_a_queue_counts_a_failed_job_as_completed_also_after_a_restart(cluster, annotated):
    job = cluster.submit("j", "a", size=10, gpus=1, crashes=True, annotated=annotated)
    cluster._api.patch(cluster._api.get("batch/v1", "Job", "j", "a"), {"spec": {"backoffLimit": 0}})
    assert cluster.run(5 * MINUTE, lambda: job.state == "Failed")
    cluster.run(2 * MINUTE)
    assert counts(cluster) == {"completed": 1}

    cluster.restart_scheduler()
    cluster.run(MINUTE)
    assert counts(cluster) == {"completed": 1}


@pytest.mark.parametrize("gpus", [1, 8], ids=["running", "waiting"])
def test_a_gang_that_follows_its_namespace_to_another_queue_is_counted_there(cluster, gpus):
    job = cluster.submit("j", "a", size=2, gpus=gpus)
    cluster.run(MINUTE)

    cluster._api.patch(cluster._api.get("v1", "Namespace", "a"), {"metadata": {"annotations": {QUEUE_NAME: "b"}}})
    cluster.run(MINUTE)

    assert cluster.explain(job).queue == cluster.pod_group(job)["spec"]["queue"] == "b"
    assert counts(cluster) == {}


@EACH_GANG
def test_a_job_whose_podgroup_a_closed_queue_refuses_says_so_at_once_and_starts_when_it_opens(cluster, api, annotated):
    cluster._api.set_status(cluster.queues()["a"], state="Closed")
    api.forbidden.add("create podgroups")
    job = cluster.submit("j", "a", size=2, gpus=1, annotated=annotated)
    cluster.run(5)
    assert "closed" in cluster.why(job).lower()
    assert len(job.pending) == 2

    cluster._api.set_status(cluster.queues()["a"], state="Open")
    api.forbidden.clear()

    assert cluster.starts(job, MINUTE)
    cluster.run(2 * MINUTE)
    assert counts(cluster) == {"running": 1}
