"""Admitted jobs that cannot start as things are, and what they ask for together.

In a full cluster there are thousands of them, and admission asks for their sum in each session. So it is kept by
priority as jobs change, once somebody has asked. `cache.accounting` alone changes it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from vcsched.model.amounts.reserve import admission_minimum

if TYPE_CHECKING:
    from vcsched.columns.table import Sums
    from vcsched.model.job import Job


class PassedOver:
    """`jobs` are by key. `asked` has their minima by priority and resource, and no sum that is 0. These are integers,
    since floats would keep a trace of absurd minima that have come and gone."""

    def __init__(self, job_table: Sums) -> None:
        self._job_table = job_table
        self.jobs: dict[str, Job] = {}
        self.is_counted = False
        self.asked: dict[int, dict[str, int]] = {}
        self.counted: dict[str, tuple[int, Mapping[str, float]]] = {}  # with which priority and minimum, by job key

    def __contains__(self, key: str) -> bool:
        return key in self.jobs

    def add(self, job: Job) -> None:
        """The job counts as it is now."""
        self.discard(job)
        self.jobs[job.key] = job
        if self.is_counted:
            self._count_in(job)

    def discard(self, job: Job) -> None:
        """The job counts no more, if it did."""
        if self.jobs.pop(job.key, None) is not None and self.is_counted:
            priority, minimum = self.counted.pop(job.key)
            self._count(priority, minimum, -1)

    def changed(self, job: Job) -> None:
        """The job may have another priority, minimum or gated pods."""
        if self.is_counted and job.key in self.jobs:
            self.add(job)

    def asked_from(self, priority: int) -> dict[str, float]:
        """The minima of those of at least this priority."""
        if not self.is_counted:
            self.is_counted = True
            for job in self.jobs.values():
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
