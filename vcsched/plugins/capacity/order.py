"""The order of queues, and the order in which queues lose victims (spec 05 §8.2, §9.4)."""

from collections.abc import Callable, Collection
from itertools import pairwise
from typing import TYPE_CHECKING, Any

from vcsched.columns.live import KeyedQueue
from vcsched.framework.plugin import compare

if TYPE_CHECKING:
    from vcsched.model.queue import Queue
    from vcsched.plugins.capacity.amounts import QueueAmounts
    from vcsched.queues.tree import Children, Path


ShareKey = tuple[float, ...]
"""A sort key made of the shares of a queue's ancestors and its own, from the root down."""


class QueueOrder:
    """Orders queues: the higher priority comes first, then the queue that holds less of its deserved amount.

    In a tree, two queues with different parents are compared by their ancestors, at the level where their paths from
    the root first differ.
    """

    def __init__(self, amounts: QueueAmounts) -> None:
        self._amounts = amounts
        self._paths = amounts.tree.paths
        self._below = amounts.tree.below
        # cached comparisons by the rows of two parents; None unless the shares of parents are frozen
        self._by_parents: dict[Path, int] | None = {} if amounts.frozen else None
        self._ancestor_keys: dict[int, ShareKey] = {}  # by the row of a parent
        self._is_sortable: bool | None = None  # computed on first use

    def first(self, a: Queue, b: Queue) -> int:
        """Compare two queues without a hierarchy. The result is negative if `a` comes first."""
        return compare(b.priority, a.priority) or self._by_share(a.row, b.row)

    def first_in_tree(self, a: Queue, b: Queue) -> int:
        """Compare two queues of a tree. The result is negative if `a` comes first.

        At equal priority, leaf queues come before parents, and queues that are not connected to the root come last.
        """
        priority, other_priority = a.priority, b.priority
        if priority != other_priority:
            return -1 if priority > other_priority else 1
        here, there = self._paths.get(a.name), self._paths.get(b.name)
        if here is None or there is None:
            return compare(here is None, there is None)
        is_inner, other_is_inner = a.row in self._below, b.row in self._below
        if is_inner != other_is_inner:
            return 1 if is_inner else -1
        if is_inner:
            return self._by_share(a.row, b.row)
        parents = here[-2], there[-2]
        if parents[0] == parents[1]:
            return self._by_share(a.row, b.row)
        if self._by_parents is None:
            return self._by_first_difference(here, there)
        answer = self._by_parents.get(parents)
        if answer is None:
            answer = self._by_first_difference(here, there)
            if here[-2] not in there and there[-2] not in here:
                self._by_parents[parents] = answer
        return answer

    def _by_first_difference(self, here: Path, there: Path) -> int:
        for mine, other in zip(here, there, strict=False):
            if mine != other:
                return self._by_share(mine, other)
        return 0

    def key(self, queue: Queue) -> tuple[int, float, bool]:
        """Return the sort key of a queue without a hierarchy."""
        return -queue.priority, self._amounts.share(queue.row), self._amounts.nothing[queue.row]

    # ------------------------------------------------------------------ sorted

    def waiting(self, queues: Collection[Queue]) -> KeyedQueue[Queue] | None:
        """Return the queues of a tree in a heap by sort key, or None if they can only be compared pairwise."""
        if not self._can_sort():
            return None
        waiting = KeyedQueue(self._key_in_tree)
        for queue in queues:
            waiting.push(queue)
        return waiting

    def key_of_victims(self, preemptor: Queue, victims: Collection[Queue]) -> Callable[[Queue], Any] | None:
        """Return a sort key for the `victims`, the queues that may lose pods to the `preemptor` queue.

        The queue with the highest key loses pods first. Return None if the queues can only be compared pairwise.
        """
        if preemptor.name not in self._paths or not (self._can_sort() or self._can_sort_some(victims)):
            return None
        own = self._paths[preemptor.name]
        return lambda queue: (_common_ancestors(self._paths[queue.name], own), self._key_in_tree(queue))

    def _can_sort(self) -> bool:
        """Return whether all queues of the tree can be ordered by a sort key, instead of by comparing pairs.

        Two conditions must hold. The switch `innerSharesStand` must be on, which freezes the shares of parent queues
        for the session. And no parent may have the same share as a sibling.
        """
        if self._is_sortable is None:
            tree = self._amounts.tree
            # With a tie, the order can have a cycle: the children of two tied parents compare by age, while siblings
            # compare by share.
            self._is_sortable = (
                self._by_parents is not None and not tree.faults and all(map(self._have_no_ties, tree.below.values()))
            )
        return self._is_sortable

    def _can_sort_some(self, queues: Collection[Queue]) -> bool:
        """Return whether just these `queues` can be ordered by a sort key, instead of by comparing pairs.

        The conditions are those of `_can_sort`, but only ties among these queues and their ancestors count.
        """
        if self._by_parents is None:
            return False
        first: dict[tuple[int, float, bool], int] = {}
        for queue in queues:
            path = self._paths.get(queue.name, ())
            for above, row in pairwise(path):
                other = first.setdefault((above, *self._share_of(row)), row)
                if other != row and (row in self._below or other in self._below):
                    return False
            if not path:
                return False
        return True

    def _have_no_ties(self, children: Children) -> bool:
        """Return whether it is certain that no parent among `children` will tie with a sibling in this session."""
        parts, nothing = {self._share_of(queue.row) for queue in children.inner}, self._amounts.nothing
        if len(parts) < len(children.inner):
            return False
        return not parts or all(nothing[leaf.row] and self._share_of(leaf.row) not in parts for leaf in children.leaves)

    def _key_in_tree(self, queue: Queue) -> tuple[int, bool, ShareKey, int, float, str]:
        """Return a key that sorts like `first_in_tree`. Ties go by the time of last borrowing, then age and name."""
        own: ShareKey = self._share_of(queue.row)
        is_inner = queue.row in self._below
        if is_inner:
            return -queue.priority, is_inner, own, queue.borrowed_at, queue.created, queue.name
        path = self._paths[queue.name]
        parent = path[-2] if len(path) > 1 else -1
        above = self._ancestor_keys.get(parent)
        if above is None:
            above = self._ancestor_keys[parent] = tuple([each for row in path[:-1] for each in self._share_of(row)])
        return -queue.priority, is_inner, above + own, queue.borrowed_at, queue.created, queue.name

    def _share_of(self, row: int) -> tuple[float, bool]:
        return self._amounts.share(row), self._amounts.nothing[row]

    # ------------------------------------------------------------------ victims

    def closer_first(self, left: Queue, right: Queue, preemptor: Queue) -> int:
        """Compare two queues as sources of victims for the `preemptor` queue. A negative result puts `left` first.

        The queue that has more ancestors in common with `preemptor` loses pods first. On a tie, the queue that comes
        later in the queue order does.
        """
        near, far, own = (self._paths.get(queue.name) for queue in (left, right, preemptor))
        if near is None or far is None or own is None:
            return 0
        return compare(_common_ancestors(far, own), _common_ancestors(near, own)) or -self.first_in_tree(left, right)

    def _by_share(self, a: int, b: int) -> int:
        amounts = self._amounts
        share, other = amounts.share(a), amounts.share(b)
        if share != other:
            return -1 if share < other else 1
        return compare(amounts.nothing[a], amounts.nothing[b])


def _common_ancestors(a: Path, b: Path) -> int:
    count, most = 0, min(len(a), len(b)) - 1
    while count < most and a[count] == b[count]:
        count += 1
    return count
