"""Decides which Queue of a hierarchy is served next, with one heap for each tree node.

Placing a job changes the shares of its queue's ancestors, and so moves all other queues below these ancestors too. A
single heap of all queues would not notice that. Its order would then depend on which jobs were tried without success.
That must not matter, because sessions skip such jobs once they are blocked (spec 04 §13 no. 3).
"""

from collections.abc import Collection
from typing import TYPE_CHECKING

from vcsched.columns.live import LiveQueue

if TYPE_CHECKING:
    from vcsched.model.queue import Queue
    from vcsched.plugins.drf.tree import ShareTree


class HierarchyQueue:
    """A priority queue of Queues, ordered by their current shares in the hierarchy and then by age.

    Each tree node has a heap. The heap holds the tree node's own queues, and the first queue below each child.

    Between two pops, the caller may place jobs of the popped queue. That changes the shares of its ancestors, which are
    reordered at the next pop. If any other share changes, as when a resource runs out, all heaps are rebuilt.
    """

    def __init__(self, tree: ShareTree, queues: Collection[Queue]) -> None:
        self._tree = tree
        self._queues = dict.fromkeys(queues)
        self._heaps: dict[int, LiveQueue[Queue]] = {}  # by node; empty if they must be rebuilt
        self._path: tuple[int, ...] = ()  # of the last popped queue
        self._share: list[float] = []  # the tree's values by which the heaps are ordered
        self._saturated: list[bool] = []

    def __len__(self) -> int:
        return len(self._queues)

    def __bool__(self) -> bool:
        return len(self) > 0

    def push(self, queue: Queue) -> None:
        self._queues[queue] = None
        hierarchy = self._tree.hierarchy
        if self._heaps and hierarchy.paths[queue.name] == self._path:
            self._add(hierarchy.node_of(queue), queue)
        else:
            self._heaps = {}

    def pop(self) -> Queue:
        """Remove and return the first queue; IndexError when empty."""
        tree = self._tree
        tree.refresh()
        for node in self._path:
            self._share[node], self._saturated[node] = tree.share[node], tree.saturated[node]
        if self._heaps and self._share == tree.share and self._saturated == tree.saturated:
            self._promote(self._path)
        else:
            self._rebuild()
        queue = self._heaps[0].pop()
        self._path = tree.hierarchy.paths[queue.name]
        del self._queues[queue]
        return queue

    def _rebuild(self) -> None:
        tree = self._tree
        self._share, self._saturated = tree.share.copy(), tree.saturated.copy()
        self._heaps = {0: LiveQueue(tree.is_before)}
        for queue in self._queues:
            self._add(tree.hierarchy.node_of(queue), queue)
        self._promote({node for queue in self._queues for node in tree.hierarchy.paths[queue.name]})

    def _promote(self, nodes: Collection[int]) -> None:
        """Move the first queue of each of these tree nodes to its parent's heap, from the bottom up."""
        for node in sorted(nodes, reverse=True):
            if heap := self._heaps[node]:
                self._add(self._tree.hierarchy.parent[node], heap.pop())

    def _add(self, node: int, queue: Queue) -> None:
        if node not in self._heaps:
            self._heaps[node] = LiveQueue(self._tree.is_before)
        self._heaps[node].push(queue)
