"""The decisions of the job controller: defaults, checks, policies and the state machine."""

import re

import msgspec
import pytest

from tests.controllers.job_steps import NOW, act, pod, read, step, triggers
from tests.support.controller_objects import INVALID_JOBS, PARTS, job, on, pod_spec, task
from vcsched.controllers.job import disruptions, lifecycle, manifests, policies, validation
from vcsched.controllers.job.spec import with_defaults
from vcsched.controllers.objects import Note


@pytest.mark.parametrize("name", INVALID_JOBS)
def test_an_invalid_job_is_told_what_is_wrong(name):
    made, _, expected = INVALID_JOBS[name]
    try:
        found = "; ".join(validation.flaws(read(made)))
    except ValueError as error:
        found = str(error)
    assert re.search(expected, found)


def test_defaults_are_those_of_volcano_and_stay_as_they_are():
    parts = task("p", 4, partitionPolicy=PARTS | {"minPartitions": 1})
    spec = with_defaults(job(task("", 3), parts, plugins={"mpi": None}, maxRetry=0)["spec"], "mine")

    assert [(one["name"], one["minAvailable"]) for one in spec["tasks"]] == [("default0", 3), ("p", 2)]
    assert (spec["minAvailable"], spec["maxRetry"], spec["schedulerName"], spec["queue"]) == (5, 3, "mine", "default")
    assert spec["plugins"] == {"mpi": [], "svc": [], "ssh": []}
    assert with_defaults(spec, "other") == spec


def test_a_disabled_plugin_is_refused_also_where_it_is_implied():
    assert "ssh is disabled" in validation.flaws(read(job(task("master"), plugins={"mpi": []})), {"ssh"})[0]


@pytest.mark.parametrize(("least", "cpu"), [(1, "10"), (2, "20"), (3, "21"), (4, "31"), (5, "32")])
def test_min_resources_counts_the_pods_of_highest_priority(least, cpu):
    low = task("low", 3, pod_spec({"cpu": 1}), minAvailable=1)
    high = task("high", 3, pod_spec({"cpu": 10}, priorityClassName="high"), minAvailable=2)
    group = manifests.pod_group(read(job(low, high, minAvailable=least)), lambda name: 9 if name else 0)
    assert group["spec"]["minResources"]["cpu"] == cpu


@pytest.mark.parametrize(
    ("event", "pods"),
    [
        ("PodFailed", [pod(0, "Failed")]),
        (137, [pod(0, "Failed", exit_code=137)]),
        ("PodFailed", [pod(0, "Failed", departed_s=5)]),
        ("PodEvicted", [pod(departed_s=5)]),
        ("TaskCompleted", [pod(0, "Succeeded"), pod(1, "Succeeded")]),
        ("TaskFailed", [pod(0, restarts=2), pod(1, restarts=1)]),
        ("*", [pod(0, "Failed")]),
    ],
)
def test_an_event_fires_its_policy_unless_the_pod_is_marked_or_of_an_earlier_run(event, pods):
    made = job(task(replicas=2), policies=[on(event, "AbortJob")])

    assert triggers(read(made), *pods) == [("AbortJob", "", 0)]
    assert triggers(read(made, version=1), *pods) == []
    marked = [msgspec.structs.replace(one, marked=True) for one in pods]
    assert triggers(read(made), *marked) == []


@pytest.mark.parametrize(
    "pods",
    [[pod(0, "Pending")], [pod(0, "Succeeded"), pod(1)], [pod(restarts=2)], [pod(deleting=True)], [pod(2, "Failed")]],
)
def test_nothing_fires_in_the_normal_course(pods):
    assert triggers(read(job(task(replicas=2), policies=[on("*", "AbortJob")])), *pods) == []


def test_a_pod_that_fails_because_it_is_deleted_is_evicted_and_has_not_failed():
    one = read(job(policies=[on("PodFailed", "TerminateJob"), on(143, "AbortJob"), on("PodEvicted", "RestartJob")]))
    stopped = {"exit_code": 143, "deleting": True, "interrupted": True}

    assert triggers(one, pod(0, "Failed", **stopped)) == []
    assert triggers(one, pod(0, "Failed", **stopped, departed_s=5)) == [("RestartJob", "", 0)]


