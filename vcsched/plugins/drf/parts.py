"""The part of the cluster that is due to each queue of a hierarchy: up to it queues take back room, beyond it pods go.

From the root down each resource is divided by weight among the nodes below, as far as their queues ask for it, and
what one does not ask for the others get. A node's own queues stand beside the nodes below it, each with weight 1.

Parts follow from what is asked for, not from who holds it, so no eviction changes them: who has taken room up to his
part keeps it, and when all who could have done so, evictions end. Pods cannot be cut, though. Of ten users who are
due 0.4 pods each, four have a whole one: first those who run one, so that nobody goes for his equal.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.space import PODS
from vcsched.model.amounts.algebra import tolerance
from vcsched.plugins.drf.smallest import Smallest
from vcsched.shares.request_peaks import RequestPeaks
from vcsched.shares.totals import left_by_others

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.task import Task
    from vcsched.plugins.drf.hierarchy import Hierarchy

NEARLY = 1 - 1e-9
"""So much of a pod is a whole one: sums are rounded."""


class Parts:
    """Kept over sessions. `due` is float64[C, rows] by row of the queue table, and another object when it has changed
    or other resources are held beyond somebody's part."""

    def __init__(self) -> None:
        self.due: FloatArray = np.zeros((0, 0))
        self._beyond: set[int] = set()  # columns of which a queue holds more than its part
        self.contested: list[int] = []  # columns of which queues request more than there is
        self._hierarchy: Hierarchy | None = None
        self._made_of: tuple[FloatArray, ...] = ()
        self._requests = RequestPeaks()
        self.smallest = Smallest()

    def begin(self, ssn: Session, hierarchy: Hierarchy) -> None:
        """A session begins: divide the cluster, unless nothing has changed."""
        if hierarchy is not self._hierarchy:
            self._hierarchy, self._made_of = hierarchy, ()
        self.smallest.begin(ssn)
        table, n = ssn.queue_table, ssn.queue_table.n
        left = np.array(left_by_others(ssn))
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

    def some_give(self, tasks: Sequence[Task]) -> bool:
        """Whether a queue held more than its part of something that these tasks ask for, when the session began."""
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
    """float64[C, k]: what is due to k queues, which belong to these nodes and ask for so much (float64[C, k])."""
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
            due[column, level] = _poured(due[column], parent[level], wanted[level], weight[level])
    return due[:, inner:]


def _poured(due: FloatArray, parent: IntArray, wanted: FloatArray, weight: FloatArray) -> FloatArray:
    """float64[k]: what is due to the parents of k nodes, divided among these by weight up to what each wants."""
    order = np.lexsort((wanted / weight, parent))  # who is satisfied first stands first
    above, wanted, weight = parent[order], wanted[order], weight[order]
    first = np.flatnonzero(np.diff(above, prepend=-1))
    count = np.diff(first, append=len(above))

    def before(amounts: FloatArray) -> FloatArray:
        """The sum over those of the same parent that stand before."""
        sums = np.cumsum(amounts) - amounts
        earlier: FloatArray = sums - np.repeat(sums[first], count)
        return earlier

    weights = np.repeat(np.add.reduceat(weight, first), count) - before(weight)
    level = (due[above] - before(wanted)) / weights  # for a weight of 1; falls once somebody before wants more
    found = np.empty(len(order))
    found[order] = np.minimum(wanted, np.repeat(np.maximum.reduceat(level, first), count) * weight)
    return found


def in_whole_pods(
    hierarchy: Hierarchy, nodes: IntArray, pod: FloatArray, due: FloatArray, asked: FloatArray, held: FloatArray
) -> FloatArray:
    """float64[k]: what is due to k queues that ask for more, each a multiple of its smallest job. What is left over
    makes whole ones for others below the same node, and what is left there for those below the next node up."""
    count = np.floor(due / (pod * NEARLY))
    found = np.multiply(count, pod, out=np.zeros_like(due), where=count > 0)
    rest = due - found
    left = np.bincount(nodes, rest, len(hierarchy.parent)).tolist()
    below: list[list[int]] = [[] for _ in left]
    for place in np.lexsort((-rest, held < found + pod)).tolist():  # first those who hold one more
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
