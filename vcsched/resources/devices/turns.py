"""Limits the work that a session spends on device searches for one namespace.

Otherwise a namespace with many claims that are hard to solve would delay the pods of other namespaces.
"""

from collections import Counter
from typing import Final

MOST: Final = 25_000_000
"""The work that a session may spend on device searches for one namespace, in the units of `cel.cost`.

Beyond it, the namespace's claims wait for the next session.
"""


class SearchBudgets:
    """Counts the effort that each namespace's device searches have taken in this session."""

    def __init__(self) -> None:
        self._spent: Counter[str] = Counter()

    def spend(self, namespace: str, units: int) -> None:
        if units:
            self._spent[namespace] += units

    def is_over(self, namespace: str) -> bool:
        """Return whether a namespace has used up its budget for device searches in this session."""
        return self._spent[namespace] > MOST

    def begin_session(self) -> bool:
        """Reset the counts for a new session.

        Return whether a namespace exceeded its budget in the last session. Some of its pods may then still have to be
        tried.
        """
        spent, self._spent = self._spent, Counter()
        return any(units > MOST for units in spent.values())
