"""Priority queues for jobs, tasks and queues, including one whose comparator may change its answers while items wait.

`LiveQueue` is Volcano's binary heap (spec 03 §11): push appends and sifts up, and pop swaps the root with the last item
and sifts down. Items are not reordered when shares change. They are compared only at push and pop, with the shares of
that moment. The order of pops then depends on the heap's algorithm, and `heapq` would give another order than Volcano
(docs/design.md#ordering).
"""

from bisect import bisect_left, insort
from collections.abc import Callable, Iterable, Iterator
from heapq import heappop, heappush
from itertools import chain
from operator import itemgetter
from typing import Any, Protocol

FEW = 16
"""A `Line` inserts new items one by one if it already has more than `FEW` times as many. Otherwise sorting all items
again is faster.
"""


_KEY = itemgetter(0)  # to compare the pairs would compare each key twice


class Waiting[T](Protocol):
    """The interface of the priority queues in this module."""

    def __len__(self) -> int: ...
    def push(self, item: T) -> None: ...
    def pop(self) -> T: ...


class LiveQueue[T]:
    """A binary heap whose comparator may change its answers while items wait. `less(a, b)` says whether `a` currently
    goes before `b`.
    """

    __slots__ = ("_items", "less")

    def __init__(self, less: Callable[[T, T], bool], items: Iterable[T] = ()) -> None:
        self.less = less
        self._items: list[T] = []
        for item in items:
            self.push(item)

    def __len__(self) -> int:
        return len(self._items)

    def __bool__(self) -> bool:
        return len(self) > 0

    def push(self, item: T) -> None:
        items, less = self._items, self.less
        items.append(item)
        child = len(items) - 1
        while child > 0:
            parent = (child - 1) // 2
            if not less(items[child], items[parent]):
                break
            items[child], items[parent] = items[parent], items[child]
            child = parent

    def pop(self) -> T:
        """Remove and return the first item; IndexError when empty."""
        items, less = self._items, self.less
        last = len(items) - 1
        items[0], items[last] = items[last], items[0]
        parent = 0
        while True:
            child = 2 * parent + 1
            if child >= last:
                break
            if child + 1 < last and less(items[child + 1], items[child]):
                child += 1
            if not less(items[child], items[parent]):
                break
            items[parent], items[child] = items[child], items[parent]
            parent = child
        return items.pop()

    def copy(self) -> LiveQueue[T]:
        """Return an independent queue with the same comparator and the same inner order."""
        twin: LiveQueue[T] = LiveQueue(self.less)
        twin._items = list(self._items)
        return twin


class KeyedQueue[T]:
    """A priority queue for items whose order does not change while they wait. It pops in the same order as `LiveQueue`,
    at a tenth of the cost.

    `key(item)` is taken at push and must be different for any two items. Items that are pushed before the first pop
    are sorted once, and later ones are inserted.
    """

    __slots__ = ("_first", "_is_sorted", "_items", "_key")

    def __init__(self, key: Callable[[T], Any]) -> None:
        self._key = key
        self._items: list[tuple[Any, T]] = []
        self._first = 0  # the items before it were popped
        self._is_sorted = False

    def __len__(self) -> int:
        return len(self._items) - self._first

    def __bool__(self) -> bool:
        return len(self) > 0

    def push(self, item: T) -> None:
        entry = (self._key(item), item)
        if not self._is_sorted:
            self._items.append(entry)
        elif self._first and (self._first == len(self._items) or entry[0] < self._items[self._first][0]):
            self._first -= 1  # an item that is pushed back is often still the first
            self._items[self._first] = entry
        else:
            insort(self._items, entry, lo=self._first, key=_KEY)

    def first(self) -> tuple[Any, T]:
        """Return the first item with its key; IndexError when empty."""
        if not self._is_sorted:
            self._items.sort(key=_KEY)
            self._is_sorted = True
        return self._items[self._first]

    def pop(self) -> T:
        """Remove and return the first item; IndexError when empty."""
        item = self.first()[1]
        self._first += 1
        return item


