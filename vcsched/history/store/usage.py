"""Computes the usage of GPUs and CPUs over a period, for `/history/usage`.

No running totals are stored. Each request sums the records of the pods, so a repeated write cannot count twice.
"""

from collections.abc import Sequence
from math import ceil, isclose

import msgspec
from sqlalchemy import ColumnElement, Executable, Subquery, Text, and_, case, cast, func, select

from vcsched.history.answers import COMPLETED, Bucket, Usage, UsageRow
from vcsched.history.bill import Coverage, as_csv
from vcsched.history.coverage import missing_parts
from vcsched.history.store.peers import HARDWARE, PEERS_AFTER_S, PEERS_BEFORE_S
from vcsched.history.store.query import BOOKED_LABELS, BOOKED_QUEUE, Query, QueryError, label
from vcsched.history.store.readings import load_fields, load_sums
from vcsched.history.store.tables import bookings, jobs, objects, readings, runs
from vcsched.kube.keys import GPU_PRODUCT
from vcsched.kube.printable import printable
from vcsched.model.amounts.gpu_types import UNKNOWN

MOST_BUCKETS = 400
MOST_VALUES = 200_000
"""The most values in one answer, counted as rows times buckets."""
MOST_GROUPINGS = 5
_BETWEEN = "\n"  # joins the values of several groupings

_PRODUCT = objects.c.body["metadata", "labels", GPU_PRODUCT].as_string()
_IS_NODE = objects.c.key.startswith("Node/")  # a Queue may have text that only a UTF8 database can parse
# Grouped, so that the JSON is parsed once for each node and not for each run.
_NODES = select(objects.c.key, func.max(_PRODUCT).label("gpu_type")).where(_IS_NODE).group_by(objects.c.key).subquery()
_GPU_TYPE = case((runs.c.gpus > 0, func.coalesce(runs.c.gpu_type, _NODES.c.gpu_type, UNKNOWN)), else_="")
"""An SQL expression for a pod's GPU type. If none was recorded, the current label of the pod's node is used."""


class _Rows(dict[str, UsageRow]):
    """The rows of a usage answer by key. A missing row is created, with an empty bucket for each time in `starts`."""

    def __init__(self, groupings: int, starts: list[float]) -> None:
        self._groupings = groupings
        self._starts = starts

    def __missing__(self, key: str) -> UsageRow:
        if len(self) * max(1, len(self._starts)) >= MOST_VALUES:
            raise QueryError(f"there are more than {len(self):,} groups; use a filter or a shorter period")
        keys = key.split(_BETWEEN, self._groupings - 1)
        buckets = [Bucket(since=at, gpu_hours=0.0, cpu_hours=0.0) for at in self._starts]
        self[key] = UsageRow(key=", ".join(keys), keys=keys, buckets=buckets)
        return self[key]


