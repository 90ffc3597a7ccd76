"""Writes the phase and the queue of the generated PodGroups whose pods are in derived gangs.

The scheduler does not schedule such a PodGroup. It still needs a phase, because its queue counts it and cannot close
until it is Completed. Pod counts and reasons are not written, because the owner and the pods show them.

One PodGroup can have the pods of several gangs, as with a Workflow. One gang can have several PodGroups, as with a
JobSet.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.cache.gangs.job_states import has_ended_owner
from vcsched.kube import link
from vcsched.kube.keys import REASON_SCHEDULED, REASON_UNSCHEDULABLE
from vcsched.kube.objects import PodGroup, PodGroupStatus

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping

    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job


class UnusedGroups:
    """Writes the phase and the queue of generated PodGroups whose pods are scheduled as derived gangs instead.

    `groups` has these PodGroups by `namespace/name`, which the methods call `key`.
    """

    def __init__(self, cache: SchedulerCache, groups: Mapping[str, PodGroup | None]) -> None:
        self._cache = cache
        self._groups = groups
        self._gangs: dict[str, set[Job]] = {}
        self._keys: dict[Job, dict[str, None]] = {}  # the inverse of `_gangs`
        self._stale: dict[str, None] = {}
        self._in_flight: set[str] = set()
        self._queues: dict[str, str] = {}  # the gangs' last queue, so that another writer's edit is not undone

    def add(self, job: Job, key: str) -> None:
        """Note that a pod of the derived gang `job` names the generated PodGroup `key`."""
        self._gangs.setdefault(key, set()).add(job)
        self._keys.setdefault(job, {})[key] = self._stale[key] = None

    def drop(self, job: Job) -> None:
        """Forget a gang that has no pods left."""
        for key in self._keys.pop(job, ()):
            self._gangs[key].remove(job)
            if not self._gangs[key]:
                del self._gangs[key]
            self.group_changed(key)

    def gang_changed(self, job: Job) -> None:
        self._stale.update(self._keys.get(job, ()))

    def group_changed(self, key: str) -> None:
        """Note that a generated PodGroup or its owner changed, or that the PodGroup was deleted."""
        if key in self._groups:
            self._stale[key] = None
        else:
            # A deleted PodGroup is forgotten here and not in `write`, which a standby scheduler never calls.
            self._stale.pop(key, None)
            self._queues.pop(key, None)

    def write(self) -> None:
        """Update each generated PodGroup whose phase or queue differs from that of its pods' gangs.

        A PodGroup with a write in flight is left for the next call.
        """
        stale, self._stale = self._stale, {}
        for key in stale:
            if key in self._in_flight:
                self._stale[key] = None
            elif (group := self._groups.get(key)) is not None:
                phase = _phase(self._gangs.get(key, ()), group.status.phase)
                if phase == "Pending" and has_ended_owner(self._cache.cluster_state, group.metadata):
                    phase = "Completed"  # a failed Job deletes its other pods, so its gang looks incomplete
                if (queue := self._new_queue(key, group)) or phase != group.status.phase:
                    self._send(key, group, phase, queue)

    def _new_queue(self, key: str, group: PodGroup) -> str:
        """Return the queue that a PodGroup must be moved to, or "" for no move.

        A PodGroup is moved when all unfinished gangs that have its pods have moved to the same queue.
        """
        gangs = [job for job in self._gangs.get(key, ()) if job.phase != "Completed" and not job.denial]
        named = {job.obj.spec.queue for job in gangs if job.obj is not None}
        if len(named) != 1 or (queue := named.pop()) == self._queues.get(key):
            return ""
        self._queues[key] = queue
        return "" if queue == (group.spec.queue or self._cache.options.default_queue) else queue

    def _send(self, key: str, group: PodGroup, phase: str, queue: str) -> None:
        """Write a PodGroup's phase and queue.

        Any phase but Pending also clears the condition `Unschedulable`. The PodGroup may have got that condition while
        it had no pods, for example while it waited for a dependency.
        """
        ended = () if phase == "Pending" else (REASON_UNSCHEDULABLE,)
        conditions = tuple(
            replace(each, status="False", reason=REASON_SCHEDULED, message="") if each.type in ended else each
            for each in group.status.conditions
        )
        meta, outbox, status = group.metadata, self._cache.outbox, PodGroupStatus(phase=phase, conditions=conditions)
        number, version = outbox.number(self._written, key), meta.resource_version
        outbox.send(
            link.PodGroupStatus(number, meta.namespace, meta.name, meta.uid, version, status, said=ended, queue=queue)
        )
        self._in_flight.add(key)

    def _written(self, key: str, wrote: link.Wrote) -> None:
        self._in_flight.discard(key)
        if not wrote.ok and wrote.status not in (403, 404, 422):
            self._queues.pop(key, None)
            self.group_changed(key)


def _phase(gangs: Collection[Job], shown: str) -> str:
    """Return the phase for a generated PodGroup whose pods are in `gangs`. `shown` is the PodGroup's current phase.

    The PodGroup goes straight from Pending to Running. Skipping Inqueue saves one write per job.
    """
    if any(job.phase in ("Running", "Unknown") for job in gangs):
        return "Running"
    is_over = all(job.phase == "Completed" for job in gangs) if gangs else shown == "Completed"
    return "Completed" if is_over else "Pending"
