"""In which columns a queue must exceed its share to lose a pod to a job that wants the same devices."""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING

from vcsched.queues.demand import still_needed, total_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.framework.session import Session
    from vcsched.model.task import Request, Task


class ContestedTypes:
    """Compares requests in one session, and caches their main resources until it ends."""

    def __init__(self, ssn: Session) -> None:
        self.columns, self._names, self._queues = ssn.type_columns, ssn.space.names, ssn.queue_table
        self._main: dict[Request, dict[int, float]] = {}

    def main(self, request: Request) -> dict[int, float]:
        """Return the amounts by which a pod is judged while it waits."""
        found = self._main.get(request)
        if found is None:
            found = self._main[request] = self.columns.main(total_of([request.as_pending()]))
        return found

    def common(self, reclaimer: Request, victim: Request) -> list[int]:
        """Return the reclaimer's main devices that the victim holds. For a victim with another GPU type, return the
        resource's own column, which matters under a limit that the queues share."""
        names = self._names
        found = [c if victim.get(names[c]) else self.columns.base_of(c) for c in self.main(reclaimer)]
        return [column for column in found if "/" in names[column] and victim.get(names[column])]

    def remaining(self, reclaimer: Task, victim: Request, headroom: Callable[[int], float]) -> list[int]:
        """Return the victim's types that the reclaimer may reclaim as if it named them: those that it accepts, if its
        queue's `headroom` of another type is too small for its gang, or its guarantee of them covers the gang."""
        types, names = reclaimer.request.types, self._names
        if types is None:
            return []
        held = [column for column in types.scope if victim.get(names[column])]
        limited = [column for column in types.scope if column not in held and headroom(column) < inf]
        if any(headroom(c) < still_needed(reclaimer).get(self.columns.base_of(c), 0.0) for c in limited):
            return held
        return [column for column in held if self._is_guaranteed(reclaimer, column)]

    def _is_guaranteed(self, task: Task, column: int) -> bool:
        queue, cells = None if task.job is None else task.job.queue, self._queues.cells
        if queue is None or not (guarantee := cells.guarantee[column][queue.row]):
            return False
        return cells.charged[column][queue.row] + still_needed(task).get(self.columns.base_of(column), 0.0) <= guarantee

    def gives_way(self, victim: Request, column: int, is_over: Callable[[int], bool]) -> bool:
        """Return whether a victim yields to a job that is judged in this column. If the victim accepts fewer types, its
        queue must also exceed the share of those types, or the victim would reclaim its place."""
        columns, base = self.columns, self.columns.base_of(column)
        own = [each for each in self.main(victim) if columns.base_of(each) == base]
        return is_over(column) and all(columns.members(column) <= columns.members(c) or is_over(c) for c in own)

    def has_own_type(self, victim: Request, column: int, is_over: Callable[[int], bool]) -> bool:
        """Return whether a pod's type is within its queue's share, while another type of this column is not."""
        types = self.columns.members(column)
        held = [each for each in types if victim.get(self._names[each])]
        return bool(held) and not any(map(is_over, held)) and any(map(is_over, types))

    def wins(self, reclaimer: Task, victim: Request, column: int, owed: float, is_over: Callable[[int], bool]) -> bool:
        """Return whether a victim yields to a gang that needs at most the amount `owed` to its queue in this column."""
        if not self.gives_way(victim, column, is_over):
            return False
        return still_needed(reclaimer).get(self.columns.base_of(column), 0.0) <= owed