def usage(query: Query) -> Usage:
    """Answer `/history/usage`."""
    by, step = _groupings(query), query.number("step", 0.0, 1)
    key, until = _joined_key(by).label("key"), min(query.until, query.now)
    since = query.since
    if not query.text("since"):
        first = select(func.min(jobs.c.submitted)).outerjoin_from(jobs, bookings, bookings.c.job == jobs.c.uid)
        since = query.db.scalar(first.where(*query.filters(for_usage=True))) or until
    since = min(since, until)
    count = ceil((until - since) / step) if step else 0
    if count > MOST_BUCKETS:
        raise QueryError(f"step is {step:g}, which makes {count:,} buckets; at most {MOST_BUCKETS} are allowed")
    rows = _Rows(len(by), [since + number * step for number in range(count)])
    spans = _spans(query, key, since, until)
    if query.db.dialect.name == "postgresql":
        # It cannot estimate the groups of an expression, and would sort all runs on disk for a few rows.
        query.db.execute(select(func.set_config("enable_sort", "off", True), func.set_config("jit", "off", True)))
    for name, *waits in query.db.execute(_waits(query, key, spans if _has_types(query) else None)):
        row = rows[name]
        row.jobs, row.started, row.mean_wait_seconds, row.max_wait_seconds = waits
    evictions = set[tuple[str, str, float]]()
    for name, job, evicted, devices, *hours in query.db.execute(_hours(spans, since, until)):
        _add_hours(rows[name], devices, *hours)
        if job is not None and (name, job, evicted) not in evictions:
            evictions.add((name, job, evicted))
            rows[name].evictions += 1
    for name, gpu_hours, cpu_hours, more_gpu_hours, more_cpu_hours in query.db.execute(_hardware(spans, since)):
        rows[name].hardware_lost_gpu_hours, rows[name].hardware_lost_cpu_hours = gpu_hours, cpu_hours
        rows[name].lost_gpu_hours += more_gpu_hours
        rows[name].lost_cpu_hours += more_cpu_hours
    for name, *hours in query.db.execute(_loads(spans, since, until)) if since < until else ():
        rows[name] = msgspec.structs.replace(rows[name], **load_fields(*hours))
    for name, first, last, *parts in query.db.execute(_by_buckets(spans, step)) if count else ():
        for number, bucket in enumerate(rows[name].buckets[int(first) : int(last) + 1], int(first)):
            bucket.gpu_hours += _share(parts[:3], number, first, last, step)
            bucket.cpu_hours += _share(parts[3:], number, first, last, step)
    ordered = sorted(rows.values(), key=lambda row: (-row.gpu_hours, -row.cpu_hours, row.key))
    gpu_type, covered = query.text("gpuType"), query.coverage(query.since, until)
    asked = query.number("since", since), query.number("until", until)
    missing = missing_parts(*asked, recorded=(covered["recorded_since"], until), gaps=covered["gaps"])
    answer = Usage(
        by=",".join(by), gpu_type=gpu_type, since=since, until=until, complete=not missing, rows=ordered,
        resources=_resources(ordered), **covered,
    )  # fmt: skip
    if query.text("csv") == "true":
        plain = msgspec.to_builtins(answer)
        answer.csv = as_csv(plain, Coverage(plain, {name: query.text(name) for name in ("since", "until")}))
    return answer


def _groupings(query: Query) -> list[str]:
    by = list(dict.fromkeys((query.text("by") or "queue").split(",")))
    if len(by) > MOST_GROUPINGS:
        raise QueryError(f"by has {len(by)} groupings; it may have {MOST_GROUPINGS}")
    return by


def _has_types(query: Query) -> bool:
    return "gpu-type" in _groupings(query) or bool(query.text("gpuType"))


def _joined_key(by: list[str]) -> ColumnElement[str]:
    """Return an SQL expression that joins the values of all groupings into one text, separated by `_BETWEEN`.

    The separator is escaped in every value but the last.
    """
    *others, key = map(_key, by)
    for other in reversed(others):
        key = func.replace(other, _BETWEEN, printable(_BETWEEN), type_=Text).concat(_BETWEEN).concat(key)
    return key


def _key(by: str) -> ColumnElement[str]:
    if by.startswith("label:"):
        return func.coalesce(label(by.removeprefix("label:"), BOOKED_LABELS), "")
    if by == "gpu-type":
        return _GPU_TYPE
    if by not in ("queue", "namespace", "user"):
        raise QueryError(f"by is {by[:80]!r}; it must be queue, namespace, user, gpu-type or label:KEY")
    return BOOKED_QUEUE if by == "queue" else jobs.c[by]


