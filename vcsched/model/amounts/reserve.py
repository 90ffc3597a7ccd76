"""What is reserved for a job when it is admitted; from the next session on `cache.sums.contributions` has it.

A queue must not admit more gangs than it can start, so the minimum of an admitted gang counts as used before its pods
exist. Nothing is reserved for pods with scheduling gates. Spec 01 §3.7, spec 05 §1.2.
"""

from typing import TYPE_CHECKING

from vcsched.model.amounts.algebra import is_empty
from vcsched.model.amounts.resources import Amounts

if TYPE_CHECKING:
    from vcsched.columns.table import Sums
    from vcsched.model.job import Job


def admission_minimum(job: Job, job_table: Sums) -> Amounts:
    """The job's minimum without the requests of its gated pods."""
    minimum = job.min_resources or {}
    return ungate(minimum, job_table.amounts_of("gated", job.row)) if job.gated_count else minimum


def ungate(wanted: Amounts, gated: Amounts) -> Amounts:
    """`wanted` without what gated pods ask; unchanged if these request no resources."""
    if not gated or is_empty(gated):
        return wanted
    return {name: max(0.0, amount - gated.get(name, 0.0)) for name, amount in wanted.items()}
