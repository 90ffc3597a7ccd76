"""Tracks the admitted jobs whose `minResources` are reserved, which means that they count against later admissions.

A job is *passed over* if its pods are not created in time, or if it has a long back-off. It then stays admitted, but
its `minResources` are no longer reserved. All plugins that vote on admission follow this rule.
"""

from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.cache.gangs.job_states import PENDING, awaits_resume, owner_of, state_of
from vcsched.cache.sums.withheld import Withheld
from vcsched.model import readiness
from vcsched.model.waiting.hold import Hold

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job

PODS_WITHIN_S: Final = 300.0
_LONG_PAUSE_S: Final = 60.0  # the longest back-off after refused binds


class _Expected(NamedTuple):
    """The steady time `until` by which an admitted job's missing pods must be created.

    `uid` distinguishes the job from a later job with the same name.
    """

    uid: str
    until: float


class AdmittedJobs:
    """Tracks the admitted jobs whose `minResources` are reserved, and so count against later admissions.

    - `holding`: these jobs by key, as of the last session. They are in phase Inqueue and have not started. Jobs that
      have lost their reserved amounts through `Session.pass_over` are left out.
    - `pods_within_s`: how long the scheduler waits for a job's missing pods to be created.
    """

    def __init__(self) -> None:
        self.pods_within_s = PODS_WITHIN_S
        self.holding: dict[str, Job] = {}
        self._expected: dict[str, _Expected] = {}  # by job key, the earliest first

    def update(self, ssn: Session) -> None:
        """Update `holding` when a session closes.

        Stop reserving the `minResources` of each job whose pods are overdue, or that has a long back-off.
        """
        expected = self._expected
        for key in ssn.cluster_state.departed:
            self.holding.pop(key, None)
        for key, job in list(ssn.touched.items()):
            with ssn.isolate(job):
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
        ssn.part(Withheld).report(partial(self._holds, ssn.now - ssn.steady))

    def needing_quota(self, ssn: Session) -> list[Job]:
        """Return the admitted jobs whose future pods will need ResourceQuota.

        There are two kinds:

        - Jobs whose `minResources` are reserved.
        - Suspended Jobs that the controllers are about to resume, unless their pods are overdue. Such a Job reserves
          nothing in its queue until it is resumed.
        """
        jobs = [ssn.jobs[key] for key in {**self.holding, **ssn.touched, **self._expected} if key in ssn.jobs]
        return ssn.cluster.object_faults.select(
            jobs, lambda job: holds_minimum(ssn, job) or _is_about_to_resume(ssn, job)
        )

    def _holds(self, clock_offset_s: float) -> list[Hold]:
        """Return a `Hold` for each admitted job whose minimum is reserved, the oldest first."""
        return [
            Hold(job, "which is admitted and lacks pods", self._expected[key].until + clock_offset_s)
            if key in self._expected
            else Hold(job, "which is admitted and waits to start")
            for key, job in self.holding.items()
        ]


def holds_minimum(ssn: Session, job: Job) -> bool:
    """Return whether a job is admitted but not started, and its minimum resources are still reserved for it."""
    if job.phase != "Inqueue" or not job.min_resources or job.queue is None:
        return False
    return not job.has_started() and job.key not in ssn.cluster_state.passed_over


def _is_about_to_resume(ssn: Session, job: Job) -> bool:
    is_expected = job.phase == "Inqueue" and job.key not in ssn.cluster_state.passed_over
    return is_expected and awaits_resume(job) and state_of(ssn.cluster_state, job) == PENDING


def lacks_pods(job: Job) -> bool:
    """Return whether a job has too few pods for its `minMember`, or for the minimum of a role or sub-group."""
    return readiness.valid(job.counts) < job.min_available or not (job.roles_valid() and job.groups_reach("exists"))


def copies_of_minimum(ssn: Session, job: Job) -> int:
    """Return the factor by which to multiply a job's `minResources` to get what its whole gang needs.

    The factor is usually 1. But while a Job is suspended and waits to be resumed, its PodGroup may describe only one
    pod. If all pods of that Job form a gang, the factor is their number.
    """
    owner = owner_of(ssn.cluster_state, job) if awaits_resume(job) and job.min_available == 1 else None
    return owner.size if owner and owner.summary and owner.summary.is_whole_gang else 1
