"""Limits a session's work on searches that start no job, so that jobs that cannot start do not delay other jobs.

One budget covers failed victim searches, reservation plans, and the device searches inside both. The budget is counted
in steps, so a replay is the same on every machine. A *step* is a tentative change of a node, a backtracking step of the
device allocator, or other work that takes about as long.

Each search runs once per *round*, and a round can span several sessions. When the budget is used up, the next session
continues with the searches that have not run yet.

Searches that have not failed recently have a second budget, so that a new job does not wait for a round. If a queue
uses up the second budget, that queue gets a third budget until its burst of new jobs is over.
"""

from collections import Counter
from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.model.rules.devices.effort import EFFORT

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.framework.session import Session
    from vcsched.model.job import Job

LEAST_STEPS: Final = 4_000.0
STEPS_PER_S: Final = 1_000.0
"""Steps earned per second between sessions, so that a replay with a long period searches as much as the daemon."""
RECENT_S: Final = 60.0
"""The seconds for which a search counts as repeated after its last failure. The minimum is one round."""
_NEW, _BURST, _REPEATED = range(3)


def steps_taken(ssn: Session) -> int:
    """Return a step counter; its increase during a search is the cost of that search. It is 0 while caches are off, so
    that the extra searches made without caches do not change a decision."""
    state = ssn.cluster_state
    return state.room_log.position + ssn.search_budget.other_steps + EFFORT.steps if state.uses_caches else 0


class SearchBudget:
    """The step budget for failed searches, kept across sessions. Work that changes no node goes in `other_steps`."""

    def __init__(self, least: float = LEAST_STEPS) -> None:
        self._least = self._steps = least
        self._ended = inf
        self.other_steps = 0
        self._recent: dict[Hashable, float] = {}  # those that failed in an earlier round, with the time of its end
        self._round: set[Hashable] = set()  # those that have failed in earlier sessions of this round
        self._session: set[Hashable] = set()
        self._spent = [0, 0, 0]  # by budget
        self._postponed: list[set[str]] = [set(), set(), set()]  # by budget, the queues whose searches it has refused
        self._spent_by_queue: Counter[str] = Counter()  # of the budget of new searches
        self._bursting: set[str] = set()
        self._is_unfinished = False
        self.waiting: set[str] = set()  # keys of the jobs whose first search for victims this session has put off

    @property
    def has_skipped(self) -> bool:
        """Whether the last session may have left out a search."""
        return self._is_unfinished or any(self._postponed) or bool(self._round)

    def begin(self, steady: float) -> None:
        """Start a session with a full budget. Start a new round too if no repeated search was postponed."""
        self._steps = max(self._least, STEPS_PER_S * (steady - self._ended))
        self._round |= self._session
        if not self._postponed[_REPEATED] and self._round:  # a stream of new jobs must not prolong it
            self._recent = {search: at for search, at in self._recent.items() if at > steady - RECENT_S}
            self._recent.update(dict.fromkeys(self._round, steady))
            self._round = set()
        greediest = {queue for queue, _ in self._spent_by_queue.most_common(1)}
        self._bursting = self._postponed[_BURST] | (greediest & self._postponed[_NEW])
        self._postponed, self._session, self._spent = [set(), set(), set()], set(), [0, 0, 0]
        self._spent_by_queue.clear()
        self.waiting.clear()
        self._is_unfinished = False

    def end(self, steady: float) -> None:
        """Record when a session ends.

        The budget grows only with the time between sessions. Otherwise a slow session would give the next session a
        larger budget, and make that session slow too.
        """
        self._ended = steady

    def allows(self, search: Hashable, job: Job | None = None) -> bool:
        """Return whether a search may run now, or must wait for a later session. Pass `job` for a victim search."""
        if search in self._round:
            return False
        queue = "" if job is None else job.queue_name
        budget = self._budget_of(search, queue)
        if self._spent[budget] < self._steps:
            return True
        self._postponed[budget].add(queue)
        if job is not None and budget != _REPEATED:
            self.waiting.add(job.key)
        return False

    def allows_more(self, steps: int) -> bool:
        """Return whether a resumable search may continue after `steps` steps. It may always take its first step."""
        return not steps or self._spent[_NEW] + steps < self._steps or not self.put_off()

    def put_off(self) -> bool:
        """Postpone a search to a later session and return True, or return False if the budget is unlimited."""
        self._is_unfinished = self._least < inf
        return self._is_unfinished

    def failed(self, search: Hashable, steps: int, job: Job | None = None) -> None:
        """Charge the steps of a failed search to its budget. Pass `job` for a victim search."""
        if steps:
            queue = "" if job is None else job.queue_name
            self._session.add(search)
            self._spent[budget := self._budget_of(search, queue)] += steps
            if budget == _NEW:
                self._spent_by_queue[queue] += steps

    def _budget_of(self, search: Hashable, queue: str) -> int:
        if search in self._recent:
            return _REPEATED
        return _BURST if queue in self._bursting else _NEW