def _waits(query: Query, key: ColumnElement[str], spans: Subquery | None) -> Executable:
    """Select for each usage row the number of jobs, how many of them started, and their mean and longest wait.

    `spans` is given if the request groups or filters by GPU type. A job then counts in the row of each type on which it
    ran. Otherwise it counts once, with the queue and labels that it had at its start or at the period's.
    """
    has_started = (jobs.c.started >= query.since) & (jobs.c.started < query.until)
    wait = case((has_started, jobs.c.started - jobs.c.submitted)).label("wait")
    if spans is None:
        at = case((jobs.c.started > query.since, jobs.c.started), else_=max(0.0, query.since))
        booked = (bookings.c.job == jobs.c.uid) & (bookings.c.since <= at) & (at < bookings.c.until)
        statement = select(key, wait).outerjoin_from(jobs, bookings, (jobs.c.booked_since > 0) & booked)
        statement = statement.where(query.in_period(), *query.filters(for_usage=True))
    else:
        ran = select(spans.c.key, spans.c.job).distinct().subquery()
        statement = select(ran.c.key, wait).join_from(ran, jobs, ran.c.job == jobs.c.uid)
    found = statement.where(~jobs.c.is_outside).subquery().c
    return select(
        found.key,
        func.count(),
        func.count(found.wait),
        func.coalesce(func.avg(found.wait), 0.0),
        func.coalesce(func.max(found.wait), 0.0),
    ).group_by(found.key)


def _spans(query: Query, key: ColumnElement[str], since: float, until: float) -> Subquery:
    """Select the pod runs that overlap the period. A run has a span for each booking that it overlaps.

    The times `since` and `until` bound the part of the period that the booking covers. `started`, `ended` and
    `lost_since` are clipped to that part, and counted from the period's start. `has_eviction` is true for the one span
    in which the run's eviction counts.
    """
    booking = bookings.c
    begin = case((booking.since > since, booking.since), else_=since)
    end = case((booking.until < until, booking.until), else_=until)
    clipped = [
        (case((time < begin, begin), (time > end, end), else_=time) - since).label(time.name)
        for time in (runs.c.started, runs.c.ended, runs.c.lost_since)
    ]
    overlaps = (booking.until > runs.c.started) & ((booking.since < runs.c.ended) | (booking.since <= runs.c.started))
    booked = and_(jobs.c.booked_since > 0, booking.job == runs.c.job, booking.since < until, booking.until > since)
    has_eviction = (booking.since <= runs.c.evicted) & (
        (runs.c.evicted < booking.until) | (runs.c.ended <= booking.until)
    )
    statement = select(
        key, runs.c.uid, runs.c.job, runs.c.gpus, runs.c.cpus, runs.c.evicted, *clipped, begin.label("since"),
        end.label("until"), cast(runs.c.devices, Text).label("devices"),
        (booking.job.is_(None) | has_eviction).label("has_eviction"),
    )  # fmt: skip
    statement = statement.join_from(runs, jobs, runs.c.job == jobs.c.uid).outerjoin(bookings, booked & overlaps)
    if _has_types(query):
        statement = statement.outerjoin(_NODES, _NODES.c.key == "Node/" + runs.c.node)
    if gpu_type := query.text("gpuType"):
        statement = statement.where(func.lower(_GPU_TYPE) == gpu_type.lower())
    filters = query.filters(runs, for_usage=True)
    return statement.where(runs.c.ended >= since, runs.c.started < until, *filters).subquery()


def _hours(spans: Subquery, since: float, until: float) -> Executable:
    """Select the sums that `_add_hours` needs, for each usage row and each set of devices that its pods had.

    The pods of each eviction in the period are summed apart, with their job and its time. That saves a second pass.
    """
    span = spans.c
    held = (span.ended - span.started) / 3600
    is_lost = span.evicted.is_not(None) & (span.lost_since < span.ended)
    lost = case((is_lost, span.ended - span.lost_since), else_=0.0) / 3600
    counts = (span.evicted >= since) & (span.evicted < until) & span.has_eviction
    same = span.key, case((counts, span.job)), case((counts, span.evicted)), span.devices, span.gpus, span.cpus
    return select(*same, func.sum(held), func.sum(lost)).group_by(*same)


def _add_hours(row: UsageRow, devices: str | None, gpus: float, cpus: float, held: float, lost: float) -> None:
    """Add to a row the hours of pods that each had these `devices` (as JSON), GPUs and CPUs."""
    row.gpu_hours += gpus * held
    row.cpu_hours += cpus * held
    row.lost_gpu_hours += gpus * lost
    row.lost_cpu_hours += cpus * lost
    for name, count in (msgspec.json.decode(devices) if devices else {UNKNOWN: gpus}).items():
        if count:
            row.resource_hours[name] = row.resource_hours.get(name, 0.0) + count * held


