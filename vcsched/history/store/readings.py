"""Queries on the table `readings`, which has the measured GPU load of pods.

They sum the load for answers, and restore the state of the idle-GPU monitor after a restart.
"""

from typing import Any

import msgspec
from sqlalchemy import ColumnElement, Engine, case, func, select

from vcsched.history.answers import GpuLoad, GpuLoads
from vcsched.history.records import OPEN, Reading
from vcsched.history.store.query import Query
from vcsched.history.store.tables import jobs, readings, runs

type _Time = float | ColumnElement[float]

_WARNING_S = 600.0  # the warning of a job without a reading for so long is not shown


def latest(engine: Engine, since: float) -> list[Reading]:
    """Return the GPU readings that end after `since`, oldest first."""
    with engine.connect() as db:
        rows = db.execute(select(readings).where(readings.c.until > since).order_by(readings.c.until)).all()
    return msgspec.convert(rows, list[Reading], from_attributes=True)


def load_sums(gpus: ColumnElement[float], since: _Time = 0.0, until: _Time = OPEN) -> list[ColumnElement[Any]]:
    """Return SQL sums of the measured, busy and idle GPU-hours in a period.

    A reading that lies only partly within the period counts in proportion.
    """
    row = readings.c
    seconds = case((row.until > until, until), else_=row.until) - case((row.since < since, since), else_=row.since)
    share = seconds / (row.until - row.since)
    return [func.sum(gpus * each) / 3600 for each in (seconds, share * row.busy_s, share * row.idle_s)]


def load_fields(measured: float, busy: float, idle: float) -> dict[str, Any]:
    """Convert the three sums of `load_sums`, in GPU-hours, to the fields of `Measured`."""
    return {"measured_gpu_hours": measured, "gpu_utilization": 100 * busy / measured, "idle_gpu_hours": idle}


def of_jobs(query: Query, uids: list[str]) -> dict[str, dict[str, Any]]:
    """Return the measured GPU load of the given jobs by uid, as fields of `Measured`. Unmeasured jobs are omitted."""
    statement = select(runs.c.job, *load_sums(runs.c.gpus)).join_from(runs, readings, readings.c.run == runs.c.uid)
    found = query.db.execute(statement.where(runs.c.job.in_(uids)).group_by(runs.c.job))
    return {uid: load_fields(*hours) for uid, *hours in found}


def gpu_loads(query: Query) -> GpuLoads:
    """Answer `/history/gpus`."""
    named = [jobs.c.name == name] if (name := query.text("name")) else []
    warning = jobs.c.progress["idle_warning"].as_string()
    job = jobs.c.namespace, jobs.c.kind, jobs.c.name
    statement = (
        select(*job, warning, func.max(readings.c.until), *load_sums(runs.c.gpus))
        .join_from(jobs, runs, runs.c.job == jobs.c.uid)
        .join(readings, readings.c.run == runs.c.uid)
        .where(jobs.c.ended == OPEN, *named, *query.filters())
        .group_by(jobs.c.uid)
    )
    found = []
    for namespace, kind, name, said, until, *hours in query.db.execute(statement):
        load = GpuLoad(namespace=namespace, kind=kind, name=name, **load_fields(*hours))
        load.idle_warning = said if said and query.now - until < _WARNING_S else ""
        found.append(load)
    return GpuLoads(jobs=found, **query.coverage(query.now, query.now))
