"""The tree of queues, and the queues that are not part of it because of an error (spec 05 §9.1).

A queue's parent is the queue that `spec.parent` names, or else the root. A queue is *faulty* if its parent does not
exist, if it is its own ancestor, or if an ancestor is faulty. Each faulty queue has an error message. The other queues
work as usual, unless `queueFaultBlocksAll` is on. The tree holds no resource amounts.
"""

from collections.abc import Mapping
from typing import NamedTuple

import numpy as np

from vcsched.columns.table import FloatArray, IntArray
from vcsched.columns.tree_sums import TreeSums
from vcsched.model.queue import ROOT, Queue, lineage, rows_of

Path = tuple[int, ...]


class Children(NamedTuple):
    """The child queues of one queue. `inner` has those with children of their own, and `leaves` has the others."""

    inner: list[Queue]
    leaves: set[Queue]


class Tree:
    """The queue hierarchy, in terms of rows of the queue table.

    - `paths`: for each queue name, the rows from the root down to the queue. Without a hierarchy, this is only the
      queue's own row.
    - `ways`: the same paths in reverse order. Only queues without children are listed, since only these may have jobs.
    - `below`: the children of each parent queue, by row.
    - `faults`: an error message for each queue that is not connected to the root. Such a queue appears nowhere else.
    """

    def __init__(self, queues: Mapping[str, Queue]) -> None:
        self.paths: dict[str, Path] = {}
        self.ways: dict[str, Path] = {}
        self.faults: dict[str, str] = {}  # queue -> why it is faulty
        self.below: dict[int, Children] = {}
        self.rows_below: list[int] = []  # by row: a bit mask of the rows of the leaves at or below it
        self.jobless: set[Queue] = set()  # faulty queues and parents, which may have no jobs
        self.jobless_rows = 0
        self.has_ranks = False  # whether queues differ in priority
        self.at: dict[int, Queue] = {queue.row: queue for queue in queues.values()}
        self.levels: list[tuple[IntArray, IntArray]] = []  # top first: (rows, their parents' rows)

    def fault_of(self, queue: Queue) -> str:
        """Return why a queue cannot have jobs, or "" if it can. It may be a parent, or not connected to the root."""
        if queue.row not in self.below:
            return self.faults.get(queue.name, "")
        inner, leaves = self.below[queue.row]
        below = sorted(child.name for child in leaves or inner)
        shown = ", ".join(below[:3]) + (", …" if len(below) > 3 else "")
        return f"queue {queue.name} has queues below it and takes no jobs; use one of {shown}"

    def ancestor(self, queue: Queue, level: int) -> int | None:
        """Return the row of the ancestor that is `level` steps up (1: the parent), or None if there is none."""
        path = self.paths[queue.name]
        return path[-1 - level] if len(path) > level else None

    def near(self, queue: Queue, level: int) -> Path:
        """Return the rows of a queue's nearest `level` ancestors, without the root."""
        return self.paths[queue.name][1:-1][-level:] if level else ()

    def sums(self, own: FloatArray) -> TreeSums:
        """Return each queue's `own` amounts plus the amounts of its descendants.

        A queue that is not connected to the root keeps only its own amounts.
        """
        return TreeSums({row: self.paths.get(each.name, (row,)) for row, each in self.at.items()}, own)

    def queues_at(self, rows: int) -> list[Queue]:
        """Return the queues whose rows are set in a bit mask."""
        found = []
        while rows:
            row = rows.bit_length() - 1
            found.append(self.at[row])
            rows ^= 1 << row
        return found

    def siblings(self, row: int) -> dict[str, int]:
        """Return the rows of the other queues with the same parent, by name."""
        above = self.paths[self.at[row].name][:-1]
        return {name: path[-1] for name, path in self.paths.items() if path[:-1] == above and path[-1] != row}


def flat(queues: Mapping[str, Queue]) -> Tree:
    """Return a tree without a hierarchy, in which each queue has only its own limits."""
    tree = Tree(queues)
    tree.paths = tree.ways = {queue.name: (queue.row,) for queue in queues.values()}
    return tree


def grow(queues: Mapping[str, Queue]) -> Tree:
    """Return the tree that `spec.parent` of the queues describes."""
    tree = Tree(queues)
    for queue in queues.values():
        _place(tree, queues, queue)
    by_depth: list[list[int]] = []
    children: dict[int, list[Queue]] = {}
    for name, path in tree.paths.items():
        depth = len(path) - 1
        if depth:
            children.setdefault(path[-2], []).append(queues[name])
            while len(by_depth) < depth:
                by_depth.append([])
            by_depth[depth - 1].append(path[-1])
    for row, listed in children.items():
        leaves = {queue for queue in listed if queue.row not in children}
        tree.below[row] = Children([queue for queue in listed if queue not in leaves], leaves)
    tree.ways = {name: path[::-1] for name, path in tree.paths.items() if path[-1] not in tree.below}
    tree.jobless = {queue for queue in queues.values() if queue.name not in tree.ways}
    tree.jobless_rows = rows_of(tree.jobless)
    tree.rows_below = [0] * (max(tree.at, default=0) + 1)
    for way in tree.ways.values():
        for row in way:
            tree.rows_below[row] |= 1 << way[0]
    tree.has_ranks = len({queue.priority for queue in queues.values()}) > 1
    parent = {path[-1]: path[-2] for path in tree.paths.values() if len(path) > 1}
    tree.levels = [(np.array(rows), np.array([parent[row] for row in rows])) for rows in by_depth]
    return tree


def _place(tree: Tree, queues: Mapping[str, Queue], queue: Queue) -> None:
    """Add a queue and its ancestors to `tree.paths`.

    If the chain of parents does not reach the root, record one error message for all these queues in `tree.faults`
    instead.
    """
    line = lineage(queue, queues)
    if line[-1].name != ROOT:
        fault = next((tree.faults[each.name] for each in line if each.name in tree.faults), "") or _fault(line, queues)
        tree.faults.update({each.name: fault for each in reversed(line)})
        return
    rows = [each.row for each in reversed(line)]
    for depth, each in enumerate(reversed(line), 1):
        if each.name not in tree.paths:
            tree.paths[each.name] = tuple(rows[:depth])


def _fault(line: list[Queue], queues: Mapping[str, Queue]) -> str:
    """Return why the chain of parents in `line` does not reach the root: a parent is missing, or there is a cycle."""
    names, parent = [each.name for each in line], line[-1].obj.spec.parent or ROOT
    if parent not in queues:
        return f"parent {parent} of queue {names[-1]} does not exist; create it or change spec.parent"
    if parent == names[-1]:
        return f"queue {parent} is its own parent; change its spec.parent"
    ring = " → ".join([*names[names.index(parent) :], parent])
    return f"queues are each other's parents: {ring}; change spec.parent of one of them"
