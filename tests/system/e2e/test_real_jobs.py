"""Evictions and stops of plain Jobs, with Kubernetes' Job controller and the roles of the chart."""

import json
import re
import time
from functools import partial

import pytest
from click.testing import CliRunner

from tests.support.controlplane import beside
from tests.support.e2e.accounts import OUR_ACCOUNT
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.evicting import PREEMPT, classes
from tests.support.workloads.operators import indexed, template
from tests.system.e2e.running_history import history
from vcsched.cli.main import main
from vcsched.client.access.cluster import connected
from vcsched.history.access import AUDIENCE
from vcsched.kube import keys
from vcsched.kube.http.login import Login
from vcsched.model.run_records import record_in

__all__ = ["history"]

pytestmark = pytest.mark.controlplane


class Jobs:
    def __init__(self, admin, cluster, kubeconfig):
        self.admin, self.cluster, self.kubeconfig = admin, cluster, kubeconfig
        self.home = f"/api/v1/namespaces/{cluster.default_namespace}"
        self.path = f"/apis/batch/v1/namespaces/{cluster.default_namespace}/jobs"

    def create(self, name, pods, **spec):
        given = template(restartPolicy="Never", **spec)
        self.admin.request("POST", self.path, {"metadata": {"name": name}, "spec": indexed(pods, given)})

    def status(self, name):
        return self.admin.request("GET", f"{self.path}/{name}")["status"]

    def running(self, name):
        pods = self.admin.request("GET", f"{self.home}/pods", query={"labelSelector": f"{keys.BATCH_JOB_NAME}={name}"})
        return [pod["metadata"]["name"] for pod in pods["items"] if pod["status"]["phase"] == "Running"]

    def vcsched(self, scheduler, line):
        name, _, rest = line.partition(" ")
        asks = f"--daemon={scheduler.healthz}" if scheduler else ""
        flags = f"--kubeconfig={self.kubeconfig} -n {self.cluster.default_namespace} {asks}"
        return CliRunner().invoke(main, f"{name} {flags} {rest}", catch_exceptions=False)

    def report(self, pod, **status):
        self.admin.request("PATCH", f"{self.home}/pods/{pod}/status", {"status": status})


@pytest.fixture
def jobs(installed, cluster, tmp_path):
    classes(cluster)
    cluster.nodes(1, cpu=8)
    cluster.pod("makes-the-namespace", scheduler="nobody")
    cluster.submit()
    with (
        connected(Login.load(str(installed.admin))) as admin,
        beside.controllers(tmp_path, installed.admin, ["job-controller"]),
    ):
        yield (jobs := Jobs(admin, cluster, installed.admin))
        admin.request("DELETE", jobs.path, query={"propagationPolicy": "Background"})
        cluster.wait(lambda: not any(pod["metadata"].get("finalizers") for pod in cluster.pods()))


def test_a_job_with_more_pods_than_retries_runs_again_after_its_eviction(jobs, cluster, daemon):
    daemon(configuration=PREEMPT.replace("- name: gang\n", "- name: gang\n    enablePreemptable: false\n"))
    jobs.create("train", 8, priorityClassName="low")
    cluster.wait(lambda: len(jobs.running("train")) == 8)

    jobs.create("urgent", 1, priorityClassName="high")
    cluster.wait(lambda: jobs.running("urgent") and not jobs.running("train"))
    jobs.report(*jobs.running("urgent"), phase="Succeeded")

    cluster.wait(lambda: len(jobs.running("train")) == 8)
    assert "failed" not in jobs.status("train")
    for pod in jobs.running("train"):
        jobs.report(pod, phase="Succeeded")
    cluster.wait(lambda: jobs.status("train").get("succeeded") == 8)


