"""The PodGroup conditions that plugins set during a session. `reporting` writes them when the session closes."""

from typing import TYPE_CHECKING

from vcsched.kube.objects import PodGroupCondition
from vcsched.model.waiting.words import as_datetime

if TYPE_CHECKING:
    from vcsched.model.job import Job

Listed = tuple[PodGroupCondition, ...]


class Conditions:
    """The PodGroup conditions that plugins have set in one session, by job."""

    def __init__(self, session_uid: str, now_s: float) -> None:
        self._uid = session_uid
        self._time = as_datetime(now_s)
        self._of: dict[Job, Listed] = {}

    def make(self, kind: str, status: str, reason: str, message: str) -> PodGroupCondition:
        """Return a condition with this session's id and time."""
        return PodGroupCondition(
            type=kind,
            status=status,
            transition_id=self._uid,
            last_transition_time=self._time,
            reason=reason,
            message=message,
        )

    def add(self, job: Job, kind: str, status: str, reason: str, message: str) -> None:
        """Record a condition for a job's PodGroup. It is written when the session closes, if it has changed."""
        fresh: Listed = (self.make(kind, status, reason, message),)
        self._of[job] = self.of(job) + fresh

    def of(self, job: Job) -> Listed:
        """Return the conditions recorded for a job, oldest first."""
        return self._of.get(job, ())
