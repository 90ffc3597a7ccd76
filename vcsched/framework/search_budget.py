"""Limits a session's work on searches that start no job, so that jobs that cannot start do not delay other jobs.

The limit covers failed victim searches, reservation plans, and the device searches inside both. Work is counted in
steps and not in seconds, so a replay is the same on every machine. A *step* is a tentative change of a node, a
backtracking step of the device allocator, or other work that takes about as long.

A failed search runs once per *round*, and a round can span several sessions. When a session's budget is used up, the
next session continues with the searches that have not run in this round.

Each session has three budgets of equal size:

- One is for searches that have failed recently, and are being repeated.
- One is for new searches, so that a new job does not wait behind the repeated ones.
- One is for a queue whose burst of new jobs has used up the budget for new searches. That queue's new searches move
  here until the burst is over, so that they do not delay those of other queues.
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
"""For how many seconds after its last failure a search is charged to the budget for repeated searches.

This lasts at least until every other failed search has been repeated once.
"""
_NEW, _BURST, _REPEATED = range(3)


def steps_taken(ssn: Session) -> int:
    """Return a counter of search work, such as tentative changes of nodes.

    Its increase during a search is that search's cost. The counter stays 0 in tests that turn caches off. More searches
    run then, and their cost must not change a decision.
    """
    state = ssn.cluster_state
    return state.room_log.position + ssn.search_budget.other_steps + EFFORT.steps if state.uses_caches else 0


class SearchBudget:
    """Limits how much work each session spends on searches that fail, such as victim searches.

    It is kept across sessions. Work is counted in steps; see `steps_taken`. A search adds to `other_steps` the work
    that changes no node, since only changes of nodes are counted automatically.
    """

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
        """Whether the last session may have skipped a search to stay within the budget."""
        return self._is_unfinished or any(self._postponed) or bool(self._round)

    def begin(self, steady: float) -> None:
        """Refill the budget at the start of a session. `steady` is the current steady time.

        Once all failed searches have been repeated, a new round begins, in which each may run once more.
        """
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
        """Return whether a search may run now. If not, it must wait for a later session.

        `search` is a key that identifies the search across sessions. For a victim search, pass the `job` that it is
        for.
        """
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
        """Return whether a search that has taken `steps` steps in this session may go on.

        This is for searches that a later session can resume. With `steps` 0 the answer is always yes, so that they make
        progress.
        """
        return not steps or self._spent[_NEW] + steps < self._steps or not self.put_off()

    def put_off(self) -> bool:
        """Note that a search is left for a later session, and return True.

        If the budget is unlimited, return False instead: the caller must then run the search now.
        """
        self._is_unfinished = self._least < inf
        return self._is_unfinished

    def failed(self, search: Hashable, steps: int, job: Job | None = None) -> None:
        """Record that a search has failed after `steps` steps, and subtract these from the session's budget.

        `search` and `job` are as for `allows`.
        """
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
