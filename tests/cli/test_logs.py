"""`logs` and `submit --follow` against scripted answers. tests/system/cluster has them on real kubelets."""

import asyncio
import json
import shutil
from urllib.parse import urlsplit

import pytest
import yaml
from click.testing import CliRunner

from tests.support.cli.scripted_logs import RUNS, WAITS, ended, run
from tests.support.cli.stage import (
    nothing_else,  # noqa: F401
    serve,  # noqa: F401
)
from tests.support.workloads.operators import definition, made, pod, template
from tests.support.workloads.replay import CAPTURED
from vcsched.cli.explain import command as explain
from vcsched.cli.main import main
from vcsched.client.explain import lookup
from vcsched.client.logs import probes, progress, streams
from vcsched.kube import keys
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.simulator.cluster import ApiServer, kubeconfig
from vcsched.simulator.workers.controllers import Controllers

__all__ = ["run"]


def test_logs_wait_for_the_start_and_name_the_rank_of_each_line(run):
    done = run("logs job/t", ("", WAITS, WAITS), ("", WAITS, WAITS), ("", RUNS, RUNS))

    assert (done.stdout, done.stderr) == ("[0] from t-0\n[1] from t-1\n", "job/t waits: no GPU is free\n")
    assert run("logs job t --rank 1", ("", RUNS, RUNS)).stdout == "[1] from t-1\n"
    assert "its ranks are 0 to 1" in run("logs job/t --rank 2", ("", RUNS, RUNS)).stderr


def test_a_submitted_job_that_has_completed_has_the_logs_of_its_pods(run):
    pod = {"containers": [{"name": "main", "env": [{"name": "PET_NNODES", "value": "2"}]}]}
    template = {"metadata": {"annotations": {keys.JUDGE_FAILURES: "true"}}, "spec": pod}
    job = {"spec": {"template": template}, "status": {"conditions": [{"type": "Complete", "status": "True"}]}}

    done = run("logs job/t", (job, ended(0), ended(0)))

    assert (done.stdout, done.stderr) == ("[0] from t-0\n[1] from t-1\n", "")


def test_a_condition_for_the_scheduler_s_own_use_is_not_given_as_the_reason(run):
    noted = WAITS | {"conditions": [{"type": keys.CHARGED_TO, "message": "research"}, *WAITS["conditions"]]}

    assert run("logs job/t", ("", noted, noted), ("", RUNS, RUNS)).stderr == "job/t waits: no GPU is free\n"


@pytest.mark.slow
def test_a_stream_that_is_closed_early_is_resumed_and_no_line_comes_twice(run):
    def log(_, query):
        return "2026-01-01T00:00:01Z one\n" + "2026-01-01T00:00:02Z two\n" * ("sinceTime" in query)

    assert run("logs -f job/t", ("", RUNS), ("Complete", ended(0)), log=log).stdout == "[0] one\n[0] two\n"


def test_a_shell_in_a_failed_job_without_ranks_names_the_pod(run, monkeypatch):
    monkeypatch.setattr(shutil, "which", str)
    failed = {
        "spec": {"completionMode": "NonIndexed"},
        "status": {"conditions": [{"type": "Failed", "status": "True"}]},
    }

    assert "job/t failed: pod t-0 failed (exit code 3)" in run("shell job/t", (failed, ended(3))).stderr


def test_a_pod_that_was_ended_as_idle_is_not_said_to_have_reached_a_time_limit(run):
    conditions = [{"type": "vcsched.io/Stopped", "status": "True", "reason": "Idle"}]

    said = run("logs job/t", ("Failed", ended(143, reason="DeadlineExceeded") | {"conditions": conditions})).stderr

    assert ("idle" in said, "time limit" in said) == (True, False)


def test_a_log_cannot_move_the_cursor(run):
    done = run("logs job/t", ("", RUNS), log=lambda *_: "2026-01-01T00:00:01Z 1%\r2% \x1b[2J\r\n")

    assert done.stdout == "[0] 1%\n[0] 2% \\u001b[2J\n"


