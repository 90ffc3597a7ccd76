"""The admitted jobs that allocate could not start, and the sum of their minimum resources.

A full cluster has thousands of such jobs, and admission needs their sum in every session, so the sum is kept up to
date. Only `Accounting` changes this state.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING

from vcsched.model.amounts.reserve import admission_minimum

if TYPE_CHECKING:
    from vcsched.columns.table import Sums
    from vcsched.model.job import Job
    from vcsched.model.object_faults import ObjectFaults


class PassedOver:
    """The admitted jobs that `allocate` could not start, by key, with the sums of their minimum resources.

    `asked` caches the sums by priority and resource, and omits sums of 0. It is built on first use, and updated
    whenever a job is added, removed or changed. The sums are integers. With floats, a huge minimum would leave a
    rounding error behind after its job is deleted.
    """

    def __init__(self, job_table: Sums, faults: ObjectFaults) -> None:
        self._job_table, self._faults = job_table, faults
        self.jobs: dict[str, Job] = {}
        self.is_counted = False
        self.asked: dict[int, dict[str, int]] = {}
        self.counted: dict[str, tuple[int, Mapping[str, float]]] = {}  # with which priority and minimum, by job key

    def __contains__(self, key: str) -> bool:
        return key in self.jobs

    def add(self, job: Job) -> None:
        """Add a job, or update it, with its current priority and minimum."""
        self.discard(job)
        self.jobs[job.key] = job
        if self.is_counted:
            self._count_in(job)

    def discard(self, job: Job) -> None:
        """Remove a job if it is present."""
        if self.jobs.pop(job.key, None) is not None and job.key in self.counted:
            priority, minimum = self.counted.pop(job.key)
            self._count(priority, minimum, -1)

    def changed(self, job: Job) -> None:
        """Update the sums for a job whose priority, minimum or gated pods may have changed."""
        if self.is_counted and job.key in self.jobs:
            self.add(job)

    def asked_from(self, priority: int) -> dict[str, float]:
        """Return the total minimum resources, by name, of the passed-over jobs that have at least this priority."""
        if not self.is_counted:
            self.is_counted = True
            for job in self.jobs.values():
                with self._faults.isolate(job):
                    self._count_in(job)
        together: dict[str, float] = {}
        for each, asked in self.asked.items():
            if each >= priority:
                for name, amount in asked.items():
                    together[name] = together.get(name, 0.0) + float(amount)
        return together

    def _count_in(self, job: Job) -> None:
        minimum = admission_minimum(job, self._job_table)
        self.counted[job.key] = job.priority, minimum
        self._count(job.priority, minimum, 1)

    def _count(self, priority: int, minimum: Mapping[str, float], sign: int) -> None:
        asked = self.asked.pop(priority, {})
        for name, amount in minimum.items():
            if total := asked.pop(name, 0) + sign * int(amount):
                asked[name] = total
        if asked:
            self.asked[priority] = asked
