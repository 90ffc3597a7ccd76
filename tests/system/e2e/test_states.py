"""The names and states of Jobs, with the real Job controller. The tests write what a kubelet would report."""

import itertools
import json
from collections.abc import Iterator
from contextlib import closing

import pytest

from tests.support.e2e.api import Obj
from tests.system.e2e.states import expect, job, one_pod_vcjob, said
from tests.system.operators import manifests as m
from tests.system.operators.environment import Environment, environment
from tests.system.operators.user import User
from vcsched.kube.keys import AFTER, AFTER_PROGRESS
from vcsched.kube.workloads import arrays

pytestmark = pytest.mark.controlplane

EACH_GANG = pytest.mark.parametrize("is_annotated", [True, False], ids=["generated PodGroup", "derived"])

_namespaces = itertools.count(1)


@pytest.fixture(scope="module")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Environment]:
    with environment(tmp_path_factory.mktemp("states"), {}) as started:
        started.start_scheduler()
        yield started
        assert "Traceback" not in started.scheduler.log


@pytest.fixture
def user(running: Environment) -> Iterator[User]:
    with closing(User(running, f"states-{next(_namespaces)}")) as user:
        yield user
        running.kubelet.resume()


def report(user: User, phase: str, **states: Obj) -> None:
    container = {"name": "main", "image": "none", "imageID": "", "ready": False, "restartCount": 0, **states}
    status = {"phase": phase, "conditions": [{"type": "Ready", "status": "False"}], "containerStatuses": [container]}
    user.request("PATCH", user.pods()[0], {"status": status}, "/status")


def test_no_answer_or_event_has_a_generated_name_and_commands_still_take_it(user: User) -> None:
    user.apply(job("full", 4))
    user.expect_running("full", 4)
    user.apply(waits := job("next", 1))
    user.expect_waiting("next")

    expect(user, "explain job/next", "next queue", "full uses 32 of 32", "/full to end")
    pod = user.pods("next")[0]["metadata"]["name"]
    for line in ("jobs -o wide", "explain", f"explain pod/{pod}", "explain node/n0", "explain q/default", "when next"):
        assert "podgroup-" not in said(user, line)
    events = user.environment.plane.request("GET", f"/api/v1/namespaces/{user.namespace}/events")["items"]
    assert not [each for each in events if "podgroup-" in each["message"]]
    generated = f"podgroup-{user.request('GET', waits)['metadata']['uid']}"
    assert said(user, f"explain {generated}").startswith("next queue")
    assert said(user, f"when {generated}").startswith(f"{user.namespace}/next")


def test_an_image_that_cannot_be_pulled_and_a_crash_loop_are_not_running(user: User) -> None:
    user.environment.kubelet.run = False
    user.apply(job("a", 1))
    user.wait(lambda: user.bound("a"))

    report(user, "Pending", state={"waiting": {"reason": "ImagePullBackOff", "message": "no image none"}})
    expect(user, "jobs", "job/a default Starting", "ImagePullBackOff")
    expect(user, "explain job/a", "Starting", "no image none")

    last = {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}
    report(user, "Running", state={"waiting": {"reason": "CrashLoopBackOff"}}, lastState=last)
    expect(user, "jobs --state running -o wide", "Failing", "CrashLoopBackOff, OOMKilled, exit code 137")


@EACH_GANG
def test_a_crashed_rank_is_named_with_its_exit_code(user: User, is_annotated: bool) -> None:
    user.apply(job("a", 2, is_annotated))
    user.expect_running("a", 2)

    report(user, "Failed", state={"terminated": {"exitCode": 3}})

    expect(user, "jobs -o wide", "job/a default Failing 1/2", "pod a-0", "exit code 3")


def test_a_crashed_task_of_an_array_is_named_by_its_number(user: User) -> None:
    array = job("a", 1, backoffLimit=0)
    array["spec"]["completions"] = 2
    array["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": arrays.VARIABLE, "value": "5-6"}]
    user.apply(array)
    user.expect_running("a", 1)
    pod = user.pods()[0]["metadata"]["name"]

    report(user, "Failed", state={"terminated": {"exitCode": 3}})

    expect(user, "explain job/a", "Failed", "task 5: Error, exit code 3")
    trouble = json.loads(said(user, "explain job/a -o json"))["trouble"]
    assert (trouble["task"], trouble["failedPods"], trouble["failureText"]) == (5, [pod], "task 5: Error, exit code 3")
    assert trouble["beforeFailure"] + trouble["failureText"] == trouble["sentence"]


@EACH_GANG
@pytest.mark.parametrize("state", ["Suspended", "Failed"])
def test_a_stopped_job_says_so_and_leaves_its_queue_to_others(user: User, is_annotated: bool, state: str) -> None:
    queue = m.queue(user.namespace)
    queue["spec"] = {"capability": {"cpu": "16"}}
    user.apply(queue, job("a", 2, is_annotated, user.namespace, backoffLimit=0))
    user.expect_running("a", 2)

    if state == "Failed":
        report(user, "Failed", state={"terminated": {"exitCode": 3}})
    else:
        user.vcsched("suspend", "job/a")
    user.wait(lambda: len(user.pods("a")) == (state == "Failed"))

    expect(user, "explain job/a", state, "backoff limit" if state == "Failed" else "vcsched resume job/a")
    expect(user, "when job/a", state.lower())
    expect(user, "explain", "Nothing waits")
    expect(user, "jobs", "No jobs" if state == "Failed" else f"job/a {user.namespace} Suspended 0/2")
    user.apply(job("b", 2, queue=user.namespace))
    user.expect_running("b", 2)
    if state == "Suspended":
        user.vcsched("resume", "job/a")
        user.finish("b")
        expect(user, "jobs", f"job/a {user.namespace} Running 2/2")


