"""Explains why a queue refuses a job: which queue or ancestor is at its limit, and what sets that limit."""

from collections.abc import Mapping
from functools import partial
from typing import TYPE_CHECKING

from vcsched.model.amounts.limits import Excess, excesses
from vcsched.queues.demand import Needs
from vcsched.queues.reasons import dearest, guaranteed_away, over_limit, title

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.waiting.notes import Why
    from vcsched.plugins.capacity.amounts import QueueAmounts


class LimitReasons:
    """Finds and explains the exceeded limits of one session."""

    def __init__(self, ssn: Session, amounts: QueueAmounts) -> None:
        self._amounts = amounts
        self._column = ssn.space.index
        self._capability = ssn.limits.stated

    def first_excess(
        self, queue: Queue, asked: Mapping[str, float], *, claimed: bool = False
    ) -> tuple[int, list[Excess]]:
        """Return the row of the nearest queue or ancestor whose limit `asked` would exceed, and the excess by resource.

        The list is empty if all limits hold. With `claimed`, what admitted jobs still lack counts as used.
        """
        column, amounts = self._column, self._amounts

        def taken(row: int, name: str) -> float:
            c = column[name]
            return amounts.held[c][row] + (amounts.claims[c][row] if claimed else 0.0)

        def most(row: int, name: str) -> float:
            return amounts.most[column[name]][row]

        asked = {name: amount for name, amount in asked.items() if name in column}
        for row in amounts.ways.get(queue.name, ()):
            found = excesses(asked, partial(taken, row), partial(most, row))
            if found:
                return row, found
        return queue.row, []

    def of_excess(self, queue: Queue, row: int, found: list[Excess], needs: Needs) -> Why | None:
        """Return the reason for an exceeded limit: the queue's capability, or else its siblings' guarantees."""
        owner = title(self._amounts.tree.at[row].name, queue.name)
        if capped := [e for e in found if e.limit == self._capability[self._column[e.name], row]]:
            return over_limit(owner, capped, needs)
        excess = dearest(found)
        guarantee = self._amounts.guarantee[self._column[excess.name]]
        others = {name: guarantee[other] for name, other in self._amounts.tree.siblings(row).items()}
        return guaranteed_away(owner, excess, needs, others)
