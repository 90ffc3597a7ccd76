"""Which rank `submit -f`, `logs` and `explain` blame, and what they say about the output of a job that fails."""

import re
from functools import partial

import pytest

from tests.support.cli.scripted_logs import (
    ended,
    run,  # noqa: F401
)
from tests.support.cli.stage import (
    nothing_else,  # noqa: F401
    serve,  # noqa: F401
)
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.plan import plan
from vcsched.cli.explain import command as explain
from vcsched.client.explain import lookup
from vcsched.client.logs import progress
from vcsched.client.submit import values
from vcsched.kube import keys
from vcsched.kube.workloads import arrays

# ruff: noqa: F811

FAILED = {"conditions": [{"type": "Failed", "status": "True"}]}


def failed(code, second=5):
    status = ended(code)
    status["containerStatuses"][0]["state"]["terminated"]["finishedAt"] = f"2026-01-01T00:00:{second:02}Z"
    return status


def job(indexes="0-2", env=None, **spec):
    variables = [{"name": name, "value": value} for name, value in (env or {}).items()]
    spec = {"completions": 3, "parallelism": 3, "backoffLimitPerIndex": 0, "maxFailedIndexes": 0} | spec
    spec["template"] = {"spec": {"containers": [{"env": variables}]}}
    return {"spec": spec, "status": FAILED | {"failedIndexes": indexes}}


def logs_ending_at(*seconds):
    def log(pod, query):
        stamp = f"2026-01-01T00:00:{seconds[int(pod[2:])]:012.9f}Z " * ("timestamps" in query)
        return f"{stamp}end of {pod}\n"

    return log


@pytest.fixture(params=["history", "scheduler"])
def blames(request, monkeypatch):
    """Return a function that lets the history, or the scheduler without one, name a pod."""

    def name(pod):
        if request.param == "history":
            record = {"state": "Failed", "kind": "Job", "namespace": "default", "name": "t", "uid": "u"}
            record |= {"queue": "q", "priority": 0, "gpuHours": 0, "cpuHours": 0, "submitted": 0}
            said = f"pod {pod} failed (exit code 1)"
            end = {"at": 0, "what": "ended", "message": f"Failed: {said}", "failedPods": [pod], "failureText": said}
            entries = [end | {"beforeFailure": "Failed: "}]
            timeline = {"job": record, "entries": entries, "runs": [], "recordedSince": 0, "gaps": []}
            monkeypatch.setattr(explain, "find_timeline", lambda *_: timeline)
            return "explain t --history"
        said = f"pod {pod}: Error, exit code 1"
        trouble = {"sentence": f"it has failed; {said}", "pod": pod, "failedPods": [pod], "failureText": said}
        trouble["beforeFailure"] = "it has failed; "
        answer = {"state": "Failed", "kind": "Job", "name": "default/t", "trouble": trouble, "why": None, "gang": {}}
        monkeypatch.setattr(lookup, "answer_about", lambda *_: answer)
        monkeypatch.setattr(explain.podgroup, "lines", lambda each, *_: explain.podgroup.words.trouble(each))
        return "explain t"

    return name


@pytest.mark.slow
@pytest.mark.parametrize(
    ("indexes", "pods", "seconds", "code"),
    [
        pytest.param("0-2", [failed(1), failed(1), failed(7)], (0, 0, 0), 7, id="exit code"),
        pytest.param("0-2", [failed(1), failed(1, 6), failed(7)], (0, 0, 0), 7, id="exit code, a later peer"),
        pytest.param("0-2", [failed(1), failed(1), failed(1)], (5.5, 5.5, 5.2), 1, id="time of the last line"),
        pytest.param("0", [failed(1, 6), failed(1, 6), failed(7)], (0, 0, 0), 7, id="the Job counted a peer first"),
    ],
)
def test_all_commands_name_the_rank_that_failed_first(run, blames, indexes, pods, seconds, code):
    lines = "submit --image a --name t -f", "logs t", blames("t-0")

    submitted, logs, explained = (run(each, (job(indexes), *pods), log=logs_ending_at(*seconds)) for each in lines)

    said = f"job/t failed: rank 2 failed (exit code {code})\n"
    assert (submitted.exit_code, submitted.stderr.endswith(said), logs.stderr) == (code, True, said)
    assert f"rank 2 failed (exit code {code})" in explained.output
    assert explained.output.endswith("last lines of rank 2:\n  end of t-2\n")
    assert "t-0" not in explained.output


