"""The budget of a session for searches that start no job, so that hopeless jobs do not hold up the others.

Victim searches that fail, reservation plans, and the device searches inside both share it. It is counted in steps, so a
replay is the same on every machine. A step is a tentative change of a node, a backtracking step of the device
allocator, or other work that takes about as long.

Searches take turns in rounds: once the budget is used up, the next session goes on with those that have not had their
turn. Searches that have not failed recently have a budget of their own, so that a new job does not wait for a round.
"""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.model.rules.devices.effort import EFFORT

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.framework.session import Session

LEAST_STEPS: Final = 4_000.0
STEPS_PER_S: Final = 1_000.0
"""For each second since the last session, so that a replay with a long period gets as far as the daemon."""
RECENT_S: Final = 60.0
"""How long after its last failure, and at least for a round, a search counts as repeated."""


def steps_taken(ssn: Session) -> int:
    """Return a count of steps, whose increase is the cost of a search. It is 0 while caches are off, because the
    searches that caches would spare must not change a decision."""
    state = ssn.cluster_state
    return state.room_log.position + ssn.search_budget.other_steps + EFFORT.steps if state.uses_caches else 0


class SearchBudget:
    """Lasts across sessions. Searches add the work that changes no node to `other_steps`."""

    def __init__(self, least: float = LEAST_STEPS) -> None:
        self._least = self._steps = least
        self._began = inf
        self.other_steps = 0
        self._recent: dict[Hashable, float] = {}  # those that failed in an earlier round, with the time of its end
        self._round: set[Hashable] = set()  # those that have failed in earlier sessions of this round
        self._session: set[Hashable] = set()
        self._spent = [0, 0]  # on first searches, and on repeated ones
        self._postponed = [False, False]  # likewise
        self._is_unfinished = False

    @property
    def has_skipped(self) -> bool:
        """Whether the last session may have left out a search."""
        return self._is_unfinished or any(self._postponed) or bool(self._round)

    def begin(self, steady: float) -> None:
        """Start a session, and a new round if the last one is complete."""
        self._steps, self._began = max(self._least, STEPS_PER_S * (steady - self._began)), steady
        self._round |= self._session
        if not self._postponed[True] and self._round:  # a stream of new jobs must not prolong it
            self._recent = {search: at for search, at in self._recent.items() if at > steady - RECENT_S}
            self._recent.update(dict.fromkeys(self._round, steady))
            self._round = set()
        self._postponed, self._session, self._spent = [False, False], set(), [0, 0]
        self._is_unfinished = False

    def allows(self, search: Hashable) -> bool:
        """Return whether it is the turn of a search."""
        if search in self._round:
            return False
        is_repeated = search in self._recent
        self._postponed[is_repeated] = self._spent[is_repeated] >= self._steps
        return not self._postponed[is_repeated]

    def allows_more(self, steps: int) -> bool:
        """Return whether a search that can be resumed later may go on after so many steps. It may always begin."""
        return not steps or self._spent[False] + steps < self._steps or not self.put_off()

    def put_off(self) -> bool:
        """Leave a search to a later session, unless the budget is unlimited. Returns whether it is left."""
        self._is_unfinished = self._least < inf
        return self._is_unfinished

    def failed(self, search: Hashable, steps: int) -> None:
        """Charge a search that has not placed its job."""
        if steps:
            self._session.add(search)
            self._spent[search in self._recent] += steps
