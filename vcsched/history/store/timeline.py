"""Builds the timeline of one job. Starts, failures and evictions are derived from the records of its pods."""

from collections.abc import Iterator

import msgspec
from msgspec.structs import replace
from sqlalchemy import func, select

from vcsched.conf.duration import wait_text
from vcsched.history.answers import COMPLETED, FAILED, UNKNOWN, Entry, LastLines, Output, Run, Timeline
from vcsched.history.records import DELETED, EVICTED, LOST_NODE, OPEN, JobRecord, ending_text, read_ending
from vcsched.history.store.arrays import blame_lowest_tasks, failed_tasks
from vcsched.history.store.listing import fields_for, with_sums
from vcsched.history.store.peers import explains
from vcsched.history.store.query import Query, QueryError
from vcsched.history.store.steps import outcome
from vcsched.history.store.tables import bookings, jobs, runs
from vcsched.history.task_lists import failed_tasks_text
from vcsched.kube.keys import (
    DISRUPTION_TARGET,
    REASON_EVICTION_API,
    REASON_KUBELET,
    REASON_NODE_LOST,
    REASON_PREEMPTION,
)
from vcsched.kube.workloads.failures import Exit, failed_first, failures_text, is_text_of
from vcsched.kube.workloads.runs import REQUEUED
from vcsched.model.work import hours_text

MOST_RUNS = 1_000
_TOGETHER_S = 10.0  # pods that start within this time are one entry
_NAMED_NODES = 4
_NO_FAILURES = ("", COMPLETED, EVICTED, DELETED, UNKNOWN, REQUEUED)
_MAY_RUN = "such a pod may still run, or may have finished, if its node was only cut off"
_CAUSES = {
    REASON_EVICTION_API: "a node drain or another eviction request",
    REASON_PREEMPTION: "a scheduler's preemption",
    "DeletionByTaintManager": "a NoExecute taint of the node",
    "DeletionByDeviceTaintManager": "a NoExecute taint of a device",
    "DeletionByPodGC": "the loss of the node",
    REASON_NODE_LOST: "the loss of the node",
    "gang": "the scheduler, because the gang was incomplete",
    REASON_KUBELET: "the kubelet (node pressure, shutdown or a critical pod)",
    DISRUPTION_TARGET: "an unknown cause",
}


def timeline(query: Query) -> Timeline:
    """Answer `/history/job`."""
    (job,) = blame_lowest_tasks(query, [_find(query)])
    own = runs.c.job == job.uid
    rows = query.db.execute(select(runs).where(own).order_by(runs.c.started, runs.c.pod).limit(MOST_RUNS))
    first = [Run(**fields_for(Run, row)) for row in rows]
    notes = [replace(note, message=query.redacted(note.message, note.at)) for note in job.notes]
    by = f" by {job.user}" if job.user else ""
    queue = query.db.scalar(select(bookings.c.queue).where(bookings.c.job == job.uid, bookings.c.since == 0))
    entries = [
        Entry(at=job.submitted, what="submitted", message=f"to queue {job.queue if queue is None else queue}{by}")
    ]
    events = [*_evictions(query, job), *notes]
    entries += sorted([*events, *_attempts(first, job, events)], key=_order)
    (shown,) = with_sums(query, [job])
    if job.ended != OPEN:
        entries.append(_end(query, job, *read_ending(shown.message)))
    count = query.db.execute(select(func.count()).where(own)).scalar_one()
    covered = query.coverage(job.submitted, job.ended)
    whole = outcome(query, job)
    return Timeline(
        job=shown, labels=job.labels, entries=entries, runs=first, run_count=count, outcome=whole, **covered
    )


def output(query: Query) -> Output:
    """Answer `/history/output`."""
    job = _find(query)
    statement = select(runs).where(runs.c.job == job.uid, runs.c.last_lines.is_not(None))
    rows = query.db.execute(statement.order_by(runs.c.started.desc(), runs.c.pod.desc()).limit(MOST_RUNS)).all()
    last = [LastLines(**fields_for(LastLines, row)) for row in reversed(rows)]
    return Output(uid=job.uid, kind=job.kind, kept_output=job.kept_output or "", runs=last)


def _end(query: Query, job: JobRecord, counts: str, cause: str) -> Entry:
    """Return the last timeline entry of an ended job.

    `counts` has an array's task counts, and `cause` says why the job ended. Clients expect `cause` to come last in the
    entry's message.
    """
    tasks = "" if job.state == COMPLETED else failed_tasks_text(failed_tasks(query, job))
    message = ": ".join(filter(None, (job.state, ending_text(counts, tasks, cause))))
    entry = Entry(at=job.ended, what="ended", reason=job.reason, message=message)
    if not cause or not is_text_of(cause, first := job.progress.first_failures()):
        return entry  # it has ended for another reason than a failure of its pods
    before = "".join([f"{clause}; " for clause in (counts, tasks) if clause])
    return _with_failures(replace(entry, before_failure=f"{job.state}: {before}"), first, cause)


