"""Decides which GPU types or devices a queue must hold in excess of its share before reclaim may evict its pods."""

from math import inf
from typing import TYPE_CHECKING

from vcsched.queues.demand import still_needed, total_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.framework.session import Session
    from vcsched.model.task import Request, Task


class ContestedTypes:
    """The reclaim rules for pods that request GPUs or other devices, including the rules for GPU types.

    An instance serves one session, and caches the result of `main` for each request.
    """

    def __init__(self, ssn: Session) -> None:
        self.columns, self._names, self._queues = ssn.type_columns, ssn.space.names, ssn.queue_table
        self._main: dict[Request, dict[int, float]] = {}

    def main(self, request: Request) -> dict[int, float]:
        """Return the amounts of a request by which reclaim compares a queue with its share, by column.

        These are the request's GPUs. Without GPUs they are its other devices, and without devices all its resources.
        """
        found = self._main.get(request)
        if found is None:
            found = self._main[request] = self.columns.main(total_of([request.as_pending()]))
        return found

    def common(self, reclaimer: Request, victim: Request) -> list[int]:
        """Return the columns of the devices that the reclaimer needs (see `main`) and that the victim holds.

        If the victim holds a different GPU type than the reclaimer needs, the result has the untyped column, such as
        `nvidia.com/gpu`. Evicting such a victim can still help if both queues are under one limit on all GPUs.
        """
        names = self._names
        found = [c if victim.get(names[c]) else self.columns.base_of(c) for c in self.main(reclaimer)]
        return [column for column in found if "/" in names[column] and victim.get(names[column])]

    def remaining(self, reclaimer: Task, victim: Request, headroom: Callable[[int], float]) -> list[int]:
        """Return the columns of the victim's GPU types that a reclaimer which accepts several types may insist on.

        Such a reclaimer is normally judged by its queue's share of all these types together. But it may reclaim one
        specific type in two cases:

        - Its queue's limit on another accepted type leaves too little for its gang. All the victim's types then
          qualify.
        - Its queue's guarantee of the specific type covers its gang.

        `headroom(column)` returns how much more of a GPU type the reclaimer's queue may take.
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

        `is_over(column)` returns whether the victim's queue exceeds its share in a column.

        If the victim accepts only some of the GPU types in `column`, its queue must exceed its share of those types
        too. For example, an H100-only pod is spared while its queue has too many GPUs in total, but not too many H100s.
        Once evicted, that pod would be entitled to reclaim an H100 again.
        """
        columns, base = self.columns, self.columns.base_of(column)
        own = [each for each in self.main(victim) if columns.base_of(each) == base]
        return is_over(column) and all(columns.members(column) <= columns.members(c) or is_over(c) for c in own)

    def has_own_type(self, victim: Request, column: int, is_over: Callable[[int], bool]) -> bool:
        """Return whether the victim's GPUs are within its queue's share, while the queue borrows GPUs of another type.

        Only the GPU types that `column` covers count. `is_over(column)` returns whether the victim's queue exceeds its
        share of a type.
        """
        types = self.columns.members(column)
        held = [each for each in types if victim.get(self._names[each])]
        return bool(held) and not any(map(is_over, held)) and any(map(is_over, types))

    def wins(self, reclaimer: Task, victim: Request, column: int, owed: float, is_over: Callable[[int], bool]) -> bool:
        """Return whether a reclaimer may evict a victim to get the GPU type in `column`.

        Two conditions must hold:

        - The victim's queue exceeds its share of that type. `gives_way` decides this, using `is_over`.
        - The reclaimer's gang needs at most `owed`, the amount that the reclaimer's queue may still reclaim.
        """
        if not self.gives_way(victim, column, is_over):
            return False
        return still_needed(reclaimer).get(self.columns.base_of(column), 0.0) <= owed
