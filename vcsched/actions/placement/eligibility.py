"""Decides whether a job may be given nodes at all. Every action that places pods, or evicts for them, uses this.

If actions disagreed, one could evict pods for a job that another one then refuses for ever. Queue limits and free
resources are not checked here: they depend on the task, and evictions can change them.
"""

from typing import TYPE_CHECKING, Final

from vcsched.model.waiting.codes import TOPOLOGY
from vcsched.model.waiting.notes import Why

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job

_IGNORED: Final = "TopologyIgnored"


def may_be_placed(ssn: Session, job: Job) -> bool:
    """Return whether a job may be given nodes: it is admitted, is not backing off, is valid, and has a valid topology
    request.

    The reason for a refusal is recorded on the job. The answer can change when the job changes, when a plugin's
    `job_valid` answer changes, or when the back-off ends. When a back-off ends, the scheduler increments
    `ClusterState.global_version`.
    """
    return is_due(ssn, job) and ssn.valid(job) and _has_usable_topology(ssn, job)


def is_due(ssn: Session, job: Job) -> bool:
    """Return whether a job is admitted and not backing off: the part of `may_be_placed` that calls no plugin.

    For a job that is backing off, the scheduler is woken when the back-off ends.
    """
    if job.queue is None or job.pending_phase:
        return False
    if ssn.steady < job.pause.until:
        ssn.wake_in(job.pause.until - ssn.steady)
        return False
    return True


def _has_usable_topology(ssn: Session, job: Job) -> bool:
    """Return whether the job's topology request, if any, is valid. Warn once about a request that has no effect."""
    layout = ssn.topology.request(job)
    if layout is None:
        return True
    if layout.flaw:
        if job.refusal is None or job.refusal.sentence != layout.flaw:
            ssn.refusals.by_topology(job, Why(TOPOLOGY, layout.flaw))
        return False
    if job.obj is not None and not ssn.compat.whole_texts:
        conditions = (*job.obj.status.conditions, *job.conditions_sent, *ssn.conditions.of(job))
        said = [each.message for each in conditions if each.type == _IGNORED]
        if layout.ignored != (said[-1] if said else ""):
            ssn.set_condition(job, _IGNORED, bool(layout.ignored), "UnresolvedTopology", layout.ignored)
            if layout.ignored:
                ssn.event(job, "Warning", _IGNORED, f"the job is placed without its topology: {layout.ignored}")
    return True
