"""Lets a job that `vcsched update` creates keep the queue position of the pending job that it replaces.

The new job names the old job in the annotation `vcsched.io/replaces`. Users can write that annotation, so the scheduler
checks it. The position is passed on only if the scheduler has just seen the old job's deletion, and both jobs have the
same namespace, name and minimum. It is passed on only once. The inherited position is recorded in a pod condition,
which users cannot write. The events of the two jobs may arrive in any order.
"""

from typing import TYPE_CHECKING, Any, Final, NamedTuple, override

from vcsched.cache.gangs.groups import minimum_of
from vcsched.cache.policy import Policy
from vcsched.kube.keys import QUEUED_SINCE, REPLACED_JOB
from vcsched.kube.link import Condition, PodStatus, Wrote
from vcsched.kube.objects import Pod, PodGroup, key_of
from vcsched.kube.workloads.references import scoped_uid
from vcsched.model.job_names import called
from vcsched.policies.dependencies.origins import Origin

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job

HANDOVER_S: Final = 60.0
"""The longest time between the end of a job and the creation of its replacement."""
_MOST_PLACES: Final = 1_000
_PODS: Final = 3  # how many pods get the condition


class _Place(NamedTuple):
    name: str
    group: PodGroup
    is_derived: bool
    since: float
    vacated: float
    heir: str = ""  # the uid of the workload that has taken it


class Replacements(Policy):
    """Lets a job that replaces a pending one inherit its position in the queue, by setting `Job.queued_since`.

    `unsettled` has the changed pods and PodGroups whose annotation `vcsched.io/replaces` has yet to be checked, by uid.

    The position of a deleted job is remembered under the namespace and uid of the job's workload. Only the latest
    `_MOST_PLACES` positions are kept.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self.unsettled: dict[str, Pod | PodGroup] = {}
        self._places: dict[str, _Place] = {}
        self._granted: dict[Job, Pod | PodGroup] = {}
        cache.groups.on_group_gone = self._vacate

    @override
    def arrived(self, obj: Any) -> None:
        is_waiting = type(obj) is PodGroup or (type(obj) is Pod and not obj.spec.node_name)
        if is_waiting and REPLACED_JOB in obj.metadata.annotations:
            self.unsettled[obj.metadata.uid] = obj

    def _vacate(self, job: Job) -> None:
        if job in self._granted:  # its pods may go on in another gang, as when their Job names a queue
            self.arrived(self._granted.pop(job))
        if job.obj is None or job.whole_with or job.awaited is not None or job.phase not in ("", "Pending", "Inqueue"):
            return
        for owner in job.obj.metadata.owner_references[:1]:
            key = scoped_uid(job.namespace, owner.uid)
            known, is_derived = self._places.get(key), job.derived is not None
            # The last pods of a derived gang fall back to their generated PodGroup when their owner is replaced.
            if known is None or not (known.heir or (known.is_derived and not is_derived)):
                self._places.pop(key, None)
                self._places[key] = _Place(called(job), job.obj, is_derived, job.created, self._cache.clock())
        if len(self._places) > _MOST_PLACES:
            del self._places[next(iter(self._places))]

    @override
    def begin_session(self) -> None:
        """Give each replacement job the queue position of the job that it replaces.

        The deletion of the old job may not have arrived yet. So a replacement that gets no position is tried again in
        each session, until it is `HANDOVER_S` old.
        """
        state, asking = self._cache.cluster_state, dict["Job", Pod | PodGroup]()
        for uid, obj in self.unsettled.items():
            task = state.tasks.get(uid)
            job = state.jobs.get(key_of(obj)) if type(obj) is PodGroup else task.job if task is not None else None
            if job is not None:
                asking[job] = obj
        self.unsettled = {}
        for job, obj in asking.items():
            with state.object_faults.isolate(job):
                if self._grant(job, obj.metadata.annotations[REPLACED_JOB]):
                    self._granted[job] = obj
                elif self._is_new(obj):
                    self.unsettled[obj.metadata.uid] = obj

    def _is_new(self, obj: Pod | PodGroup) -> bool:
        stamp = obj.metadata.creation_timestamp
        return stamp is not None and self._cache.clock() - stamp.timestamp() <= HANDOVER_S

    def _grant(self, job: Job, replaced: str) -> bool:
        origin, outbox = Origin(self._cache, job), self._cache.outbox
        recorded = max([_recorded(task.pod, origin.uid) for task in origin.tasks], default=0.0)
        if not (since := job.queued_since or recorded or self._take(job, origin.uid, replaced)):
            return False
        if not job.queued_since:
            job.queued_since, job.created = since, max(job.released, job.requeued, since)
            self._cache.accounting.touch(job)
        condition = Condition(QUEUED_SINCE, "True", "Recorded", f"{origin.uid} {since:.0f}")
        for task in [] if recorded else origin.tasks[-_PODS:]:
            number = outbox.number(self._written, task.pod)
            outbox.send(PodStatus(number, task.namespace, task.name, task.uid, (condition,)))
        return True

    def _take(self, job: Job, uid: str, replaced: str) -> float:
        """Pass the queue position of a deleted job on to `job`, if `job` is a valid replacement.

        `replaced` is the uid of the deleted job's workload, and `uid` that of the new job's. Return the unix time at
        which the deleted job began to wait, or 0 if `job` does not get the position.
        """
        key = scoped_uid(job.namespace, replaced)
        place, space = self._places.get(key), self._cache.cluster_state.space
        if place is None or job.obj is None or place.name != called(job):
            return 0.0
        if place.heir != uid and (place.heir or abs(job.created - place.vacated) > HANDOVER_S):
            return 0.0
        old, new = ((each.spec.min_member, minimum_of(each, space)) for each in (place.group, job.obj))
        if old != new:
            return 0.0
        self._places[key] = place._replace(heir=uid)
        return place.since

    def _written(self, pod: Pod, wrote: Wrote) -> None:
        if not wrote.ok and wrote.status not in (403, 404, 422):
            self.arrived(pod)


def _recorded(pod: Pod, uid: str) -> float:
    text = next((each.message for each in pod.status.conditions if each.type == QUEUED_SINCE), "")
    of, _, since = text.partition(" ")
    return float(since) if of == uid and since.isdecimal() else 0.0
