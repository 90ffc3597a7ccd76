"""`vcsched wait` against scripted answers of the API server and the history.

tests/system/e2e/test_client.py has real ones.
"""

import json
from types import SimpleNamespace
from urllib.parse import parse_qsl, urlsplit

import pytest
from click.testing import CliRunner

from tests.cli.waiting import DOWN, OFF, UNRECORDED
from tests.support.cli.scripted_logs import RUNS, WAITS, Script, ended
from tests.support.cli.stage import (
    nothing_else,  # noqa: F401
    serve,  # noqa: F401
)
from tests.support.workloads.operators import made, pod, template
from vcsched.cli.main import main
from vcsched.client.access import asking
from vcsched.client.logs import progress
from vcsched.client.wait import waiting
from vcsched.kube import keys
from vcsched.simulator.cluster import ApiServer, kubeconfig
from vcsched.simulator.world import World

STARTS = {"phase": "Pending", "containerStatuses": []}
GONE = (None,)


def record(state, code=None, **more):
    job = {"namespace": "default", "kind": "Job", "name": "t", "uid": "u", "state": state, "exitCode": code}
    job |= {"message": "", "ended": None if state == "Running" else 1e9}
    return 200, json.dumps({"job": job | more}).encode()


class Waiter:
    """Runs the command. The history gives its answers in turn, and repeats the last."""

    def __init__(self, serve, folder):  # noqa: F811
        self._serve, self._config, self.asked = serve, folder / "config", []

    def __call__(self, line, *steps, history=(OFF,), server=None):
        answers = list(history)

        def answer(request):
            self.asked.append(dict(parse_qsl(urlsplit(request.path).query)))
            return answers.pop(0) if answers[1:] else answers[0]

        self._config.write_text(kubeconfig(server.url if server else self._serve(Script(steps, None))))
        flags = f"--kubeconfig={self._config}", f"--daemon={self._serve(answer)}", "--output=json"
        done = CliRunner().invoke(main, ["wait", *line.split(), *flags], catch_exceptions=False)
        return done.exit_code, *(each["state"] for each in json.loads(done.stdout or "[]"))


@pytest.fixture
def wait(serve, tmp_path, monkeypatch):  # noqa: F811
    monkeypatch.setattr(progress, "POLL_S", 0.001)
    monkeypatch.setattr(progress, "REPLACEMENT_S", 0)
    return Waiter(serve, tmp_path)


@pytest.fixture(scope="module")
def server():
    """Bare pods and PodGroups that have ended, and the pod `waits`."""
    world = World()
    objects = [pod("waits", template())]
    for name, code in ("good", 0), ("three", 3), ("five", 5), ("windows", 256):
        objects.append(pod(name, template(nodeName="n")) | {"status": ended(code)})
    for name, phase in ("completed", "Completed"), ("left", "Inqueue"):
        group = made("scheduling.volcano.sh/v1beta1", "PodGroup", name, {"minMember": 2})
        objects.append(group | {"status": {"phase": phase}})
        for code in 0, 4:
            objects.append(pod(f"{name}-{code}", template(nodeName="n")) | {"status": ended(code)})
            objects[-1]["metadata"]["annotations"] = {keys.GROUP_NAME: name}
    evicted = {"conditions": [{"type": keys.DISRUPTION_TARGET, "status": "True", "reason": keys.REASON_KUBELET}]}
    objects.append(made("scheduling.volcano.sh/v1beta1", "PodGroup", "interrupted", {"minMember": 1}))
    objects.append(pod("evicted", template(nodeName="n")) | {"status": ended(0) | evicted})
    objects[-1]["metadata"]["annotations"] = {keys.GROUP_NAME: "interrupted"}
    for name, minimum, status in ("unused", 0, {}), ("emptied", 1, {"succeeded": 1, "failed": 1}):
        group = made("scheduling.volcano.sh/v1beta1", "PodGroup", name, {"minMember": minimum})
        objects.append(group | {"status": {"phase": "Completed", **status}})
    with ApiServer([*world.objects(), *objects]) as server:
        yield server