@pytest.mark.parametrize(
    ("last", "status", "said"),
    [
        (("Complete", ended(0)), 0, "completed"),
        (("Failed", ended(0), ended(7)), 7, "failed: rank 1 failed (exit code 7)"),
        (
            ("Failed", ended(137, reason="DeadlineExceeded")),
            137,
            "failed: rank 0 reached its time limit (exit code 137)",
        ),
        (
            ("Failed", *[ended(137, reason="DeadlineExceeded")] * 2),
            137,
            "failed: ranks 0-1 reached their time limit (exit code 137) in the same second",
        ),
        (
            ("Failed", *[ended(137, reason="Evicted")] * 2),
            137,
            "failed: ranks 0-1 were evicted (exit code 137) in the same second",
        ),
        (
            ("Failed", ended(137, reason="Evicted", message="no disk")),
            137,
            "failed: rank 0 was evicted (exit code 137): no disk",
        ),
    ],
)
def test_submit_follows_a_job_and_ends_with_its_status(run, last, status, said):
    done = run("submit --image a --name t --follow", ("", WAITS), last)

    assert (done.exit_code, done.stderr.splitlines()[-1]) == (status, f"job/t {said}")
    assert "[0] from t-0" in done.stdout


@pytest.mark.slow
def test_a_progress_bar_is_printed_before_its_line_ends_and_is_resumed(run, monkeypatch):
    lines, batches = Client.lines, []

    async def noted(*given, **named):
        async for batch in lines(*given, **named):
            batches.append(batch)
            yield batch

    def log(_, query):
        return "2026-01-01T00:00:01Z \r1%\r2%" + "\r3%\r\n" * ("sinceTime" in query)

    monkeypatch.setattr(Client, "lines", noted)

    assert run("logs -f job/t", ("", RUNS), ("Complete", ended(0)), log=log).stdout == "[0] 1%\n[0] 2%\n[0] 3%\n"
    assert [b"2026-01-01T00:00:01Z \r1%"] in batches


def test_missing_logs_are_named_and_the_status_is_1_without_any(run):
    some, none = run("logs job/t", ("Failed", ended(1))), run("logs job/t", ("Failed",))
    unread = run("logs job/t", ("Failed", ended(1)), log=lambda *_: "unable to retrieve container logs")

    assert (some.exit_code, "no log of rank 1:" in some.stderr) == (0, True)
    assert (none.exit_code, "no log of ranks 0-1:" in none.stderr) == (1, True)
    assert (unread.exit_code, "rank 0 cannot be read: it was deleted with its" in unread.stderr) == (1, True)


def test_a_log_that_a_suspension_has_deleted_is_named(run):
    suspended = {"spec": {"suspend": True}, "status": {"conditions": []}}

    done = run("logs t", (suspended, ended(143)), log=lambda *_: "unable to retrieve container logs for containerd://1")

    assert "rank 0 cannot be read: it was deleted with its container, since the job is suspended" in done.stderr


@pytest.mark.parametrize("line", ["logs t", "logs -f t"])
@pytest.mark.parametrize(
    "error",
    [None, ApiError(0, "Timeout", "silent"), ApiError(500, "", "dial tcp 10.0.0.2:10250: connect: no route to host")],
)
def test_a_node_that_does_not_answer_is_named_and_holds_up_no_other_rank(run, monkeypatch, line, error):
    reported, other_printed = asyncio.Event(), asyncio.Event()

    async def lines(_, path, *__, **___):
        if "t-0" in path:
            await asyncio.wait_for(asyncio.gather(reported.wait(), other_printed.wait()), 10)
            if error:
                raise error
        yield [b"2026-01-01T00:00:01Z hello"]
        other_printed.set()

    monkeypatch.setattr(Client, "lines", lines)
    monkeypatch.setattr(streams, "say", lambda text: (progress.say(text), reported.set()))
    monkeypatch.setattr(streams, "SILENCE_S", 0.05)

    done = run(line, ("Complete", ended(0), ended(0)))

    *first, last = done.output.splitlines()
    warning = "Warning: waiting for the log of rank 0: its node n0 does not answer"
    assert first == (["[1] hello", warning] if "-f" in line else [warning, "[1] hello"])
    assert last == ("Warning: the log of rank 0 cannot be read: its node n0 does not answer" if error else "[0] hello")


def test_a_node_that_has_returned_is_not_named_for_its_next_container(run, monkeypatch):
    returned = asyncio.Event()

    async def lines(*_, **__):
        if not returned.is_set():
            await asyncio.wait_for(returned.wait(), 10)
            raise ApiError(404, "NotFound", "gone")
        await asyncio.sleep(0.01)
        yield [b"2026-01-01T00:00:01Z hello"]

    async def fetch(job, fetch=progress.Progress.fetch, **options):
        if job.pods:
            await asyncio.wait_for(returned.wait(), 10)
            monkeypatch.setattr(streams, "SILENCE_S", 10)
        await fetch(job, **options)

    monkeypatch.setattr(Client, "lines", lines)
    monkeypatch.setattr(progress.Progress, "fetch", fetch)
    monkeypatch.setattr(streams, "say", lambda text: (progress.say(text), returned.set()))
    monkeypatch.setattr(streams, "SILENCE_S", 0.05)
    restarted = ended(0)
    restarted["containerStatuses"][0]["restartCount"] = 1

    done = run("logs -f job/t --rank 0", ("", RUNS), ("", RUNS), ("Complete", restarted))

    assert (done.stdout, done.stderr.count("does not answer")) == ("[0] hello\n", 1)


