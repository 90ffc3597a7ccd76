"""Keeps an error in one job's bookkeeping from stopping the scheduler.

Every loop that does something for each job wraps its body in `JobFaults.isolate`. An exception then sets `Job.fault`,
with which no pod of the job starts, because the failed step may have been the one that would hold it back. Its running
pods are left alone. The scheduler reports the fault, and tries the job again after `RETRY_S`.
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from vcsched.model.job import Job

FAULTS: Final = (Exception, SystemExit)
"""The exceptions that a plugin or one job's bookkeeping may raise without ending the daemon."""

RETRY_S: Final = 60.0
"""How long a job is stopped after an error in its bookkeeping."""


class PluginError(ValueError):
    """An answer of a plugin that cannot be used. Its traceback would not show the plugin."""

    def __init__(self, plugin: str, message: str) -> None:
        super().__init__(message)
        self.plugin = plugin


class JobFaults:
    """The jobs that have a fault. `new` has the errors that are not reported yet, and `retry_at` the steady time of
    each reported job's next attempt."""

    def __init__(self) -> None:
        self.new: dict[Job, BaseException] = {}
        self.retry_at: dict[Job, float] = {}

    def isolate(self, job: Job | None) -> Isolation:
        """Return a context that suppresses an exception, and stops this job because of it. For a pod without a job,
        the exception passes."""
        return Isolation(self, job)

    def select(self, jobs: Iterable[Job], test: Callable[[Job], object]) -> list[Job]:
        """Return the jobs that pass a test. One for which the test raises an error is stopped, and left out."""
        found = []
        for job in jobs:
            try:
                if test(job):
                    found.append(job)
            except FAULTS as error:
                self.add(job, error)
        return found

    def add(self, job: Job, error: BaseException) -> None:
        """Stop a job because of an error. Further errors are dropped until it is tried again."""
        if not job.fault:
            job.fault, self.new[job] = error_text(error), error


class Isolation:
    """The context manager of `JobFaults.isolate`."""

    __slots__ = ("_faults", "_job")

    def __init__(self, faults: JobFaults, job: Job | None) -> None:
        self._faults = faults
        self._job = job

    def __enter__(self) -> None:
        pass

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> bool:
        if error is None or self._job is None or not isinstance(error, FAULTS):
            return False
        self._faults.add(self._job, error)
        return True


def error_text(error: BaseException) -> str:
    """Return the type and the message of an exception."""
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
