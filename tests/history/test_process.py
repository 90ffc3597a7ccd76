"""The process against the embedded API server, while it, its database or that server fails."""

import asyncio
import json
import resource
import time
from contextlib import closing

import psutil
import psycopg
import pytest

from tests.history.serving import answer, server, states
from tests.support.e2e.controllers import wait
from tests.support.history.databases import SQLITE_ONLY, ask
from tests.support.history.postgres import PASSWORD
from tests.support.history.process import History, fetch
from tests.support.history.served import sample
from vcsched.history import recording, settings
from vcsched.history.recording import NO_API, NO_DATABASE, NOT_RUNNING
from vcsched.history.store.writes import write
from vcsched.kube.http.client import Client
from vcsched.kube.http.login import Login
from vcsched.simulator.world import World

__all__ = ["server"]

pytestmark = pytest.mark.slow

CAUGHT_UP = [("goes", "Unknown"), ("new", "Running"), ("stays", "Running")]


@pytest.fixture
def history(server, url, tmp_path):
    """A history that has recorded the running pods `stays` and `goes`."""
    with closing(History(server.write_kubeconfig(tmp_path / "kubeconfig"), tmp_path, url)) as history:
        history.start()
        for name in ("stays", "goes"):
            server.create(World().pod(name, node="n", cpu=1))
        wait(lambda: states(history), [("goes", "Running"), ("stays", "Running")])
        yield history


def gaps(history):
    return [(gap["cause"], gap["until"] is not None) for gap in answer(history)["gaps"]]


def replace_a_pod(server):
    server.delete("pods", "goes")
    wait(lambda: len(server.objects("Pod")), 1)
    server.create(World().pod("new", node="n", cpu=1))


def test_after_kill_9_jobs_are_caught_up_and_count_once(server, history):
    history.kill()
    replace_a_pod(server)

    history.start()

    wait(lambda: states(history), CAUGHT_UP)
    assert gaps(history) == [(NOT_RUNNING, True)]
    usage = answer(history, "usage")
    held_s = sum((job["ended"] or usage["until"]) - job["started"] for job in answer(history)["jobs"])
    assert usage["rows"][0]["cpuHours"] == pytest.approx(held_s / 3600)
    history.process.terminate()
    assert history.process.wait() == 0


@pytest.mark.parametrize("url", ["postgresql"], indirect=True)
def test_a_database_outage_loses_nothing_and_is_reported(server, history, postgres):
    postgres.stop()
    try:
        replace_a_pod(server)
        wait(lambda: fetch(f"{history.url}/readyz"), (503, "not ready: the database is unavailable\n"))
        assert (history.post("jobs")[0], fetch(f"{history.url}/healthz")[0]) == (503, 200)
    finally:
        postgres.start()

    wait(lambda: states(history), [("goes", "Cancelled"), *CAUGHT_UP[1:]])
    wait(lambda: gaps(history), [(NO_DATABASE, True)])
    assert "vcsched_history_database_errors_total 0.0" not in fetch(history.metrics_url)[1]
    assert PASSWORD not in history.log.read_text()


@SQLITE_ONLY
def test_an_outage_of_the_api_server_is_a_gap_while_it_lasts_and_afterwards(server, history):
    refusal = server.fault(code=503, count=None)
    server.restart(0)
    wait(lambda: gaps(history), [(NO_API, False)])
    replace_a_pod(server)

    refusal.count = 0

    wait(lambda: states(history), CAUGHT_UP)
    assert gaps(history) == [(NO_API, True)]


@pytest.mark.parametrize("url", ["postgresql"], indirect=True)
def test_old_jobs_expire_and_a_full_buffer_pauses_collecting(server, engine, postgres, monkeypatch, caplog):
    monkeypatch.setattr(recording, "MOST_UNWRITTEN", -1)
    monkeypatch.setattr(recording, "PERIOD_S", 0.05)
    old = sample(time.time() - 2 * 86400)
    write(engine, old)

    def names():
        return sorted(job.name for job in ask(engine, "jobs").jobs)

    def story():
        wait(names, ["serve"])
        postgres.stop()
        try:
            server.create(World().pod("buffered"))
            wait(lambda: f"a gap begins: {NO_DATABASE}" in caplog.text)
            server.create(World().pod("listed"))
        finally:
            postgres.start()
        wait(names, ["buffered", "listed", "serve"])

    async def record():
        client = Client(Login.load("", server.url))
        await client.open()
        running = asyncio.create_task(recording.Recording(engine, client, settings.Settings(retention_days=1)).run())
        await asyncio.to_thread(story)
        running.cancel()
        await asyncio.gather(running, return_exceptions=True)
        await client.close()

    asyncio.run(record())


@SQLITE_ONLY
def test_while_the_disk_is_full_answers_list_an_open_gap(server, history):
    limits = resource.prlimit(history.process.pid, resource.RLIMIT_FSIZE)
    resource.prlimit(history.process.pid, resource.RLIMIT_FSIZE, (16384, limits[1]))  # enough for its log
    server.create(World().pod("new", node="n", cpu=1))

    wait(lambda: gaps(history), [(NO_DATABASE, False)])
    assert answer(history, "usage")["gaps"] == answer(history)["gaps"]

    resource.prlimit(history.process.pid, resource.RLIMIT_FSIZE, limits)
    wait(lambda: (len(states(history)), gaps(history)), (3, [(NO_DATABASE, True)]))


@pytest.mark.parametrize("url", ["postgresql"], indirect=True)
def test_recording_resumes_after_a_failover_has_left_its_connections_read_only(server, history, url):
    others = "pg_stat_activity WHERE datname = 'postgres' AND pid <> pg_backend_pid()"
    with psycopg.connect(url, autocommit=True) as db:
        db.execute("ALTER DATABASE postgres SET default_transaction_read_only = on")
        try:
            db.execute(f"SELECT pg_terminate_backend(pid, 60000) FROM {others}")
            server.create(World().pod("new", node="n", cpu=1))
            wait(lambda: fetch(f"{history.url}/readyz")[0], 503)
        finally:
            db.execute("ALTER DATABASE postgres RESET default_transaction_read_only")

        wait(lambda: db.execute("SELECT count(*) FROM jobs").fetchone(), (3,))  # a question could open a connection


@pytest.mark.parametrize("url", ["postgresql"], indirect=True)
def test_recording_resumes_when_the_file_has_the_rotated_password(server, url, postgres, tmp_path):
    (uri := tmp_path / "uri").write_text(postgres.set_password("first"))
    kubeconfig = server.write_kubeconfig(tmp_path / "kubeconfig")
    with closing(History(kubeconfig, tmp_path, "", f"--database-file={uri}", "--logging-format=json")) as history:
        history.start()
        rotated = postgres.set_password("second")
        server.create(World().pod("new", node="n", cpu=1))
        wait(lambda: fetch(f"{history.url}/readyz"), (503, "not ready: the database is unavailable\n"))

        uri.write_text(rotated)

        wait(lambda: fetch(f"{history.url}/readyz")[0], 200)
        wait(lambda: states(history), [("new", "Running")])
        assert "error" in {json.loads(line)["level"] for line in history.log.read_text().splitlines()}


@SQLITE_ONLY
def test_the_metrics_say_how_full_the_volume_is(history, tmp_path):
    metrics = dict(line.rsplit(" ", 1) for line in fetch(history.metrics_url)[1].splitlines())

    used = float(metrics["vcsched_history_volume_used_ratio"])

    assert 100 * used == pytest.approx(psutil.disk_usage(str(tmp_path)).percent, abs=1)