@pytest.mark.parametrize(
    ("last", "result"),
    [(("Complete", ended(0), ended(0)), (0, "Completed")), (("Failed", ended(0), ended(7)), (7, "Failed"))],
)
def test_the_status_is_the_result_of_the_job(wait, last, result):
    assert wait("job.batch/t", ("", WAITS, WAITS), ("", RUNS, RUNS), last) == result
    assert wait.asked == []


@pytest.mark.parametrize("name", ["pod/evicted", "podgroup/interrupted"])
def test_an_evicted_pod_that_exits_with_0_has_failed(wait, server, name):
    assert wait(name, server=server) == (1, "Failed")


def test_a_pod_that_fails_and_is_retried_does_not_end_the_wait(wait):
    assert wait("t", ("", ended(7), RUNS), ("", RUNS, RUNS), ("Complete", ended(0), ended(0))) == (0, "Completed")


def test_a_job_has_started_when_all_its_placed_pods_run(wait):
    assert wait("t --for start --timeout 0", ("", RUNS, STARTS)) == (124, "Starting")
    assert wait("t --for start", ("", WAITS, WAITS), ("", RUNS, STARTS), ("", RUNS, RUNS)) == (0, "Running")
    assert wait("t --for start", ("", WAITS, WAITS), ("Failed", ended(7))) == (7, "Failed")


def test_a_gang_has_not_started_before_its_minimum_is_bound(wait):
    gang = {"pods": {"annotations": {keys.GROUP_MIN_MEMBER: "2"}}}

    assert wait("t --for start --timeout 0", (gang, RUNS, WAITS)) == (124, "Pending")
    assert wait("t --for start --timeout 0", (gang, RUNS, RUNS)) == (0, "Running")


def test_an_array_has_started_with_its_first_task(wait):
    array = {"spec": {"backoffLimitPerIndex": 0}}

    assert wait("t --for start --timeout 0", (array, RUNS, STARTS)) == (0, "Running")


def test_the_timeout_has_its_own_status(wait):
    assert wait("t --timeout 50ms", ("", RUNS, RUNS)) == (124, "Running")
    assert wait("t --timeout 0", ("Complete", ended(0))) == (0, "Completed")


def test_a_restart_of_the_api_server_is_outlasted_but_a_missing_right_is_not(wait, serve):  # noqa: F811
    def server(*refusals):
        script, left = Script([("", RUNS), ("Complete", ended(0))], None), list(refusals)
        url = serve(lambda request: left.pop(0) if left and request.path.endswith("/t") else script(request))
        return SimpleNamespace(url=url)

    forbidden = 403, json.dumps({"message": 'User "ada" cannot get resource "jobs"'}).encode()

    assert wait("t", server=server((503, b"{}"), forbidden)) == (0, "Completed")
    assert wait("t", server=server(forbidden)) == (1,)


def test_the_job_that_update_has_made_is_waited_for(wait):
    annotated = {"template": {"metadata": {"annotations": {keys.REPLACED_JOB: "u"}}}}
    new = {"metadata": {"uid": "v"}, "spec": annotated}
    complete = new | {"status": {"conditions": [{"type": "Complete", "status": "True"}]}}

    assert wait("t", ("", WAITS), (new, WAITS), (complete, ended(0))) == (0, "Completed")


@pytest.mark.parametrize(
    ("last", "result"),
    [
        (record("Completed"), (0, "Completed")),
        (record("Failed", 9), (9, "Failed")),
        (record("Failed", 0), (1, "Failed")),
        (record("Cancelled", 143), (1, "Cancelled")),
        (record("Unknown"), (1, "Unknown")),
        (OFF, (1, "Unknown")),
    ],
)
def test_the_result_of_a_job_that_is_deleted_meanwhile_comes_from_the_history_once_that_has_it(wait, last, result):
    assert wait("t", ("", RUNS), GONE, history=(UNRECORDED, DOWN, record("Running"), last)) == result
    assert {each["uid"] for each in wait.asked} == {"u"}


def test_a_later_job_of_the_same_name_does_not_give_the_result(wait):
    other = {"metadata": {"uid": "v"}, "status": {"conditions": [{"type": "Complete", "status": "True"}]}}

    assert wait("t", ("", RUNS), (other, ended(0)), history=[record("Cancelled")]) == (1, "Cancelled")


