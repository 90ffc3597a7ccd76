"""An idle job is ended only on current inputs, and within one bound for all restarts and replicas."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from pathlib import Path

import pytest
from sqlalchemy import select

from tests.history.gpus import BUSY, GpuWorld, with_gpus
from tests.support.history.databases import NOW, SQLITE_ONLY
from tests.support.workloads.operators import made, pod
from vcsched.history import metrics
from vcsched.history.records import Batch
from vcsched.history.store import idle_ends, tables
from vcsched.history.store.database import engine_of, migrate
from vcsched.history.store.idle_ends import MOST_ENDS, Decision
from vcsched.history.store.writes import write
from vcsched.kube import keys

pytestmark = pytest.mark.slow

WARNED, ENDED = keys.REASON_IDLE_GPUS, keys.REASON_IDLE


@pytest.fixture
def world(engine, monkeypatch):
    """A job that starts now is warned in its 30th minute, and ended in its 61st."""
    world = GpuWorld(engine, monkeypatch)
    world.rule("20m", "30m")
    return world


def decisions(engine):
    with engine.connect() as db:
        return db.execute(select(tables.idle_ends)).all()


def ended_count():
    return metrics.REGISTRY.get_sample_value("vcsched_history_ended_idle_jobs_total")


@SQLITE_ONLY
@pytest.mark.parametrize(("lack", "value"), [("unknown", "jobs.batch"), ("refused", {"root"}), ("refused", {"team"})])
def test_no_job_is_ended_while_an_input_cannot_be_read(world, caplog, lack, value):
    caplog.set_level("INFO")
    world.start()
    world.minutes(55)
    setattr(world, lack, value)

    world.minutes(15)
    assert (world.stopped(), decisions(world.engine), caplog.text.count("cannot be read")) == ([], [], 1)
    setattr(world, lack, type(value)())
    world.minutes(1)
    assert (world.reasons(), world.stopped()) == ([WARNED, ENDED], ["train-0"])


@SQLITE_ONLY
@pytest.mark.parametrize(
    ("queue", "annotations"),
    [
        ("root", {keys.EVICTIONS_PAUSED: "true"}),
        ("team", {}),
        ("team", {keys.IDLE_WARN_AFTER: "20m", keys.IDLE_END_AFTER: "4h"}),
    ],
)
def test_a_change_of_a_queue_counts_although_the_watch_has_missed_it(world, queue, annotations):
    world.start()
    world.minutes(55)
    world.queues[queue] = {"metadata": {"name": queue, "annotations": annotations}}

    world.minutes(15)

    assert (world.stopped(), decisions(world.engine)) == ([], [])


@SQLITE_ONLY
@pytest.mark.parametrize(
    ("api_version", "kind", "reasons"), [("batch/v1", "Job", [WARNED]), ("ray.io/v1", "RayCluster", [])]
)
def test_a_job_whose_workload_is_not_known_is_not_ended(world, api_version, kind, reasons):
    """A RayService above a RayCluster would make it a service, so that is not even warned."""
    running = pod("worker", with_gpus(), made(api_version, kind, "owner", {}))
    running["spec"]["nodeName"] = "n-0"
    world.set_status(running, phase="Running", startTime="2000-01-01T00:00:00Z")

    world.minutes(70)

    assert (world.reasons(), world.stopped()) == (reasons, [])


@SQLITE_ONLY
def test_an_end_counts_only_when_the_api_server_has_accepted_it(world):
    world.start(pods=2)
    world.minutes(55)
    before = ended_count()

    for world.refused, stored, done in ({"train-0", "train-1"}, 0, 0), ({"train-0"}, 1, 0), (set(), 1, 1):
        world.minutes(10)
        assert (len(decisions(world.engine)), ended_count() - before) == (stored, done)
        assert world.reasons().count(ENDED) == done


def test_two_histories_together_end_ten_jobs_in_an_hour(world):
    world.add_history()
    for number in range(MOST_ENDS + 2):
        world.start(f"job-{number}")

    world.minutes(70)

    assert len(world.stopped()) == MOST_ENDS


def test_decisions_at_the_same_moment_keep_the_bound(engine):
    write(engine, Batch(seen=NOW - 3600))

    def is_allowed(number):
        wanted = Decision(f"job-{number}", None, NOW)
        return not idle_ends.store(engine, wanted, NOW - 60).is_bound_used(wanted, NOW - 60)

    with ThreadPoolExecutor(8) as threads:
        allowed = sum(threads.map(is_allowed, range(4 * MOST_ENDS)))

    assert (allowed, len(decisions(engine))) == (MOST_ENDS, MOST_ENDS)


@SQLITE_ONLY
def test_a_history_that_has_lost_its_database_ends_no_job_for_an_hour(world, tmp_path):
    world.rule("1m", "1m")
    world.start(pods=MOST_ENDS + 2, backoffLimitPerIndex=0)
    world.minutes(65)
    assert len(world.stopped()) == MOST_ENDS
    migrate(new := engine_of(f"sqlite:///{tmp_path}/new.db"))
    world.engine = new
    world.restart_history()

    world.minutes(55)
    assert len(world.stopped()) == MOST_ENDS
    world.minutes(5)
    assert len(world.stopped()) == MOST_ENDS + 2
    new.dispose()


def test_the_ends_that_the_last_release_has_stored_count(tmp_path):
    released = Path(__file__).parents[1] / "stored" / "6bf40d5d" / "history.db"
    engine = engine_of(f"sqlite:///{shutil.copyfile(released, tmp_path / 'history.db')}")
    with engine.begin() as db:
        run = db.execute(select(tables.runs.c.uid, tables.runs.c.job, tables.runs.c.task)).first()
        db.execute(tables.readings.update().values(stopped=None))
        db.execute(tables.readings.insert(), [{"run": run.uid, "since": since, "stopped": NOW} for since in (1, 2)])

    migrate(engine)

    assert decisions(engine) == [(run.job, run.task, NOW)]
    engine.dispose()


class Crash(BaseException):
    pass


def crashed(folder, monkeypatch, minute, writes):
    """Return a world whose history has crashed after so many writes of a minute and restarted, or None if that minute
    has fewer. The bound has one end left, for which two gangs compete.
    """
    migrate(engine := engine_of(f"sqlite:///{folder}/{writes}.db"))
    world = GpuWorld(engine, monkeypatch)
    world.rule("1m", "5m")
    world.now += 3600
    for number in range(MOST_ENDS - 1):
        idle_ends.store(engine, Decision(f"earlier-{number}", None, world.now), world.now)
    world.start("first", pods=2)
    world.minutes(1)
    world.start("second", pods=2)
    world.minutes(9)
    for _ in range(minute - 11):
        world.minutes(1)
    assert world.stopped() == []
    left = count(writes - 1, -1)

    def crash():
        if not next(left):
            raise Crash

    world.after_write = crash
    try:
        world.minutes(1)
    except Crash:
        world.after_write = lambda: None
        world.restart_history()
        return world
    engine.dispose()
    return None


@pytest.mark.parametrize(("minute", "least_writes"), [(11, 3), (17, 5)], ids=["the warning", "the end"])
def test_a_crash_after_any_write_ends_the_job_whole_after_its_notice_and_within_the_bound(
    tmp_path, monkeypatch, minute, least_writes
):
    for writes in count(1):
        if (world := crashed(tmp_path, monkeypatch, minute, writes)) is None:
            break
        for passed in range(minute + 1, 25):
            world.minutes(1)
            assert passed >= 17 or not world.stopped()

        assert world.stopped() == ["first-0", "first-1"]
        assert (world.reasons()[0], len(decisions(world.engine))) == (WARNED, MOST_ENDS)
        assert world.reasons().count(ENDED) <= 1
        world.engine.dispose()
    assert writes > least_writes


def test_a_stored_decision_is_not_carried_out_if_the_job_works_again(tmp_path, monkeypatch):
    world = crashed(tmp_path, monkeypatch, 17, 2)
    assert (len(decisions(world.engine)), world.stopped()) == (MOST_ENDS, [])
    world.usual = BUSY

    world.minutes(5)

    assert world.stopped() == []
    world.engine.dispose()
