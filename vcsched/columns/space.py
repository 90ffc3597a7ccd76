"""Assigns each resource name, such as `nvidia.com/gpu`, its column in the tables of amounts.

Columns 0, 1 and 2 are always cpu, memory and pods. Any other resource gets the next free column when it is first seen.
A resource that some node has offered keeps its column for the life of the process. Other resources lose their columns
when `cache.sums.resource_names` finds them unused. Each table of amounts registers with the `Space`, and grows when a
column is added (docs/design.md#tables).
"""

from collections.abc import Callable, Collection, Iterable
from itertools import count
from typing import Final

CPU: Final = 0
MEMORY: Final = 1
PODS: Final = 2
FIRST = ("cpu", "memory", "pods")
MOST_UNOFFERED = 32
"""The maximum number of columns for resources that are requested but that no node offers.

The limit exists because a user may request any name, and each column costs memory in every table. Resources that nodes
offer always get a column.
"""
MOST_OF_ONE = 100
"""The most resource names that one object may have."""
NO_COLUMN = "is offered by no node, and too many other resources are asked for already"
"""Part of the error text for an object that is refused because it would exceed `MOST_UNOFFERED`."""


class Space:
    """Assigns a column index to each resource name.

    - `names[c]`: the name of column c.
    - `width`: the number of columns.
    - `version`: grows whenever `names` changes.
    - `unoffered`: the names that have a column although no node has offered the resource.
    """

    def __init__(self) -> None:
        self.names: list[str] = list(FIRST)
        self.index: dict[str, int] = {name: column for column, name in enumerate(FIRST)}
        self.version = 1
        self.unoffered: set[str] = set()
        self._freed: list[int] = []
        self._grow: list[Callable[[int], None]] = []

    @property
    def width(self) -> int:
        return len(self.names)

    def offer(self, names: Iterable[str]) -> bool:
        """Record that a node offers these resources, and give them columns. Return whether any of them was not offered
        before.
        """
        new = self._add(names)
        first = new or not self.unoffered.isdisjoint(names)
        self.unoffered.difference_update(names)
        return first

    def ask(self, names: Collection[str], *, is_of_admin: bool = False) -> str:
        """Give columns to the resources that an object requests. Return "", or the reason why the object is refused.

        Pass `is_of_admin` for an object that only administrators can write. The limit `MOST_UNOFFERED` then does not
        apply.
        """
        if len(names) > MOST_OF_ONE:
            return f"{len(names)} kinds of resources are named; at most {MOST_OF_ONE} are read"
        new = [name for name in names if name not in self.index]
        if new and not is_of_admin and len(self.unoffered) + len(new) > MOST_UNOFFERED:
            return f"{new[-1]} {NO_COLUMN}"
        self.unoffered.update(new)
        for name in new[: len(self._freed)]:
            self._rename(self._freed.pop(), name)
        self._add(new)
        return ""

    def free(self, names: Collection[str]) -> None:
        """Release the columns of unoffered resources that nothing refers to any more, so that `ask` can reuse them."""
        for column in sorted([self.index[name] for name in names], reverse=True):
            self._rename(column, f"(free column {column})")  # no resource can have this name
            self._freed.append(column)
        self.unoffered.difference_update(names)

    def _rename(self, column: int, name: str) -> None:
        del self.index[self.names[column]]
        self.names[column], self.index[name] = name, column
        self.version += 1

    def _add(self, names: Iterable[str]) -> bool:
        """Add a column for each of `names` that has none, and return whether any was added."""
        new = [name for name in names if name not in self.index]
        if new:
            self.index.update(zip(new, count(self.width), strict=False))
            self.names += new
            self.version += 1
            # Growing copies every table, so it is done once for all new columns.
            for grow in self._grow:
                grow(self.width)
        return bool(new)

    def on_growth(self, grow: Callable[[int], None]) -> None:
        """Call `grow(width)` whenever columns are added."""
        self._grow.append(grow)

    def ranked(self, columns: Iterable[int]) -> list[int]:
        """Return columns in the order in which resources are shown to users: cpu, memory, and then by name."""
        return sorted(columns, key=lambda c: (c > MEMORY, self.names[c] if c > MEMORY else "", c))
