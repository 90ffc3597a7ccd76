"""Builds the notes about borrowing that are added to a pending job's reason.

A note says either which queues have borrowed the share of the job's queue, or that the job itself would have to borrow.
"""

from typing import TYPE_CHECKING, Final

from vcsched.columns.space import PODS
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.amounts.resources import human
from vcsched.model.waiting import messages
from vcsched.model.waiting.words import counted, units
from vcsched.reporting.protected import ProtectedBorrowers

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.waiting.notes import Why
    from vcsched.reporting.supply import PodKind

NAMED: Final = 2


class Borrowers:
    """Finds the queues that use more than they deserve, according to the shares of one session.

    Results are cached by resource. An instance is valid until a queue or the set of resources changes.
    """

    def __init__(self, ssn: Session) -> None:
        self._state, self._shares, self._reclaims = ssn.cluster_state, ssn.queue_shares, ssn.configuration.reclaims
        self._version = ssn.cluster_state.global_version, ssn.space.width
        self._protected = ProtectedBorrowers(ssn)
        self._by_column: dict[int, dict[Queue, float]] = {}

    def owing(self, queue: Queue, name: str, amount: float) -> dict[Queue, float]:
        """Return the queues that have borrowed the resource `name`, with how much each has borrowed, largest first.

        Queues that are not reclaimable are listed too. The result is empty if `queue` would exceed its deserved share
        with `amount` more.
        """
        return self._owing(queue, name, amount) or {}

    def _owing(self, queue: Queue, name: str, amount: float) -> dict[Queue, float] | None:
        """Return how much of the resource `name` each queue has borrowed, largest first.

        Return None if `queue` would exceed its share with `amount` more, or if the shares are unknown.
        """
        state, shares = self._state, self._shares_of(name)
        if shares is None:
            return None
        column, least = state.space.index[name], tolerance(name)
        held = state.queue_table.charged[column]
        if held[queue.row] + amount - shares[queue.row] >= least:
            return None
        if column not in self._by_column:
            beyond: list[float] = (held[: len(shares)] - shares).tolist()
            found = [other for other in state.queues.values() if beyond[other.row] >= least]
            found.sort(key=lambda other: -beyond[other.row])
            self._by_column[column] = {other: beyond[other.row] for other in found}
        return self._by_column[column]

    def _shares_of(self, name: str) -> FloatArray | None:
        """Return what each queue deserves of a resource, by row; None if borrowing is off or the data is outdated."""
        state = self._state
        if not self._shares.allow_borrowing or self._version != (state.global_version, state.space.width):
            return None
        shares: FloatArray = self._shares.current()[state.space.index[name]]
        return shares

    def beyond_share(self, queue: Queue, name: str, amount: float) -> list[Why]:
        """Return a note if `amount` more of the resource `name` would take `queue` beyond its share, so that it cannot
        reclaim.

        The list is empty otherwise. It is also empty for CPU or memory if the queue's share of that resource is 0,
        because only the devices of such a queue are compared with its share.
        """
        if not self._reclaims or (shares := self._shares_of(name)) is None:
            return []
        column, least = self._state.space.index[name], tolerance(name)
        held = self._state.queue_table.charged[column]
        used, share = float(held[queue.row]), float(shares[queue.row])
        if used + amount - share < least or held.sum() - used < least or not (share or column > PODS):
            return []
        facts = {"units": units(name), "used": human(name, used), "share": human(name, share)}
        return [messages.WOULD_BORROW(queue=queue.name, total=human(name, used + amount), **facts)]

    def are_within_reach(self, queue: Queue, name: str, amount: float) -> bool:
        """Return whether `queue` may reclaim from any of the queues that `notes` names."""
        return any(other.is_reclaimable_by(queue) for other in self._owing(queue, name, amount) or ())

    def notes(self, queue: Queue, name: str, amount: float, kinds: Sequence[PodKind] = ()) -> list[Why]:
        """Return notes that say which queues have borrowed the share of `queue`, and what prevents reclaiming it.

        The notes are for a job of `queue` that needs `amount` of the resource `name`. `kinds` are the pods that the job
        needs.
        """
        owing = self._owing(queue, name, amount)
        if not owing:
            return self._protected.on_nodes(queue, {}, kinds) if owing is not None and self._reclaims else []
        named = [f"{human(name, owing[other])} by queue {_title(other, queue)}" for other in list(owing)[:NAMED]]
        more = f", more by {counted(len(owing) - NAMED, 'other queue')}" if len(owing) > NAMED else ""
        borrowed = messages.BORROWED(queue=queue.name, units=units(name), borrowers=", ".join(named) + more)
        if not self._reclaims:
            return [borrowed, messages.RECLAIM_OFF()]
        return [
            borrowed,
            *(self._protected.notes(queue, owing, name, amount) or self._protected.on_nodes(queue, owing, kinds)),
        ]


def _title(queue: Queue, owner: Queue) -> str:
    if queue.is_reclaimable_within(owner.protectors):
        return queue.name
    parent = queue.protected_by if queue.reclaimable else None
    return f"{queue.name} (not reclaimable)" if parent is None else f"{queue.name} ({parent.name} is not reclaimable)"