@pytest.mark.parametrize("departed_s", [0, 5], ids=["node pressure", "lost node"])
def test_a_pod_that_kubernetes_fails_is_evicted_if_a_policy_covers_that(departed_s):
    disrupted = pod(0, "Failed", exit_code=137, disrupted=True, departed_s=departed_s)
    both = read(job(policies=[on("PodFailed", "TerminateJob"), on("PodEvicted", "RestartJob")]))
    only_failures = read(job(policies=[on("PodFailed", "RestartJob")]))

    assert triggers(both, disrupted) == triggers(only_failures, disrupted) == [("RestartJob", "", 0)]


def test_unknown_fires_also_after_a_restart():
    assert triggers(read(job(policies=[on("Unknown", "RestartJob")]), version=2), group="Unknown")


def test_a_timeout_counts_from_the_pod_and_passes_to_its_replacement_until_that_runs():
    one = read(job(policies=[on("PodEvicted", "AbortJob", timeout="1m"), on("PodPending", "RestartPod", timeout="5m")]))
    [evicted] = policies.triggers(one, [pod(departed_s=900)], "", NOW, {})
    inherited = {"replaces": evicted.cause.annotation, "created_s": 901}

    assert evicted.due_s == 961
    assert triggers(one, pod(0, "Pending", **inherited)) == [("AbortJob", "", 961), ("RestartPod", "pod/w/0", 1202)]
    assert triggers(one, pod(0, "Running", **inherited)) == []


@pytest.mark.parametrize("event", ["PodEvicted", "PodFailed"])
@pytest.mark.parametrize("action", ["RestartJob", "RestartTask", "RestartPod"])
@pytest.mark.parametrize(("disrupted_s", "is_free"), [(900, True), (0, False)])
def test_a_timeout_that_a_disrupted_pod_passed_on_uses_no_retry(event, action, disrupted_s, is_free):
    one = read(job(policies=[on(event, action, timeout="1m")]))
    replacement = pod(phase="Pending", created_s=905, replaces=f"{event},0,900")

    [trigger] = policies.triggers(one, [replacement], "Running", NOW, {})

    assert disruptions.excuses(disrupted_s, trigger) == is_free


def test_a_timeout_without_a_timestamp_counts_from_when_it_was_noticed():
    one, noticed = read(job(policies=[on("Unknown", "AbortJob", timeout="10s")])), {}
    phases = [("Unknown", 100), ("Unknown", 105), ("Running", 106), ("Unknown", 107)]
    due = [[t.due_s for t in policies.triggers(one, [], phase, now, noticed)] for phase, now in phases]
    assert due == [[111], [111], [], [118]]


@pytest.mark.parametrize(("counted", "lost"), [(3, ["j-w-1"]), (2, []), (5, ["j-w-1"])])
def test_a_pod_is_lost_only_if_the_status_counted_it(counted, lost):
    one = read(job(task(replicas=3)), taskStatusCount={"w": {"phase": {"Running": counted}}})
    assert [found.name for found in policies.lost_pods(one, [pod(0), pod(2)], NOW)] == lost


@pytest.mark.parametrize(
    ("phase", "action", "after"),
    [
        *((phase, "RestartJob", ("Restarting", 1, 1)) for phase in ("Pending", "Running")),
        ("Running", "RestartPod", ("Restarting", None, 1)),
        ("Restarting", "RestartPod", ("Restarting", None, None)),
        ("Restarting", "AbortJob", ("Aborting", 1, None)),
        ("Running", "CompleteJob", ("Completing", 1, None)),
        ("", "TerminateJob", ("Terminating", 1, None)),
        *((phase, "ResumeJob", ("Restarting", None, None)) for phase in ("Aborting", "Aborted")),
        *((phase, "ResumeJob", None) for phase in ("Running", "Completed", "Failed", "Terminated")),
        *((phase, "RestartJob", None) for phase in ("Aborted", "Completing", "Terminating")),
    ],
)
def test_an_action_sets_phase_version_and_retry_count(phase, action, after):
    status = lifecycle.apply_action(read(job(), phase), action, "", NOW)
    assert (status and (status["state"]["phase"], status.get("version"), status.get("retryCount"))) == after


