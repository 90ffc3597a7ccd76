"""A time limit for stale allocations: resources that a node still reports for a pod that has left.

Examples are volumes that are still attached, and CPUs that are still pinned. A preemptor waits for their release
instead of evicting further pods. The time limit keeps a stuck driver or agent from making the preemptor wait for ever.
A node is tracked only once some pod waits for such a release there.
"""

from collections.abc import Callable, Collection, Hashable


class StaleAllocations:
    """Tracks how long a node has kept resources allocated to pods that have left it, and when these become overdue.

    The callback `find(node name)` returns a node's current stale allocations.
    """

    def __init__(self, limit_s: float, find: Callable[[str], Collection[Hashable]]) -> None:
        self._limit_s = limit_s
        self._find = find
        self._now = 0.0
        self._deadlines: dict[str, dict[Hashable, float]] = {}  # by node name and leftover, on the steady clock

    def follow(self, name: str) -> None:
        """Start tracking a node's stale allocations. Their time limits begin at the next call of `expire`."""
        self._deadlines.setdefault(name, {})

    def is_overdue(self, name: str, leftover: Hashable) -> bool:
        """Return whether a stale allocation on a node has outlasted its time limit, and so is not expected to be
        released.
        """
        deadline = self._deadlines.get(name, {}).get(leftover)
        return deadline is not None and deadline <= self._now

    def expire(self, steady: float) -> list[str]:
        """Advance the clock between sessions, and return the nodes on which an allocation became overdue."""
        before, self._now = self._now, steady
        expired = []
        for name, known in list(self._deadlines.items()):
            deadlines = {leftover: known.get(leftover, steady + self._limit_s) for leftover in self._find(name)}
            self._deadlines[name] = deadlines
            if not deadlines:
                del self._deadlines[name]
            elif any(before < deadline <= steady for deadline in deadlines.values()):
                expired.append(name)
        return expired
