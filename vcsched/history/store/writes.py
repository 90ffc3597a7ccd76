"""The database operations of the recording: writing batches, loading tracked jobs, and deleting expired ones."""

from collections.abc import Mapping, Sequence
from functools import cache
from typing import Any

import msgspec
from sqlalchemy import Connection, Engine, Insert, Table, bindparam, exists, func, select, true
from sqlalchemy.dialects import postgresql, sqlite

from vcsched.history.records import OPEN, Batch, JobRecord, RunRecord
from vcsched.history.store.tables import bookings, coverage, gaps, jobs, namespaces, objects, readings, runs

EXPIRED_AT_ONCE = 2_000
_UIDS_AT_ONCE = 500


def write(engine: Engine, batch: Batch) -> None:
    """Write a batch in one transaction."""
    with engine.begin() as db:
        _put(db, jobs, batch.jobs)
        _put(db, runs, batch.runs)
        _put(db, readings, batch.readings)
        _put(db, bookings, batch.bookings)
        _put(db, gaps, batch.gaps)
        _put(db, objects, {key: body and {"key": key, "body": body} for key, body in batch.objects.items()})
        if names := {job.namespace for job in batch.jobs.values() if job}:
            db.execute(
                _insert(db.dialect.name, namespaces).on_conflict_do_nothing(), [{"name": each} for each in names]
            )
        if created := [{"key": name, "created": at} for name, at in batch.namespaces.items()]:
            db.execute(namespaces.update().where(namespaces.c.name == bindparam("key")), created)
        if batch.seen is not None:
            db.execute(coverage.update().values(since=func.coalesce(coverage.c.since, batch.seen), seen=batch.seen))


def _put(db: Connection, table: Table, by_key: Mapping[Any, object]) -> None:
    key, *_ = table.primary_key  # no batch deletes from a table with a longer one
    if gone := [{"gone": each} for each, row in by_key.items() if row is None]:
        db.execute(table.delete().where(key == bindparam("gone")), gone)
    if rows := [row for row in by_key.values() if row is not None]:
        db.execute(_upsert(db.dialect.name, table), msgspec.to_builtins(rows))


def _insert(dialect: str, table: Table) -> sqlite.Insert | postgresql.Insert:
    return sqlite.insert(table) if dialect == "sqlite" else postgresql.insert(table)


@cache
def _upsert(dialect: str, table: Table) -> Insert:
    """Return the upsert statement for a table.

    It is cached, since building it takes longer than writing a usual batch.
    """
    insert = _insert(dialect, table)
    return insert.on_conflict_do_update(index_elements=table.primary_key, set_=dict(insert.excluded.items()))


def tracked(engine: Engine) -> Batch:
    """Load the state from which the tracker continues after a restart.

    This is the jobs and pods that were still tracked at the last write, and the stored Nodes and Queues.
    """
    with engine.connect() as db:

        def records(table: Table, kind: type) -> dict[str, Any]:
            rows = db.execute(select(table).where(table.c.is_tracked == true()))
            return {row.uid: msgspec.convert(row, kind, from_attributes=True) for row in rows}

        return Batch(
            jobs=records(jobs, JobRecord),
            runs=records(runs, RunRecord),
            objects={row.key: row.body for row in db.execute(select(objects))},
            seen=db.scalar(select(coverage.c.seen)),
        )


def of_objects(engine: Engine, uids: Sequence[str]) -> Batch:
    """Load the stored records that belong to the Kubernetes objects with these uids.

    For a pod, these are the records of the pod and of its job. For a workload or PodGroup, it is the record of the job
    that has the same uid.
    """
    with engine.connect() as db:
        found = _by_uid(db, runs, RunRecord, uids)
        return Batch(jobs=_by_uid(db, jobs, JobRecord, [*{*uids, *(run.job for run in found.values())}]), runs=found)


def _by_uid(db: Connection, table: Table, kind: type, uids: Sequence[str]) -> dict[str, Any]:
    return {
        row.uid: msgspec.convert(row, kind, from_attributes=True)
        for first in range(0, len(uids), _UIDS_AT_ONCE)
        for row in db.execute(select(table).where(table.c.uid.in_(uids[first : first + _UIDS_AT_ONCE])))
    }


def ends(engine: Engine, uids: Sequence[str]) -> dict[str, float]:
    """Return the recorded end time of each job in `uids`, by uid. Pass at most a few hundred uids.

    The time is `OPEN` for a job that has not ended. A job without a record is left out.
    """
    with engine.connect() as db:
        return {row.uid: row.ended for row in db.execute(select(jobs.c.uid, jobs.c.ended).where(jobs.c.uid.in_(uids)))}


def expire(engine: Engine, before: float) -> bool:
    """Delete the records of up to `EXPIRED_AT_ONCE` jobs that ended before `before` and have no running pod.

    Return whether more such jobs may be left.
    """
    with engine.begin() as db:
        db.execute(coverage.update().where(coverage.c.since < before).values(since=before))
        db.execute(gaps.delete().where(gaps.c.until < before))
        is_running = jobs.c.uid.in_(select(runs.c.job).where(runs.c.ended == OPEN))
        uids = db.scalars(select(jobs.c.uid).where(jobs.c.ended < before, ~is_running).limit(EXPIRED_AT_ONCE)).all()
        if uids:
            db.execute(readings.delete().where(readings.c.run.in_(select(runs.c.uid).where(runs.c.job.in_(uids)))))
            db.execute(runs.delete().where(runs.c.job.in_(uids)))
            db.execute(bookings.delete().where(bookings.c.job.in_(uids)))
            db.execute(jobs.delete().where(jobs.c.uid.in_(uids)))
            db.execute(namespaces.delete().where(~exists().where(jobs.c.namespace == namespaces.c.name)))
        return len(uids) == EXPIRED_AT_ONCE
