"""Keeps a job's past hours with the queue and the labels under which they ran."""

from collections.abc import Collection

from vcsched.history.collect.pods import TrackedPod
from vcsched.history.records import OPEN, Booking, JobRecord


def rebook(old: JobRecord, job: JobRecord, pods: Collection[TrackedPod], now: float) -> list[Booking]:
    """Return the bookings to write because a job's record has changed from `old`, and update `job.booked_since`."""
    if old.started is None or (old.queue, old.labels) == (job.queue, job.labels):
        return []
    # A pod that was created on a node may name a queue that excludes it. The scheduler's first record corrects that.
    is_corrected = old.progress.is_queue_provisional and not job.progress.is_queue_provisional
    queue, found = job.queue if is_corrected else old.queue, []
    if (queue, old.labels) != (job.queue, job.labels) and (at := _changed_at(old, pods, now)) > job.booked_since:
        found.append(Booking(job=job.uid, since=job.booked_since, until=at, queue=queue, labels=old.labels))
        job.booked_since = at
    if job.booked_since:
        found.append(Booking(job=job.uid, since=job.booked_since, until=OPEN, queue=job.queue, labels=job.labels))
    return found


def _changed_at(old: JobRecord, pods: Collection[TrackedPod], now: float) -> float:
    """Return the time from which a change of queue or labels counts.

    That is `now`, unless new pods came with the change. It then counts from their start, or from the end of the last
    earlier pod if that is later.
    """
    runs = [pod.run for pod in pods if pod.run is not None]
    first_start = min((run.started for run in runs if run.started > old.progress.last_start), default=now)
    ends = (run.ended for run in runs if run.started <= old.progress.last_start)
    return min(now, max(first_start, old.progress.last_end, *ends))
