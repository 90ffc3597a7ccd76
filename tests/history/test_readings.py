"""The readings of GPUs in the database: their sums and their rows."""

import csv

import pytest
from sqlalchemy import func, select

from tests.history.gpus import BUSY, IDLE, GpuWorld
from tests.support.history.databases import NOW, SQLITE_ONLY, ask
from tests.support.history.served import HOUR, add_readings, sample
from vcsched.history.store import tables
from vcsched.history.store.writes import expire, write


def loads(engine, **given):
    rows = ask(engine, "usage", **given).rows
    return {row.key: (row.measured_gpu_hours, row.gpu_utilization, row.idle_gpu_hours) for row in rows}


def rows_of(engine):
    with engine.connect() as db:
        return db.scalar(select(func.count()).select_from(tables.readings))


def test_readings_are_weighted_by_gpus_clipped_to_the_period_and_count_once(engine):
    for _ in range(2):
        write(engine, add_readings(sample(NOW), NOW))

    assert loads(engine) == {"vision": (16, 75, 4), "speech": (1, 0, 1)}
    assert loads(engine, since=NOW - 6.5 * HOUR, until=NOW - 6 * HOUR, step=HOUR) == {"vision": (4, 75, 1)}
    assert {job.name: job.idle_gpu_hours for job in ask(engine, "jobs").jobs if job.idle_gpu_hours} == {
        "serve": 1,
        "train": 4,
    }
    assert [(job.name, bool(job.idle_warning)) for job in ask(engine, "gpus").jobs] == [("serve", True)]
    assert ask(engine, "gpus", ["vision"]).jobs == ask(engine, "gpus", name="' OR 1").jobs == []


@SQLITE_ONLY
def test_the_bill_gets_its_further_columns_at_the_end_and_only_with_readings(engine):
    write(engine, sample(NOW))
    before = list(csv.reader(ask(engine, "usage", by="user", csv="true").csv.splitlines()))
    write(engine, add_readings(sample(NOW), NOW))

    after = list(csv.reader(ask(engine, "usage", by="user", csv="true").csv.splitlines()))

    assert [row[:-3] for row in after] == before
    assert [row[-3:] for row in after[:3]] == [
        ["measuredGpuHours", "gpuUtilization", "idleGpuHours"],
        ["16.0", "75.0", "4.0"],
        ["", "", ""],
    ]


def test_readings_expire_with_their_job(engine):
    write(engine, add_readings(sample(NOW), NOW))

    expire(engine, NOW - HOUR)

    assert rows_of(engine) == 1


@SQLITE_ONLY
@pytest.mark.slow
def test_a_steady_job_needs_few_rows_and_its_idle_hours_stay_in_their_period(engine, monkeypatch):
    world = GpuWorld(engine, monkeypatch)
    world.start()
    for world.usual in (BUSY, IDLE):
        world.minutes(150)

    assert rows_of(engine) == 2
    assert world.ask("usage", since=world.now - 3 * HOUR).rows[0].idle_gpu_hours == pytest.approx(2.5)