@pytest.mark.parametrize("answer", [UNRECORDED, DOWN])
def test_a_history_without_an_answer_is_given_up(wait, monkeypatch, answer):
    monkeypatch.setattr(waiting, "HISTORY_S", 0)

    assert wait("t", ("", RUNS), GONE, history=[answer]) == (1, "Unknown")


def test_the_history_has_the_exit_code_of_a_job_whose_pods_are_gone(wait):
    assert wait("t", ("Failed",), history=[record("Failed", 9)]) == (9, "Failed")
    assert wait("t", ("Failed",)) == (1, "Failed")


def test_a_job_that_was_gone_before_is_found_by_its_name(wait, server):
    assert wait("job/t", server=server, history=[record("Failed", 9)]) == (9, "Failed")
    assert wait.asked[0]["name"] == "t"


def test_the_success_of_a_job_that_was_gone_before_counts_only_with_its_uid(wait, server):
    assert wait("job/t", server=server, history=[record("Completed")]) == (1, "Unknown")
    assert wait("job/t --uid u", server=server, history=[record("Completed")]) == (0, "Completed")
    assert wait.asked[-1]["uid"] == "u"
    assert wait("job/t", server=server, history=[record("Running"), record("Completed")]) == (0, "Completed")
    assert wait("pod/good --uid earlier", server=server, history=[record("Failed", 9)]) == (9, "Failed")


@pytest.mark.parametrize("answer", [UNRECORDED, DOWN, OFF])
def test_a_name_that_nobody_knows_fails_before_any_wait(wait, server, answer):
    assert wait("pod/waits job/typo", server=server, history=[answer]) == (1,)


@pytest.mark.parametrize("answer", [DOWN, (503, b"this replica stands by")])
def test_the_time_is_up_while_nobody_can_say_whether_a_job_existed(wait, server, answer):
    assert wait("job/t --timeout 50ms", server=server, history=[answer]) == (124, "Pending")


def test_the_time_is_up_while_no_scheduler_listens(server, tmp_path):
    flags = f"--kubeconfig={server.write_kubeconfig(tmp_path / 'config')}", f"--daemon={asking.LOCAL}"  # a closed port

    timed, untimed = (CliRunner().invoke(main, ["wait", "job/t", *flags, *more]) for more in (["--timeout=0"], []))

    assert (timed.exit_code, untimed.exit_code) == (124, 1)
    assert "there is no" not in timed.output + untimed.output


def test_a_wait_with_a_timeout_outlasts_a_short_outage_of_the_history(wait, server, monkeypatch):
    assert wait("job/t --timeout 1m", server=server, history=[DOWN, DOWN, record("Failed", 9)]) == (9, "Failed")
    assert wait("job/t --timeout 1m", server=server, history=[DOWN, UNRECORDED]) == (1,)
    monkeypatch.setattr(waiting, "HISTORY_S", 0)
    assert wait("job/t --timeout 1m", server=server, history=[DOWN]) == (1,)


def test_of_several_jobs_the_first_that_has_failed_gives_the_status(wait, server):
    assert wait("pod good five three", server=server) == (5, "Completed", "Failed", "Failed")
    assert wait("pod/five pod/waits --timeout 0", server=server) == (124, "Failed", "Pending")


def test_an_exit_code_that_is_no_status_does_not_become_a_success(wait, server):
    assert wait("pod/windows", server=server) == (1, "Failed")


@pytest.mark.parametrize("name", ["completed", "left"])
def test_a_podgroup_with_a_failed_pod_has_failed_whatever_its_phase(wait, server, name):
    assert wait(f"podgroup/{name} --timeout 0", server=server) == (4, "Failed")


def test_the_phase_of_a_podgroup_without_pods_is_no_success(wait, server):
    assert wait("podgroup/unused podgroup/emptied --timeout 0", server=server) == (124, "Pending", "Failed")


@pytest.mark.parametrize(
    "line",
    [
        "",
        "job",
        "T",
        "queue/q",
        "cronjob/c",
        "jbo/t",
        "t --for ever",
        "t --timeout -1",
        "t --timeout nan",
        "a b --uid u",
    ],
)
def test_wrong_use_has_status_2(wait, server, line):
    assert wait(line, server=server, history=[UNRECORDED]) == (2,)
