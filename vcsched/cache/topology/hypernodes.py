"""Builds topology domains from HyperNode objects (spec 07 §3).

An error in one HyperNode does not affect the others:

- A missing or invalid member is left out.
- A HyperNode with two parents belongs to the parent whose name sorts first.
- HyperNodes that form a cycle are left out.
"""

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING

from vcsched.model.rules.patterns import compile_pattern
from vcsched.model.rules.selectors import compile_label_selector, problem
from vcsched.model.topology.tree import Domain, DomainTree

if TYPE_CHECKING:
    from vcsched.kube.objects import HyperNode
    from vcsched.model.node import Node


class Members:
    """The members of one HyperNode. `matched` has the names of the nodes that its patterns and labels select."""

    def __init__(self, obj: HyperNode) -> None:
        self.obj = obj
        self.named: list[str] = []
        self.children: list[str] = []
        self.matched: set[str] = set()
        self.flaws: list[str] = []
        self._patterns: list[Callable[[str], object]] = []
        self._selectors: list[Callable[[Mapping[str, str]], bool]] = []
        for number, member in enumerate(obj.spec.members):
            selector, field = member.selector, f"spec.members[{number}].selector"
            if selector.exact_match is not None:
                (self.children if member.type == "HyperNode" else self.named).append(selector.exact_match.name)
            elif member.type != "Node":
                self.flaws.append(f"{field} is ignored; a member of type HyperNode needs exactMatch")
            elif selector.regex_match is not None:
                try:
                    self._patterns.append(compile_pattern(selector.regex_match.pattern))
                except ValueError as error:
                    self.flaws.append(f"{field}.regexMatch.pattern is invalid ({error}) and selects no node")
            elif why := problem(selector.label_match):
                self.flaws.append(f"{field}.labelMatch selects no node: {why}")
            elif (rule := compile_label_selector(selector.label_match)).requirements:
                self._selectors.append(rule.matches)

    @property
    def selects(self) -> bool:
        """Whether any member is a pattern or a label selector."""
        return bool(self._patterns or self._selectors)

    def match(self, name: str, node: Node | None) -> None:
        """Update `matched` for a node that was added, relabelled or, if `node` is None, deleted."""
        if node is not None and (
            any(found(name) for found in self._patterns) or any(matches(node.labels) for matches in self._selectors)
        ):
            self.matched.add(name)
        else:
            self.matched.discard(name)


def hypernode_tree(hypernodes: Mapping[str, Members], nodes: Mapping[str, Node], n: int) -> tuple[DomainTree, bool]:
    """Return the tree of these HyperNodes, and whether they are free of cycles and of HyperNodes with two parents.

    `n` is the number of rows in the node table.
    """
    names = sorted(hypernodes)
    flaws = [f"HyperNode {name}: {flaw}" for name in names for flaw in hypernodes[name].flaws]
    parents: dict[str, str] = {}
    conflicts: list[str] = []
    for name in names:
        for child in hypernodes[name].children:
            if child not in hypernodes:
                flaws.append(f"HyperNode {name}: its member HyperNode {child} does not exist")
            elif parents.setdefault(child, name) != name:
                conflicts.append(
                    f"HyperNode {child} is a member of both {parents[child]} and {name}; remove it from one"
                )
    left_out: set[str] = set()
    for cycle in _cycles(parents):
        left_out.update(cycle)
        conflicts.append(f"HyperNodes {', '.join(sorted(cycle))} are members of each other and are ignored")

    specs = {name: hypernodes[name].obj.spec for name in names if name not in left_out}
    domains = {name: Domain(name, spec.tier, tier_name=spec.tier_name) for name, spec in specs.items()}
    tier_names: dict[str, int] = {}
    for name in names:
        spec = hypernodes[name].obj.spec
        if spec.tier_name:
            tier_names[spec.tier_name] = min(spec.tier, tier_names.get(spec.tier_name, spec.tier))
    for name, domain in domains.items():
        members = hypernodes[name]
        domain.own_rows = [nodes[member].row for member in (*members.named, *members.matched) if member in nodes]
        if parents.get(name, "") in domains:
            domains[parents[name]].adopt(domain)
    root_tier = max([0, *[members.obj.spec.tier for members in hypernodes.values()]]) + 1
    rows = [node.row for node in nodes.values()]
    return DomainTree(list(domains.values()), root_tier, rows, n, tier_names, conflicts + flaws), not conflicts


def _cycles(parents: dict[str, str]) -> list[list[str]]:
    cycles: list[list[str]] = []
    seen: set[str] = set()
    for first in parents:
        name, path = first, []
        while name in parents and name not in seen:
            seen.add(name)
            path.append(name)
            name = parents[name]
        if name in path:
            cycles.append(path[path.index(name) :])
    return cycles
