"""Jobs that Volcano leaves running, or never cleans up."""

import time

import pytest

from tests.support.controller_objects import flow, job, obj, on, pod_spec, task
from tests.support.e2e.controllers import wait
from tests.system.e2e.controllers.disruptions import crash, disrupt, replaced
from vcsched.controllers import kinds
from vcsched.controllers.objects import timestamp
from vcsched.kube.workloads import status

pytestmark = pytest.mark.controlplane

LAUNCHER = task("launcher", policies=[on("TaskCompleted", "CompleteJob")])
ABORTS = job(policies=[on("PodFailed", "AbortJob")], ttlSecondsAfterFinished=0)


def test_a_failed_launcher_frees_its_workers(user):
    user.start(job(LAUNCHER, task(replicas=2)))

    crash(user, "j-launcher-0")

    assert user.until("Failed")["state"]["message"] == user.event("PodsFailed")
    wait(lambda: (list(user.pods()), user.group()), (["j-launcher-0"], None))


def test_a_launcher_that_fails_because_a_node_is_lost_runs_again(user):
    pods = user.start(job(LAUNCHER, task(pod=pod_spec(nodeName="gone"))))
    crash(user, "j-launcher-0")
    wait(lambda: user.status().get("failed"), 1)

    disrupt(user, "j-w-0", phase="Failed")

    replaced(user, pods)


def test_a_failed_dependency_fails_the_job_and_its_flow(user):
    user.create(obj(kinds.JOB_TEMPLATE, "a", job(task(), task("b", dependsOn={"name": ["w"]}), minAvailable=1)["spec"]))
    user.create(flow(a=[]))
    user.admit("f-a")

    user.set_pod("f-a-w-0", "Failed", 1)

    wait(lambda: user.field(kinds.JOB_FLOW, "f", "status", "state", "phase"), "Failed")


def test_a_crash_behind_a_running_helper_restarts_the_job(user):
    containers = [{"name": name, "image": "busybox"} for name in ("main", "proxy")]
    pods = user.start(job(task(pod=pod_spec(containers=containers)), policies=[on("PodFailed", "RestartPod")]))
    states = {"terminated": {"exitCode": 1, "finishedAt": timestamp(time.time() - 60)}}, {"running": {}}
    statuses = [each | {"state": state} for each, state in zip(containers, states, strict=True)]

    user.patch(kinds.POD, "j-w-0", {"status": {"containerStatuses": statuses}}, "status")

    replaced(user, pods)
    assert user.status()["retryCount"] == 1


def test_a_job_that_its_policy_aborts_is_deleted_after_its_ttl(user):
    user.start(ABORTS)

    crash(user, "j-w-0")

    assert wait(lambda: user.field(kinds.JOB, "j", "metadata", "deletionTimestamp"))


def test_a_flow_says_that_it_waits_for_an_aborted_step_until_that_is_terminated(user):
    user.create(obj(kinds.JOB_TEMPLATE, "a", ABORTS["spec"]))
    user.create(flow(a=[]))
    user.run("f-a")
    crash(user, "f-a-w-0")
    assert "job f-a is aborted" in user.event("StepAborted")

    user.command("TerminateJob", name="f-a")

    wait(lambda: user.field(kinds.JOB_FLOW, "f", "status", "state", "phase"), "Failed")


@pytest.mark.parametrize("action", ["TerminateJob", "AbortJob", "RestartJob"])
def test_a_pod_that_is_reported_after_its_peer_keeps_its_log_and_the_job_has_failed(user, action):
    workers = task(replicas=2, pod=pod_spec(nodeName="n"), policies=[on("PodFailed", "CompleteJob")])
    peer = task("x", policies=[on("PodFailed", action)])
    user.start(job(workers, peer, minAvailable=1, maxRetry=1))

    user.set_pod("j-x-0", "Failed", 1)
    time.sleep(0.5)
    crash(user, "j-w-0")

    wait(lambda: user.field(kinds.POD, "j-w-1", "metadata", "deletionTimestamp"))
    assert "deletionTimestamp" not in user.field(kinds.POD, "j-w-0", "metadata")
    user.delete(kinds.POD, "j-w-1", gracePeriodSeconds="0")
    wait(lambda: status.vcjob(user.get(kinds.JOB, "j")).has_ended)
    assert status.vcjob(user.get(kinds.JOB, "j")).state == "Failed"


def test_the_end_waits_longer_for_a_crashed_pod_whose_phase_is_late(user):
    pod = pod_spec(nodeName="n", restartPolicy="Never")
    user.start(job(task(replicas=2, pod=pod), policies=[on("PodFailed", "TerminateJob")]))
    crashed = {"name": pod["containers"][0]["name"], "image": "busybox", "state": {"terminated": {"exitCode": 7}}}
    user.patch(kinds.POD, "j-w-0", {"status": {"containerStatuses": [crashed]}}, "status")

    user.set_pod("j-w-1", "Failed", 1)
    time.sleep(3.5)
    user.set_pod("j-w-0", "Failed", 7)

    assert user.until("Terminated")["failed"] == 2


def test_a_job_that_is_terminated_without_a_failure_is_cancelled(user):
    for name in "jk":
        user.start(job(task(), task("b"), name=name, policies=[on("TaskCompleted", "TerminateJob")]))

    user.command("TerminateJob")
    user.set_pod("k-w-0", "Succeeded")

    assert [status.vcjob({"status": user.until("Terminated", name)}).state for name in "jk"] == ["Cancelled"] * 2
