"""Decides which Queue of a tree is served next, with one heap of child queues for each parent.

At each level, the child that holds the smallest fraction of its deserved amount comes first, with all its descendants.
For example, two departments are compared as wholes. So a department does not get everything just because it has many
teams, or teams that hold nothing yet.

Trying a job changes only the shares of the job's queue and of that queue's ancestors, so only these queues are
reordered. A parent's heap is built when it is first needed.
"""

from collections.abc import Collection
from heapq import heapify, heappop, heappush, heapreplace
from typing import TYPE_CHECKING, Any

from vcsched.model.queue import rows_of

if TYPE_CHECKING:
    from vcsched.model.queue import Queue
    from vcsched.plugins.capacity.amounts import QueueAmounts

Entry = tuple[Any, ...]
"""A heap entry: a queue's sort key, the queue, and whether the entry stands for the queue's descendants."""
PRIORITY = 0
SHARE = 2
QUEUE = 7
IS_BRANCH = 8


class TreeQueue:
    """A priority queue of the Queues of a tree that have waiting jobs. `push` accepts only the Queue popped last.

    Queues that may not have jobs come last. These are parent queues, and queues that are not connected to the root.
    """

    def __init__(self, amounts: QueueAmounts, root: Queue | None, waiting: Collection[Queue]) -> None:
        self._amounts = amounts
        self._tree = amounts.tree
        self._waiting = rows_of(waiting)
        self._branches: dict[int, list[Entry]] = {}  # heaps of children, by row
        top = [self._entry(queue) for queue in self._tree.queues_at(self._waiting & self._tree.jobless_rows)]
        if root is not None and self._waiting & self._tree.rows_below[root.row]:
            top.append(self._entry(root, is_branch=root.row in self._tree.below))
        heapify(top)
        self._heaps = [top]
        """The heaps from the top down to the heap of the next queue, or of the queue that was popped last."""
        self._is_found = False

    def __len__(self) -> int:
        """Return 0 if no queue is left, and otherwise a positive number. It is not the total number of queues."""
        return len(self._next())

    def __bool__(self) -> bool:
        return len(self) > 0

    def push(self, queue: Queue) -> None:
        heappush(self._heaps[-1], self._entry(queue))

    def pop(self) -> Queue:
        """Remove and return the first queue; IndexError when empty."""
        heap = self._next()
        self._is_found = False
        queue: Queue = heappop(heap)[QUEUE]
        return queue

    def _next(self) -> list[Entry]:
        """Return the heap that holds the next queue to pop, or an empty heap if no queue is left."""
        if not self._is_found:
            self._go_up()
            self._go_down()
            self._is_found = True
        return self._heaps[-1]

    def _go_up(self) -> None:
        """Reorder the ancestors of the queue that was popped last, whose shares may have changed."""
        heaps = self._heaps
        while len(heaps) > 1:
            if not heaps.pop():
                heappop(heaps[-1])
                continue
            queue: Queue = heaps[-1][0][QUEUE]
            share: float = heaps[-1][0][SHARE]
            if self._tree.has_ranks or self._amounts.share(queue.row) != share:
                heapreplace(heaps[-1], self._entry(queue, is_branch=True))

    def _go_down(self) -> None:
        heaps = self._heaps
        while heaps[-1] and heaps[-1][0][IS_BRANCH]:
            queue: Queue = heaps[-1][0][QUEUE]
            heaps.append(self._branch(queue.row))

    def _branch(self, row: int) -> list[Entry]:
        heap = self._branches.get(row)
        if heap is None:
            heap = self._children(row)
            heapify(heap)
            self._branches[row] = heap
        return heap

    def _children(self, row: int) -> list[Entry]:
        """Return heap entries for the children of the queue in `row` that have waiting jobs, in or below them."""
        tree, inner = self._tree, []
        left = self._waiting & tree.rows_below[row]
        for queue in tree.below[row].inner:
            if below := left & tree.rows_below[queue.row]:
                inner.append(self._entry(queue, is_branch=True))
                if below == left:
                    return inner
                left ^= below
        return inner + [self._entry(queue) for queue in tree.queues_at(left)]

    def _entry(self, queue: Queue, *, is_branch: bool = False) -> Entry:
        row, amounts = queue.row, self._amounts
        priority = -queue.priority
        if is_branch and self._tree.has_ranks:
            priority = self._branch(row)[0][PRIORITY]  # the highest below
        rank = 0 if is_branch or queue not in self._tree.jobless else 1 + (queue.name in self._tree.faults)
        share, nothing = amounts.share(row), amounts.nothing[row]
        return priority, rank, share, nothing, queue.borrowed_at, queue.created, queue.name, queue, is_branch
