"""Finds invalid eviction annotations, so that an object's owner is warned before an eviction depends on them."""

from typing import TYPE_CHECKING

from vcsched.model.work import flaw_of_terms

if TYPE_CHECKING:
    from collections.abc import Mapping


class EvictionTerms:
    """The flaw that was last reported for each object, by uid."""

    def __init__(self) -> None:
        self._told: dict[str, str] = {}

    def news(self, uid: str, annotations: Mapping[str, str], now: float) -> str:
        """Return the error in an object's eviction annotations; "" if there is none or it was already reported."""
        flaw, before = flaw_of_terms(annotations, now), self._told.pop(uid, "")
        if flaw:
            self._told[uid] = flaw
        return "" if flaw == before else flaw

    def forget(self, uid: str) -> None:
        """Drop the entry of a deleted object."""
        self._told.pop(uid, None)
