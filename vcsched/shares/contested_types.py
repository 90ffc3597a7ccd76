"""Decides which GPU types or devices a queue must hold in excess of its share before reclaim may evict its pods."""

from math import inf
from typing import TYPE_CHECKING

from vcsched.queues.demand import still_needed, total_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.framework.session import Session
    from vcsched.model.task import Request, Task


class ContestedTypes:
    """Compares the device requests of reclaimers and victims. Caches each request's `main` amounts for one session."""

    def __init__(self, ssn: Session) -> None:
        self.columns, self._names, self._queues = ssn.type_columns, ssn.space.names, ssn.queue_table
        self._main: dict[Request, dict[int, float]] = {}

    def main(self, request: Request) -> dict[int, float]:
        """Return the amounts of a request that decide reclaim: its GPUs, or else its other devices, or else all."""
        found = self._main.get(request)
        if found is None:
            found = self._main[request] = self.columns.main(total_of([request.as_pending()]))
        return found

    def common(self, reclaimer: Request, victim: Request) -> list[int]:
        """Return the columns of the reclaimer's `main` devices that the victim holds too. If the victim holds another
        GPU type, return the untyped column, such as `nvidia.com/gpu`, which matters under a limit that queues share."""
        names = self._names
        found = [c if victim.get(names[c]) else self.columns.base_of(c) for c in self.main(reclaimer)]
        return [column for column in found if "/" in names[column] and victim.get(names[column])]

    def remaining(self, reclaimer: Task, victim: Request, headroom: Callable[[int], float]) -> list[int]:
        """Return the columns of the victim's GPU types that the reclaimer may treat as if it had requested them by
        name.

        This concerns a reclaimer that accepts several GPU types. `headroom(column)` is how much more of a type the
        reclaimer's queue may take.

        - If another accepted type has too little headroom for the reclaimer's gang, all the victim's types qualify.
        - Otherwise a type qualifies only if the queue's guarantee of that type covers the gang.
        """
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
        """Return whether a victim may be reclaimed because its queue exceeds its share of the GPUs in `column`.

        `is_over(column)` says whether the victim's queue exceeds a share. The victim may accept fewer GPU types than
        `column` covers. Its queue must then also exceed its share of these fewer types. Otherwise the victim would
        reclaim the GPUs back.
        """
        columns, base = self.columns, self.columns.base_of(column)
        own = [each for each in self.main(victim) if columns.base_of(each) == base]
        return is_over(column) and all(columns.members(column) <= columns.members(c) or is_over(c) for c in own)

    def has_own_type(self, victim: Request, column: int, is_over: Callable[[int], bool]) -> bool:
        """Return whether the victim holds a GPU type that its queue does not borrow, while the queue borrows another
        type.

        Only the types that `column` covers count. `is_over(column)` says whether the victim's queue exceeds its share
        of a type.
        """
        types = self.columns.members(column)
        held = [each for each in types if victim.get(self._names[each])]
        return bool(held) and not any(map(is_over, held)) and any(map(is_over, types))

    def wins(self, reclaimer: Task, victim: Request, column: int, owed: float, is_over: Callable[[int], bool]) -> bool:
        """Return whether a reclaimer may evict a victim for the GPU type in `column`.

        Two conditions must hold:

        - `gives_way` allows the eviction.
        - The reclaimer's gang needs at most `owed`, the amount that the reclaimer's queue may still reclaim.
        """
        if not self.gives_way(victim, column, is_over):
            return False
        return still_needed(reclaimer).get(self.columns.base_of(column), 0.0) <= owed