def _with_failures(entry: Entry, first: list[Exit], text: str) -> Entry:
    return replace(entry, failed_pods=tuple(end.pod for end in first), failure_text=text)


def _order(entry: Entry) -> tuple[float, bool]:
    """Return the sort key of a timeline entry.

    A node outage and the resulting loss of pods have the same time. The loss sorts after the outage.
    """
    return entry.at, entry.reason == REASON_NODE_LOST


def _find(query: Query) -> JobRecord:
    namespace, name, uid = query.text("namespace"), query.text("name"), query.text("uid")
    if not (uid or (namespace and name)):
        raise QueryError("give namespace and name, or uid")
    statement = select(jobs).where(jobs.c.uid == uid if uid else jobs.c.name == name, *query.filters())
    if not uid:  # `wait` and dependencies ask by name, often as a caller who may see everything
        statement = statement.where(query.in_present([namespace]))
    if kind := query.text("kind"):
        statement = statement.where(func.lower(jobs.c.kind) == kind.lower())
    row = query.db.execute(statement.order_by(jobs.c.submitted.desc(), jobs.c.ended.desc()).limit(1)).first()
    if row is None:
        raise QueryError(f"the history has no job {uid or f'{namespace}/{name}'}", 404)
    return msgspec.convert(row, JobRecord, from_attributes=True)


def _attempts(by_start: list[Run], job: JobRecord, events: list[Entry]) -> Iterator[Entry]:
    """Yield a job's timeline entries for starts and failures, from its pods' runs in the order of their start.

    Pods that started together get one entry for their start, and one for the first failure among them. `events` has the
    job's evictions and node outages, which may explain such a failure. The final failure of a failed job is left out,
    because the job's last entry reports it.
    """
    for group in _started_together(by_start):
        nodes = sorted({run.node for run in group})
        more = f" and {len(nodes) - _NAMED_NODES:,} more" if len(nodes) > _NAMED_NODES else ""
        message = f"{_pods(len(group))} on {', '.join(nodes[:_NAMED_NODES])}{more}"
        yield Entry(at=group[0].started, what="started", message=message)
        if requeued := [run.ended for run in group if run.ended is not None and run.reason == REQUEUED]:
            yield Entry(at=max(requeued), what="requeued", message="it went back to its queue for a further run")
        failed = [(run.ended, run) for run in group if run.ended is not None and run.reason not in _NO_FAILURES]
        if not failed:
            continue
        at, run = min(failed, key=lambda each: each[0])
        if job.min_member > 1 and any(explains(event, run) for event in events):
            others = f" and {len(failed) - 1:,} more" if len(failed) > 1 else ""
            message = f"pod {run.pod} on {run.node}{others} exited with an error when the gang lost a pod"
            yield Entry(at=at, what="disrupted", reason=run.reason, message=message)
        elif job.state != FAILED or (at <= by_start[-1].started and by_start[-1] is not group[-1]):
            first = failed_first(
                Exit(e.pod, ended, e.reason, e.exit_code, task=e.task, node=e.node) for ended, e in failed
            )
            text = failures_text(first)
            message = text + (f"; {_pods(len(failed))} of this start failed" if len(failed) > 1 else "")
            yield _with_failures(Entry(at=at, what="failure", reason=first[0].reason, message=message), first, text)


def _started_together(by_start: list[Run]) -> list[list[Run]]:
    groups: list[list[Run]] = []
    until = 0.0
    for run in by_start:
        if not groups or (run.started >= until and run.started > groups[-1][0].started):
            groups.append([])
            until = run.started + _TOGETHER_S
        groups[-1].append(run)
        until = min(until, run.ended or OPEN)
    return groups


def _evictions(query: Query, job: JobRecord) -> Iterator[Entry]:
    same = runs.c.evicted, runs.c.cause, runs.c.beneficiary
    hours = (runs.c.ended - runs.c.lost_since) / 3600
    sums = func.sum(runs.c.gpus * hours), func.sum(runs.c.cpus * hours)
    statement = select(*same, func.count(), func.count(runs.c.exit_code), func.max(runs.c.ended), *sums)
    statement = statement.where(runs.c.job == job.uid, runs.c.evicted.is_not(None)).group_by(*same).order_by(*same)
    for at, cause, key, count, exited, ended, gpu_hours, cpu_hours in query.db.execute(statement.limit(MOST_RUNS)):
        whom, lost = query.shown(key, at), hours_text(gpu_hours, cpu_hours)
        message = f"{_pods(count)} by {_CAUSES.get(cause, cause)}"
        may_run = cause in LOST_NODE and exited < count
        if cause == REASON_NODE_LOST and ended > at:
            message += f", {'given up' if may_run else 'ended'} {wait_text(ended - at)} later"
        message += (f" for {whom}" if whom else "") + (f"; {lost} lost" if lost else "")
        message += f"; {_MAY_RUN}" if may_run else ""
        yield Entry(at=at, what="evicted", reason=cause, message=message, beneficiary=whom)


def _pods(count: int) -> str:
    return "1 pod" if count == 1 else f"{count:,} pods"
