"""`vcsched maintenance` against the embedded API server."""

import json
from datetime import UTC, datetime, timedelta

import pytest
from click.testing import CliRunner

from tests.support.cli.stage import (
    nothing_else,  # noqa: F401
    serve,  # noqa: F401
)
from vcsched.cli.main import main
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World

NONE = "No maintenance is announced.\n"


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    world = World()
    world.nodes(4, labels={"rack": ["a", "b"]})
    with ApiServer(world.objects()) as server:
        kubeconfig = server.write_kubeconfig(tmp_path_factory.mktemp("maintenance") / "kubeconfig")
        yield lambda line: CliRunner().invoke(main, ["maintenance", f"--kubeconfig={kubeconfig}", *line.split()])


def test_a_maintenance_is_announced_listed_and_cleared(run):
    start = datetime.now(UTC).replace(microsecond=0) + timedelta(days=2)
    run(f"-l rack=a --at {start.isoformat()} --for 1d4h")
    run("node/n-1 --at now")

    rows = json.loads(run("-o json").stdout)

    assert {row["node"]: row["state"] for row in rows} == {"n-0": "planned", "n-1": "in progress", "n-2": "planned"}
    assert [datetime.fromisoformat(rows[0][key]) for key in ("start", "end")] == [start, start + timedelta(hours=28)]
    assert run("--all --clear").stdout.count("cleared") == 3
    assert run("").stdout == NONE


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("--at 2h", "give either the names"),
        ("n-0 --all --at 2h", "give either the names"),
        ("n-0 --for 2h", "give either --at"),
        ("n-0 --at 2h --clear", "give either --at"),
        ("n-0 --at soon", "is no time"),
        ("n-0 --at 2001-01-01", "between now and a year"),
        ("n-0 --at 999999999w", "between now and a year"),
        ("n-0 --at 2h --for 0s", "must be a duration"),
        ("n-0 missing --at 2h", "not found"),
        ("N_0 --at 2h", "is no node name"),
        ("-l rack=c --at 2h", "no node matches rack=c"),
    ],
)
def test_wrong_use_changes_nothing(run, line, error):
    result = run(line)

    assert result.exit_code
    assert error in result.stderr
    assert run("").stdout == NONE


def test_an_announcement_says_from_when_it_holds_jobs_back_and_what_it_interrupts(run, serve):  # noqa: F811
    start, asked = datetime.now().replace(second=0, microsecond=0) + timedelta(days=7), []

    def scheduler(request):
        asked.append((request.path, request.body.split()))
        jobs = [{"kind": kind, "job": f"team/{kind}-1", "pods": 1, "ends": None} for kind in ("service", "batch")]
        return 200, json.dumps({"leadSeconds": 86400, "interrupted": jobs}).encode()

    result = run(f"-l rack=a --at {start.isoformat()} --dry-run -o json --daemon {serve(scheduler)}")

    assert [(f"start={start.timestamp():.0f}" in path, nodes) for path, nodes in asked] == [(True, [b"n-0", b"n-2"])]
    closes = datetime.fromtimestamp(start.timestamp() - 86400)
    for fact in f"{closes:%Y-%m-%d %H:%M}", f"{start:%Y-%m-%d %H:%M}", "team/service-1", "team/batch-1":
        assert fact in result.stderr
    assert len(json.loads(result.stdout)) == 2


def test_an_announcement_stands_if_no_scheduler_answers(run):
    result = run("n-0 --at 2h")

    assert (result.exit_code, "Warning" in result.stderr, "planned" in run("").stdout) == (0, True, True)
    run("--all --clear")
