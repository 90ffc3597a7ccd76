"""Limits the effort for the claims of one namespace in a session, so that many hard claims do not delay other pods."""

from collections import Counter
from typing import Final

MOST: Final = 25_000_000
"""The device search effort that one namespace may spend in a session. Its further claims wait for the next one."""


class NamespaceTurns:
    """Counts the effort that each namespace's device searches have taken in this session."""

    def __init__(self) -> None:
        self._spent: Counter[str] = Counter()

    def spend(self, namespace: str, units: int) -> None:
        if units:
            self._spent[namespace] += units

    def is_over(self, namespace: str) -> bool:
        """Return whether a namespace has used up this session's effort."""
        return self._spent[namespace] > MOST

    def begin_session(self) -> bool:
        """Reset the counts, and return whether some pods may have been deferred."""
        spent, self._spent = self._spent, Counter()
        return any(units > MOST for units in spent.values())
