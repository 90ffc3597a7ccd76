"""The resources that are reserved in a queue when a job is admitted.

A queue must not admit more gangs than it can start. So the minimum of an admitted gang counts as used before the gang's
pods exist. Nothing is reserved for pods with scheduling gates. From the next session on, `cache.sums.contributions`
counts the reserved amounts. Spec 01 §3.7, spec 05 §1.2.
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
