"""The resources that count as used in a queue as soon as a job is admitted.

A queue must not admit more gangs than it can start. So an admitted gang's `minResources` count as used even before its
pods exist. The requests of pods with scheduling gates are left out. This module computes the amounts for a job that is
being admitted. In later sessions, `cache.sums.contributions` keeps their sums. Spec 01 §3.7, spec 05 §1.2.
"""

from typing import TYPE_CHECKING

from vcsched.model.amounts.algebra import is_empty
from vcsched.model.amounts.resources import Amounts

if TYPE_CHECKING:
    from vcsched.columns.table import Sums
    from vcsched.model.job import Job


def admission_minimum(job: Job, job_table: Sums) -> Amounts:
    """Return the resources to reserve when a job is admitted: its `minResources` without the requests of its gated
    pods.
    """
    minimum = job.min_resources or {}
    return ungate(minimum, job_table.amounts_of("gated", job.row)) if job.gated_count else minimum


def ungate(wanted: Amounts, gated: Amounts) -> Amounts:
    """Return `wanted` minus the requests of gated pods, but not below 0."""
    if not gated or is_empty(gated):
        return wanted
    return {name: max(0.0, amount - gated.get(name, 0.0)) for name, amount in wanted.items()}
