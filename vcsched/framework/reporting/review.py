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

JOBS_PER_S: Final = 4
"""The rate while only pods come and go, which in a full cluster they always do."""
BATCH: Final = 100
"""The most jobs of one session, and their number after a node has changed."""


class Review:
    """A pass over the waiting jobs, in batches that are `HOLDS_S` seconds apart. While batches find new reasons after
    a change of a node, each session takes one."""

    def __init__(self) -> None:
        self._left: list[Job] = []
        self._changes = self._nodes = -1
        self._is_outdated = False  # the cluster has changed since the pass began
        self._holds: list[object] = []  # as they were then
        self._urgent = 0  # how many jobs have yet to be diagnosed after a change of a node
        self._last_at = -inf

    def advance(self, ssn: Session) -> None:
        """Diagnose the next jobs, and set a reminder for each that has another reason."""
        state = ssn.cluster_state
        if self._changes != state.changes:
            self._changes, self._is_outdated = state.changes, True
        elif ssn.touched and not self._is_outdated:  # holds also begin and end with time alone
            self._is_outdated = _holds(ssn) != self._holds
        passed_s = ssn.steady - self._last_at
        if passed_s < HOLDS_S or not (self._left or self._is_outdated):
            return
        if not self._left:
            self._left, self._is_outdated = list(state.pending_jobs().values()), False
            self._holds = _holds(ssn) if self._left else []
        if self._nodes != state.node_log.position:
            next_pass = len(state.pending_jobs()) if self._is_outdated else 0
            self._urgent = 0 if self._nodes < 0 else len(self._left) + next_pass  # the first session tries all jobs
            self._nodes = state.node_log.position
        count = min(len(self._left), int(min(float(BATCH), max(float(self._urgent), JOBS_PER_S * passed_s))))
        self._last_at, self._urgent = ssn.steady, max(0, self._urgent - count)
        for _ in range(count):
            job = self._left.pop()
            if job.verdict is not None and job.key not in ssn.touched and ssn.jobs.get(job.key) is job:
                try:
                    found = ssn.diagnoser.diagnose(job, is_brief=True)
                except FAULTS as error:
                    ssn.faults.caught(error, f"the reason of job {job.key} is not reviewed")
                    continue
                if found.causes and not found.repeats(job.verdict):
                    has_lasted(ssn, job, job.verdict, found)
                    if self._urgent:
                        self._last_at = ssn.steady - HOLDS_S


def _holds(ssn: Session) -> list[object]:
    return [(hold.job.key if hold.job else "", hold.purpose, hold.rows) for hold in ssn.cache.withheld.table().holds]
