"""What users are told about the time limits of queues."""

from typing import TYPE_CHECKING, Final

from vcsched.conf.duration import short_duration

if TYPE_CHECKING:
    from vcsched.model.job import Job

USED_UP: Final = "its job has reached the time limit of its queue, so no further pod starts; submit the job again"


def new_limit(job: Job, limit_s: float, left_s: float) -> str:
    return f"queue {job.queue_name} now limits this job to {_time(limit_s)}; it may run for another {_time(left_s)}"


def near(job: Job, allowed_s: float, left_s: float) -> str:
    return f"the job ends in {_time(left_s)}, at its time limit of {_time(allowed_s)} in queue {job.queue_name}"


def reached(job: Job, allowed_s: float) -> str:
    return f"the job has reached its time limit of {_time(allowed_s)} in queue {job.queue_name}"


def used(job: Job, used_s: float, allowed_s: float, *, is_array: bool) -> str:
    allowed = f"queue {job.queue_name} lets {'each task' if is_array else 'it'} run for {_time(allowed_s)}"
    return f"{allowed}; {'one' if is_array else 'it'} has run for {_time(used_s)}" if used_s else allowed


def above_maximum(job: Job, max_s: float, asked_s: float) -> str:
    most, asked = short_duration(max_s, with_days=True), short_duration(asked_s, with_days=True)
    return f"its time limit is {asked}, and queue {job.queue_name} allows at most {most}; give --time {most}"


def _time(seconds: float) -> str:
    return short_duration(max(0, round(seconds) if seconds < 600 else round(seconds / 60) * 60), with_days=True)
