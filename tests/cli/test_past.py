"""`jobs --all`, `explain`, `usage` and `replay` on a filled history, through a scheduler."""

import csv
import json

import msgspec
import pytest
from click.testing import CliRunner

from tests.support.cli.past_jobs import records
from tests.support.cli.stage import serve  # noqa: F401
from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from tests.support.history.served import served
from tests.support.workloads.operators import indexed, made
from vcsched.answers.questions.schema import Estimate, Reason
from vcsched.cli.main import main
from vcsched.client.past import questions
from vcsched.history.answers import JobPage
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    """In the cluster, speech/serve waits, speech/urgent was submitted again, and vision/oom still exists."""
    folder, world = tmp_path_factory.mktemp("past"), World()
    jobs = [made("batch/v1", "Job", name, indexed(1), namespace="speech") for name in ("serve", "urgent")]
    failed = {"status": {"conditions": [{"type": "Failed", "status": "True"}]}}
    jobs.append(made("batch/v1", "Job", "oom", indexed(1), namespace="vision") | failed)
    with (
        served(folder, records()) as url,
        ApiServer([world.namespace("speech"), world.namespace("vision"), *jobs]) as server,
        as_installed(server.write_kubeconfig(folder / "kubeconfig"), f"--history-url={url}") as daemon,
    ):

        def invoke(line):
            return CliRunner().invoke(main, f"{line} --daemon={daemon.healthz}")

        wait(lambda: invoke("jobs -n speech").stdout.count("job/") == 2)
        yield invoke


def columns(done, *numbers):
    assert done.exit_code == 0, done.output
    return [" ".join(line.split()[number] for number in numbers) for line in done.stdout.splitlines()[1:]]


def test_an_ended_array_is_listed_with_the_counts_of_its_tasks(run):
    (line,) = [line for line in run("jobs --all -n old").stdout.splitlines() if "/j7 " in line]

    assert (line.split()[3], "4 of 16 tasks succeeded, 12 failed" in line) == ("16", True)


def test_each_job_is_listed_once_and_a_live_one_with_the_state_that_the_scheduler_knows(run):
    done = run("jobs --all -n speech")

    assert columns(done, 0, 2) == ["job/urgent Pending", "job/serve Pending", "job/urgent Completed"]
    assert "records may be missing from" in done.stderr
    assert len(msgspec.json.decode(run("jobs --all -n speech -o json").stdout, type=JobPage).jobs) == 3


@pytest.mark.parametrize(
    ("flags", "names"),
    [
        ("--state failed", "oom"),
        ("--state ended --since 7d", "oom train urgent"),
        ("--since 1d --until 8h30m", "train"),
        ("--user bob", "urgent"),
        ("--all -q vision -l example.com/project", "train"),
        ("--until 2001-01-01", ""),
    ],
)
def test_ended_jobs_are_filtered(run, flags, names):
    assert columns(run(f"jobs -A {flags}"), 1) == [f"job/{name}" for name in names.split()]


def test_a_long_list_is_read_in_pages(run, monkeypatch):
    monkeypatch.setattr(questions, "PAGE", 30)
    some, whole = run("jobs --all -n old --limit 40"), run("jobs --all -n old --limit 0 -o wide")

    assert [(len(set(columns(each, 0))), "more jobs" in each.stderr) for each in (some, whole)] == [(40, 1), (100, 0)]
    assert "\\u001b[2J" in whole.stdout


def test_explain_prints_the_timeline_of_a_deleted_or_ended_job(run):
    done = run("explain job/train -n vision")

    assert columns(done, 2)[:-1] == ["submitted", "started", "evicted", "waiting", "started", "ended"]
    assert "by reclaim for speech/urgent" in done.stdout
    assert run("explain vision/train -o wide").stdout.count("Evicted") == 2
    assert "ran out of memory (exit code 137)" in run("explain vision/oom").stdout
    assert "gang" in json.loads(run("explain vision/oom -o json").stdout)
    assert "ended" in run("explain solver/j1 -n old").stdout
    assert "there is no job vision/none" in run("explain vision/none").stderr


def test_an_earlier_job_of_a_live_job_s_name_is_found_by_its_uid(run):
    (earlier,) = json.loads(run("jobs -A --user bob -o json").stdout)["jobs"]

    assert "Completed" not in run("explain speech/urgent").stdout
    assert "Completed" in run(f"explain {earlier['uid']} -n speech").stdout
    assert "submitted" in run("explain speech/serve --history").stdout


def test_usage_is_summed_by_any_group_over_any_period(run):
    by_queue = run("usage --since 1d --until 2h")

    assert columns(by_queue, 0, 1, 2, 4, 7)[1:] == [
        "vision 2 25.00 8.00 1m",
        "speech 1 8.00 0.00 1m",
        "<total> 3 33.00 8.00 1m",
    ]
    assert "the history begins at" in by_queue.stderr
    assert columns(run("usage --by label:example.com/project -n vision"), 0, 2)[1:3] == ["cats 24.00", "<none> 1.00"]
    assert json.loads(run("usage --by namespace -o json").stdout)["rows"][0]["gpuHours"] == pytest.approx(100)


@pytest.mark.parametrize(
    ("older", "younger"),
    [("explain old/j1", "explain vision/train"), ("jobs --all -n old", "jobs --all -n vision")],
)
def test_only_a_job_that_is_older_than_the_records_comes_with_their_start(run, older, younger):
    assert ["history begins" in run(line).stderr for line in (older, younger)] == [True, False]


