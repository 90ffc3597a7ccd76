"""Counts the runs of a gang, or of one task of an array, so that each new pod can be told which run it belongs to."""

from vcsched.controllers.pod_status import REJECTED
from vcsched.controllers.retry.verdicts import FURTHER_RUN, Rank, Runs

_MOST_KEPT = 20_000


class RunCounts:
    """The counts for the next new pod of each gang or task, from all of its pods that have been seen.

    Only the latest `_MOST_KEPT` are kept. After a restart, they come from the pods that still exist.
    """

    def __init__(self) -> None:
        self._next: dict[str, Runs] = {}

    def note(self, key: str, rank: Rank, *, is_over: bool) -> None:
        """Take in a pod that has its counts. `is_over` says that it has failed or is being deleted."""
        has_run = is_over and bool(rank.started_s) and rank.cause != REJECTED
        is_requeued, known = rank.verdict == FURTHER_RUN, self._next.pop(key, Runs())
        found = Runs(
            max(known.restarts, rank.runs.restarts + (has_run or is_requeued)),
            max(known.requeues, rank.runs.requeues + is_requeued),
        )
        if any(found):
            self._next[key] = found
        if len(self._next) > _MOST_KEPT:
            del self._next[next(iter(self._next))]

    def for_new(self, key: str) -> Runs:
        return self._next.get(key, Runs())
