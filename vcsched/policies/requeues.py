"""Sends a job that asks for a further run to the back of its queue, and tells its runs apart for time limits."""

from typing import TYPE_CHECKING, Any, Final, override

from vcsched.cache.policy import Policy
from vcsched.kube import keys
from vcsched.kube.objects import Pod
from vcsched.kube.workloads.references import controller_uid, scoped_uid
from vcsched.kube.workloads.runs import is_requeued, requeues_before

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_MOST_KEPT: Final = 10_000


class Requeues(Policy):
    """Remembers the latest requeue of each Job, from the conditions of the pods that have asked for it.

    Those pods usually stay until their Job is deleted, so a restarted scheduler finds them. The keys are the Job's
    `scoped_uid`, and with the index of a pod appended. Only the latest `_MOST_KEPT` of each kind are kept.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._times: dict[str, float] = {}
        self._counts: dict[str, int] = {}
        self._changed: set[str] = set()  # the uids of pods whose job may have to move back

    @override
    def arrived(self, obj: Any) -> None:
        if type(obj) is not Pod or keys.MAX_RUNS not in obj.metadata.annotations:
            return
        conditions, owner = obj.status.conditions, _owner(obj)
        if is_requeued(conditions):
            times = [each.last_transition_time for each in conditions if each.type == keys.OWN_FAILURE]
            at = min(times[0].timestamp(), self._cache.clock()) if times[0] is not None else 0.0
            _raise(self._times, owner, at)
            _raise(self._counts, _index(obj), (requeues_before(conditions) or 0) + 1)
        if not obj.spec.node_name or owner in self._times:
            self._changed.add(obj.metadata.uid)

    @override
    def begin_session(self) -> None:
        changed, self._changed = self._changed, set()
        for uid in changed if self._times else ():
            if (task := self._state.tasks.get(uid)) is not None and task.job is not None:
                self._move_back(task.job, self._times.get(_owner(task.pod), 0.0))

    def _move_back(self, job: Job, at: float) -> None:
        if at > job.requeued:
            job.requeued, job.created = at, max(job.created, at)
            self._cache.accounting.touch(job)

    def count_before(self, task: Task) -> int:
        """Return how often a pod's job went back to its queue before this pod. A new pod does not show that yet."""
        if keys.MAX_RUNS not in task.pod.metadata.annotations:
            return 0
        shown = requeues_before(task.pod.status.conditions)
        return self._counts.get(_index(task.pod), 0) if shown is None else shown


def _owner(pod: Pod) -> str:
    return scoped_uid(pod.metadata.namespace, controller_uid(pod.metadata))


def _index(pod: Pod) -> str:
    """Return the key of the runs that a pod belongs to: those of its gang, or of its task in an array."""
    is_gang = pod.metadata.annotations.get(keys.GROUP_MIN_MEMBER, "1") != "1"
    return _owner(pod) if is_gang else f"{_owner(pod)} {pod.metadata.annotations.get(keys.COMPLETION_INDEX)}"


def _raise[T: (int, float)](values: dict[str, T], key: str, value: T) -> None:
    values[key] = max(value, values.pop(key, value))
    if len(values) > _MOST_KEPT:
        del values[next(iter(values))]
