"""Summarizes why filters refused nodes at a job's last scheduling attempt."""

from typing import TYPE_CHECKING

from vcsched.model import readiness
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.notes import Why

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.waiting.fit_errors import FitRecord


def refused_by_filters(job: Job, fit: FitRecord | None) -> Why:
    """Return a reason that says how many pods of a gang fit, and why filters refused nodes for the remaining pods."""
    if fit is None or not fit.counts:
        return Why(codes.UNFIT, f"does not fit; {fit.base}" if fit is not None and fit.base else "does not fit")
    fitting = readiness.ready(job.counts) + sum([1 for task in job.pending.values() if task.attempt is not None])
    pods = max(job.min_available, 1)
    if fitting >= pods:  # the minimum is met, so this is about the pods beyond it
        pods = readiness.valid(job.counts)
    message = messages.REFUSED_OR_FULL if fit.usable_are_full else messages.REFUSED
    return message(fitting=fitting, pods=pods, reason=fit.summary[0], nodes=fit.summary[1])
