"""A stopped job stays stopped, and a service is never stopped, with the real programs in virtual time."""

# ruff: noqa: F811

import pytest

from tests.support.growth.ended_jobs import (
    site,  # noqa: F401
    started,
)
from tests.support.workloads.operators import QUEUE, indexed, made, pod, template
from tests.system.week.clock import MINUTE
from tests.system.week.cluster.api import VOLCANO
from tests.system.week.faults.marks import faulty, known_fault, require
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError

pytestmark = pytest.mark.slow

IDLE_RULE = {keys.IDLE_WARN_AFTER: "1h", keys.IDLE_END_AFTER: "1h"}


def in_team(**labels):
    return template() | {"metadata": {"annotations": {QUEUE: "team"}, "labels": labels}}


def set_rule(site, annotations):
    site.api.patch(site.api.get(VOLCANO, "Queue", "team"), {"metadata": {"annotations": annotations}})


def require_running(site):
    require({each["status"]["phase"] for each in site.pods()} == {"Running"}, "all pods run")


def mark_idle(site):
    """Write what the history writes to end an idle job."""
    require_running(site)
    for each in site.pods():
        site.api.set_status(each, {keys.STOPPED: "True"}, reason="Idle")


def play_kubelet(site, minutes):
    for _ in range(minutes):
        site.run(1, MINUTE - 1)
        for each in site.pods():
            if "deletionTimestamp" in each["metadata"]:
                site.api.set_status(each, phase="Failed")
                site.run(1)
                site.api.delete(each, gracePeriodSeconds=0)
            elif each["spec"].get("activeDeadlineSeconds") == 1:
                site.api.set_status(each, phase="Failed")


def makes_pods(site, workload):
    """Return whether a workload's controller would replace its pods: it has not been deleted, suspended or failed."""
    for now in site.api.list(workload["apiVersion"], workload["kind"]).values():
        has_failed = any(each["type"] == "Failed" for each in now.get("status", {}).get("conditions", ()))
        return not (has_failed or now["spec"].get("suspend") or now["spec"].get("activeDeadlineSeconds"))
    return False


@known_fault("only the JobSet's Job is failed, and the JobSet then restarts it")
def test_an_idle_jobset_that_may_restart_is_ended(site):
    set_rule(site, IDLE_RULE)
    parts = [{"name": "w", "replicas": 1, "template": {"spec": indexed(2, in_team()) | {"backoffLimit": 0}}}]
    spec = {"replicatedJobs": parts, "failurePolicy": {"maxRestarts": 10}}
    jobset, job, *_ = started(
        site, made("jobset.x-k8s.io/v1alpha2", "JobSet", "train", spec, annotations={QUEUE: "team"})
    )

    mark_idle(site)
    play_kubelet(site, 10)

    require(not (makes_pods(site, job) and makes_pods(site, jobset)), "something is stopped")
    assert not makes_pods(site, jobset)


@pytest.mark.parametrize("is_refused", [False, faulty(True, reason="the pod is deleted, and its Job is not ended")])
def test_an_idle_job_is_ended_even_if_its_pod_can_get_no_deadline(site, monkeypatch, is_refused):
    """A full ResourceQuota with the scope Terminating refuses that change."""
    request = site.client.request

    async def within_quota(method, path, body=None, *more, **options):
        if is_refused and method == "PATCH" and "/pods/" in path and b"activeDeadlineSeconds" in body:
            raise ApiError(403, "Forbidden", "exceeded quota: time-bound")
        return await request(method, path, body, *more, **options)

    monkeypatch.setattr(site.client, "request", within_quota)
    set_rule(site, IDLE_RULE)
    job, _ = started(site, made("batch/v1", "Job", "train", {"template": in_team()}))

    def replace(old, new):
        """Kubernetes' Job controller replaces a pod as soon as it is terminating."""
        is_terminating = [bool(each and "deletionTimestamp" in each["metadata"]) for each in (old, new)]
        if is_terminating == [False, True] and makes_pods(site, job):
            site.api.create(pod(f"{new['metadata']['name']}-next", in_team(), job, {keys.BATCH_JOB_NAME: "train"}))

    site.api.watch("v1", "Pod", replace)

    mark_idle(site)
    play_kubelet(site, 10)

    assert not makes_pods(site, job)


@pytest.mark.parametrize("is_served", [False, faulty(True, reason="the owner of a RayCluster is not looked at")])
def test_the_default_time_limit_ends_a_ray_cluster_unless_an_unknown_controller_owns_it(site, is_served):
    """AIBrix serves models in this way."""
    set_rule(site, {keys.DEFAULT_TIME_LIMIT: "5m"})
    given = in_team(**{"ray.io/group": "headgroup", "ray.io/node-type": "head"})
    owner = made("orchestration.aibrix.ai/v1alpha1", "RayClusterReplicaSet", "llm", {}) if is_served else None
    ray = site.api.create(made("ray.io/v1", "RayCluster", "llm-x", {"headGroupSpec": {"template": given}}, owner))
    site.api.create(pod("llm-x-head", given, ray))
    started(site)
    require_running(site)

    play_kubelet(site, 10)

    assert makes_pods(site, ray) == is_served
    assert any(each["status"]["phase"] == "Running" for each in site.pods()) == is_served
