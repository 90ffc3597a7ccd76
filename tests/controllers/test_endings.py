"""The ways in which containers, pods, tasks and vcjobs end, against policies, CronJobs and clean-up."""

import json

import pytest

from tests.controllers.job_steps import act, pod, read, step, triggers
from tests.controllers.raw_pods import raw_pod
from tests.controllers.schedules import START, stored
from tests.support.controller_objects import cron, flow, job, on, pod_spec, task
from vcsched.controllers import cronjob, gc, kinds
from vcsched.controllers.job import dead_ends, lifecycle, validation
from vcsched.controllers.objects import owned_meta, timestamp
from vcsched.controllers.pods import Pods
from vcsched.kube.workloads.status import vcjob

RUNS = {"state": {"running": {}}}
EVICTED = {"conditions": [{"type": "DisruptionTarget", "status": "True"}]}
COMPLETES = [on("TaskCompleted", "CompleteJob")]
STATES = {
    "S": {"phase": "Succeeded"},
    "F": {"phase": "Failed"},
    "R": {"phase": "Running"},
    "P": {"phase": "Pending"},
    "B": {"phase": "Pending", "node": "n"},
    "D": {"phase": "Failed", "cause": "Disrupted", "disrupted": True},
    "T": {"phase": "Running", "deleting": True},
}


def exits(code, reason="Error"):
    return {"state": {"terminated": {"exitCode": code, "reason": reason, "finishedAt": timestamp(900)}}}


def loops(code):
    return {"state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": exits(code)["state"]}


def watched(phase, restart="Never", status=(), **states):
    """Return what the watch makes of a pod with the containers init, sidecar, main and helper."""
    made, pods = json.loads(raw_pod(1, phase=phase, **dict(status))), Pods()
    inits = [{"name": "sidecar", "restartPolicy": "Always"}, {"name": "init"}]
    made["spec"] = {
        "restartPolicy": restart,
        "initContainers": inits,
        "containers": [{"name": "main"}, {"name": "helper"}],
    }
    for name in sorted(states):
        field = "initContainerStatuses" if name in ("init", "sidecar") else "containerStatuses"
        made["status"].setdefault(field, []).append({"name": name, **states[name]})
    pods.on_change = lambda *_: None
    pods.upsert(json.dumps(made).encode())
    return pods.of("n/j")["j-w-0"]


def pods_in(**letters):
    return [pod(index, task=name, **STATES[one]) for name, each in letters.items() for index, one in enumerate(each)]


BY_CODE, BY_EVENT = [("TerminateJob", "", 0)], [("RestartJob", "", 0)]
POD_ENDS = {
    "main": (watched("Failed", main=exits(137), helper=exits(0)), BY_CODE),
    "helper": (watched("Failed", main=exits(0), helper=exits(137)), BY_CODE),
    "both": (watched("Failed", main=exits(1), helper=exits(137, "OOMKilled")), BY_CODE),
    "init": (watched("Failed", init=exits(137)), BY_CODE),
    "never ran": (watched("Failed", init=exits(1), main=exits(137, "ContainerStatusUnknown")), BY_EVENT),
    "killed sidecar": (watched("Failed", main=exits(1), sidecar=exits(137)), BY_EVENT),
    "success": (watched("Succeeded", main=exits(0), sidecar=exits(137)), []),
    "deadline": (watched("Failed", status={"reason": "DeadlineExceeded"}), BY_EVENT),
    "rejected": (watched("Failed", status={"reason": "OutOfcpu"}), BY_EVENT),
    "disrupted": (watched("Failed", status=EVICTED, main=exits(137)), BY_EVENT),
    "reboot": (watched("Failed", main=exits(137, "ContainerStatusUnknown")), BY_EVENT),
    "helper outlives main": (watched("Running", main=exits(1), helper=RUNS), [("RestartJob", "", 961)]),
    "helper outlives success": (watched("Running", main=exits(0), helper=RUNS), []),
    "main outlives helper": (watched("Running", main=RUNS, helper=exits(1)), []),
    "named code of helper": (watched("Running", main=RUNS, helper=exits(137)), [("TerminateJob", "", 961)]),
    "being evicted": (watched("Running", status=EVICTED, main=exits(137), helper=RUNS), []),
    "loop": (watched("Running", "OnFailure", main=loops(1)), []),
    "named loop": (watched("Running", "OnFailure", main=loops(137)), [("TerminateJob", "", 961)]),
    "named loop of init": (watched("Pending", "OnFailure", init=loops(137)), [("TerminateJob", "", 961)]),
    "rebooting": (watched("Running", "OnFailure", main=exits(137, "ContainerStatusUnknown")), []),
    "recovered": (watched("Running", "OnFailure", main=loops(137) | RUNS), []),
}


