"""Members of `Session` under the names that earlier releases gave them, so that older plugins keep working. New code
uses the member that each alias calls."""

from collections.abc import Callable
from functools import partial
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, cast

from mypy_extensions import mypyc_attr

from vcsched.framework.points import Points
from vcsched.framework.statement import bind_allocated, reopen_best_effort
from vcsched.model.amounts import resources
from vcsched.model.waiting.texts import job_message
from vcsched.queues.shares import NoShares

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.conf.arguments import Arguments
    from vcsched.conf.eviction_policy import EvictionPolicy
    from vcsched.framework.blocked_jobs import BlockedJobs
    from vcsched.framework.combining import CurrentPlugin
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task
    from vcsched.model.waiting.blocked import RetryCondition, RetryHint
    from vcsched.model.waiting.fit_errors import FitRecord
    from vcsched.search.search import NodeSearch

_GIVEN_IF = dict.fromkeys(("own", "would_reclaim", "is_within_limit"), "exist")
_GIVEN_IF |= dict.fromkeys(("current", "exceeds", "is_reached", "is_within_capability"), "allow_borrowing")


def _callbacks(shares: Any) -> dict[str, Any]:
    """Return the methods of a `Shares` object by name, with None for each that no plugin provides."""
    given = {name: getattr(shares, name) if getattr(shares, flag) else None for name, flag in _GIVEN_IF.items()}
    return getattr(shares, "callbacks", given)


def _callback(member: str) -> Any:
    """Return a property that reads and replaces one member of `Session.queue_shares`."""

    def replace(ssn: Any, function: Any) -> None:
        given, default = _callbacks(ssn.queue_shares) | {member: function}, NoShares(ssn.queue_table)
        members = {name: given[name] or getattr(default, name) for name in given}
        flags = {"exist": given["own"] is not None, "allow_borrowing": given["exceeds"] is not None}
        ssn.queue_shares = SimpleNamespace(callbacks=given, **members, **flags)

    return property(lambda ssn: _callbacks(ssn.queue_shares)[member], replace)


@mypyc_attr(native_class=False)
class SessionAliases(Points):
    """The base class of `Session` that holds its older names."""

    own_shares = _callback("own")
    would_reclaim = _callback("would_reclaim")
    within_limit = _callback("is_within_limit")
    shares = _callback("current")
    exceeds_share = _callback("exceeds")
    is_at_share = _callback("is_reached")
    within_capability = _callback("is_within_capability")

    @property
    def _ssn(self) -> Session:
        return cast("Session", self)

    @property
    def world(self) -> ClusterState:
        """Alias of `cluster_state`."""
        return self._ssn.cluster_state

    @property
    def picture(self) -> ClusterState:
        """Alias of `cluster_state`."""
        return self._ssn.cluster_state

    @property
    def care(self) -> EvictionPolicy:
        """Alias of `eviction_policy`."""
        return self._ssn.eviction_policy

    @property
    def grounds(self) -> BlockedJobs:
        """Alias of `blocked_jobs`."""
        return self._ssn.blocked_jobs

    @property
    def pipeline(self) -> NodeSearch:
        """Alias of `search`."""
        return self._ssn.search

    @property
    def registry(self) -> CurrentPlugin:
        """Alias of `turn`."""
        return self.turn

    def rests_on(self, job: Job, ground: RetryCondition | None) -> None:
        """Alias of `retry_on`."""
        self._ssn.retry_on(job, ground)

    def lacks(self, job: Job, lack: RetryHint | None) -> None:
        """Alias of `retry_on_hint`."""
        self._ssn.retry_on_hint(job, lack)

    def argument(self, action: str) -> Arguments:
        """Return the arguments of an action, like `configuration.arguments_of`."""
        return self._ssn.configuration.arguments_of(action)

    def is_action_enabled(self, name: str) -> bool:
        """Return whether the configuration lists the action."""
        return name in self._ssn.configuration.actions

    def is_held(self, task: Task) -> bool:
        """Return `task.has_foreign_gate`."""
        return task.has_foreign_gate

    def record(self, task: Task, fit: FitRecord) -> None:
        """Alias of `refusals.of_task`."""
        self._ssn.refusals.of_task(task, fit)

    def refuse(self, job: Job, stage: str, sentence: str) -> None:
        """Alias of `refusals.of_job`."""
        self._ssn.refusals.of_job(job, stage, sentence)

    def open_queue_gate(self, task: Task) -> None:
        """Alias of `refusals.by_queue_gate`."""
        self._ssn.refusals.by_queue_gate(task)

    def note_share_refusal(self, job: Job, task: Task) -> None:
        """Alias of `refusals.by_share`."""
        self._ssn.refusals.by_share(job, task)

    def fit_message(self, job: Job) -> str:
        """Return Volcano's message about why the pods of a job do not fit."""
        return job_message(job, whole=True)

    def usage(self, queue: Queue, task: Task | None = None) -> str:
        """Describe what a queue uses, and what the task requests in addition."""
        used = self._ssn.queue_table.amounts_of("charged", queue.row)
        asked = task.request.by_name if task is not None else {}
        parts = []
        for name in resources.in_order(name for name in {**used, **asked} if name != "pods") or ["cpu"]:
            more = f", {resources.human(name, asked[name])} asked" if asked.get(name) else ""
            parts.append(f"{name} {resources.human(name, used.get(name, 0.0))} used{more}")
        return " · ".join(parts)

    def commit_evictions(self, statement: Statement, action: str, job: Job) -> None:
        """Commit the evictions that an action made for a job, and count them in the metrics."""
        if statement.has_evictions:
            self._ssn.metrics.eviction_committed(action)
        statement.beneficiary = job.key
        statement.commit()

    def dispatch_allocated(self, job: Job) -> None:
        """Alias of `statement.bind_allocated`."""
        bind_allocated(self._ssn, job)

    def reopen_best_effort(self) -> dict[str, Job]:
        """Alias of `statement.reopen_best_effort`."""
        return reopen_best_effort(self._ssn)

    def readiness_of(self, job: Job, sub: SubJob) -> Callable[[], bool]:
        """Return a function that tells whether the sub-job is ready."""
        return partial(self.sub_job_ready, sub) if job.policies else partial(self.job_ready, job)

    def is_sub_job_pipelined(self, job: Job, sub: SubJob) -> bool:
        """Return whether the sub-job reaches its minimum when pipelined tasks count."""
        return self.sub_job_pipelined(sub) if job.policies else self.job_pipelined(job)
