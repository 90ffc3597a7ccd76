"""Domains from node labels: the nodes with one value of a label are one domain (docs/scheduling/placement.md)."""

from collections.abc import Collection
from typing import TYPE_CHECKING

from vcsched.model.topology.tree import Domain, DomainTree

if TYPE_CHECKING:
    from vcsched.model.node import Node


def label_tree(levels: tuple[str, ...], nodes: Collection[Node], n: int) -> DomainTree:
    """Build the tree of domains from node labels. `levels` has the label keys, from the widest level to the narrowest.

    The narrowest level is tier 1. The levels nest, so equal rack names in two blocks are two racks. A node that lacks a
    label skips that level. `n` is the number of rows in the node table.
    """
    by_path: dict[str, Domain] = {}
    by_values: dict[tuple[str | None, ...], list[int]] = {}
    for node in nodes:
        by_values.setdefault(tuple([node.labels.get(key) for key in levels]), []).append(node.row)
    for values, rows in by_values.items():
        parent: Domain | None = None
        for depth, value in enumerate(values):
            if value is None:
                continue
            path = f"{levels[depth]}={value}" if parent is None else f"{parent.name},{levels[depth]}={value}"
            if path not in by_path:
                by_path[path] = Domain(path, len(levels) - depth, value or '""')
                if parent is not None:
                    parent.adopt(by_path[path])
            parent = by_path[path]
        if parent is not None:
            parent.own_rows += rows
    tiers = {key: len(levels) - depth for depth, key in enumerate(levels)}
    names = {**{key.rpartition("/")[2]: tier for key, tier in tiers.items()}, **tiers}
    return DomainTree(list(by_path.values()), len(levels) + 1, [node.row for node in nodes], n, names)