def test_a_pod_that_a_crashed_scheduler_did_not_delete_still_counts(jobs, cluster, daemon):
    jobs.create("train", 1, nodeName="n-0")
    cluster.wait(lambda: jobs.running("train"))
    (pod,) = jobs.running("train")
    left = [{"type": keys.EVICTED_FOR, "status": "True"}, {"type": keys.DISRUPTION_TARGET, "status": "False"}]
    patch = {"metadata": {"finalizers": None}, "status": {"conditions": left}}
    assert "finalizers" not in jobs.admin.request("PATCH", f"{jobs.home}/pods/{pod}/status", patch)["metadata"]

    daemon()

    cluster.wait(lambda: jobs.admin.request("GET", f"{jobs.home}/pods/{pod}")["metadata"].get("finalizers"))
    jobs.report(pod, phase="Succeeded")
    cluster.wait(lambda: jobs.status("train").get("succeeded") == 1)


def test_an_idle_job_fails_although_a_quota_refuses_the_deadline_of_its_pod(jobs, cluster, daemon):
    daemon()
    hard = {"pods": "0"}
    quota = {"metadata": {"name": "time-bound"}, "spec": {"scopes": ["Terminating"], "hard": hard}}
    jobs.admin.request("POST", f"{jobs.home}/resourcequotas", quota)
    jobs.admin.request(
        "PATCH", f"{jobs.home}/resourcequotas/time-bound/status", {"status": {"hard": hard, "used": hard}}
    )
    jobs.create("train", 1)
    cluster.wait(lambda: jobs.running("train"))

    jobs.report(*jobs.running("train"), conditions=[{"type": keys.STOPPED, "status": "True", "reason": "Idle"}])

    cluster.wait(lambda: "Failed" in [each["type"] for each in jobs.status("train").get("conditions", ())])
    assert jobs.running("train") == []


def test_one_job_keeps_its_time_over_a_suspension_and_a_restart_and_another_is_warned_and_ended(jobs, cluster, daemon):
    def clock(name):
        pods = [jobs.admin.request("GET", f"{jobs.home}/pods/{pod}") for pod in jobs.running(name)]
        found = [each for pod in pods for each in pod["status"]["conditions"] if each["type"] == keys.RUN_TIME]
        return found and record_in(found[0]["reason"], found[0]["message"])

    def stored_s():
        ledger = jobs.admin.find("/api/v1/namespaces/volcano-system/configmaps/vcsched-run-times")
        clocks = [each for text in (ledger or {}).get("data", {}).values() for each in json.loads(text)["clocks"]]
        return max([each[3][0] for each in clocks], default=0)

    def change(name, patch):
        jobs.admin.request("PATCH", f"{jobs.path}/{name}", patch)

    cluster.queue("limited")["metadata"]["annotations"] = {keys.DEFAULT_TIME_LIMIT: "30s"}
    cluster.submit()
    jobs.admin.request("PATCH", jobs.home, {"metadata": {"annotations": {keys.QUEUE_NAME: "limited"}}})
    first = daemon()
    for name in "long", "short":
        jobs.create(name, 2)
    cluster.wait(lambda: clock("long"))
    change("long", {"metadata": {"annotations": {keys.RUNNING_ESTIMATE: "3d"}}})
    cluster.wait(lambda: stored_s() > 30, timeout_s=150)

    change("long", {"metadata": {"annotations": {keys.RUNNING_ESTIMATE: None}}, "spec": {"suspend": True}})
    cluster.wait(lambda: not jobs.running("long"))
    first.terminate()
    daemon()
    change("long", {"spec": {"suspend": False}})

    cluster.wait(lambda: (found := clock("long")) and found.before_s > 30 and found.allowed_s == 3 * 86400)
    events = jobs.admin.request("GET", f"{jobs.home}/events")["items"]
    about_time = {(each["involvedObject"]["name"], each["reason"]) for each in events if "Time" in each["reason"]}
    assert about_time == {("long", "TimeRequested"), ("short", "TimeLimitNear"), ("short", "TimeLimitReached")}
    assert "Failed" in [each["type"] for each in jobs.status("short")["conditions"]]


