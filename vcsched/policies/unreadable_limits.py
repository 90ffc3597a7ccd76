"""Holds back the jobs of a queue that states a limit which cannot be read.

Ignoring such a limit would let jobs exceed it. So the queue counts as not open, as do the queues below it to which the
limit would apply. Running pods are left alone. The admission policy `vcsched-queue-settings` refuses most such Queues,
but it may be missing, or be newer than the Queue. The plugin `nodegroup` does the same for its own limits.
"""

from typing import TYPE_CHECKING, override

from vcsched.cache.policy import Policy
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import is_typed
from vcsched.model.queue import lineage, with_named_parents
from vcsched.model.queue_times import unreadable_times
from vcsched.model.user_caps import unreadable_caps
from vcsched.model.work import unreadable_protections

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.conf.configuration import Configuration
    from vcsched.model.queue import Queue


class UnreadableLimits(Policy):
    """Sets `Queue.unreadable` whenever a queue has changed, and sends one warning event for each new flaw."""

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._version = -1

    @override
    def configure(self, configuration: Configuration) -> None:
        self._version = -1

    @override
    def begin_session(self) -> None:
        state = self._state
        if self._version == state.global_version:
            return
        for queue in state.queues.values():
            with state.object_faults.isolate(queue):
                flaw = next(iter(self._flaws(queue)), "")
                if flaw != queue.unreadable:
                    queue.unreadable = flaw
                    state.global_version += 1
                    if flaw:
                        self._cache.warn_about(queue.obj, f"{flaw}; until then the queue starts no job")
        self._version = state.global_version

    def _flaws(self, queue: Queue) -> list[str]:
        """Return a sentence for each unreadable limit that a queue states or inherits."""
        queues, limits = self._state.queues, self._state.limits
        found = [
            (each, flaw)
            for read, path in (
                (unreadable_caps, lineage(queue, queues)),
                (unreadable_times, with_named_parents(queue, queues)),
                (unreadable_protections, with_named_parents(queue, queues)),
            )
            for each in path
            for flaw in read(each.obj.metadata.annotations)
        ]
        if limits.are_enforced:
            found += [(each, flaw) for each in limits.lineage(queue) for flaw in _unreadable_capability(each)]
        return [flaw if each is queue else f"in its ancestor {each.name}, {flaw}" for each, flaw in found]


def _unreadable_capability(queue: Queue) -> list[str]:
    """Return a sentence for each entry of a capability whose amount or GPU type cannot be read.

    Other names that are no resource, such as `requests.cpu`, have no effect, as in Volcano.
    """
    stated = queue.obj.spec.capability
    flaws = resources.readable_amounts(stated)[1]
    for name in stated:
        if is_typed(name) and resources.column(name) is None:
            flaws.append(f"{name[:80]} is not a GPU resource with one type; write it like nvidia.com/gpu:Tesla-T4")
    return [f"spec.capability: {flaw}" for flaw in flaws]
