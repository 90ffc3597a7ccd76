"""What a bill says about the records behind it, when only the standard output of `usage` is kept."""

import csv
import json
import time
from contextlib import closing
from datetime import datetime
from urllib.parse import parse_qsl, urlsplit

import msgspec
import pytest
from click.testing import CliRunner

from tests.history.serving import (
    server,  # noqa: F401
    states,
)
from tests.support.cli.stage import serve  # noqa: F401
from tests.support.e2e.controllers import wait
from tests.support.history.databases import SQLITE_ONLY, ask
from tests.support.history.process import History, fetch
from tests.support.history.served import HOUR, add_job
from vcsched.cli.main import main
from vcsched.history.answers import Gap
from vcsched.history.coverage import NO_RECORDS, NOT_OVER
from vcsched.history.recording import NOT_RUNNING
from vcsched.history.records import Batch
from vcsched.history.store.writes import expire, write
from vcsched.simulator.world import World

MARCH = "--since 2026-03-01T00:00Z --until 2026-04-01T00:00Z"
RELEASED_COLUMNS = (
    "queue,jobs,gpuHours,cpuHours,lostGpuHours,lostCpuHours,evictions,started,meanWaitSeconds,maxWaitSeconds,"
    "hardwareLostGpuHours,hardwareLostCpuHours"
)


def day(number):
    """Return the start of a day of March 2026. 0 is the last of February, and 32 the first of April."""
    return datetime.fromisoformat("2026-03-01T00:00Z").timestamp() + (number - 1) * 24 * HOUR


def record(engine, since, gaps=()):
    """Record from a day on. Two queues use 4 GPU-hours each on the 20th."""
    batch = Batch(seen=day(since), gaps={at: Gap(since=at, until=until, cause=NOT_RUNNING) for at, until in gaps})
    for queue in ("speech", "vision"):
        add_job(batch, f"{queue}/train", day(20), day(20) + 4 * HOUR)
    write(engine, batch)


def command(url):
    def usage(flags):
        done = CliRunner().invoke(main, f"usage {flags} --daemon={url}")
        assert done.exit_code == 0, done.output
        return done.stdout

    return usage


@pytest.fixture
def usage_at(engine, serve):  # noqa: F811
    """Return `usage` as it runs on a day."""

    def at(today):
        def answer(request):
            sums = msgspec.to_builtins(ask(engine, "usage", now=day(today), **parameters(request)))
            return 200, msgspec.json.encode(sums)

        return command(serve(answer))

    return at


def parameters(request):
    return dict(parse_qsl(urlsplit(request.path).query))


def rows_of(text):
    return list(csv.DictReader(text.splitlines()))


def unix(*stamps):
    return tuple(datetime.fromisoformat(stamp).timestamp() for stamp in stamps)


def gaps_of(row):
    parts = (each.removesuffix(")").partition(" (") for each in row["gaps"].split(" | ") if each)
    return [(*unix(*span.split("/")), cause) for span, _, cause in parts]


@pytest.mark.parametrize(
    ("since", "gaps", "today", "covered", "missing"),
    [
        pytest.param(0, [(day(0), day(1)), (day(32), day(33))], 40, (1, 32), [], id="complete"),
        pytest.param(16, [], 40, (16, 32), [(1, 16, NO_RECORDS)], id="erased"),
        pytest.param(-5, [(day(0), day(3))], 40, (1, 32), [(1, 3, NOT_RUNNING)], id="outage"),
        pytest.param(0, [(day(22), None)], 25, (1, 25), [(22, 25, NOT_RUNNING), (25, 32, NOT_OVER)], id="early"),
    ],
)
def test_every_format_says_what_is_missing_from_a_month(engine, usage_at, since, gaps, today, covered, missing):
    record(engine, since, gaps)
    usage = usage_at(today)

    rows = rows_of(usage(f"{MARCH} -o csv"))

    assert [row["coverage"] for row in rows] == ["incomplete" if missing else "complete"] * 2
    assert unix(rows[0]["coveredSince"], rows[0]["coveredUntil"]) == tuple(map(day, covered))
    assert gaps_of(rows[0]) == [(day(begin), day(end), cause) for begin, end, cause in missing]
    assert json.loads(usage(f"{MARCH} -o json"))["complete"] == (not missing)
    assert ("incomplete" in usage(MARCH).splitlines()[0]) == bool(missing)


