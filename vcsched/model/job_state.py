"""The one rule that gives a job's state, as its user sees it.

The scheduler, the history and the commands each gather `Facts` from what they can read, and call `state_from`. None of
them decides a state itself. The page, dependencies and the Python client get their states from these three.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.kube import keys
from vcsched.kube.workloads.interruptions import was_interrupted
from vcsched.kube.workloads.kinds import MINIMUM_ANNOTATIONS
from vcsched.kube.workloads.outline import number_in
from vcsched.kube.workloads.runs import is_requeued
from vcsched.kube.workloads.status import CANCELLED as CANCELLED
from vcsched.kube.workloads.status import COMPLETED as COMPLETED
from vcsched.kube.workloads.status import FAILED as FAILED
from vcsched.kube.workloads.status import SUSPENDED as SUSPENDED
from vcsched.kube.workloads.status import is_driver
from vcsched.model.podflags import disruption

if TYPE_CHECKING:
    from vcsched.kube.objects import Pod, Workload

PENDING: Final = "Pending"
STARTING: Final = "Starting"
RUNNING: Final = "Running"
FAILING: Final = "Failing"
TERMINATING: Final = "Terminating"
UNKNOWN: Final = "Unknown"
"""The state of a job that has no pod left to run, if nothing shows whether its work has finished."""
ACTIVE: Final = (STARTING, RUNNING, FAILING, TERMINATING)
"""The states of a job that has got nodes, and has not ended."""
ENDED: Final = (COMPLETED, FAILED, CANCELLED, UNKNOWN)
PODS_SUCCEEDED: Final = "PodsSucceeded"
"""The history's reason for steps that have succeeded, as long as their workflow is not known to have completed."""

EVICTED: Final = "Evicted"
DELETED: Final = "Deleted"
"""With `EVICTED`, the states of a pod that has ended because it was removed while it ran. No job has these states."""


class Facts:
    """What is known about one job.

    About its workload:

    - `has_owner`: a workload, such as a Job, reports the job's end. Its pods then cannot end it.
    - `reported`: the state that this workload reports, or "" while it is active.
    - `is_owner_hidden`: such a workload exists, but cannot be read or is of an unknown kind.
    - `is_deleted`: the workload or the PodGroup was deleted.
    - `is_final`: no new pod is expected, although nothing was deleted. That is so for a single pod.
    - `has_finished_group`: its PodGroup has the phase Completed, which only says that enough pods have ended.
    - `goes_on`: it is an array, and none of its failed tasks waits for a retry.

    About its pods, which `count` adds:

    - `minimum`: how many the job needs.
    - `reserved`: those that a later stage will create, and that have their nodes already.
    - `waiting` to `deleted`: how many are in each state of `pod_state`.
    - `has_crash`: a container of a starting or running pod is down after an error; see `status.has_crashed`.
    - `driver`: the state of its Spark driver, once that has ended.
    - `part`: for a PodGroup around other workloads, such as Jobs, the state of one that has not completed.
    """

    __slots__ = (
        "deleted", "driver", "evicted", "failed", "goes_on", "has_crash", "has_finished_group", "has_owner",
        "is_deleted", "is_final", "is_owner_hidden", "minimum", "part", "reported", "reserved", "running", "starting",
        "succeeded", "terminating", "waiting",
    )  # fmt: skip

    def __init__(self, minimum: int, reported: str | None = None) -> None:
        """`reported` is None for a job without a workload that reports its end."""
        self.minimum, self.has_owner, self.reported = minimum, reported is not None, reported or ""
        self.is_owner_hidden = self.is_deleted = self.is_final = self.has_finished_group = self.goes_on = False
        self.reserved = self.waiting = self.starting = self.running = self.terminating = 0
        self.succeeded = self.failed = self.evicted = self.deleted = 0
        self.driver = self.part = ""
        self.has_crash = False

    def count(self, state: str, *, is_driver: bool = False, part: str | None = None) -> None:
        """Add a pod in a state of `pod_state`.

        `part` is what the pod's own workload reports, if the job is a PodGroup around such workloads. A failure does
        not count if that workload has completed, because it has then retried the pod.
        """
        if part is not None and part != COMPLETED and self.part != FAILED:
            self.part = part or RUNNING
        if state == PENDING:
            self.waiting += 1
        elif state == STARTING:
            self.starting += 1
        elif state == RUNNING:
            self.running += 1
        elif state == TERMINATING:
            self.terminating += 1
        elif is_driver:
            self.driver = state
        elif state == COMPLETED:
            self.succeeded += 1
        elif part != COMPLETED:
            self.failed += state == FAILED
            self.evicted += state == EVICTED
            self.deleted += state == DELETED

    def count_pod(self, pod: Pod, part: str | None = None) -> None:
        """Add a pod, as `count` does."""
        self.count(pod_state(pod), is_driver=is_driver(pod.metadata.labels), part=part)

    def allow_for_stages(self, workload: Workload) -> None:
        """Correct `minimum`, `reserved` and `waiting` for a derived gang. Call this after `count`.

        Such a gang may need fewer pods than at its start, and its operator may create some of them later. This is for
        callers that do not know the scheduler's present minimum and its placeholders.
        """
        later = sum([role.minimum for role in workload.roles if role.is_deferred])
        if not (self.starting or self.running):
            self.waiting += later if self.waiting else 0
            return
        spare = sum([role.minimum - role.later for role in workload.roles if role.later is not None])
        if spare:
            self.minimum = min(self.minimum, max(1, workload.minimum - spare))
        if not self.waiting:
            self.reserved = later


