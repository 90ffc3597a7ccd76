"""Finds the failed tasks of arrays.

The tasks are looked up in the records of the pods, because a job's own record keeps only its latest failures.
"""

from typing import Any

from msgspec.structs import replace
from sqlalchemy import Subquery, and_, case, func, select

from vcsched.history.answers import COMPLETED, FAILED, UNKNOWN
from vcsched.history.records import DELETED, EVICTED, Failure, JobRecord, ending_text, read_ending
from vcsched.history.store.query import Query
from vcsched.history.store.tables import runs
from vcsched.kube.workloads.failures import failures_text, is_text_of

HAS_FAILED = runs.c.reason.not_in(("", COMPLETED, DELETED, UNKNOWN))


def failed_tasks(query: Query, job: JobRecord) -> list[int]:
    """Return the numbers of the tasks that failed or were evicted, and did not succeed in a retry."""
    return list(query.db.scalars(select(_failed([job.uid]).c.task)))


def blame_lowest_tasks(query: Query, records: list[JobRecord]) -> list[JobRecord]:
    """Return `records`, with each failed array reporting the failure of its lowest-numbered failed task.

    That task's last failure replaces the job's reason, exit code and message. The history thus names the same task as
    `vcsched logs` does.
    """
    if not (uids := [job.uid for job in records if _blames_task(job)]):
        return records
    failed = _failed(uids)
    lowest = select(failed.c.job, func.min(failed.c.task).label("task")).group_by(failed.c.job).subquery()
    statement = select(runs).join(lowest, and_(runs.c.job == lowest.c.job, runs.c.task == lowest.c.task))
    last = {run.job: run for run in query.db.execute(statement.where(HAS_FAILED).order_by(runs.c.started))}
    return [_blaming(job, last[job.uid]) if job.uid in last else job for job in records]


def _failed(uids: list[str]) -> Subquery:
    tasks = select(runs.c.job, runs.c.task).where(runs.c.job.in_(uids), runs.c.task.is_not(None))
    failures, successes = (func.count(case((each, 1))) for each in (HAS_FAILED, runs.c.reason == COMPLETED))
    return tasks.group_by(runs.c.job, runs.c.task).having(failures > 0, successes == 0).subquery()


def _blames_task(job: JobRecord) -> bool:
    first = job.progress.first_failures() if job.state == FAILED else []
    return bool(first) and first[0].task is not None and is_text_of(read_ending(job.message)[1], first)


def _blaming(job: JobRecord, run: Any) -> JobRecord:
    if run.reason == EVICTED:  # a run does not say whether its eviction used a retry
        return job
    failure = Failure(run.pod, run.started, run.ended, run.reason, run.exit_code, run.task)
    message = ending_text(read_ending(job.message)[0], failures_text([failure.exit]))
    progress = replace(job.progress, failure=failure, peers=[])
    return replace(job, reason=run.reason, exit_code=run.exit_code, message=message, progress=progress)