@SQLITE_ONLY
def test_readers_of_the_released_columns_get_the_same_rows_and_sums(engine, usage_at):
    record(engine, 16)

    header, *rows = csv.reader(usage_at(40)(f"{MARCH} -o csv").splitlines(), quoting=csv.QUOTE_NONNUMERIC)

    assert ",".join(header[:12]) == RELEASED_COLUMNS
    assert [(row[0], row[2], len(row)) for row in rows] == [("speech", 4, len(header)), ("vision", 4, len(header))]
    assert {type(cell) for row in rows for cell in row[12:]} == {str}


@SQLITE_ONLY
def test_a_month_without_jobs_has_a_row_of_zeros_only_if_its_records_are_missing(engine, usage_at):
    write(engine, Batch(seen=day(0)))
    usage = usage_at(40)
    assert rows_of(usage(f"{MARCH} -o csv")) == []

    expire(engine, before=day(35))

    (row,) = rows_of(usage(f"{MARCH} -o csv"))
    assert (row["queue"], row["gpuHours"], row["coverage"], row["coveredSince"]) == ("", "0", "incomplete", "")
    assert gaps_of(row) == [(day(1), day(32), NO_RECORDS)]
    assert "incomplete" in usage(MARCH)


@SQLITE_ONLY
def test_many_short_gaps_neither_hide_a_long_one_nor_overflow_its_cell(engine, usage_at):
    record(engine, 16, [(day(17) + 60 * number, day(17) + 60 * number + 1) for number in range(2_000)])

    row, _ = rows_of(usage_at(40)(f"{MARCH} -o csv"))

    assert (NO_RECORDS in row["gaps"], "1981 gaps" in row["gaps"], len(row["gaps"]) < 32_767) == (True, True, True)


@SQLITE_ONLY
def test_a_bill_gives_its_coverage_and_storage(engine, usage_at):
    record(engine, 16)

    row, _ = rows_of(usage_at(40)(f"{MARCH} -o csv"))

    assert (row["coverage"], row["storage"]) == ("incomplete", "persistent")


@pytest.mark.slow
def test_a_history_on_temporary_storage_warns_and_its_bill_shows_the_erasure(server, serve, tmp_path):  # noqa: F811
    kubeconfig, database = server.write_kubeconfig(tmp_path / "kubeconfig"), f"sqlite:///{tmp_path}/history.db"
    with closing(History(kubeconfig, tmp_path, database, "--temporary-storage")) as history:

        def forward(request):
            status, text = fetch(f"{history.url}/history/usage", {"query": parameters(request), "visible": None})
            return status, text.encode()

        def run_pod(name):
            server.create(World().pod(name, node="n", cpu=1))
            wait(lambda: states(history), [(name, "Running")])

        usage = command(serve(forward))
        history.start()
        run_pod("early")
        period = f"--since {datetime.now().astimezone().isoformat()}"
        (before,) = rows_of(usage(f"{period} -o csv"))
        assert (before["coverage"], before["storage"]) == ("complete", "temporary")
        assert "temporary storage" in usage(period)
        assert "vcsched_history_temporary_storage 1.0" in fetch(history.metrics_url)[1]

        history.kill()
        server.delete("pods", "early")
        wait(lambda: server.objects("Pod"), [])
        for file in tmp_path.glob("history.db*"):
            file.unlink()
        erased = int(time.time())
        history.start()
        run_pod("late")

        (after,) = rows_of(usage(f"{period} -o csv"))
        assert (after["jobs"], after["coverage"]) == ("1", "incomplete")
        assert [(until >= erased, cause) for _, until, cause in gaps_of(after)] == [(True, NO_RECORDS)]