def state_from(facts: Facts) -> str:
    """Return the state of a job.

    A job is Completed only if its workload says so. Without a workload, its driver must have succeeded, or else its
    minimum of pods, and no pod may have failed.
    """
    return facts.reported or with_crash(_state_by_pods(facts), has_crash=facts.has_crash)


def _state_by_pods(facts: Facts) -> str:
    placed = facts.starting + facts.running + _still_to_come(facts)
    if placed and placed + facts.succeeded + (facts.driver == COMPLETED) >= facts.minimum:
        is_short = facts.running + facts.succeeded < facts.minimum or not facts.running
        return STARTING if is_short and facts.starting else RUNNING
    is_last_run = facts.is_deleted or facts.is_final
    if facts.terminating and is_last_run and not (placed or facts.waiting):
        return TERMINATING
    if facts.driver and not (placed or facts.has_owner):
        return _end_of(facts.driver)
    if placed or facts.waiting or facts.terminating:
        lacks_pods = placed + facts.waiting + facts.succeeded < facts.minimum
        return _after_failure(facts) if lacks_pods and (facts.failed or facts.driver == FAILED) else PENDING
    if facts.has_owner and facts.is_deleted:
        return CANCELLED
    if facts.has_owner or facts.part == RUNNING:
        return _between_pods(facts)
    return facts.part or _by_ended_pods(facts, is_last_run)


def with_crash(state: str, *, has_crash: bool) -> str:
    """Return the state of a job once `Facts.has_crash` is known.

    This is the last step of `state_from`. The scheduler takes it separately, because it reads the states of containers
    only when a user asks.
    """
    return FAILING if has_crash and state in (STARTING, RUNNING) else state


def _still_to_come(facts: Facts) -> int:
    """Return how many of the reserved pods count as placed. One that replaces a lost pod does not."""
    if not facts.reserved:
        return 0
    lost = facts.terminating + facts.failed + facts.evicted + facts.deleted
    created = facts.starting + facts.running + facts.succeeded + bool(facts.driver) + lost
    return max(0, min(facts.reserved, facts.minimum - created))


def _after_failure(facts: Facts) -> str:
    return RUNNING if facts.goes_on else FAILING


def _between_pods(facts: Facts) -> str:
    """Return the state of a job without a live pod, whose workload may create more pods or report its end."""
    if facts.failed or facts.driver == FAILED:
        return _after_failure(facts)
    has_worked = facts.succeeded >= max(1, facts.minimum) or facts.driver == COMPLETED or facts.has_finished_group
    was_removed = facts.evicted > 0 or facts.deleted > 0 or facts.driver in (EVICTED, DELETED)
    return RUNNING if has_worked and not was_removed else PENDING


