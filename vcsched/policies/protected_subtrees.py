"""Tells each queue which parents with `reclaimable: false` are above it."""

from typing import TYPE_CHECKING, override

from vcsched.cache.policy import Policy
from vcsched.model.queue import find_protectors

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache


class ProtectedSubtrees(Policy):
    """Sets `Queue.protected_by` and `Queue.protectors` when a queue has changed."""

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._version = -1

    @override
    def begin_session(self) -> None:
        if self._version != self._state.global_version:
            self._version = self._state.global_version
            find_protectors(self._state.queues)
