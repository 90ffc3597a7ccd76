"""The admitted jobs whose minimum is kept from others, and the time limit on that.

A job whose pods are not created in time is passed over, as is one that is backing off for long. This holds for every
plugin that counts admitted minima, so it does not depend on which of them are configured.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.model import readiness
from vcsched.model.waiting.hold import Hold

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job

PODS_WITHIN_S: Final = 300.0
_LONG_PAUSE_S: Final = 60.0  # the longest back-off after refused binds


class _Expected(NamedTuple):
    """The deadline for a job's missing pods. `uid` tells the job from one that is recreated under its name."""

    uid: str
    until: float


class AdmittedJobs:
    """The admitted jobs that reserve their minimum. `holding` has, by key, those in phase Inqueue that have not started
    and are not passed over, as of the last session. `pods_within_s` is how long missing pods are awaited."""

    def __init__(self) -> None:
        self.pods_within_s = PODS_WITHIN_S
        self.holding: dict[str, Job] = {}
        self._expected: dict[str, _Expected] = {}  # by job key, the earliest first

    def update(self, ssn: Session) -> None:
        """Read the jobs that changed, and pass over those whose time is up. Called when a session closes."""
        expected = self._expected
        for key in ssn.cluster_state.departed:
            self.holding.pop(key, None)
        for key, job in list(ssn.touched.items()):
            if job.phase != "Inqueue" or not lacks_pods(job):
                expected.pop(key, None)
            elif key not in expected or expected[key].uid != job.uid:
                expected.pop(key, None)
                expected[key] = _Expected(job.uid, ssn.steady + self.pods_within_s)
            if job.pause.until > ssn.steady + _LONG_PAUSE_S:
                ssn.pass_over(job)
            if holds_minimum(ssn, job):
                self.holding[key] = job
            else:
                self.holding.pop(key, None)
        while expected:
            key, (_, until) = next(iter(expected.items()))
            if until > ssn.steady:
                ssn.wake_in(until - ssn.steady)
                break
            del expected[key]
            if key in ssn.jobs:
                ssn.pass_over(ssn.jobs[key])
                if not holds_minimum(ssn, ssn.jobs[key]):
                    self.holding.pop(key, None)
        ssn.cache.withheld.report(partial(self._holds, ssn.now - ssn.steady))

    def _holds(self, clock_offset_s: float) -> list[Hold]:
        """Return the minima that are kept from others, the oldest first."""
        return [
            Hold(job, "which is admitted and lacks pods", self._expected[key].until + clock_offset_s)
            if key in self._expected
            else Hold(job, "which is admitted and waits to start")
            for key, job in self.holding.items()
        ]


def holds_minimum(ssn: Session, job: Job) -> bool:
    """Return whether a job's minimum is kept from others although the job has not started."""
    if job.phase != "Inqueue" or not job.min_resources or job.queue is None:
        return False
    return not job.has_started() and job.key not in ssn.cluster_state.passed_over


def lacks_pods(job: Job) -> bool:
    """Return whether pods are missing for one of a gang's minima: of pods, of roles or of sub-groups."""
    return readiness.valid(job.counts) < job.min_available or not (job.roles_valid() and job.groups_reach("exists"))
