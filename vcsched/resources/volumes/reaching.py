"""Finds the nodes that can reach a volume. Results are cached by `Reach` until node labels change."""

from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary

import numpy as np

from vcsched.columns.counters import Numbers
from vcsched.model.rules.node_affinity import evaluate, readers
from vcsched.model.rules.selectors import IN

if TYPE_CHECKING:
    from vcsched.cache.affinity.partitions import Topology
    from vcsched.cache.sums.tables import Cluster
    from vcsched.columns.table import BoolArray
    from vcsched.model.rules.node_affinity import NodeRule
    from vcsched.model.rules.volumes.reach import Reach


class Reaching:
    """Finds the node rows that match a volume's node affinity.

    Affinity to one node or zone is looked up in an index.
    """

    def __init__(self, cluster: Cluster, topology: Topology) -> None:
        self._cluster = cluster
        self._topology = topology
        self._rows: WeakKeyDictionary[Reach, Numbers] = WeakKeyDictionary()
        self._of_label: dict[str, dict[str | None, Numbers]] = {}
        self._seen = -1

    @property
    def version(self) -> int:
        """A number that changes whenever nodes, their labels or their taints change."""
        return self._topology.changed

    @property
    def size(self) -> int:
        """The number of rows in the node table."""
        return self._cluster.nodes.n

    def rows(self, reach: Reach) -> Numbers:
        """Return the rows of the nodes that match the node affinity in `reach`, in ascending order."""
        if self._seen != self.version:
            self._seen = self.version
            self._rows.clear()
            self._of_label.clear()
        found = self._rows.get(reach)
        if found is None:
            found = self._rows[reach] = self._find(reach.rule)
        return found

    def _find(self, rule: NodeRule | None) -> Numbers:
        nodes = self._cluster.nodes
        alive = nodes.alive[: nodes.n]
        if rule is None:
            return np.flatnonzero(alive)
        if rule.terms is not None and len(rule.terms) == 1:
            parts = rule.terms[0].labels
            if len(parts) == 1 and parts[0].operator == IN and len(parts[0].values) == 1:
                return self._with_label(parts[0].key, parts[0].values[0])
        every: BoolArray = alive.copy()
        label, _ = readers(self._cluster, slice(nodes.n))
        return np.flatnonzero(evaluate(rule, every, label, lambda part: every))

    def _with_label(self, key: str, value: str) -> Numbers:
        of_value = self._of_label.get(key)
        if of_value is None:
            domains = self._topology.by_label(key).of
            order = np.argsort(domains, kind="stable")
            values = self._cluster.label(key).values
            numbers, starts = np.unique(domains[order], return_index=True)
            parts = np.split(order, starts[1:])
            of_value = self._of_label[key] = {
                values[number] if number >= 0 else None: part for number, part in zip(numbers, parts, strict=True)
            }
        return of_value.get(value, _NOWHERE)


_NOWHERE: Numbers = np.zeros(0, dtype=np.intp)
