"""Returns stored jobs page by page, for `/history/jobs` and `/history/export`.

A page needs only one index range scan, however many jobs are stored.
"""

from collections.abc import Sequence
from typing import Any

import msgspec
from sqlalchemy import case, func, select, tuple_

from vcsched.history.answers import STATES, Export, ExportedJob, Job, JobPage
from vcsched.history.records import OPEN, JobRecord
from vcsched.history.store import readings
from vcsched.history.store.arrays import blame_lowest_tasks
from vcsched.history.store.query import Query, QueryError
from vcsched.history.store.tables import jobs, objects, runs

PAGE, LONGEST_PAGE = 200, 2_000
_ORDER = jobs.c.ended, jobs.c.submitted, jobs.c.uid


def job_page(query: Query) -> JobPage:
    """Answer `/history/jobs`."""
    records, after = _page(query)
    return JobPage(jobs=with_sums(query, records), next=after, **query.coverage(query.since, query.until))


def export(query: Query) -> Export:
    """Answer `/history/export`."""
    records, after = _page(query)
    cluster = [] if query.text("after") else query.db.execute(select(objects).order_by(objects.c.key)).all()
    return Export(
        jobs=[ExportedJob(**fields_for(ExportedJob, job), run_seconds=_run_s(job, query.now)) for job in records],
        next=after,
        nodes=[row.body for row in cluster if row.key.startswith("Node/")],
        queues=[_open_to_all(row.body) for row in cluster if row.key.startswith("Queue/")],
        **query.coverage(query.since, query.until),
    )


def _open_to_all(queue: dict[str, Any]) -> dict[str, Any]:
    """Return a stored Queue without `allowedNamespaces`, which names other teams' namespaces. A replay needs none."""
    if "allowedNamespaces" not in (spec := queue.get("spec", {})):
        return queue
    return queue | {"spec": {key: value for key, value in spec.items() if key != "allowedNamespaces"}}


def _run_s(job: JobRecord, now: float) -> float | None:
    return None if job.started is None else max(0.0, min(job.ended, now) - (job.resumed or job.started))


def with_sums(query: Query, records: Sequence[JobRecord]) -> list[Job]:
    """Convert job records to `Job` answers, adding each job's GPU-hours, CPU-hours, evictions and GPU load."""
    hours = (case((runs.c.ended == OPEN, query.now), else_=runs.c.ended) - runs.c.started) / 3600
    sums = func.sum(runs.c.gpus * hours), func.sum(runs.c.cpus * hours), func.count(runs.c.evicted.distinct())
    statement = select(runs.c.job, *sums).where(runs.c.job.in_([job.uid for job in records])).group_by(runs.c.job)
    by_job = {uid: rest for uid, *rest in query.db.execute(statement)}
    loads, found = readings.of_jobs(query, list(by_job)), []
    for job in records:
        gpu_hours, cpu_hours, evictions = by_job.get(job.uid, (0.0, 0.0, 0))
        fields = fields_for(Job, job) | loads.get(job.uid, {})
        fields["message"] = query.redacted(job.message, _said_at(job, query.now))
        found.append(Job(**fields, gpu_hours=gpu_hours, cpu_hours=cpu_hours, evictions=evictions))
    return found


def _said_at(job: JobRecord, now: float) -> float:
    """Return the time that a job's message is about. A message that stays for long is that of its last note."""
    return job.notes[-1].at if job.notes else min(job.ended, now)


def fields_for(answer: type[msgspec.Struct], record: object) -> dict[str, Any]:
    """Return the fields of a record or row that the struct type `answer` has too."""
    fields = {name: getattr(record, name) for name in answer.__struct_fields__ if hasattr(record, name)}
    return fields | {"ended": None} if fields.get("ended") == OPEN else fields


def _page(query: Query) -> tuple[list[JobRecord], str]:
    limit = int(query.number("limit", PAGE, 1, LONGEST_PAGE))
    statement = select(jobs).where(query.in_period(), *query.filters())
    if states := query.text("state"):
        if not (wanted := set(states.title().split(","))).issubset(STATES):
            raise QueryError(f"state is {states[:80]!r}; the states are {', '.join(STATES)}")
        statement = statement.where(jobs.c.state.in_(wanted))
    if part := query.text("search"):
        statement = statement.where(jobs.c.name.icontains(part, autoescape=True))
    if after := query.text("after"):
        try:
            ended, submitted, uid = after.split("_", 2)
            statement = statement.where(tuple_(*_ORDER) < (float(ended), float(submitted), uid))
        except ValueError:
            raise QueryError(f"after is {after[:80]!r}; it must be the `next` of a page") from None
    rows = query.db.execute(statement.order_by(*(each.desc() for each in _ORDER)).limit(limit + 1)).all()
    page = blame_lowest_tasks(query, msgspec.convert(rows[:limit], list[JobRecord], from_attributes=True))
    return page, f"{page[-1].ended}_{page[-1].submitted}_{page[-1].uid}" if len(rows) > limit else ""
