"""Warns users about invalid annotations that concern eviction, such as a minimum run time that cannot be parsed.

The warning comes when the object is seen, so that it can be corrected before any eviction.
`unreadable_limits` reports those of Queues.
"""

from typing import TYPE_CHECKING, Any, override

from vcsched.cache.policy import Policy
from vcsched.kube.objects import Queue
from vcsched.model.work import TERMS, flaw_of_terms

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.link import Deleted


class EvictionTerms(Policy):
    """Sends a warning event when an object has an invalid annotation about eviction. The same warning is not
    repeated.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._told: dict[str, str] = {}  # the last reported flaw, by uid

    @override
    def arrived(self, obj: Any) -> None:
        annotations = getattr(obj.metadata, "annotations", None)  # some kinds are read without them
        if not isinstance(annotations, dict) or TERMS.isdisjoint(annotations) or type(obj) is Queue:
            return
        flaw, before = flaw_of_terms(annotations, self._cache.clock()), self._told.pop(obj.metadata.uid, "")
        if flaw:
            self._told[obj.metadata.uid] = flaw
            if flaw != before:
                self._cache.warn_about(obj, flaw)

    @override
    def leaves(self, message: Deleted) -> None:
        self._told.pop(message.uid, None)
