"""Divides the node rows into topology domains, such as zones, racks or hosts.

Each division is called a partition. Partitions are cached until a node is added or removed, or changes its labels or
taints. Spec 06 §2.12, §2.16 rule 3, §3.7 rule 4.
"""

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.counters import Clock, Domains, Numbers
from vcsched.columns.table import BoolArray
from vcsched.model.form import Form
from vcsched.model.node import taints_of
from vcsched.model.rules.node_affinity import evaluate, readers, rule_of
from vcsched.model.rules.taints import untolerated

if TYPE_CHECKING:
    from vcsched.cache.sums.tables import Cluster

MOST_READERS = 2000  # sums kept over one partition: at 5,000 nodes 40 kB each


class Inclusion(NamedTuple):
    """Says which nodes a spread constraint takes into account.

    - `keys`: the label keys that a node must have.
    - `honors_affinity`: the node must also match the pod's node selector and node affinity.
    - `honors_taints`: the pod must also tolerate the node's taints.
    """

    keys: tuple[str, ...]
    honors_affinity: bool
    honors_taints: bool


class Topology:
    """Divides the nodes into topology domains, such as zones or hosts, and caches each such division, or *partition*.

    `changed` is the value of the counters' logical `Clock` at the last change of nodes.
    """

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self._cluster = cluster
        self._clock = clock
        self._domains: dict[object, Domains] = {}
        self.changed = 0

    def nodes_changed(self) -> None:
        """Drop all partitions after a node was added or removed, or its labels or taints changed."""
        self.forget_sums()
        self._domains.clear()
        self.changed = self._clock.tick()

    def forget_sums(self) -> None:
        """Drop the cached sums of pod counts per domain. They are computed again when next read."""
        for domains in self._domains.values():
            domains.forget_sums()

    def forget_counted(self) -> None:
        """Drop the partitions that `by_counted_label` built. Call `forget_sums` first."""
        self._domains = {name: domains for name, domains in self._domains.items() if not isinstance(name, tuple)}

    def by_label(self, key: str) -> Domains:
        """Return the partition with one domain for each value of a label. Nodes without the label are in no domain."""
        return self._kept(key) or self._keep(key, *self._of_label(key))

    def by_row(self) -> Domains:
        """Return the partition in which each node is its own domain."""
        n = self._cluster.nodes.n
        return self._kept(None) or self._keep(None, np.arange(n, dtype=np.intp), n)

    def by_counted_label(self, key: str, form: Form, inclusion: Inclusion) -> Domains:
        """Return the partition by the label `key`, with only the nodes that a spread constraint takes into account.

        `inclusion` has the constraint's rules for that, and `form` the pod's node affinity and tolerations.
        """
        asks_affinity = inclusion.honors_affinity and rule_of(form).restricts
        who = form if asks_affinity or inclusion.honors_taints else None
        name = (key, who, inclusion)
        kept = self._kept(name)
        if kept is not None:
            return kept
        every = self.by_label(key)
        return self._keep(name, np.where(self._included(form, inclusion), every.of, -1), every.size)

    def verify(self) -> None:
        """Recompute the cached partitions and sums per domain, and raise `AssertionError` if one differs."""
        for name, domains in self._domains.items():
            if isinstance(name, str):
                column = self._cluster.label(name)
                for row, node in enumerate(self._cluster.node_at):
                    value = None if node is None else node.labels.get(name)
                    domain = int(domains.of[row])
                    kept = column.values[domain] if domain >= 0 else None
                    if kept != value:
                        raise AssertionError(f"{name} of row {row}: kept {kept}, recomputed {value}")
            domains.verify()

    def _kept(self, name: object) -> Domains | None:
        domains = self._domains.get(name)
        if domains is not None and domains.readers > MOST_READERS:
            domains.forget_sums()
        return domains

    def _keep(self, name: object, of: Numbers, size: int) -> Domains:
        of[~self._cluster.nodes.alive[: len(of)]] = -1
        domains = self._domains[name] = Domains(of, size)
        return domains

    def _of_label(self, key: str) -> tuple[Numbers, int]:
        column = self._cluster.label(key)
        none = column.intern(None)
        of = column.ids[: self._cluster.nodes.n].astype(np.intp)
        of[of == none] = -1
        return of, len(column.values)

    def _included(self, form: Form, inclusion: Inclusion) -> BoolArray:
        cluster = self._cluster
        rows = slice(0, cluster.nodes.n)
        mask: BoolArray = np.ones(cluster.nodes.n, dtype=np.bool_)
        for key in inclusion.keys:
            mask &= self.by_label(key).of >= 0
        if inclusion.honors_affinity:
            mask = evaluate(rule_of(form), mask, *readers(cluster, rows))
        if inclusion.honors_taints:
            tolerations = form.spec.tolerations
            taints = cluster.attribute(taints_of).select(rows)
            mask = mask & taints.where(lambda those: untolerated(those or (), tolerations) is None)
        return mask
