"""The chart's policy for interrupted pods, on a real API server and with Kubernetes' Job controller."""

import pytest
import yaml

from tests.controlplane import beside
from tests.deploy.rendering import chart
from tests.deploy.test_routing import POLICIES
from tests.e2e.controllers.process import wait
from vcsched.cli.client.cluster import connected
from vcsched.kube import keys
from vcsched.kube.http.login import Login

pytestmark = pytest.mark.controlplane

NAMES = [f"{kind}/vcsched-interruptions" for kind in ("MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding")]
PODS, JOBS = "/api/v1/namespaces/interruptions/pods", "/apis/batch/v1/namespaces/interruptions/jobs"
SPEC = {"schedulerName": "volcano", "nodeName": "n", "restartPolicy": "Never"}
SPEC["containers"] = [{"name": "main", "image": "busybox"}]


@pytest.fixture(scope="module")
def admin(installed, kubectl, tmp_path_factory):
    objects, file = chart(POLICIES), tmp_path_factory.mktemp("interruptions") / "policy.yaml"
    file.write_text(yaml.safe_dump_all(objects[name] for name in NAMES))
    kubectl("create", "namespace", "interruptions")
    kubectl("apply", "-f", str(file))
    with connected(Login.load(str(installed.admin))) as api:
        api.request("POST", PODS, {"metadata": {"name": "probe"}, "spec": SPEC})
        api.request("DELETE", f"{PODS}/probe")
        succeeds = "PATCH", f"{PODS}/probe/status", {"status": {"phase": "Succeeded"}}, {"dryRun": "All"}
        wait(lambda: api.request(*succeeds)["status"]["phase"], "Failed")
        yield api
        kubectl("-n", "interruptions", "delete", "jobs", "--all")
        for pod in api.request("GET", PODS)["items"]:
            api.request("PATCH", f"{PODS}/{pod['metadata']['name']}", {"metadata": {"finalizers": None}})
    kubectl("-n", "interruptions", "delete", "pods", "--all", "--force")
    kubectl("delete", "-f", str(file))


def report(api, name, phase, disruption=""):
    """Report a status as a kubelet does, and return the phase that is stored."""
    conditions = [{"type": keys.DISRUPTION_TARGET, "status": "True", "reason": disruption}] * bool(disruption)
    status = {"phase": phase, "conditions": conditions}
    return api.request("PATCH", f"{PODS}/{name}/status", {"status": status})["status"]["phase"]


@pytest.mark.parametrize(
    ("name", "spec", "disruption", "is_deleted", "phase"),
    [
        ("ends", {}, "", False, "Succeeded"),
        ("eviction-refused", {}, keys.REASON_PREEMPTION, False, "Succeeded"),
        ("deleted", {}, "", True, "Failed"),
        ("node-pressure", {}, keys.REASON_KUBELET, False, "Failed"),
        ("server", {"restartPolicy": "Always"}, "", True, "Succeeded"),
        ("foreign", {"schedulerName": "other"}, "", True, "Succeeded"),
    ],
)
def test_only_an_interrupted_batch_pod_of_this_scheduler_fails(admin, name, spec, disruption, is_deleted, phase):
    admin.request("POST", PODS, {"metadata": {"name": name}, "spec": SPEC | spec})
    report(admin, name, "Running")
    if is_deleted:
        admin.request("DELETE", f"{PODS}/{name}")

    assert [report(admin, name, "Succeeded", disruption) for _ in range(2)] == [phase, phase]


def test_a_pod_that_is_deleted_after_its_success_keeps_it(admin):
    admin.request("POST", PODS, {"metadata": {"name": "done", "finalizers": ["example.com/keep"]}, "spec": SPEC})
    report(admin, "done", "Succeeded")
    admin.request("DELETE", f"{PODS}/done")

    assert report(admin, "done", "Succeeded") == "Succeeded"


def test_a_job_runs_an_evicted_pod_again_that_has_exited_with_0(admin, installed, tmp_path):
    def pending():
        pods = admin.request("GET", PODS, query={"labelSelector": keys.BATCH_JOB_NAME})["items"]
        return [pod["metadata"]["name"] for pod in pods if pod["status"]["phase"] == "Pending"]

    def counted():
        status = admin.request("GET", f"{JOBS}/train")["status"]
        return status.get("succeeded", 0), status.get("failed", 0)

    ignore = {"action": "Ignore", "onPodConditions": [{"type": keys.DISRUPTION_TARGET}]}
    spec = {"backoffLimit": 0, "podFailurePolicy": {"rules": [ignore]}, "template": {"spec": SPEC}}
    with beside.controllers(tmp_path, installed.admin, ["job-controller"]):
        admin.request("POST", JOBS, {"metadata": {"name": "train"}, "spec": spec})
        wait(lambda: len(pending()), 1)
        (first,) = pending()
        report(admin, first, "Running", keys.REASON_PREEMPTION)
        admin.request("DELETE", f"{PODS}/{first}")
        report(admin, first, "Succeeded", keys.REASON_PREEMPTION)

        wait(lambda: len(pending()), 1)
        assert counted() == (0, 0)
        report(admin, *pending(), "Succeeded")
        wait(counted, (1, 0))