def test_a_job_whose_pods_are_refused_exists_unless_it_is_of_another_scheduler(user: User) -> None:
    for name in ("volcano", "other"):
        refused = job(name, 2)
        refused["spec"]["template"]["spec"] |= {"priorityClassName": "missing", "schedulerName": name}
        user.apply(refused)

    for line in ("jobs -o wide", "explain", "explain q/default", "explain volcano", "when job/volcano"):
        expect(user, line, "has created no pods", "kubectl describe job/volcano")
    assert [(each["name"], each["state"]) for each in user.jobs()] == [("volcano", "Pending")]


def test_a_quota_that_refuses_the_only_pod_of_a_job_is_named(user: User) -> None:
    quota = m.manifest("v1", "ResourceQuota", "none", hard={"pods": "0"})
    user.apply(quota)
    status = {"hard": {"pods": "0"}, "used": {"pods": "0"}}  # no controller writes it here
    user.request("PATCH", quota, {"status": status}, "/status")
    refused = job("a", 1)
    refused["spec"]["template"]["spec"]["containers"][0]["resources"] = {"limits": {"nvidia.com/gpu": "2"}}
    user.apply(refused)

    for line in ("jobs -o wide", "explain", "explain job/a", "when job/a"):
        expect(user, line, "ResourceQuota none allows only pods 0 in all, too little for one")
    assert [each["requests"] for each in user.jobs()] == ["2"]


def test_jobs_start_in_order_over_deletions_and_a_restart(user: User) -> None:
    def recorded(text):
        groups = user.list("scheduling.volcano.sh/v1beta1", "PodGroup")
        return sum(text in each["metadata"].get("annotations", {}).get(AFTER_PROGRESS, "") for each in groups)

    first, waiting = job("first", 1), [job("next-a", 1), job("next-b", 1, is_annotated=False), one_pod_vcjob("next-c")]
    for each in (waiting[0]["spec"]["template"], *waiting[1:]):
        each["metadata"].setdefault("annotations", {})[AFTER] = "first,second"
    user.apply(first, one_pod_vcjob("second"), *waiting)
    user.expect_running("first", 1)
    user.expect_waiting("next")
    for line in ("jobs -o wide", "explain next-a", "explain next-b", "explain next-c", "when next-c"):
        expect(user, line, "it waits for first to succeed, and for 1 more job")

    user.finish("first")
    user.wait(lambda: recorded('"met":["first"]') == 3)
    user.delete(first)
    user.environment.scheduler.terminate()
    for each in waiting[:2]:  # replaces their pods without the pause that follows a failure
        user.request("PATCH", each, {"spec": {"suspend": True}})
    user.wait(lambda: not user.pods("next") and not user.pods("first"))
    user.environment.start_scheduler()
    for each in waiting[:2]:
        user.request("PATCH", each, {"spec": {"suspend": False}})
    user.expect_waiting("next")
    user.finish("second")

    user.expect_running("next", 3)
    user.wait(lambda: recorded('"started":true') == 3)


def test_a_submitted_job_starts_after_another_and_a_missing_one_is_refused(user: User) -> None:
    line = "submit --image none --name next --time 1h --after first"
    assert "cannot run: it waits for first, which does not exist" in said(user, line)
    user.apply(job("first", 1))
    user.expect_running("first", 1)
    user.applied.append(job("next", 1))

    assert "it waits for first to succeed" in said(user, line)
    user.stays(lambda: not user.pods("next"))
    user.finish("first")
    user.expect_running("next", 1)


@EACH_GANG
@pytest.mark.parametrize(("replaces", "restarted"), [("Failed", 1), ("TerminatingOrFailed", 2)])
def test_a_gang_restarts_although_a_stopped_rank_exits_with_0(
    user: User, is_annotated: bool, replaces: str, restarted: int
) -> None:
    user.apply(job("a", 2, is_annotated, podReplacementPolicy=replaces))
    user.expect_running("a", 2)
    user.environment.kubelet.run = False
    old = user.pods()
    for pod in old:
        user.request("DELETE", pod)
    if restarted == 2:
        user.wait(lambda: not user.request("GET", old[0])["metadata"].get("finalizers"))

    user.request("PATCH", old[0], {"status": {"phase": "Succeeded"}}, "/status")
    user.wait(lambda: any(pod["status"]["phase"] == "Succeeded" for pod in user.pods()))
    user.environment.kubelet.resume()

    names = {pod["metadata"]["name"] for pod in old}
    user.wait(lambda: names.isdisjoint(pod["metadata"]["name"] for pod in user.pods()))
    user.expect_running("a", restarted)


@pytest.mark.parametrize("stopped", [2, 3])
def test_a_submitted_gang_restarts_although_a_rank_exits_with_0_while_the_scheduler_is_down(
    user: User, stopped: int
) -> None:
    user.applied.append(submitted := job("a", 3))
    said(user, "submit --image none --name a --pods 3")
    user.expect_running("a", 3)
    user.environment.scheduler.terminate()
    user.environment.kubelet.run = False
    old = user.pods()[:stopped]
    for pod in old:
        user.request("DELETE", pod)
    user.request("PATCH", old[0], {"status": {"phase": "Succeeded"}}, "/status")
    user.wait(lambda: user.request("GET", submitted)["status"].get("succeeded"))
    user.environment.kubelet.resume()
    user.wait(lambda: old[0]["metadata"]["name"] not in [pod["metadata"]["name"] for pod in user.pods()])

    user.environment.start_scheduler()

    names = {pod["metadata"]["name"] for pod in old}
    user.wait(lambda: names.isdisjoint(pod["metadata"]["name"] for pod in user.pods()))
    user.expect_running("a", 2)