@pytest.mark.parametrize("name", POD_ENDS)
@pytest.mark.parametrize("order", [1, -1])
def test_each_end_of_a_container_reaches_the_policy_that_is_meant(name, order):
    ended, expected = POD_ENDS[name]
    one = read(job(policies=[on("PodFailed", "RestartJob"), on(137, "TerminateJob")][::order]))

    assert triggers(one, ended) == expected


@pytest.mark.parametrize(
    ("letters", "least", "more", "actions"),
    [
        ("FRR", 2, [], []),
        ("FFR", 2, [], ["AbortJob"]),
        ("FFR", 1, [], []),
        ("FFF", 1, [], ["AbortJob"]),
        ("FFR", 2, [on("PodEvicted", "RestartJob")], ["AbortJob"]),
        ("FFR", 2, [on("PodFailed", "RestartPod")], ["RestartPod"] * 2),
        ("FDR", 2, [], []),
        ("SSR", 2, [], []),
        ("SSF", 2, [], ["CompleteJob"]),
        ("SSD", 2, [], []),
    ],
)
def test_a_task_with_failed_pods_ends_by_its_minimum(letters, least, more, actions):
    listed = [*COMPLETES, on("TaskFailed", "AbortJob"), *more]
    one = read(job(task(replicas=3, minAvailable=2), minAvailable=least, policies=listed))

    assert [action for action, *_ in triggers(one, *pods_in(w=letters))] == actions


def after(name, *others, iteration="all", **fields):
    return task(name, dependsOn={"name": others, "iteration": iteration}, **fields)


LAUNCHED = task("a", policies=COMPLETES), task("w", 2)
CHAIN = job(after("c", "b"), after("b", "a"), task("a"), task("w"), minAvailable=1)
EITHER = job(task("a"), task("b"), after("c", "a", "b", iteration="any"), minAvailable=1)


@pytest.mark.parametrize(
    ("made", "letters", "why"),
    [
        (job(*LAUNCHED), {"a": "F", "w": "RR"}, "task a was to complete the job"),
        (job(*LAUNCHED), {"a": "R", "w": "FR"}, ""),
        (job(*LAUNCHED), {"a": "D", "w": "RR"}, ""),
        (job(*LAUNCHED), {"a": "F", "w": "RT"}, ""),
        (job(*LAUNCHED, minSuccess=2), {"a": "F", "w": "RR"}, ""),
        (job(*LAUNCHED, policies=COMPLETES), {"a": "F", "w": "RR"}, ""),
        (job(after("a", "w", policies=COMPLETES), task("w", 2), minAvailable=2), {"w": "FR"}, "task a can never start"),
        (job(task("a", 2, policies=COMPLETES), task()), {"a": "SF", "w": "R"}, "task a was to complete the job"),
        (job(task("a", 2, policies=COMPLETES), task(), minAvailable=1), {"a": "SF", "w": "R"}, ""),
        (CHAIN, {"a": "F", "w": "S"}, "task b can never start"),
        (CHAIN, {"a": "F", "w": "R"}, ""),
        (CHAIN, {"a": "S", "w": "F"}, ""),
        (EITHER, {"a": "F", "b": "S"}, ""),
        (EITHER, {"a": "F", "b": "F"}, "task c can never start"),
        (job(task(replicas=2)), {"w": "FP"}, "1 of 2 pods have failed"),
        (job(task(replicas=2)), {"w": "FB"}, ""),
        (job(task(replicas=2)), {"w": "FR"}, ""),
        (job(task(replicas=2), minAvailable=1), {"w": "FP"}, ""),
    ],
)
def test_a_job_is_at_a_dead_end_only_if_nothing_can_end_it(made, letters, why):
    assert dead_ends.reason(read(made), pods_in(**letters)).partition(",")[0] == why


