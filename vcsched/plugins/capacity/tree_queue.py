"""Queues of a tree that wait for their turns.

At each branching the child that holds least of what it deserves comes first, with all below it. So no department gets
everything because its teams are many or have nothing yet. When a queue has had its turn, only its share and those of
its ancestors have changed: these alone are put in order again. A branch is put in order when a turn comes to it first.
"""

from __future__ import annotations

from collections.abc import Collection
from heapq import heapify, heappop, heappush, heapreplace
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.model.queue import Queue
    from vcsched.plugins.capacity.books import Books

Entry = tuple[int, int, float, bool, float, str, "Queue", bool]
"""A queue, and what it is sorted by; at the end whether it stands for the queues below it."""

FEW = 64
"""So many queues are sooner followed up to the root than searched for from there."""


class TreeQueue:
    """Only the queue that was popped last may be pushed. Queues that may have no jobs, since they are faulty or have
    queues below them, come last."""

    def __init__(self, books: Books, root: Queue | None, waiting: Collection[Queue]) -> None:
        self._books = books
        self._tree = books.tree
        self._waiting = set(waiting)
        self._on_ways: set[int] | None = None  # their rows and those above them, if they are few
        if len(waiting) <= FEW:
            self._on_ways = {row for queue in waiting for row in self._tree.ways.get(queue.name, ())}
        self._branches: dict[int, list[Entry]] = {}  # heaps of children, by row
        top = [self._entry(queue) for queue in self._tree.jobless & self._waiting]
        if root is not None and self._has_jobs(root):
            top.append(self._entry(root, is_branch=root.row in self._tree.below))
        heapify(top)
        self._way = [top]
        """The heaps from the top down to where the next queue is, or the last one was."""
        self._is_found = False

    def __len__(self) -> int:
        """How many wait where the next one does; 0 when nobody is left at all."""
        return len(self._next())

    def push(self, queue: Queue) -> None:
        heappush(self._way[-1], self._entry(queue))

    def pop(self) -> Queue:
        """Remove and return the first queue; IndexError when empty."""
        heap = self._next()
        self._is_found = False
        return heappop(heap)[-2]

    def _next(self) -> list[Entry]:
        """The heap with the queue whose turn it is; an empty one when nobody is left."""
        if not self._is_found:
            self._go_up()
            self._go_down()
            self._is_found = True
        return self._way[-1]

    def _go_up(self) -> None:
        """Put the ancestors of the last queue in order again."""
        way = self._way
        while len(way) > 1:
            if way.pop():
                heapreplace(way[-1], self._entry(way[-1][0][-2], is_branch=True))
            else:
                heappop(way[-1])

    def _go_down(self) -> None:
        way = self._way
        while way[-1] and way[-1][0][-1]:
            way.append(self._branch(way[-1][0][-2].row))

    def _branch(self, row: int) -> list[Entry]:
        heap = self._branches.get(row)
        if heap is None:
            inner, leaves = self._tree.below[row]
            heap = [self._entry(queue) for queue in leaves & self._waiting]
            heap += [self._entry(queue, is_branch=True) for queue in inner if self._has_jobs(queue)]
            heapify(heap)
            self._branches[row] = heap
        return heap

    def _has_jobs(self, queue: Queue) -> bool:
        """Whether somebody waits there or below."""
        if self._on_ways is not None:
            return queue.row in self._on_ways
        children = self._tree.below.get(queue.row)
        if children is None:
            return queue in self._waiting
        if not children.leaves.isdisjoint(self._waiting):
            return True
        for inner in children.inner:  # noqa: SIM110 (asked for every branching: a loop costs half of any())
            if self._has_jobs(inner):
                return True
        return False

    def _entry(self, queue: Queue, *, is_branch: bool = False) -> Entry:
        row, books = queue.row, self._books
        priority = -queue.priority
        if is_branch and self._tree.has_ranks:
            priority = self._branch(row)[0][0]  # the highest below
        rank = 0 if is_branch or queue.name in self._tree.ways else 1 + (queue.name in self._tree.faults)
        return priority, rank, books.share(row), books.nothing[row], queue.created, queue.name, queue, is_branch
