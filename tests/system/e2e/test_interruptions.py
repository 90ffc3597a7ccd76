"""The chart's policy and webhook for interrupted pods, installed by Helm on a real API server, and with Kubernetes'
Job controller."""

import json
import ssl
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPSConnection
from pathlib import Path

import pytest

from tests.support.controlplane import beside
from tests.support.controlplane.kubectl import wait_for_crds
from tests.support.controlplane.launch import ControlPlane
from tests.support.controlplane.tunnel import tunnel
from tests.support.deploy.rendering import CHART, DEPLOY
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import wait
from tests.system.e2e.routing import BEFORE_POLICIES, Site
from vcsched.client.access.cluster import connected
from vcsched.kube import keys
from vcsched.kube.http.login import Login

pytestmark = pytest.mark.controlplane

PODS, JOBS = "/api/v1/namespaces/interruptions/pods", "/apis/batch/v1/namespaces/interruptions/jobs"
WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"
SPEC = {"schedulerName": "volcano", "nodeName": "n", "restartPolicy": "Never"}
SPEC["containers"] = [{"name": "main", "image": "busybox"}]
FAILS, REFUSED = ("Failed", "Interrupted"), ("refused", None)


@contextmanager
def default_install(folder: Path, has_webhook: bool) -> Iterator[Site]:
    """Yield a cluster after a default `helm install`, with an interrupted pod `probe` and no controllers yet."""
    with ExitStack() as stack:
        flags = stack.enter_context(tunnel()), "--enable-aggregator-routing", *[BEFORE_POLICIES] * has_webhook
        site = Site(stack.enter_context(ControlPlane(folder, flags=flags)), has_webhook, stack)
        assert helm(site, "install", "vcsched", CHART) == []
        wait_for_crds(site.plane.admin)
        site.kubectl("create", "namespace", "interruptions")
        site.create(PODS, {"metadata": {"name": "probe"}, "spec": SPEC})
        site.plane.request("DELETE", f"{PODS}/probe")
        yield site


def helm(site: Site, *arguments: str | Path) -> list[str]:
    """Run Helm, let the pods of its hooks succeed, and return their names."""
    pods, hooks = f"/api/v1/namespaces/{SYSTEM}/pods", []

    def has_ended() -> bool:
        for pod in site.plane.request("GET", f"{pods}?fieldSelector=status.phase=Pending")["items"]:
            hooks.append(pod["metadata"]["name"].removeprefix("vcsched-"))
            site.send("PATCH", f"{pods}/{pod['metadata']['name']}/status", {"status": {"phase": "Succeeded"}})
        return process.poll() is not None

    with site.helm(*arguments) as process:
        wait(has_ended)
    assert process.returncode == 0
    return hooks


def upgrade_kubernetes(site: Site) -> None:
    site.plane.flags = tuple(flag for flag in site.plane.flags if flag != BEFORE_POLICIES)
    site.plane.restart(0)


def probed(site: Site, **status: str) -> tuple[str, str | None]:
    """Return the phase and the reason that would be stored if the pod `probe` reported its success."""
    code, pod = site.send("PATCH", f"{PODS}/probe/status?dryRun=All", {"status": {"phase": "Succeeded", **status}})
    if code == 500 and "failed calling webhook" in pod["message"]:
        return REFUSED
    assert code == 200, pod
    return pod["status"]["phase"], pod["status"].get("reason")


def failure_policies(site: Site) -> dict[str, set[str]]:
    found = site.plane.request("GET", WEBHOOKS)["items"]
    return {each["metadata"]["name"]: {hook["failurePolicy"] for hook in each["webhooks"]} for each in found}