@pytest.mark.slow
@pytest.mark.parametrize("seconds", [(5.2, 5.201, 5.202), (5.5, 5.2, 0)], ids=["too close", "one is silent"])
def test_ranks_that_cannot_be_ordered_are_said_to_have_failed_together(run, blames, seconds):
    step, log = (job(), failed(1), failed(1), failed(1)), logs_ending_at(*seconds)

    submitted, explained = run("submit --image a --name t -f", step, log=log), run(blames("t-1"), step, log=log)

    assert submitted.stderr.endswith("job/t failed: ranks 0-2 failed (exit code 1) in the same second\n")
    assert "ranks 0-2 failed (exit code 1) in the same second" in explained.output
    assert all(f"last lines of rank {n}:\n  end of t-{n}\n" in explained.output for n in range(3))


def test_explain_does_not_blame_a_peer_when_the_pod_that_failed_first_is_gone(run, blames):
    said = run(blames("t-2"), (job(), failed(1), failed(1, 6)), log=logs_ending_at(0, 0)).output

    assert ("rank 0 failed" in said, "pod t-2 was deleted with its log" in said) == (False, True), said


def test_pods_without_ranks_follow_the_same_rule(run, blames):
    step = job("", completionMode="NonIndexed"), failed(1), failed(1), failed(7)

    said = run(blames("t-0"), step).output

    assert ("pod t-2 failed (exit code 7)" in said, "last lines of pod t-2" in said, "t-0" in said) == (
        True,
        True,
        False,
    )


@pytest.mark.slow
def test_the_members_of_an_array_are_tasks_with_their_numbers(run, blames):
    step = job("1-2", {arrays.VARIABLE: "1-3"}, maxFailedIndexes=None), ended(0), failed(1), failed(1)

    submitted, explained = run("submit --image a --name t -f", step), run(blames("t-2"), step).output

    assert submitted.stderr.endswith("job/t failed: task 2 failed (exit code 1)\n")
    assert ("task 2 failed (exit code 1)" in explained, "last lines of task 2:" in explained) == (True, True)
    assert "rank" not in explained


@pytest.mark.slow
@pytest.mark.parametrize(("code", "is_kept"), [(1, True), (126, False)])
def test_output_is_not_said_to_be_kept_if_its_file_may_be_unwritable(run, code, is_kept):
    kept = job("0")
    place = '{"formatVersion":1,"claims":{"/d":"d"},"logFile":"/d/t.log"}'
    kept["spec"]["template"].setdefault("metadata", {}).setdefault("annotations", {})[keys.KEPT_OUTPUT] = place

    done = run("submit --image a --name t -f", (kept, failed(code)))

    assert ("all output is kept" in done.stderr, "/d/t.log" in done.stderr) == (is_kept, True)


@pytest.mark.parametrize(("patience_s", "blames_controller"), [(60, False), (0.01, True)])
def test_logs_doubts_the_controller_only_if_a_job_stays_suspended(run, monkeypatch, patience_s, blames_controller):
    monkeypatch.setattr(progress.deferred, "HAND_OVER_S", patience_s)
    waits = {"metadata": {"labels": {keys.AUTO_RESUME: "true"}}, "spec": {"suspend": True}}

    done = run("logs -f t", *[(waits,)] * 4, ("Complete", ended(0), ended(0)))

    assert ("waits:" in done.stderr, "absent or older" in done.stderr) == (True, blames_controller)


@pytest.mark.slow
@pytest.mark.parametrize(("indexes", "tasks"), [("0,2-3", [2, 3, 9]), ("2", [2])])
def test_all_commands_list_the_failed_tasks_as_submit_takes_them(run, blames, indexes, tasks):
    array = job(indexes, {arrays.VARIABLE: "9,1-3"}, maxFailedIndexes=None, completions=4)

    for line in ("submit --image a --name t -f", "logs t", blames("t-0")):
        said = run(line, (array, failed(1), ended(0), failed(7))).output

        (listed,) = re.findall(r"failed tasks: --array (\S+)", said)
        assert values.array(listed).numbers == tasks
        assert "task 2 failed (exit code 7)" in said


