"""Topology domains and their tree. A domain is a set of nodes that are close to each other, such as a rack.

A tree is built from HyperNodes or from node labels, and is never changed. Its root contains every node. A lower tier
means a faster network (spec 07 §3.6, docs/scheduling/placement.md#hypernodes-and-levels).
"""

from collections.abc import Iterable, Iterator
from typing import Any, override

import numpy as np

from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.columns.table import BoolArray, FloatArray, IntArray
from vcsched.model.hypernode import ROOT


class Domain:
    """One topology domain, such as a rack.

    - `name`: unique within the tree.
    - `label`: what messages call the domain.
    - `rows`: the rows of the domain's nodes, ascending.
    - `index`: the domain's position in depth-first order.
    - `end`: the position after the domain's last descendant.

    The tree sets `rows`, `index` and `end`.
    """

    def __init__(self, name: str, tier: int, label: str = "", tier_name: str = "") -> None:
        self.name = name
        self.tier = tier
        self.tier_name = tier_name  # of a HyperNode
        self.label = label or name
        self.parent: Domain | None = None
        self.children: list[Domain] = []
        self.own_rows: list[int] = []  # direct members
        self.rows: IntArray = np.zeros(0, dtype=np.int64)
        self.index = self.end = 0
        self._nodes: NodeSet | None = None

    @property
    def nodes(self) -> NodeSet:
        """The domain's nodes as a node set."""
        if self._nodes is None:
            self._nodes = ALL_NODES if self.parent is None else NodeSet(self.rows.tolist())
        return self._nodes

    def adopt(self, child: Domain) -> None:
        """Make a domain a child of this one."""
        child.parent = self
        self.children.append(child)

    def contains(self, other: Domain) -> bool:
        """Return whether a domain of the same tree is this one or one of its descendants."""
        return self.index <= other.index < self.end

    def upwards(self) -> Iterator[Domain]:
        """Yield this domain and its ancestors, the root last."""
        domain: Domain | None = self
        while domain is not None:
            yield domain
            domain = domain.parent

    @override
    def __repr__(self) -> str:
        return f"Domain({self.name})"


