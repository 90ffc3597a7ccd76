"""The reasons that filters gave at a job's last attempt."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from vcsched.model import readiness
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.notes import Why

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.waiting.fit_errors import FitRecord

_PRE_FILTER: Final = " pre-predicates failed "
"""In Volcano's text, it precedes what is wrong with a pod or its claims whatever the node is."""


def unmet_need(fit: FitRecord | None) -> Why | None:
    """Return what a pre-filter found wrong, or None. A missing device class asks for nodes, as in kube-scheduler."""
    if fit is None or len(fit.counts) != 1 or not (flaw := next(iter(fit.counts)).partition(_PRE_FILTER)[2]):
        return None
    return Why(codes.UNFIT if flaw.endswith("does not exist") and ": device class " in flaw else codes.UNMET, flaw)


def refused_by_filters(job: Job, fit: FitRecord | None) -> Why:
    """Return how many pods of a gang fit, and why the nodes refuse the others."""
    if fit is None or not fit.counts:
        return Why(codes.UNFIT, f"does not fit; {fit.base}" if fit is not None and fit.base else "does not fit")
    fitting = readiness.ready(job.counts) + sum([1 for task in job.pending.values() if task.attempt is not None])
    pods = max(job.min_available, 1)
    if fitting >= pods:  # the minimum is met, so this is about the pods beyond it
        pods = readiness.valid(job.counts)
    message = messages.REFUSED_OR_FULL if fit.usable_are_full else messages.REFUSED
    return message(fitting=fitting, pods=pods, reason=fit.summary[0], nodes=fit.summary[1])