def _by_ended_pods(facts: Facts, is_last_run: bool) -> str:
    """Return the state of a job without a live pod, and without a workload that reports its end."""
    if facts.failed:
        return FAILED
    if facts.evicted or facts.deleted:
        return _end_of(EVICTED if facts.evicted else DELETED) if is_last_run else PENDING
    if facts.succeeded >= max(1, facts.minimum) or (facts.has_finished_group and facts.minimum > 0):
        return UNKNOWN if facts.is_owner_hidden else COMPLETED
    return CANCELLED if facts.is_deleted else UNKNOWN if facts.is_final else PENDING


def _end_of(pod: str) -> str:
    """Return how a job ends with a pod in this state."""
    return FAILED if pod == EVICTED else CANCELLED if pod == DELETED else pod


def pod_state(pod: Pod) -> str:
    """Return whether a pod is Pending, Starting, Running, Terminating, Completed, Failed, Evicted or Deleted.

    An interrupted pod has not completed, whatever its exit code. One that the kubelet has evicted has failed, because
    it stays, and keeps a new pod from taking its name. One whose job has gone back to its queue counts as deleted.
    """
    phase, is_deleted = pod.status.phase, pod.metadata.deletion_timestamp is not None
    if phase not in ("Succeeded", "Failed"):
        if is_deleted:
            return TERMINATING
        return PENDING if not pod.spec.node_name else RUNNING if phase == "Running" else STARTING
    if phase == "Failed" and is_requeued(pod.status.conditions):
        return DELETED
    if not was_interrupted(pod):
        return COMPLETED if phase == "Succeeded" else FAILED
    return removal_of(pod) if is_deleted else FAILED


def removal_of(pod: Pod) -> str:
    """Return Evicted or Deleted for a pod that was removed while it ran."""
    return EVICTED if disruption(pod) else DELETED


def minimum_of(workload: Workload) -> int:
    """Return how many pods a workload needs to start, by its annotations or else by its spec."""
    stated = [number_in(workload.metadata.annotations.get(key)) for key in MINIMUM_ANNOTATIONS]
    return next(filter(None, stated), workload.minimum)


class Attempt(NamedTuple):
    """One pod's attempt at an index of a Job. Attempts sort by their age.

    - `failures`: how often the index has failed before.
    - `is_excused`: a failure of this pod uses no retry.
    - `is_out_of_time`: it has reached a time limit, and its index never runs again.
    """

    created: float
    pod: str
    task: str
    has_failed: bool
    failures: int
    is_excused: bool
    is_out_of_time: bool

    def has_retry(self, limit: int | None) -> bool:
        """Return whether the pod is replaced if it fails. `limit` is the Job's `backoffLimitPerIndex`."""
        return not self.is_out_of_time and (limit is None or self.failures < limit or self.is_excused)


def attempt_of(pod: Pod) -> Attempt:
    """Return the attempt that a pod makes."""
    meta = pod.metadata
    return Attempt(
        meta.creation_timestamp.timestamp() if meta.creation_timestamp is not None else 0.0,
        meta.name,
        meta.annotations.get(keys.COMPLETION_INDEX, meta.name),
        pod_state(pod) == FAILED,
        number_in(meta.annotations.get(keys.INDEX_FAILURES)) or 0,
        any((each.type, each.status) == (keys.OWN_FAILURE, "False") for each in pod.status.conditions),
        any((each.type, each.status) == (keys.TIME_LIMIT_REACHED, "True") for each in pod.status.conditions)
        and not is_requeued(pod.status.conditions),
    )


def latest_attempts(attempts: Iterable[Attempt]) -> list[Attempt]:
    """Return the newest attempt at each index."""
    return list({each.task: each for each in sorted(attempts)}.values())


def awaits_retry(attempts: Iterable[Attempt], limit: int | None) -> bool:
    """Return whether a Job will replace one of its failed pods. `limit` is its `backoffLimitPerIndex`."""
    return any(each.has_failed and each.has_retry(limit) for each in latest_attempts(attempts))