def test_csv_has_no_formulas(run):
    (row,) = csv.DictReader(run("usage --by user -n old -o csv").stdout.splitlines())

    assert (row["user"], row["gpuHours"]) == ("'=1+1;'@a,\"<b>x</b>", "100.0")


@pytest.mark.parametrize(
    "line",
    [
        *("usage --by team", "usage --since soon", "jobs --since 1h --until 2h", "explain --history", "replay"),
        *("usage --by queue --by team", "usage --month 2026-13", "usage --month 2026-03 --since 1d"),
        "usage --by queue,user,namespace,gpu-type,label:a,label:b",
    ],
)
def test_wrong_use_is_one_line(run, line):
    done = run(line)

    assert (done.exit_code, done.stdout, done.stderr.count("\n")) == (2, "", 1)


def test_usage_is_split_and_filtered_by_gpu_type(run):
    assert columns(run("usage --by gpu-type -n vision"), 0, 2)[1:3] == ["NVIDIA-H100 24.00", "unknown 1.00"]
    assert columns(run("usage --gpu-type NVIDIA-H100"), 0, 1, 2)[1:3] == ["vision 1 24.00", "speech 1 8.00"]
    assert "did you mean NVIDIA-H100?" in run("usage --gpu-type h100").stderr


def test_usage_combines_groupings_in_the_table_and_in_csv(run):
    line = "usage --by queue --by gpu-type --since 1d --until 2h"
    bill = csv.DictReader(run(f"{line} -o csv").stdout.splitlines())

    assert columns(run(line), 0, 1, 3) == [
        "QUEUE GPU-TYPE GPU-HOURS",
        "speech NVIDIA-H100 8.00",
        "vision NVIDIA-H100 24.00",
        "vision unknown 1.00",
        "<total> - 33.00",
    ]
    assert {(row["queue"], row["gpu-type"]): row["gpuHours"] for row in bill} == {
        ("speech", "NVIDIA-H100"): "8.0",
        ("vision", "NVIDIA-H100"): "24.0",
        ("vision", "unknown"): "1.0",
    }


@pytest.mark.parametrize(("month", "following"), [("2020-02", "2020-03"), ("2020-12", "2021-01")])
def test_a_month_lasts_from_its_first_day_to_that_of_the_next(run, month, following):
    by_month, by_days = run(f"usage --month {month}"), run(f"usage --since {month}-01 --until {following}-01")

    assert by_month.stdout == by_days.stdout
    assert f"{month}-01 00:00:00 to {following}-01 00:00:00" in by_month.stdout


def test_a_server_without_the_route_is_not_taken_for_a_scheduler(serve):  # noqa: F811
    url = serve(lambda _: (404, b"404 page not found"))

    assert "check --daemon" in CliRunner().invoke(main, f"usage --daemon={url}").stderr


def test_the_history_is_replayed_on_the_cluster_s_nodes(run, tmp_path, monkeypatch):
    monkeypatch.setattr(questions, "PAGE", 3)

    done = run(f"replay --history --since 1d -o {tmp_path}/r.html")

    assert "worst 60.0 min" in done.stdout, done.output  # without reclaim, urgent waits for the second hour of train
    assert json.loads((tmp_path / "r.json").read_text())["runs"][0]["figures"]["started"] == 4
    assert "the history was not running" in (tmp_path / "r.html").read_text()
    assert "no job that ran" in run(f"replay --history --until 2001-01-01 -o {tmp_path}/r.html").stderr


@pytest.mark.parametrize(("status", "said"), [(501, "job history is off"), (503, "the history is unavailable")])
def test_without_the_history_only_its_commands_fail(serve, status, said):  # noqa: F811
    answers = {"/jobs": (200, b'{"jobs": []}'), "/explain": (404, b"there is no job a")}
    url = serve(lambda request: answers.get(request.path.partition("?")[0], (status, said.encode())))
    plain, unknown, *failed = (
        CliRunner().invoke(main, f"{line} --daemon={url}") for line in ("jobs", "explain a", "jobs --all", "usage")
    )

    assert (plain.exit_code, plain.stderr) == (0, "")
    assert ("there is no job a" in unknown.stderr, said in unknown.stderr) == (True, status == 503)
    assert [(each.exit_code, said in each.stderr) for each in failed] == [(1, True)] * 2


@pytest.mark.parametrize("started", [False, True])
@pytest.mark.parametrize(("end", "status"), [("completed", 0), ("failed", 1)])
def test_the_status_of_when_is_that_of_an_ended_job(serve, started, end, status):  # noqa: F811
    answer = msgspec.json.encode(Estimate("x/a", started, why=Reason(end, f"it has {end}")))

    done = CliRunner().invoke(main, f"when x/a --daemon={serve(lambda _: (200, answer))}")

    assert (done.exit_code, done.output) == (status, f"x/a: it has {end}\n")


def test_when_says_how_many_earlier_estimates_were_right(serve):  # noqa: F811
    answer = msgspec.json.encode(Estimate("x/a", False, 60, (60, 60), held=(1, 2), reliable=True))

    done = CliRunner().invoke(main, f"when x/a --daemon={serve(lambda _: (200, answer))}")

    assert "1 of 2 earlier estimates in this cluster proved right" in done.stdout