def test_a_node_that_dies_while_it_is_followed_is_named_and_a_silent_one_is_not(run, monkeypatch):
    reported = asyncio.Event()

    async def lines(_, path, query, *__, **___):
        if "follow" in query:
            yield []
            await asyncio.wait_for(reported.wait(), 10)
        elif "t-1" in path:
            raise ApiError(0, "Timeout", "silent")

    monkeypatch.setattr(Client, "lines", lines)
    monkeypatch.setattr(streams, "say", lambda text: (progress.say(text), reported.set()))
    monkeypatch.setattr(probes, "PROBE_S", 0.01)

    done = run("logs -f t", ("Complete", ended(0), ended(0)))

    assert done.stderr == "Warning: waiting for the log of rank 1: its node n1 does not answer\n"


@pytest.mark.slow
def test_a_silent_pod_that_is_deleted_while_it_is_followed_has_lost_nothing(run):
    answers = iter([""])

    done = run("logs -f job/t --rank 0", ("", RUNS), ("", RUNS), ("Complete",), log=lambda *_: next(answers, None))

    assert (done.exit_code, done.output) == (0, "")


def test_a_refusal_is_said_once_although_each_attempt_has_another_name(run):
    done = run("logs job/t", ("",), ("",), ("",), ("",), ("", RUNS, RUNS))

    assert done.stderr == "job/t waits: its pods are refused: exceeded quota: gpus\n"


@pytest.mark.parametrize(
    ("phase", "end"),
    [
        ("Failed", "failed: pod t-w-1 failed (exit code 1); a pod that is gone may have failed earlier"),
        ("Terminated", "was cancelled: pod t-w-1 has failed"),
    ],
)
def test_the_deleted_pods_of_a_vcjob_are_named_with_its_end(serve, tmp_path, phase, end):  # noqa: F811
    job = made("batch.volcano.sh/v1alpha1", "Job", "t", {"tasks": [{"name": "w", "replicas": 3}]})
    job["status"] = {"state": {"phase": phase, "message": "pod t-w-1 has failed"}}
    left = pod("t-w-1", template(), job) | {"status": ended(1)}
    left["metadata"]["creationTimestamp"] = "2026-01-01T00:00:00Z"
    version = {"version": "v1alpha1", "groupVersion": job["apiVersion"]}
    answers = {
        "apis": {"groups": [{"name": "batch.volcano.sh", "versions": [version]}]},
        "v1alpha1": {"resources": [{"name": "jobs"}]},
        "jobs": {"items": [job]},
        "t": job,
        "pods": {"items": [left]},
    }

    def answer(request):
        last = urlsplit(request.path).path.rpartition("/")[2]
        return 200, b"2026-01-01T00:00:01Z lost" if last == "log" else json.dumps(answers.get(last, {})).encode()

    (tmp_path / "config").write_text(kubeconfig(serve(answer)))
    done = CliRunner().invoke(main, [f"--kubeconfig={tmp_path / 'config'}", "logs", "vcjob/t"])

    assert done.stdout == "[w-1] lost\n"
    assert "there is no log of t-w-0, t-w-2: not started, or deleted" in done.stderr
    assert done.stderr.endswith(f"vcjob/t {end}\n")

    job["spec"]["tasks"] = [{"name": "w", "replicas": 1}, {"name": "x", "replicas": 1, "dependsOn": {"name": ["w"]}}]
    left["metadata"]["name"] = "t-w-0"
    done = CliRunner().invoke(main, [f"--kubeconfig={tmp_path / 'config'}", "logs", "vcjob/t"])

    assert (done.exit_code, "a pod that is gone" in done.stderr) == (0, False)


