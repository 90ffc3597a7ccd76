"""A time limit for what a pod leaves behind on its node: volumes that are still attached, and CPUs that are still
reported as pinned.

A preemptor waits for these leftovers, so that no further pod is evicted for them. A driver or agent that hangs must not
keep it waiting for ever. Only nodes on which a pod has counted on leftovers are followed.
"""

from collections.abc import Callable, Collection, Hashable


class StaleAllocations:
    """Ages the leftovers of nodes. `find(node name)` returns those that a node has now."""

    def __init__(self, limit_s: float, find: Callable[[str], Collection[Hashable]]) -> None:
        self._limit_s = limit_s
        self._find = find
        self._now = 0.0
        self._deadlines: dict[str, dict[Hashable, float]] = {}  # by node name and leftover, on the steady clock

    def follow(self, name: str) -> None:
        """Start the time limits of a node's leftovers at the next call of `expire`."""
        self._deadlines.setdefault(name, {})

    def is_overdue(self, name: str, leftover: Hashable) -> bool:
        """Return whether a leftover can no longer be counted on to go."""
        deadline = self._deadlines.get(name, {}).get(leftover)
        return deadline is not None and deadline <= self._now

    def expire(self, steady: float) -> list[str]:
        """Advance the clock between sessions, and return the names of the nodes on which a leftover became overdue."""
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
