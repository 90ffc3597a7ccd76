"""Offers the plugin's reservations to actions and other plugins, as `Session.reservations`."""

from typing import TYPE_CHECKING, ClassVar, override

from vcsched.framework.services import Reservations

if TYPE_CHECKING:
    from collections.abc import Container

    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.framework.plugin import Ask
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.rules import Rules
    from vcsched.plugins.reservation.upkeep import Upkeep


class SessionReservations(Reservations):
    """The `Reservations` interface for a session in which at least one job has a reservation."""

    exist: ClassVar[bool] = True

    def __init__(self, rules: Rules, upkeep: Upkeep) -> None:
        super().__init__()
        self._rules, self._upkeep = rules, upkeep

    @override
    def reserved_for_others(self, ask: Ask, rows: IntArray) -> BoolArray:
        return self._rules.reserved_against(ask, rows)

    @override
    def leave_room_for(self, queue: Queue, task: Task) -> bool:
        return self._rules.leaves_share(queue, task)

    @override
    def reserved_in(self, queues: Container[str], task: Task) -> tuple[dict[int, float], str]:
        return self._rules.reserved_in(queues, task)

    @override
    def end_used(self) -> None:
        self._upkeep.end_used()
