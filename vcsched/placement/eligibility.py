"""Whether a job may be given nodes at all. Every action that places pods, or evicts for them, asks here.

If actions disagreed, one could evict pods for a job that another one then refuses for ever. Queue limits and free
resources are not checked here: they depend on the task, and evictions can change them.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job

_TOPOLOGY: Final = "topology"


def may_be_placed(ssn: Session, job: Job) -> bool:
    """Return whether a job is admitted, not backing off, valid, and free of unsupported constraints.

    The reason for a refusal is recorded on the job. The answer changes when the job or a plugin's `job_valid` answer
    changes, or when the back-off ends; the scheduler then increments `ClusterState.global_version`.
    """
    return is_due(ssn, job) and ssn.valid(job) and not _needs_hard_topology(ssn, job)


def is_due(ssn: Session, job: Job) -> bool:
    """Return whether a job is admitted and not backing off: the part of `may_be_placed` that calls no plugin.

    For a job that is backing off, the scheduler is woken when the back-off ends.
    """
    if job.queue is None or job.pending_phase:
        return False
    if ssn.steady < job.retry_at:
        ssn.wake_in(job.retry_at - ssn.steady)
        return False
    return True


def _needs_hard_topology(ssn: Session, job: Job) -> bool:
    """Return whether the job or one of its sub-jobs has a hard network topology, which is not supported."""
    if job.topology is None and not job.policies:
        return False
    topologies = [job.topology, *[sub.topology for sub in job.subjobs.values()]] if job.policies else [job.topology]
    if not any(t is not None and t.mode != "soft" and t.highest_tier_allowed is not None for t in topologies):
        return False
    if job.refusal is None or job.refusal.stage != _TOPOLOGY:
        ssn.refusals.of_job(job, _TOPOLOGY, "a hard network topology is not supported yet; use mode soft or remove it")
    return True
