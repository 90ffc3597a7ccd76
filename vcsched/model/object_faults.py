"""Keeps an error in the bookkeeping of one job, queue or node from stopping the scheduler.

Every loop over jobs, queues or nodes wraps its body in `ObjectFaults.isolate`. If the body raises an exception, the
loop goes on, but that object is *stopped*. Merely skipping the step would be unsafe, because the step may have been the
one that would hold a pod back. Being stopped means:

- for a job: `Job.fault` is set, and none of the job's pods starts;
- for a queue: its waiting jobs are stopped, as are those of the queues below it;
- for a node: it is set aside, as if it had a bad condition.

Running pods are left alone. The scheduler reports the fault, and tries the object again after `RETRY_S`.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Final

from vcsched.model.node import Node
from vcsched.model.queue import ROOT, Queue, with_named_parents

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.task import Task

FAULTS: Final = (Exception, SystemExit)
"""The exceptions that a plugin or one object's bookkeeping may raise without ending the daemon."""

RETRY_S: Final = 60.0
"""How long an object is stopped after an error in its bookkeeping."""


class PluginError(ValueError):
    """Raised when a plugin returns an unusable result. It carries the plugin's name, which the traceback would not
    show.
    """

    def __init__(self, plugin: str, message: str) -> None:
        super().__init__(message)
        self.plugin = plugin


class QueueError(Exception):
    """The error that is recorded on a waiting job when the job's queue, or a queue above it, is stopped by an error."""


class ObjectFaults:
    """Tracks the jobs, queues and nodes that are stopped because their bookkeeping raised an error.

    - `new`: the errors that are not reported yet.
    - `retry_at`: for each reported object, the monotonic time of its next attempt.
    - `stopped`: the stopped queues and nodes, each with the type of its error. The error's message is left out, because
      all users see this text, and the message may name another team's objects.
    - `on_trial`: the queues and nodes that this session tries again. They stay stopped until the session has ended
      without another error for them.
    """

    def __init__(self, queues: Mapping[str, Queue]) -> None:
        self._queues = queues
        self.culprit: Callable[[BaseException], str] = _no_plugin  # names the plugin that has caused an error
        self.new: dict[Job | Queue | Node, BaseException] = {}
        self.retry_at: dict[Job | Queue | Node, float] = {}
        self.stopped: dict[Queue | Node, str] = {}
        self.on_trial: dict[Queue | Node, None] = {}

    def isolate(self, subject: Job | Queue | Node | None) -> Isolation:
        """Return a context manager that catches an exception and stops `subject` because of it. If `subject` is None,
        the exception propagates.
        """
        return Isolation(self, subject)

    def isolate_pod(self, task: Task) -> Isolation:
        """Return a context manager that catches an exception and stops the pod's job because of it.

        A pod of another scheduler has no job, so its node is stopped instead.
        """
        return Isolation(self, task.node if task.job is None else task.job)

    def select(self, jobs: Iterable[Job], test: Callable[[Job], object]) -> list[Job]:
        """Return the jobs that pass `test`. If `test` raises an error for a job, that job is stopped and left out."""
        found = []
        for job in jobs:
            try:
                if test(job):
                    found.append(job)
            except FAULTS as error:
                self.add(job, error)
        return found

    def add(self, subject: Job | Queue | Node, error: BaseException) -> None:
        """Stop an object because of an error. Further errors of the same object are ignored until the object is
        retried.
        """
        if not isinstance(subject, (Queue, Node)):
            if not subject.fault:
                subject.fault, self.new[subject] = self.text_of(error), error
        elif subject not in self.stopped or subject in self.on_trial:
            self.on_trial.pop(subject, None)
            self.stopped[subject], self.new[subject] = type(error).__name__ + self._in_plugin(error), error
            if isinstance(subject, Queue):
                self.stop_queued_jobs()

    def text_of(self, error: BaseException) -> str:
        """Return an error's type and message, and the plugin that has caused it."""
        return str(error) if isinstance(error, QueueError) else error_text(error) + self._in_plugin(error)

    def _in_plugin(self, error: BaseException) -> str:
        return f", in plugin {plugin}" if (plugin := self.culprit(error)) else ""

    def stop_queued_jobs(self) -> None:
        """Stop the waiting jobs of each stopped queue and of its descendants.

        An error of the root queue does not spread to other queues, because that would stop the whole cluster.
        """
        for queue in self._queues.values():
            for above in with_named_parents(queue, self._queues):
                if above in self.stopped and (above is queue or above.name != ROOT):
                    error = QueueError(f"queue {above.name} is stopped by {self.stopped[above]}")
                    for job in queue.jobs.values():
                        if job.pending or job.pending_phase:
                            self.add(job, error)


class Isolation:
    """The context manager of `ObjectFaults.isolate`."""

    __slots__ = ("_faults", "_subject")

    def __init__(self, faults: ObjectFaults, subject: Job | Queue | Node | None) -> None:
        self._faults = faults
        self._subject = subject

    def __enter__(self) -> None:
        pass

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> bool:
        if error is None or self._subject is None or not isinstance(error, FAULTS):
            return False
        self._faults.add(self._subject, error)
        return True


def _no_plugin(_error: BaseException) -> str:
    return ""


def error_text(error: BaseException) -> str:
    """Return the type and the message of an exception."""
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