class DomainTree:
    """A tree of topology domains, built from HyperNodes or from node labels.

    `domains` lists them in depth-first order, with the root first.

    - `tier_names`: maps each name by which a job may ask for a tier to the tier's number.
    - `flaws`: messages about errors in the objects from which the tree was built.
    - `leaf[row]`: the index of the lowest domain that contains the node in `row`.
    - `position[row]`: a key that sorts nodes in depth-first order.
    """

    def __init__(
        self,
        domains: list[Domain],
        root_tier: int,
        rows: list[int],
        n: int,
        tier_names: dict[str, int] | None = None,
        flaws: list[str] | None = None,
    ) -> None:
        """Build the tree. `domains` must be linked to their children, without cycles. `rows` are the rows of all nodes,
        in a node table of `n` rows.
        """
        self.root = Domain(ROOT, root_tier, "the cluster")
        for domain in domains:
            if domain.parent is None:
                self.root.adopt(domain)
        self.root.own_rows = rows
        self.tier_names = tier_names or {}
        self.flaws = flaws or []
        self.domains = _depth_first(self.root)
        self.by_name = {domain.name: domain for domain in self.domains}
        self.tier_of: IntArray = np.array([domain.tier for domain in self.domains], dtype=np.int64)
        self.parent_of: IntArray = np.array([d.parent.index if d.parent else 0 for d in self.domains], dtype=np.int64)
        self.sizes: IntArray = np.array([len(domain.rows) for domain in self.domains], dtype=np.int64)
        self.tiers = sorted({domain.tier for domain in self.domains})
        self.leaf: IntArray = np.zeros(n, dtype=np.int64)
        for domain in sorted(self.domains[1:], key=_widest_first):
            self.leaf[domain.rows] = domain.index
        self.position: IntArray = self.leaf * n + np.arange(n)
        self._ends: IntArray = np.array([domain.end for domain in self.domains], dtype=np.int64)
        self._overlaps = False  # whether a node is in two domains of which neither contains the other
        exists = np.zeros(n)
        exists[self.root.rows] = 1.0
        self._overlaps = bool((self.sums(exists) != self.sizes).any())
        self._within: dict[tuple[int, bool], BoolArray] = {}
        self._named: dict[str, BoolArray] = {}

    @property
    def is_flat(self) -> bool:
        """Whether the root is the only domain."""
        return len(self.domains) == 1

    def best_of(self, indexes: IntArray, fitting: FloatArray) -> Domain:
        """Return the domain with the highest value in `fitting`, among the domains whose index is in `indexes`.

        `fitting` has one value for each domain of the tree. Ties go to the highest tier.
        """
        return self.domains[int(indexes[np.lexsort((-self.tier_of[indexes], -fitting[indexes]))[0]])]

    def sums(self, by_row: Any) -> FloatArray:
        """Return, for each domain, the sum of the values of its nodes. `by_row` has one value for each node row."""
        if self._overlaps:
            return np.array([by_row[domain.rows].sum() for domain in self.domains], dtype=np.float64)
        before = np.zeros(len(self.domains) + 1)  # a domain and its descendants are neighbours in depth-first order
        np.cumsum(np.bincount(self.leaf, by_row[: len(self.leaf)], len(self.domains)), out=before[1:])
        sums: FloatArray = before[self._ends] - before[:-1]
        return sums

    def within(self, tier: int, *, is_exact: bool) -> BoolArray:
        """Return a mask of the domains whose tier is at most `tier`.

        With `is_exact`, a domain of a lower tier counts only if it lies inside a domain of exactly `tier`. For example,
        a pod that requires one block cannot use a rack whose nodes have no block label.
        """
        mask = self._within.get((tier, is_exact))
        if mask is None:
            mask = np.zeros(len(self.domains), dtype=np.bool_) if is_exact else self.tier_of <= tier
            for domain in self.domains if is_exact else []:
                if domain.tier == tier:
                    mask[domain.index : domain.end] = True
            self._within[tier, is_exact] = mask
        return mask

    def within_named(self, name: str) -> BoolArray:
        """Return a mask of the domains that a job may use if it asks for the tier called `name`.

        One name may stand for different tier numbers in different branches of the tree. Let L be the lowest of these
        numbers. The mask has:

        - every domain with that tier name, and all domains inside it;
        - every domain of tier L that has no tier name, and all domains inside it;
        - every domain below tier L.
        """
        mask = self._named.get(name)
        if mask is None:
            lowest = self.tier_names[name]
            mask = self._named[name] = self.tier_of < lowest
            for domain in self.domains[1:]:
                if domain.tier_name == name or (domain.tier == lowest and not domain.tier_name):
                    mask[domain.index : domain.end] = True
        return mask

    def containing(self, rows: Iterable[int]) -> Domain | None:
        """Return the lowest domain that contains all these nodes, or None if there are no nodes."""
        distinct = set(rows)
        if not distinct:
            return None
        if not self._overlaps:
            leaves: list[int] = self.leaf[list(distinct)].tolist()
            last = self.domains[max(leaves)]
            return next(domain for domain in self.domains[min(leaves)].upwards() if domain.contains(last))
        chosen = np.zeros(len(self.leaf))
        chosen[list(distinct)] = 1.0
        holding = (self.sums(chosen) == len(distinct)).nonzero()[0].tolist()
        return min([self.domains[index] for index in holding], key=_lowest_first, default=self.root)

    def common_ancestor(self, a: str, b: str) -> str:
        """Return the name of the lowest domain that contains the domains `a` and `b`. If one name is empty, return the
        other.
        """
        if not a or not b:
            return a or b
        one, other = self.by_name.get(a, self.root), self.by_name.get(b, self.root)
        return next(domain.name for domain in one.upwards() if domain.contains(other))

    def tier_name(self, tier: int) -> str:
        """Return the first name of a tier, or ""."""
        return next((name for name, named in self.tier_names.items() if named == tier), "")


def _depth_first(root: Domain) -> list[Domain]:
    """Return all domains of a tree in depth-first order, and set the `index`, `end` and `rows` of each."""
    domains: list[Domain] = []
    # No recursion, because HyperNodes may form a chain of any length.
    stack = [root]
    while stack:
        domain = stack.pop()
        domain.index = len(domains)
        domains.append(domain)
        stack.extend(reversed(domain.children))
    for domain in reversed(domains):
        domain.end = domain.children[-1].end if domain.children else domain.index + 1
        own = np.array(domain.own_rows, dtype=np.int64)
        domain.rows = np.unique(np.concatenate([own, *[child.rows for child in domain.children]]))
        domain.own_rows = []
    return domains


def _widest_first(domain: Domain) -> tuple[int, int]:
    return -domain.tier, domain.index


def _lowest_first(domain: Domain) -> tuple[int, int]:
    return domain.tier, -domain.index
