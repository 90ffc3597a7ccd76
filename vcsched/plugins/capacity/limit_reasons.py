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
        """Find the nearest limit that a queue would exceed with the amounts `asked`: its own, or that of an ancestor.

        Return the row of the queue that has this limit, and the exceeded resources. The list is empty if no limit is
        exceeded. With `claimed`, what admitted jobs still lack of their minimums counts as used.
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
        """Explain to a job of `queue` why it exceeds the limit of the queue in `row`, in the resources `found`.

        The cause is that queue's capability, or the guarantees of its siblings. Return None if it is neither.
        """
        owner = title(self._amounts.tree.at[row].name, queue.name)
        if capped := [e for e in found if e.limit == self._capability[self._column[e.name], row]]:
            return over_limit(owner, capped, needs)
        excess = dearest(found)
        guarantee = self._amounts.guarantee[self._column[excess.name]]
        others = {name: guarantee[other] for name, other in self._amounts.tree.siblings(row).items()}
        return guaranteed_away(owner, excess, needs, others)
