"""Lets an eviction action skip its jobs while nothing has changed since a run that evicted nothing."""

from typing import TYPE_CHECKING

from vcsched.cache.gangs.successors import Successors

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.framework.session import Session

MAX_AGE_S = 5.0
"""The longest time, in seconds, for which an eviction action skips its runs.

Evictions can become possible without any change of the cluster state, for example when a reservation expires.
"""


class IdleRuns:
    """Tells an eviction action whether the cluster state is unchanged since the start of its last complete run.

    Any eviction changes the state, so an unchanged state means that the last run evicted nothing.
    """

    def __init__(self) -> None:
        self._basis: Hashable = None
        self._until = 0.0

    def repeats(self, ssn: Session, version: Hashable) -> bool:
        """Return whether the action can skip a run: the cluster state and its own inputs (`version`) are unchanged."""
        state = ssn.cluster_state
        basis = state.changes, len(ssn.part(Successors).expected), version
        if basis == self._basis and ssn.steady < self._until and state.uses_caches:
            return True
        self._basis, self._until = basis, 0.0
        return False

    def end(self, ssn: Session) -> None:
        """Record that the action has completed a run, so that its next runs may be skipped.

        A run does not count as complete if the search budget made it leave out a job.
        """
        if not ssn.search_budget.has_skipped:
            self._until = ssn.steady + MAX_AGE_S