class JoinedQueue[T]:
    """A priority queue that lazily merges sorted sequences with items that are pushed later.

    Each of the `lines` is a sorted sequence of (key, item). A line may have thousands of items, so it is read only as
    far as items are popped. An item that is in several lines is popped once.
    """

    __slots__ = ("_lines", "_pushed")

    def __init__(self, key: Callable[[T], Any], lines: Iterable[Iterator[tuple[Any, T]]]) -> None:
        self._pushed = KeyedQueue(key)
        # A heap of each line's first key, the line's number, its first item, and its rest.
        self._lines: list[tuple[Any, int, T, Iterator[tuple[Any, T]]]] = []
        for number, line in enumerate(lines):
            self._advance(number, line)

    def _advance(self, number: int, line: Iterator[tuple[Any, T]]) -> None:
        if (first := next(line, None)) is not None:
            heappush(self._lines, (first[0], number, first[1], line))

    def __len__(self) -> int:
        """Return a lower bound on the number of items, which is 0 only if the queue is empty.

        Each sorted sequence that is not used up counts as one item, because its length is unknown.
        """
        return len(self._pushed) + len(self._lines)

    def __bool__(self) -> bool:
        return len(self) > 0

    def push(self, item: T) -> None:
        self._pushed.push(item)

    def pop(self) -> T:
        """Remove and return the first item; IndexError when empty."""
        lines = self._lines
        if not lines or (self._pushed and self._pushed.first()[0] < lines[0][0]):
            return self._pushed.pop()
        item = lines[0][2]
        while lines and lines[0][2] is item:
            _, number, _, line = heappop(lines)
            self._advance(number, line)
        return item


class Line[T]:
    """A set of items that wait for a long time, such as pending jobs, with a cached sort order.

    New items are sorted in when `in_order` is next called.
    """

    __slots__ = ("_fresh", "_items", "_keys")

    def __init__(self) -> None:
        self._fresh: dict[T, None] = {}  # not sorted in yet
        self._keys: dict[T, Any] = {}
        self._items: list[tuple[Any, T]] = []

    def __len__(self) -> int:
        return len(self._fresh) + len(self._keys)

    def __bool__(self) -> bool:
        return len(self) > 0

    def __iter__(self) -> Iterator[T]:
        return chain(self._keys, self._fresh)

    def add(self, item: T) -> None:
        """Add an item, which must not be in the line already."""
        self._fresh[item] = None

    def discard(self, item: T) -> None:
        if item not in self._keys:
            self._fresh.pop(item, None)
            return
        place = bisect_left(self._items, self._keys.pop(item), key=_KEY)
        if place == len(self._items) or self._items[place][1] is not item:  # some key is not a number
            place = next(place for place, (_, other) in enumerate(self._items) if other is item)
        del self._items[place]

    def renew(self, item: T) -> None:
        """Note that an item's key may have changed, so that it is sorted in again. An item that is not in the line is
        ignored.
        """
        if item in self._keys:
            self.discard(item)
            self._fresh[item] = None

    def in_order(self, key: Callable[[T], Any]) -> list[tuple[Any, T]]:
        """Return all items as sorted (key, item) pairs. Keys are cached, and must be unique. The caller must not change
        the list.
        """
        if self._fresh:
            fresh = {item: key(item) for item in self._fresh}
            places = [(place, item) for item, place in fresh.items()]
            if FEW * len(fresh) < len(self._items):
                items = self._items.copy()  # the line stays as it was if keys cannot be compared
                for place in places:
                    insort(items, place, key=_KEY)
                self._items = items
            else:
                self._items = sorted(self._items + places, key=_KEY)
            self._keys |= fresh
            self._fresh.clear()
        return self._items

    def forget_order(self) -> None:
        self._fresh |= dict.fromkeys(self._keys)
        self._keys.clear()
        self._items.clear()
