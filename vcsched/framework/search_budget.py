"""The budget of a session for victim searches that fail, so that hopeless jobs do not hold up the others.

A step is a tentative change of a node, or a pod that is considered as the victim of a gang, so a replay is the same on
every machine. Searches take turns in rounds: once the budget is used up, the next session goes on with those that have
not had their turn. Searches that did not fail in the last round have a budget of their own, so that a new job does not
wait for a round.
"""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Hashable

LEAST_STEPS: Final = 4_000.0
STEPS_PER_S: Final = 1_000.0
"""For each second since the last session, so that a replay with a long period gets as far as the daemon."""


class SearchBudget:
    """Lasts across sessions."""

    def __init__(self, least: float = LEAST_STEPS) -> None:
        self._least = self._steps = least
        self._began = inf
        self._last_round: set[Hashable] = set()
        self._round: set[Hashable] = set()  # those that have failed in earlier sessions of this round
        self._session: set[Hashable] = set()
        self._spent = [0, 0]  # on first searches, and on repeated ones
        self._postponed = [False, False]  # likewise

    @property
    def has_skipped(self) -> bool:
        """Whether the last session may have left out a search."""
        return any(self._postponed) or bool(self._round)

    def begin(self, steady: float) -> None:
        """Start a session, and a new round if the last one is complete."""
        self._steps, self._began = max(self._least, STEPS_PER_S * (steady - self._began)), steady
        self._round |= self._session
        if not self._postponed[True] and self._round:  # a stream of new jobs must not prolong it
            self._last_round, self._round = self._round, set()
        self._postponed, self._session, self._spent = [False, False], set(), [0, 0]

    def allows(self, search: Hashable) -> bool:
        """Return whether it is the turn of a search."""
        if search in self._round:
            return False
        is_repeated = search in self._last_round
        self._postponed[is_repeated] = self._spent[is_repeated] >= self._steps
        return not self._postponed[is_repeated]

    def failed(self, search: Hashable, steps: int) -> None:
        """Charge a search that has not placed its job."""
        if steps:
            self._session.add(search)
            self._spent[search in self._last_round] += steps
