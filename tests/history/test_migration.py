"""The database of each release is migrated whole, on SQLite and PostgreSQL, and can be handed back to that release."""

import json
import shutil
from pathlib import Path

import msgspec
import pytest
from alembic.autogenerate import compare_metadata
from alembic.runtime.migration import MigrationContext
from click.testing import CliRunner
from sqlalchemy import MetaData, select

from tests.stored.stored import assert_has
from tests.support.history.databases import NOW, SQLITE_ONLY, ask
from vcsched.cli.history import history
from vcsched.history.records import OPEN, Batch, Booking, Reading
from vcsched.history.store import database, tables
from vcsched.history.store.database import UnusableDatabaseError, allow_rollback, engine_of, migrate
from vcsched.history.store.writes import tracked, write

pytestmark = pytest.mark.slow

SAMPLES = sorted(path.parent for path in (Path(__file__).parents[1] / "stored").glob("*/history.db"))


@pytest.fixture(params=SAMPLES, ids=lambda folder: folder.name)
def folder(request):
    return request.param


@pytest.fixture
def released(folder, url, tmp_path):
    """The database of a release. On PostgreSQL, it has the same tables, indexes and rows."""
    sqlite = engine_of(f"sqlite:///{shutil.copyfile(folder / 'history.db', tmp_path / 'history.db')}")
    engine = engine_of(url)
    if engine.name == "postgresql":
        (old := MetaData()).reflect(sqlite)
        for column in (each for table in old.tables.values() for each in table.c):
            column.type = column.type.as_generic()
        with sqlite.connect() as source, engine.begin() as target:
            old.create_all(target)
            for table in old.tables.values():
                if rows := source.execute(select(table)).mappings().all():
                    target.execute(table.insert(), [dict(row) for row in rows])
    sqlite.dispose()
    yield engine
    engine.dispose()


def records(engine, schema):
    with engine.connect() as db:
        return {name: sorted(map(str, db.execute(select(table)))) for name, table in schema.tables.items()}


def start_as_first_release(engine, monkeypatch):
    with monkeypatch.context() as patched:
        patched.setattr(database, "HISTORY", 1)
        migrate(engine)


def test_the_migration_changes_no_record_and_no_total(released, folder):
    (old := MetaData()).reflect(released, only=lambda name, _: name != "alembic_version")
    before, bills = records(released, old), sorted(folder.glob("usage-by-*.json"))

    migrate(released)

    assert bills
    assert records(released, old) == before
    with released.connect() as db:
        assert compare_metadata(MigrationContext.configure(db), tables.SCHEMA) == []
    assert tracked(released).seen
    for stored in (json.loads(path.read_text()) for path in bills):
        for visible in None, list(ask(released, "namespaces")):
            answer = ask(released, "usage", visible, **{name: stored[name] for name in ("by", "since", "until")})
            assert_has(msgspec.to_builtins(answer.rows), stored["rows"])
            assert [sum(row.resource_hours.values()) for row in answer.rows] == pytest.approx(
                [row["gpuHours"] for row in stored["rows"]]
            )


def test_a_rollback_and_a_second_upgrade_keep_everything(released, monkeypatch):
    migrate(released)
    with released.connect() as db:
        run = db.execute(select(tables.runs).where(tables.runs.c.gpus > 0, tables.runs.c.ended < NOW)).first()
    reading = Reading(run=run.uid, since=run.started, until=run.started + 1, busy_s=0.5)
    booking = Booking(job=run.job, since=0, until=OPEN, queue="other", labels={})
    write(released, Batch(readings={(run.uid, run.started): reading}, bookings={(run.job, 0): booking}))
    before = records(released, tables.SCHEMA)

    with pytest.raises(UnusableDatabaseError, match="format 4"):
        start_as_first_release(released, monkeypatch)
    allow_rollback(released)
    start_as_first_release(released, monkeypatch)
    migrate(released)

    assert records(released, tables.SCHEMA) == before


@SQLITE_ONLY
def test_the_command_marks_only_a_database_that_has_a_history(url, monkeypatch):
    def mark():
        return CliRunner().invoke(history, [f"--database={url}", "--allow-rollback"]).exit_code

    monkeypatch.setattr("vcsched.daemon.klog.set_up", lambda *_, **__: None)
    assert mark() == 1
    migrate(engine := engine_of(url))

    assert mark() == 0
    start_as_first_release(engine, monkeypatch)
    engine.dispose()
