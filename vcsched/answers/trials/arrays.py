"""Stands in for the Job controller in a simulation: creates the next task of an array when one has ended."""

from collections import Counter
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.answers.trials.simulated_cluster import made_anew

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Pod


class Arrays:
    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self._created: Counter[str] = Counter()  # by the uid of the Job

    def next_task(self, ended: Pod) -> Pod | None:
        """Return the pod for an array's next task, which its Job would create once the pod `ended` has ended.

        Return None if the Job has no further task, or is stopped.
        """
        uid = next((each.uid for each in ended.metadata.owner_references if each.controller), "")
        owner, now = self._cache.derived.workloads.owner(ended.metadata.namespace, uid), self._cache.clock()
        if owner is None or owner.summary is None or self._created[uid] >= owner.summary.later_tasks:
            return None
        if owner.is_stopped or 0 < owner.deadline <= now or ended.metadata.deletion_timestamp is not None:
            return None
        self._created[uid] += 1
        pod, name = made_anew(ended), f"{uid}-{self._created[uid]}"
        meta = replace(pod.metadata, name=name, uid=name, creation_timestamp=datetime.fromtimestamp(now, UTC))
        return replace(pod, metadata=meta)
