"""Gives each queue the protection limit that scheduler.conf states for queues without one of their own."""

from math import inf
from typing import TYPE_CHECKING, override

from vcsched.cache.policy import Policy

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.conf.configuration import Configuration


class DefaultProtectionLimit(Policy):
    """Sets `Queue.default_protection_limit_s` when a queue or the configuration has changed."""

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._limit_s, self._version = inf, -1

    @override
    def configure(self, configuration: Configuration) -> None:
        self._limit_s, self._version = configuration.protection_limit_s, -1

    @override
    def begin_session(self) -> None:
        if self._version != self._state.global_version:
            self._version = self._state.global_version
            for queue in self._state.queues.values():
                queue.default_protection_limit_s = self._limit_s
