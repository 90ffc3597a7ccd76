"""Computes each queue's *part*: its fair share of the cluster in a queue hierarchy.

A queue may reclaim up to its part, and can lose the pods beyond its part.

From the root down, each resource is divided by weight among the children of a tree node. A child gets at most what its
queues request, and the rest goes to the other children. A tree node's own queues count as further children, each with
weight 1.

Parts depend on requests and not on who holds the resources, so no eviction changes the parts. A queue that has
reclaimed its part keeps the part. Evictions end when all queues have their parts.

Parts are rounded to whole pods. For example, if ten queues are due 0.4 pods each, four of them get a whole pod. Queues
that already run a pod are preferred, so that no pod is evicted for an equally entitled pod.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.space import PODS
from vcsched.model.amounts.algebra import tolerance
from vcsched.plugins.drf.smallest import Smallest
from vcsched.shares.request_peaks import RequestPeaks
from vcsched.shares.totals import available_to_queues

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.task import Task
    from vcsched.plugins.drf.hierarchy import Hierarchy

NEARLY = 1 - 1e-9
"""The fraction of a pod that counts as a whole pod, to allow for rounding errors in sums."""


class Parts:
    """Each queue's fair share of the cluster in a queue hierarchy, kept across sessions.

    `due` has the shares, by resource column and queue row. The victim search takes a new array as the sign that its
    caches are outdated. So `due` is replaced in two cases:

    - Its values change.
    - A resource becomes overused or stops being so. Overused means that some queue holds more than its share.
    """

    def __init__(self) -> None:
        self.due: FloatArray = np.zeros((0, 0))
        self._beyond: set[int] = set()  # columns of which a queue holds more than its part
        self.contested: list[int] = []  # columns of which queues request more than there is
        self._hierarchy: Hierarchy | None = None
        self._made_of: tuple[FloatArray, ...] = ()
        self._requests = RequestPeaks()
        self.smallest = Smallest()

    def begin(self, ssn: Session, hierarchy: Hierarchy) -> None:
        """Start a session: divide the cluster among the queues again, unless nothing has changed."""
        if hierarchy is not self._hierarchy:
            self._hierarchy, self._made_of = hierarchy, ()
        self.smallest.begin(ssn)
        table, n = ssn.queue_table, ssn.queue_table.n
        left = np.array(available_to_queues(ssn))
        self._requests.forget(ssn.cluster.lengths.finished)
        asked = self._requests.highest(ssn.steady, ssn.usable.requested())
        made_of = left, asked, table.charged[:, :n]
        if self._made_of and all(map(np.array_equal, self._made_of, made_of, strict=False)):
            return
        self._made_of = total, _, held = *made_of[:2], made_of[2].copy()
        least = np.array([tolerance(name) for name in ssn.space.names])[:, None]
        due = self._divide(ssn, hierarchy, total, asked, held, least)
        self.contested = np.flatnonzero(asked.sum(axis=1) > total).tolist()
        beyond = set(np.flatnonzero((held - due >= least).any(axis=1)).tolist()) - {PODS}
        if beyond != self._beyond or not np.array_equal(due, self.due):
            self.due, self._beyond = due, beyond

    def any_queue_exceeds(self, tasks: Sequence[Task]) -> bool:
        """Return whether some queue holds more than its fair share of a resource that `tasks` request.

        The answer is as of the start of the session.
        """
        return any(column in self._beyond for task in tasks for column, _ in task.request.items)

    def _divide(
        self,
        ssn: Session,
        hierarchy: Hierarchy,
        total: FloatArray,
        asked: FloatArray,
        held: FloatArray,
        least: FloatArray,
    ) -> FloatArray:
        queues = [(queue, node) for node, own in enumerate(hierarchy.queues) for queue in own]
        rows = np.array([queue.row for queue, _ in queues])
        nodes = np.array([node for _, node in queues])
        due = np.zeros_like(asked)
        due[:, rows] = divided(total, hierarchy, nodes, asked[:, rows])
        has_all = asked - due < least
        due[has_all] = asked[has_all]
        for column in np.flatnonzero(~has_all.all(axis=1)).tolist():
            if column != PODS:
                short = np.flatnonzero(~has_all[column, rows])
                pod = self.smallest.of(ssn, column)[rows[short]]
                amounts = [part[column, rows[short]] for part in (due, asked, held)]
                due[column, rows[short]] = in_whole_pods(hierarchy, nodes[short], pod, *amounts)
        return due


def divided(total: FloatArray, hierarchy: Hierarchy, nodes: IntArray, asked: FloatArray) -> FloatArray:
    """Divide the cluster's `total` among k queues, and return what is due to each as float64[C, k].

    `nodes` has each queue's node in the hierarchy, and `asked` (float64[C, k]) its requests.
    """
    inner, depths = len(hierarchy.parent), np.array(hierarchy.depth)
    parent = np.concatenate([hierarchy.parent, nodes])
    depth = np.concatenate([depths, depths[nodes] + 1])
    weight = np.concatenate([hierarchy.weight, np.ones(len(nodes))])
    levels = [np.flatnonzero(depth == level) for level in range(1, int(depth.max()) + 1)]
    due = np.zeros((len(total), len(parent)))
    for column, amount in enumerate(total):
        wanted = np.concatenate([np.zeros(inner), asked[column]])
        for level in reversed(levels):
            wanted += np.bincount(parent[level], wanted[level], len(parent))
        due[column, 0] = amount
        for level in levels:
            due[column, level] = _divide_among_children(due[column], parent[level], wanted[level], weight[level])
    return due[:, inner:]


def _divide_among_children(due: FloatArray, parent: IntArray, wanted: FloatArray, weight: FloatArray) -> FloatArray:
    """Divide what is `due` to each parent among its children, by weight and up to what each child has `wanted`.

    `parent`, `wanted`, `weight` and the result have one value for each child.
    """
    order = np.lexsort((wanted / weight, parent))  # siblings in the order in which they are satisfied
    above, wanted, weight = parent[order], wanted[order], weight[order]
    first = np.flatnonzero(np.diff(above, prepend=-1))
    count = np.diff(first, append=len(above))

    def before(amounts: FloatArray) -> FloatArray:
        """Return, for each child, the sum of `amounts` over its earlier siblings."""
        sums = np.cumsum(amounts) - amounts
        earlier: FloatArray = sums - np.repeat(sums[first], count)
        return earlier

    weights = np.repeat(np.add.reduceat(weight, first), count) - before(weight)
    level = (due[above] - before(wanted)) / weights  # per unit of weight; falls after an unmet sibling
    found = np.empty(len(order))
    found[order] = np.minimum(wanted, np.repeat(np.maximum.reduceat(level, first), count) * weight)
    return found


def in_whole_pods(
    hierarchy: Hierarchy, nodes: IntArray, pod: FloatArray, due: FloatArray, asked: FloatArray, held: FloatArray
) -> FloatArray:
    """Round the shares `due` of k queues to whole jobs, for one resource. Each array has one value for each queue.

    All these queues have `asked` for more than their shares. `pod` has the size of each queue's smallest job, and each
    share is rounded down to a multiple of that size.

    The remainders below one tree node are pooled, and given out as whole jobs to the queues below that tree node.
    Queues that have `held` such a further job come first. Whatever is still left joins the pool of the parent node.
    """
    count = np.floor(due / (pod * NEARLY))
    found = np.multiply(count, pod, out=np.zeros_like(due), where=count > 0)
    rest = due - found
    left = np.bincount(nodes, rest, len(hierarchy.parent)).tolist()
    below: list[list[int]] = [[] for _ in left]
    for place in np.lexsort((-rest, held < found + pod)).tolist():  # first the queues that hold one more pod
        for node in hierarchy.way_up(int(nodes[place])):
            below[node].append(place)
    lacks, size = (asked - found).tolist(), (pod * NEARLY).tolist()
    for node in range(len(left) - 1, -1, -1):
        for place in below[node]:
            if size[place] <= left[node] and size[place] <= lacks[place]:
                found[place] += pod[place]
                left[node] -= pod[place]
                lacks[place] -= pod[place]
        if node:
            left[hierarchy.parent[node]] += left[node]
    return found