def test_a_restart_right_after_a_suspension_keeps_the_used_time(jobs, cluster, daemon):
    def used_before_s():
        pods = [jobs.admin.request("GET", f"{jobs.home}/pods/{pod}") for pod in jobs.running("train")]
        found = [each for pod in pods for each in pod["status"]["conditions"] if each["type"] == keys.RUN_TIME]
        return [record_in(each["reason"], each["message"]).before_s for each in found]

    cluster.queue("limited")["metadata"]["annotations"] = {keys.DEFAULT_TIME_LIMIT: "1h"}
    cluster.submit()
    jobs.admin.request("PATCH", jobs.home, {"metadata": {"annotations": {keys.QUEUE_NAME: "limited"}}})
    first = daemon()
    jobs.create("train", 1)
    cluster.wait(used_before_s)
    time.sleep(4)
    jobs.admin.request("PATCH", f"{jobs.path}/train", {"spec": {"suspend": True}})
    cluster.wait(lambda: not jobs.running("train"))

    assert first.terminate() == 0
    daemon()
    jobs.admin.request("PATCH", f"{jobs.path}/train", {"spec": {"suspend": False}})

    cluster.wait(lambda: sum(used_before_s()) >= 3)


def test_an_array_of_submit_that_reaches_its_queues_limit_goes_on_and_has_an_exit_code(jobs, cluster, daemon):
    def end(pod):
        stop = {"status": "True", "reason": keys.REASON_TIME_LIMIT}
        old = jobs.admin.request("GET", f"{jobs.home}/pods/{pod}")["status"]["conditions"]
        marks = [{"type": kind, **stop} for kind in (keys.STOPPED, keys.TIME_LIMIT_REACHED)]
        container = {"name": "main", "image": "none", "imageID": "", "ready": False, "restartCount": 0}
        ended = [container | {"state": {"terminated": {"exitCode": 143}}}]
        jobs.report(pod, phase="Failed", reason="DeadlineExceeded", conditions=old + marks, containerStatuses=ended)

    vcsched = partial(jobs.vcsched, daemon())
    assert vcsched("submit --name sweep --image none --array 0-1 -- true").exit_code == 0
    cluster.wait(lambda: len(jobs.running("sweep")) == 2)
    first, second = jobs.running("sweep")

    end(first)
    cluster.wait(lambda: jobs.status("sweep").get("failedIndexes"))
    assert json.loads(vcsched("explain job/sweep -o json").stdout)["state"] == "Running"
    end(second)

    done = vcsched("wait job/sweep -o json --timeout 60")
    assert (done.exit_code, json.loads(done.stdout)[0]["exitCode"]) == (143, 143)


def test_the_history_and_a_dependent_say_who_has_cancelled_a_job_and_why(
    jobs, cluster, daemon, history, kubectl, tmp_path
):
    token = tmp_path / "token"
    token.write_text(kubectl("create", "token", OUR_ACCOUNT, "-n", SYSTEM, f"--audience={AUDIENCE}").stdout.strip())
    flags = *history.scheduler_flags, f"--history-token-file={token}"
    vcsched = partial(jobs.vcsched, daemon(*flags))
    assert vcsched("submit --name prepare --image none -- true").exit_code == 0
    cluster.wait(lambda: jobs.running("prepare"))
    assert vcsched("submit --name train --image none --after prepare -- true").exit_code == 0
    cluster.wait(lambda: "waits for prepare" in vcsched("explain job/train").output)

    assert jobs.vcsched(None, "cancel job/prepare --reason 'wrong data'").exit_code == 0
    jobs.admin.request(
        "DELETE", f"{jobs.home}/pods", query={"gracePeriodSeconds": "0"}
    )  # as the garbage collector does

    cluster.wait(lambda: re.search(r"job/prepare .* Cancelled .* by \S+: wrong data", vcsched("jobs --all").output))
    cluster.wait(lambda: re.search(r"which was cancelled by \S+: wrong data", vcsched("jobs -o wide").output))
