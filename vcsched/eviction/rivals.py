"""Rivals: queues that could take back at once what another would reclaim from them, as found in this session.

Plugins foretell it, or it shows when the room has changed hands on trial. While an action works, a queue that got room
is asked for it no less and one that gave is owed no less, so what was found holds until one of the two moves the other
way.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.framework.rule_points import TakesBack
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask


def foretellers(ssn: Session) -> list[TakesBack]:
    """What plugins foretell, all of which must agree; none if one of them does not, or somebody else may object."""
    all_traits = {entry.plugin: ssn.reclaimable.traits(entry) for entry in ssn.reclaimable.registered}
    weighing = {plugin: traits.takes_back for plugin, traits in all_traits.items() if traits.weighs_queues}
    found = [takes_back for takes_back in weighing.values() if takes_back is not None]
    is_all = len(found) == len(weighing) and all(entry.plugin in weighing for entry in ssn.preemptive.registered)
    return found if is_all else []


class Rivals:
    """Row of the queue that reclaims -> row of the one that would give -> what was asked and what given."""

    def __init__(self, ssn: Session) -> None:
        self._found: dict[int, dict[int, set[tuple[Request, Request]]]] = {}
        # of the task that asks now, by row of the victim's queue and request
        self._told: dict[tuple[int, Request], bool] = {}
        self._tellers = foretellers(ssn)

    @property
    def are_foretold(self) -> bool:
        """Whether it is known of each pod beforehand, so that nobody has to try."""
        return bool(self._tellers)

    def begin(self) -> None:
        """Another task asks."""
        self._told.clear()

    def known(self, ask: Ask, victim: Task) -> bool:
        """Whether the victim's queue would take back the room of such a pod: plugins foretell it, or it was found."""
        home, queue = victim.job.queue if victim.job is not None else None, ask.queue
        if home is None or queue is None:
            return False
        if self._tellers:
            like = home.row, victim.request
            told = self._told.get(like)
            if told is None:
                told = self._told[like] = self._foretold(home, victim.request, queue, ask.request)
            if told:
                return True
        found = self._found.get(queue.row)
        return found is not None and (ask.request, victim.request) in found.get(home.row, ())

    def _foretold(self, home: Queue, victim: Request, queue: Queue, request: Request) -> bool:
        return all(each.claims(home, victim) and each.owes(queue, request) for each in self._tellers)

    def has_found(self, queue: Queue) -> bool:
        """Whether it was found of somebody that he would take room back from this queue."""
        return bool(self._found.get(queue.row))

    def note(self, ask: Ask, victim: Task) -> None:
        """The victim's queue would take back the room of such a pod."""
        if ask.queue is not None and victim.job is not None and victim.job.queue is not None:
            of_queue = self._found.setdefault(ask.queue.row, {})
            of_queue.setdefault(victim.job.queue.row, set()).add((ask.request, victim.request))

    def settled(self, queue: Queue | None, *, kept: bool) -> None:
        """A job of the queue was promised room, or what it had tried was taken back."""
        if queue is None or not self._found:
            return
        if not kept:
            self._found.pop(queue.row, None)
        for found in self._found.values():
            found.pop(queue.row, None)