def _resources(rows: list[UsageRow]) -> list[str]:
    """Return the resources that the rows have, or none if their hours would only repeat the GPU-hours."""
    names = {name for row in rows for name in row.resource_hours}
    are_gpus = all(isclose(sum(row.resource_hours.values()), row.gpu_hours) for row in rows)
    return [] if are_gpus and len(names - {UNKNOWN}) <= 1 else sorted(names)


def _hardware(spans: Subquery, since: float) -> Executable:
    """Select for each usage row the GPU-hours and CPU-hours that were lost to failed nodes and devices.

    When one pod of a gang is hit, the gang's other pods lose their work too, even if they are not evicted. The last two
    columns count only the pods that were not evicted. The caller must add those hours to the hours lost to evictions.
    """
    lost, peer, job = runs.alias("lost"), runs.alias("peer"), jobs.alias("gang")
    # The gang's other pods are identified here, not when they end: they can be gone before the node is known to be
    # dead.
    ended_with_it = peer.c.ended.between(lost.c.evicted - PEERS_BEFORE_S, lost.c.ended + PEERS_AFTER_S)
    ran_with_it = (peer.c.started <= lost.c.evicted) & (peer.c.ended > lost.c.started)
    has_no_other_cause = (peer.c.reason != COMPLETED) & peer.c.cause.in_(("", "gang"))
    is_peer = (job.c.min_member > 1) & ran_with_it & ended_with_it & has_no_other_cause
    found = (
        select(peer.c.uid, (func.min(lost.c.lost_since) - since).label("saved"))
        .join_from(lost, job, lost.c.job == job.c.uid)
        .join(peer, peer.c.job == lost.c.job)
        .where(lost.c.cause.in_(HARDWARE), lost.c.evicted.is_not(None), lost.c.ended >= since - PEERS_AFTER_S)
        .where((peer.c.uid == lost.c.uid) | is_peer)
        .group_by(peer.c.uid)
        .subquery()
    )
    span, saved = spans.c, found.c.saved
    begin = case((span.evicted.is_not(None), span.lost_since), (saved > span.started, saved), else_=span.started)
    hours = case((begin < span.ended, span.ended - begin), else_=0.0) / 3600
    more = case((span.evicted.is_(None), hours), else_=0.0)
    sums = [func.sum(amount * time) for time in (hours, more) for amount in (span.gpus, span.cpus)]
    return select(span.key, *sums).join_from(found, spans, found.c.uid == span.uid).group_by(span.key)


def _loads(spans: Subquery, since: float, until: float) -> Executable:
    statement = select(spans.c.key, *load_sums(spans.c.gpus, spans.c.since, spans.c.until))
    statement = statement.join_from(readings, spans, readings.c.run == spans.c.uid)
    statement = statement.where(readings.c.until > since, readings.c.since < until)  # for the index
    return statement.where(readings.c.until > spans.c.since, readings.c.since < spans.c.until).group_by(spans.c.key)


def _by_buckets(spans: Subquery, step: float) -> Executable:
    """Select the sums that `_share` needs, for GPUs and for CPUs.

    Pod runs are grouped by the time bucket in which they start and the bucket in which they end.
    """
    first, last = func.floor(spans.c.started / step).label("first"), func.floor(spans.c.ended / step).label("last")
    span = select(spans, first, last).subquery().c
    sums = [func.sum(amount * time) for amount in (span.gpus, span.cpus) for time in (1, span.started, span.ended)]
    return select(span.key, span.first, span.last, *sums).group_by(span.key, span.first, span.last)


def _share(sums: Sequence[float], number: int, first: float, last: float, step: float) -> float:
    """Return how many resource-hours of a group of pod runs fall into the time bucket `number`.

    All runs of the group start in the bucket `first` and end in the bucket `last`. `sums` has three sums over the runs:
    amount, amount times start, and amount times end.
    """
    amount, starts, ends = sums
    begin = starts if number == first else amount * number * step
    end = ends if number == last else amount * (number + 1) * step
    return max(0.0, end - begin) / 3600