def test_a_launcher_that_fails_after_a_disruption_is_replaced():
    one, pods = read(job(*LAUNCHED), controlledResources={"disrupted": "900"}), pods_in(a="F", w="RP")

    assert (dead_ends.reason(one, pods), step(one, *pods).delete) == ("", pods[:1])


def test_min_success_completes_a_job_whose_other_pods_never_start():
    one = read(job(task(replicas=2), minSuccess=1), "Pending")

    assert step(one, *pods_in(w="SP")).status["state"]["phase"] == "Completed"


def ended(phase, by_policy):
    made = stored(job(ttlSecondsAfterFinished=5), phase=phase)
    lifecycle.set_resource(made["status"], lifecycle.BY_POLICY, by_policy)
    return made


@pytest.mark.parametrize(
    ("phase", "by_policy", "is_over"),
    [
        *((phase, "", True) for phase in ("Completed", "Failed", "Terminated")),
        *((phase, "", False) for phase in ("Aborted", "Restarting", "Completing", "Terminating")),
        ("Aborted", "true", True),
        ("Aborting", "true", False),
    ],
)
def test_a_job_that_has_ended_is_cleaned_up_and_lets_the_next_run_start(phase, by_policy, is_over):
    made = ended(phase, by_policy)
    owner = stored(cron(concurrencyPolicy="Forbid", successfulJobsHistoryLimit=0, failedJobsHistoryLimit=0))

    planned = cronjob.plan(owner, [made], START + 60)

    assert [bool(each) for each in (planned.create, planned.delete, gc.expiry_s(made))] == [is_over] * 3


def test_a_client_that_writes_the_phase_aborted_cancels_the_job_until_it_is_resumed():
    written = read(job(ttlSecondsAfterFinished=5), "Aborted", conditions=[{"status": "Running"}])
    assert (vcjob(written.obj).state, gc.expiry_s(written.obj)) == ("Cancelled", None)

    seen = read(written.obj, **step(written).status)
    assert (vcjob(seen.obj).state, lifecycle.phase_of(seen.obj)) == ("Cancelled", "Aborted")
    assert gc.expiry_s(seen.obj) is not None
    assert step(seen, group=None).status["version"] == 1

    suspended = act(act(seen, "ResumeJob"), "AbortJob")
    assert vcjob({"status": step(suspended, group=None).status}).state == "Suspended"


def test_an_aborted_job_stays_if_it_is_a_step_or_was_resumed_and_then_suspended():
    made = ended("Aborted", "true")
    suspended = act(act(read(made, **made["status"]), "ResumeJob"), "AbortJob")
    made["metadata"] |= owned_meta(kinds.JOB_FLOW, stored(flow()), "f-a")

    assert step(suspended, group=None).status["state"]["phase"] == "Aborted"
    assert (gc.expiry_s(made), gc.expiry_s(suspended.obj)) == (None, None)


@pytest.mark.parametrize(
    ("policy", "restart", "advice"),
    [
        (on("PodPending", "AbortJob"), "Never", ["add one"]),
        (on("PodFailed", "AbortJob"), "OnFailure", ["set restartPolicy: Never, or use TaskFailed"]),
        (on("PodFailed", "RestartPartition"), "Never", ["use RestartTask"]),
        (*COMPLETES, None, ["set Never or OnFailure"]),
        (*COMPLETES, "OnFailure", []),
    ],
)
def test_a_policy_that_cannot_work_is_warned_of(policy, restart, advice):
    one = read(job(task(pod=pod_spec(restartPolicy=restart), policies=[policy])))

    assert [text.partition("; ")[2] for text in validation.warnings(one)] == advice