@pytest.mark.parametrize(("uid", "end"), [("u", "last lines of rank 1:\n  t-1\n  \\u001b[2J\n"), ("earlier", "")])
def test_explain_shows_the_last_lines_of_the_rank_that_failed_first(run, monkeypatch, uid, end):
    job = {"state": "Failed", "kind": "Job", "namespace": "default", "name": "t", "uid": uid, "submitted": 0}
    monkeypatch.setattr(explain, "find_timeline", lambda *_: {"job": job})
    monkeypatch.setattr(explain, "timeline_lines", lambda *_: ["-"])
    monkeypatch.setattr(explain, "warn_of_gaps", lambda *_: None)
    pods = [ended(1), ended(1), ended(1)]
    for each, second in zip(pods, "534", strict=True):
        each["containerStatuses"][0]["state"]["terminated"]["finishedAt"] = f"2026-01-01T00:00:0{second}Z"

    assert (
        run("explain t --history", ("Failed", *pods), log=lambda pod, _: f"1%\r{pod}\n\x1b[2J\n").output == f"-\n{end}"
    )


def test_explain_shows_the_last_lines_while_the_other_ranks_terminate(run, monkeypatch):
    monkeypatch.setattr(lookup, "answer_about", lambda *_: {"state": "Failed", "kind": "Job", "name": "default/t"})
    monkeypatch.setattr(explain, "show", lambda *_: None)

    done = run("explain t", ("FailureTarget", RUNS, ended(7)), log=lambda pod, _: pod)

    assert done.stdout == "last lines of rank 1:\n  t-1\n"


def successor(annotations):
    fields = {"metadata": {"uid": "new"}, "spec": {"template": {"metadata": {"annotations": annotations}}}}
    return fields | {"status": {"conditions": [{"type": "Complete", "status": "True"}]}}, ended(0), ended(0)


@pytest.mark.parametrize("line", ["logs t", "logs -f t", "submit --image a --name t -f"])
@pytest.mark.parametrize("reads_without_job", [0, 2])
def test_following_goes_on_with_the_replacement_of_an_updated_job(run, line, reads_without_job):
    done = run(line, *[("", WAITS)] * 2, *[(None,)] * reads_without_job, successor({keys.REPLACED_JOB: "u"}))

    assert (done.exit_code, "[1] from t-1" in done.stdout, "deleted" in done.stderr) == (0, True, False)


@pytest.mark.parametrize("last", [(None,), successor({})])
def test_following_ends_with_a_cancelled_job_even_if_its_name_is_taken_again(run, monkeypatch, last):
    monkeypatch.setattr(progress, "REPLACEMENT_S", 0.05)

    done = run("logs -f t", ("", WAITS), last)

    assert (done.exit_code, done.stdout, "job/t was deleted" in done.stderr) == (1, "", True)


RESUMED = {"conditions": [{"type": "Suspended", "status": "False", "lastTransitionTime": "2026-01-01T00:00:01Z"}]}


@pytest.mark.parametrize(
    ("generation", "status", "annotations", "said"),
    [
        pytest.param(1, {}, {keys.INDEX_FAILURES: "0"}, "", id="quota"),
        pytest.param(2, RESUMED, {}, "", id="after or Kueue"),
        pytest.param(3, RESUMED, {}, "ranks 0-1 begins with a later pod", id="suspended"),
        pytest.param(2, RESUMED, {keys.INDEX_IGNORED_FAILURES: "1"}, "ranks 0-1 begins with a later pod", id="evicted"),
        pytest.param(1, {"failed": 1}, {}, "some of its pods were deleted", id="no count by index"),
    ],
)
def test_late_pods_get_a_warning_only_if_there_were_earlier_ones(run, generation, status, annotations, said):
    fields = {
        "metadata": {"creationTimestamp": "2025-12-31T00:00:00Z", "generation": generation},
        "spec": {"parallelism": 2},
        "status": {"conditions": [], "active": 2} | status,
        "pods": {"annotations": annotations},
    }

    done = run("logs t", (fields, RUNS, RUNS))

    assert (done.exit_code, said in done.stderr, bool(done.stderr)) == (0, True, bool(said))


def forbid_all_but_pods(monkeypatch):
    request = Client.request

    async def checked(self, method, path, *more, **named):
        if "/namespaces/" in path and "/pods" not in path:
            raise ApiError(403, "Forbidden", f"{path} is forbidden")
        return await request(self, method, path, *more, **named)

    monkeypatch.setattr(Client, "request", checked)