@pytest.fixture(scope="module", params=["policy", "webhook", "both"])
def site(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with default_install(tmp_path_factory.mktemp("interruptions"), request.param != "policy") as site:
        if request.param == "both":
            upgrade_kubernetes(site)
            site.kubectl("apply", "-k", str(DEPLOY / "admission/interruptions"))
            wait(lambda: probed(site), FAILS)
        if site.has_webhook:
            site.start_controllers()
        wait(lambda: probed(site), FAILS)
        yield site


@pytest.fixture
def admin(site):
    with connected(Login.load(str(site.plane.admin))) as api:
        yield api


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


def test_a_job_runs_an_evicted_pod_again_that_has_exited_with_0(admin, site, tmp_path):
    def pending():
        pods = admin.request("GET", PODS, query={"labelSelector": keys.BATCH_JOB_NAME})["items"]
        return [pod["metadata"]["name"] for pod in pods if pod["status"]["phase"] == "Pending"]

    def counted():
        status = admin.request("GET", f"{JOBS}/train")["status"]
        return status.get("succeeded", 0), status.get("failed", 0)

    ignore = {"action": "Ignore", "onPodConditions": [{"type": keys.DISRUPTION_TARGET}]}
    spec = {"backoffLimit": 0, "podFailurePolicy": {"rules": [ignore]}, "template": {"spec": SPEC}}
    with beside.controllers(tmp_path, site.plane.admin, ["job-controller"]):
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


def test_a_pod_keeps_the_reason_that_its_kubelet_gives(site: Site) -> None:
    assert probed(site, reason="Evicted") == ("Failed", "Evicted")


def test_while_no_controller_answers_only_a_false_success_is_refused(tmp_path: Path) -> None:
    with default_install(tmp_path, has_webhook=True) as site:
        site.create(PODS, {"metadata": {"name": "finishes"}, "spec": SPEC})
        wait(lambda: probed(site), REFUSED)
        site.start_controllers()
        wait(lambda: probed(site), FAILS)

        site.controllers.kill()

        assert probed(site) == REFUSED
        assert [probed(site, phase=phase)[0] for phase in ("Running", "Failed")] == ["Running", "Failed"]
        assert site.send("PATCH", f"{PODS}/finishes/status", {"status": {"phase": "Succeeded"}})[0] == 200


def test_the_webhook_of_a_default_install_tells_its_callers_nothing_about_queues(tmp_path: Path) -> None:
    queue = {"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "metadata": {"name": "child"}}
    review = {"uid": "1", "operation": "CREATE", "userInfo": {}, "object": queue | {"spec": {"parent": "guessed"}}}
    review["resource"] = {"group": "scheduling.volcano.sh", "version": "v1beta1", "resource": "queues"}
    with default_install(tmp_path, has_webhook=True) as site:
        site.start_controllers()
        wait(lambda: probed(site), FAILS)
        trust = ssl.create_default_context(cafile=tmp_path / "tls.crt")
        trust.check_hostname = False
        with closing(HTTPSConnection("127.0.0.1", site.webhook_port, context=trust)) as connection:
            connection.request("POST", "/queues/validate", json.dumps({"request": review}))

            assert b"guessed" not in connection.getresponse().read()


def test_helm_waits_only_for_a_webhook_that_can_refuse_new_objects_in_any_namespace(tmp_path: Path) -> None:
    upgrade = "upgrade", "vcsched", CHART, "--reset-values"
    default = {"vcsched-interruptions": {"Fail"}, "vcsched-teams": {"Fail"}}
    with default_install(tmp_path, has_webhook=True) as site:
        site.start_controllers()
        assert "await-webhook" not in helm(site, *upgrade)
        assert failure_policies(site) == default

        for is_new in (True, False):
            assert ("await-webhook" in helm(site, *upgrade, "--set=custom.webhook_enable=true")) == is_new
            assert failure_policies(site) == default | {"vcsched": {"Fail"}}

        helm(site, "rollback", "vcsched", "1")
        assert failure_policies(site) == default
        wait(lambda: probed(site), FAILS)  # the controllers still have the first certificate


def test_after_an_upgrade_of_kubernetes_helm_replaces_the_webhook_by_the_policy(tmp_path: Path) -> None:
    with default_install(tmp_path, has_webhook=True) as site:
        upgrade_kubernetes(site)

        helm(site, "upgrade", "vcsched", CHART)

        wait(lambda: probed(site), FAILS)
        assert failure_policies(site) == {}
        assert "webhook" not in site.kubectl("-n", SYSTEM, "get", "secrets,services", "-o", "name")
        assert "webhook" not in site.kubectl("-n", SYSTEM, "get", "deployments", "-o", "yaml")