def test_a_restart_is_finished_from_the_status_alone():
    one = act(read(job(task("a", 2), task("b"))), "RestartTask", "task/a")
    other = pod(task="b")

    assert [found.name for found in step(one, pod(0, "Failed", "a"), pod(1, task="a"), other).delete] == [
        "j-a-0",
        "j-a-1",
    ]
    waiting = step(one, pod(1, task="a", deleting=True, marked=True), other)
    assert (waiting.delete, waiting.delete_group, waiting.status["state"]["phase"]) == ([], False, "Restarting")
    assert step(one, other).status["state"]["phase"] == "Pending"
    assert [(made.name, index) for made, index in step(one, other).create] == [("a", 0), ("a", 1)]


def test_a_resumed_job_keeps_succeeded_pods_and_runs_failed_ones_again():
    one = act(read(job(task(replicas=2)), "Aborted", version=1), "ResumeJob")
    assert [found.name for found in step(one, pod(0, "Succeeded"), pod(1, "Failed"), group=None).delete] == ["j-w-1"]


@pytest.mark.parametrize(
    ("spec", "ends", "phase"),
    [
        ({}, "SSS", "Completed"),
        ({}, "SFR", "Running"),
        ({}, "SSP", "Pending"),
        ({"minAvailable": 2}, "FSS", "Failed"),  # task a has no success
        ({"minAvailable": 1}, "FSF", "Completed"),
        ({"minSuccess": 2}, "RSS", "Completed"),
        ({"minAvailable": 1, "minSuccess": 2}, "FSF", "Failed"),
    ],
)
def test_a_running_job_is_judged_by_its_pods(spec, ends, phase):
    first, *rest = [{"S": "Succeeded", "F": "Failed", "R": "Running", "P": "Pending"}[letter] for letter in ends]
    one = read(job(task("a"), task("w", 2, minAvailable=1), **{"minAvailable": 3} | spec))
    assert step(one, pod(0, first, "a"), *map(pod, (0, 1), rest, strict=False)).status["state"]["phase"] == phase


@pytest.mark.parametrize(("iteration", "created"), [("any", 1), ("all", 0)])
def test_a_task_may_wait_for_any_or_all_of_the_others(iteration, created):
    one = read(job(task("a"), task("b"), task("c", dependsOn={"name": ["a", "b"], "iteration": iteration})), "Pending")
    assert len(step(one, pod(task="a", ready=True), pod(task="b")).create) == created


def test_the_pods_of_the_gang_are_created_before_the_surplus():
    one = read(job(task("a", 3, minAvailable=1), task("b", 2, minAvailable=1), minAvailable=3), "Pending")

    def created(*pods):
        return [f"{made.name}{index}" for made, index in step(one, *pods).create]

    assert created() == ["a0", "a1", "b0"]
    assert created(pod(0, task="a"), pod(1, task="a"), pod(0, task="b")) == ["a2", "b1"]


@pytest.mark.parametrize(("present", "enough"), [("ab", True), ("aa", False), ("b", False)])
def test_a_job_can_do_without_refused_pods_if_it_has_its_minimum_and_every_task(present, enough):
    one = read(job(task("a", 3), task("b"), minAvailable=2))
    assert lifecycle.has_minimum(one, [pod(index, task=name) for index, name in enumerate(present)]) == enough


def test_an_invalid_update_touches_no_pod_and_its_message_goes_with_it():
    result = step(read(job(task(replicas=2))), pod(0), pod(5), valid=False)
    assert (result.create, result.delete, result.status["running"]) == ([], [], 2)

    lifecycle.set_obstacle(result.status, Note("InvalidSpec", "why"))
    assert result.status["state"] == {"phase": "Running", "reason": "InvalidSpec", "message": "why"}
    lifecycle.set_obstacle(result.status, None)
    assert result.status["state"] == {"phase": "Running"}