@pytest.mark.parametrize("name", ["replicaset/web-5d8f", "deployment/web", "web-5d8f", "-f web"])
def test_the_logs_of_a_deployment_need_no_right_to_read_it(serve, tmp_path, name):  # noqa: F811
    sets = [made("apps/v1", "ReplicaSet", each, {}) for each in ("web-5d8f", "web-api-77c4")]
    pods = [pod(f"p{number}", template(), each) | {"status": ended(0)} for number, each in enumerate(sets)]
    pods[0]["metadata"]["creationTimestamp"] = "2026-01-01T00:00:00Z"
    answers = {"apis": "{}", "pods": json.dumps({"items": pods}), "log": "2026-01-01T00:00:01Z hello"}

    def answer(request):
        last = urlsplit(request.path).path.rpartition("/")[2]
        return (200, answers[last].encode()) if last in answers else (403, b"{}")

    (tmp_path / "config").write_text(kubeconfig(serve(answer)))

    assert CliRunner().invoke(main, f"--kubeconfig={tmp_path / 'config'} logs {name}").output == "[p0] hello\n"


@pytest.mark.slow
@pytest.mark.parametrize("reads_only_pods", [False, True])
@pytest.mark.parametrize(
    ("recording", "name", "prefix"),
    [
        ("elastic-pytorch", "pytorchjob/a", "a-"),
        ("jobsets-in-order", "jobset/b", "b-"),
        ("kueue-stateful-set", "statefulset/a", "a-"),
        ("lws-of-three-replicas", "leaderworkerset/a-1", "a-1"),
        ("mpi-in-volcano-mode", "mpijob/a", "a-"),
        ("mpi-in-volcano-mode", "podgroup/a", "a-"),
        ("ray-job-of-team", "rayjob/a", "a-"),
        ("ray-multi-host", "raycluster/a", "a-"),
        ("ray-multi-host", "-f pods/plain", "other"),
    ],
)
def test_logs_has_exactly_the_pods_that_an_operator_made_for_a_job(
    recording, name, prefix, reads_only_pods, tmp_path, monkeypatch
):
    async def lines(_, path, *__, **___):
        yield [f"2026-01-01T00:00:01Z {path.split('/')[-2]}".encode()]

    stages = json.loads(json.dumps(yaml.load((CAPTURED / f"{recording}.yaml").read_text(), yaml.CSafeLoader)))
    latest = {(each["kind"], each["metadata"]["name"]): each for stage in stages.values() for each in stage}
    latest["Pod", "other"] = pod("other", template(), labels={keys.KUEUE_GROUP: "plain"})
    for (kind, own), each in latest.items():
        if kind == "Pod":
            each["status"] = ended(0) if own == "other" else RUNS
    custom = {(each["apiVersion"], kind) for (kind, _), each in latest.items() if "." in each["apiVersion"]}
    monkeypatch.setattr(Controllers, "run", lambda _: asyncio.Event().wait())  # they would replace the recorded pods
    monkeypatch.setattr(Client, "lines", lines)
    if reads_only_pods:
        forbid_all_but_pods(monkeypatch)
    with ApiServer([*(definition(*each) for each in custom if each[1] != "PodGroup"), *latest.values()]) as server:
        done = CliRunner().invoke(main, f"--kubeconfig={server.write_kubeconfig(tmp_path / 'config')} logs {name}")

    expected = sorted(own for kind, own in latest if kind == "Pod" and own.startswith(prefix))
    assert sorted(line.split()[1] for line in done.stdout.splitlines()) == expected != [], done.output


@pytest.mark.parametrize(
    ("line", "end", "status"), [("logs t", "", 1), ("explain t", "", 0), ("explain t --history", "Failed", 0)]
)
def test_the_error_of_a_container_that_could_not_start_is_shown(run, monkeypatch, line, end, status):
    job = {"state": "Failed", "kind": "Job", "namespace": "default", "name": "t", "uid": "u", "submitted": 0}
    monkeypatch.setattr(explain, "find_timeline", lambda *_: {"job": job})
    monkeypatch.setattr(explain, "timeline_lines", lambda *_: ["-"])
    monkeypatch.setattr(explain, "warn_of_gaps", lambda *_: None)
    retrying = {"state": "Failing", "kind": "Job", "name": "default/t"}
    monkeypatch.setattr(lookup, "answer_about", lambda *_: retrying)
    monkeypatch.setattr(explain, "show", lambda *_: None)
    failed = ended(128)
    failed["containerStatuses"][0]["state"]["terminated"] |= {"reason": "StartError", "message": "no ./trian.sh"}

    done = run(line, (end, failed), log=lambda *_: "")

    assert (done.exit_code, "could not start: no ./trian.sh" in done.output) == (status, True), done.output
