"""Finds the blocked jobs whose reason has changed although they have not.

Retry conditions say when a job may start, not when it waits for something else. So after any change, the waiting jobs
are diagnosed again in turn, at a rate that bounds both the CPU time and the writes that follow.
"""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.framework.faults import FAULTS
from vcsched.framework.reporting.notices import HOLDS_S, has_lasted

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job

BATCH: Final = 100
"""So many jobs are diagnosed every `HOLDS_S` seconds."""


class Review:
    """A pass over the waiting jobs, which can take several batches."""

    def __init__(self) -> None:
        self._left: list[Job] = []
        self._changes = -1
        self._is_outdated = False  # the cluster has changed since the pass began
        self._next_at = -inf

    def advance(self, ssn: Session) -> None:
        """Diagnose the next jobs, and set a reminder for each that has another reason."""
        state = ssn.cluster_state
        if ssn.touched or self._changes != state.changes:
            self._changes, self._is_outdated = state.changes, True
        if ssn.steady < self._next_at or not (self._left or self._is_outdated):
            return
        self._next_at = ssn.steady + HOLDS_S
        if not self._left:
            self._left, self._is_outdated = list(state.pending_jobs().values()), False
        for _ in range(min(BATCH, len(self._left))):
            job = self._left.pop()
            if job.verdict is not None and job.key not in ssn.touched and ssn.jobs.get(job.key) is job:
                try:
                    found = ssn.diagnoser.diagnose(job, is_brief=True)
                except FAULTS as error:
                    ssn.faults.caught(error, f"the reason of job {job.key} is not reviewed")
                    continue
                if found.causes and found.key != job.verdict.obstacle:
                    has_lasted(ssn, job, job.verdict, found)