def test_logs_waits_for_a_suspended_job_and_says_so(run):
    steps = *[({"spec": {"suspend": True}},)] * 4, ("Complete", ended(0), ended(0))

    done = run("logs t", *steps)

    assert (done.exit_code, "[0] from t-0" in done.stdout, "it is suspended" in done.stderr) == (0, True, True)


@pytest.mark.parametrize("field", ["backoffLimit", "backoffLimitPerIndex"])
@pytest.mark.parametrize("retries", [0, 1])
def test_following_announces_a_retry_once(run, field, retries):
    step = {"spec": {field: retries, "maxFailedIndexes": 0}}, {"phase": "Failed"}

    done = run("logs -f t", *[step] * 4, ("Failed", failed(1)))

    assert done.stderr.count("job/t: rank 0 failed and is retried\n") == retries


def test_following_says_when_a_container_is_restarted(run):
    crashed = {"name": "main", "state": {"waiting": {"message": "back-off 10s"}}}

    done = run("logs -f t", *[("", {"phase": "Running", "containerStatuses": [crashed]})] * 3, ("Complete", ended(0)))

    assert "job/t waits: back-off 10s" in done.stderr


@pytest.mark.parametrize("flag", ["", "--dry-run"])
def test_submit_after_a_failed_job_advises_an_option(run, monkeypatch, flag):
    def ask(route, query, body):
        world = WorkloadWorld()
        world.nodes(1, cpu=4)
        failed = {"conditions": [{"type": "Failed", "status": "True"}]}
        metadata = {"name": "a", "namespace": query["namespace"], "uid": "a"}
        spec = {"template": {"spec": {"schedulerName": "volcano"}}}
        world.upsert([{"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec, "status": failed}])
        world.session()
        return Branch(partial(plan, world.cache, world.scheduler, query | {"manifest": body})).answer(60.0)

    for module in ("client.submit.checks", "cli.submit.dry_run"):
        monkeypatch.setattr(f"vcsched.{module}.ask", ask)
    monkeypatch.setattr("vcsched.cli.submit.dry_run.job_lines", lambda *_: [])

    said = run(f"submit --image a --after job/a {flag}", ("",)).stderr

    assert ("give --after any:job/a" in said, "annotation" in said) == (True, False), said


@pytest.mark.parametrize("is_disrupted", [True, False])
def test_following_names_an_eviction_and_warns_if_it_completes_the_job(run, is_disrupted):
    target = {"type": keys.DISRUPTION_TARGET, "status": str(is_disrupted), "message": "reclaim for b"}
    evicted = {"phase": "Running", "conditions": [target]}

    said = run("logs -f t", *[("", evicted, evicted)] * 3, ("Complete",)).stderr

    assert said.count("job/t: a disruption stops ranks 0-1: reclaim for b\n") == is_disrupted
    assert ("ranks 0-1 exited with 0 after a disruption" in said) == is_disrupted
    assert "exited with 0" not in run("logs -f t", *[("", evicted)] * 3, ("Complete", ended(0))).stderr


@pytest.mark.parametrize("policy", [None, {"rules": [{"succeededCount": 1}]}])
def test_following_warns_if_a_deleted_rank_completes_unless_a_success_policy_stopped_it(run, policy):
    deleted = {"spec": {"successPolicy": policy}, "pods": {"deletionTimestamp": "2026-01-01T00:01:00Z"}}

    said = run("logs -f t", *[(deleted, {"phase": "Running"})] * 3, ("Complete",)).stderr

    assert ("rank 0 exited with 0" in said) == (policy is None)


def test_following_does_not_call_an_eviction_a_failure(run):
    evicted = {"phase": "Failed", "conditions": [{"type": keys.DISRUPTION_TARGET, "status": "True"}]}

    said = run("logs -f t", *[({"spec": {"backoffLimit": 1}}, evicted)] * 4, ("Complete", ended(0))).stderr

    assert (said.count("rank 0 has stopped and is restarted"), "failed" in said) == (1, False)
