"""The history's answers must not slow down as its database grows."""

import tempfile
from pathlib import Path

import msgspec
from sqlalchemy import Engine

from benchmarks.figures import Figure, Watch, amount, duration, ratio
from tests.support.history.served import add_job
from vcsched.history.records import Batch
from vcsched.history.server import ANSWERS
from vcsched.history.store.database import engine_of, migrate
from vcsched.history.store.query import Query
from vcsched.history.store.writes import write

NOW, WEEK_S, EVERY_S, NAMESPACES, BATCH = 1_800_000_000, 7 * 86400, 30, 20, 10_000


def history() -> list[Figure]:
    """One namespace's last week (1,009 jobs) in SQLite, with 100,000 and 1,000,000 jobs that ended at the same rate."""
    week = {"since": str(NOW - WEEK_S), "limit": "2000"}
    few, many, of_week, of_all = Watch(), Watch(), Watch(), Watch()
    with tempfile.TemporaryDirectory() as folder:
        small, large = _filled(Path(folder, "small"), 100_000), _filled(Path(folder, "large"), 1_000_000)
        for _ in range(5):
            _ask(few, small, "jobs", namespace="team-0", **week)
            _ask(many, large, "jobs", namespace="team-0", **week)
        for _ in range(5):
            _ask(of_week, large, "usage", **week)
            _ask(of_all, large, "usage")
        size_mb = Path(folder, "large").stat().st_size / 1e6
    return [
        duration("list, 100,000 jobs", few.laps),
        duration("list, 1,000,000 jobs", many.laps),
        ratio("… to 100,000", [b.cpu_s / a.cpu_s for a, b in zip(few.laps, many.laps, strict=True)], at_most=2),
        duration("usage of a week", of_week.laps),
        duration("usage of all jobs", of_all.laps),
        amount("database", "MB", [size_mb]),
    ]


def _filled(path: Path, jobs: int) -> Engine:
    engine = engine_of(f"sqlite:///{path}")
    migrate(engine)
    for first in reversed(range(0, jobs, BATCH)):
        batch = Batch()
        for age in reversed(range(first, first + BATCH)):
            add_job(batch, f"team-{age % NAMESPACES}/job-{age}", NOW - age * EVERY_S - 3600, NOW - age * EVERY_S)
        write(engine, batch)
    return engine


def _ask(watch: Watch, engine: Engine, question: str, **given: str) -> None:
    with watch.measure(), engine.connect() as db:
        msgspec.json.encode(ANSWERS[question](Query(db, given, None, NOW)))
