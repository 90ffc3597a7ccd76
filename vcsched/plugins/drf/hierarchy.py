"""The hierarchy that queues describe in their annotations (spec 05 §6.2).

`volcano.sh/hierarchy: root/eng/dev` is the path of a queue, and `volcano.sh/hierarchy-weights: 1/2/8` has the weight of
each element of that path. The root always has weight 1. A weight that cannot be read or is below 1 counts as 1. If two
queues give the same element different weights, the older queue decides. Jobs of queues without the annotation belong to
the root.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from vcsched.kube.keys import HIERARCHY, HIERARCHY_WEIGHTS

if TYPE_CHECKING:
    from vcsched.model.queue import Queue

Steps = tuple[tuple[str, float], ...]


class Hierarchy:
    """The tree that the queues' hierarchy annotations describe. Its nodes are numbered, and 0 is the root.

    `paths` maps each queue name to the tree nodes from just below the root down to the queue's own.
    """

    def __init__(self, queues: Iterable[Queue]) -> None:
        self.parent: list[int] = [-1]
        self.weight: list[float] = [1.0]
        self.depth: list[int] = [0]
        self.children: list[list[int]] = [[]]
        self.queues: list[list[Queue]] = [[]]  # the queues whose jobs belong to the node
        self.paths: dict[str, tuple[int, ...]] = {}
        names: dict[tuple[int, str], int] = {}
        for queue in sorted(queues, key=lambda q: (q.created, q.name)):
            node, path = 0, []
            for name, weight in steps(queue):
                below = names.get((node, name))
                if below is None:
                    below = names[node, name] = self._add(node, weight)
                node = below
                path.append(node)
            self.queues[node].append(queue)
            self.paths[queue.name] = tuple(path)

    def node_of(self, queue: Queue) -> int:
        """Return the tree node to which the jobs of a queue belong."""
        path = self.paths[queue.name]
        return path[-1] if path else 0

    def way_up(self, node: int) -> list[int]:
        """Return a tree node and all its ancestors, with the root last."""
        way = [node]
        while way[-1]:
            way.append(self.parent[way[-1]])
        return way

    def _add(self, parent: int, weight: float) -> int:
        node = len(self.parent)
        self.parent.append(parent)
        self.weight.append(weight)
        self.depth.append(self.depth[parent] + 1)
        self.children[parent].append(node)
        self.children.append([])
        self.queues.append([])
        return node


def steps(queue: Queue) -> Steps:
    """Return the (name, weight) of each element after the root in a queue's path, such as `root/eng/dev`."""
    said = queue.obj.metadata.annotations
    names = said.get(HIERARCHY, "").split("/")[1:]
    weights = said.get(HIERARCHY_WEIGHTS, "").split("/")[1:]
    return tuple((name, _weight(weights, place)) for place, name in enumerate(names))


def _weight(weights: list[str], place: int) -> float:
    try:
        weight = float(weights[place])
    except IndexError, ValueError:
        return 1.0
    return weight if weight >= 1 else 1.0
