"""Turns another system's tree of quotas into Queues that the admission webhook accepts (spec 08 §3.3).

The webhook requires that:

- guarantee <= deserved <= capability in each queue;
- the amounts of a queue's children sum to at most the queue's own;
- no capability exceeds the capability of an ancestor.

The other systems are less strict, so amounts are adjusted. Each change of a stated amount is reported.
"""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from math import floor

from vcsched.cli.migrate.model import Amounts, InputError, Migration, Obj
from vcsched.kube.keys import SCHEDULING_API

DEEPEST = 5
"""The levels below root that admission allows by default."""
_LEAST_LIMIT = {"cpu": Fraction(1, 1000), "memory": Fraction(1)}
"""The capability that stands for a limit of 0 on cpu or memory, since a capability of 0 means no limit for these."""


@dataclass(slots=True, eq=False)
class Node:
    """A Queue that the migration will create, as a node in the tree of queues.

    `origin` names the object from which the Queue is translated. `longer_name` is tried if `name` is not unique.
    """

    origin: str
    name: str
    longer_name: str = ""
    parent: Node | None = None
    deserved: Amounts = field(default_factory=dict)
    guarantee: Amounts = field(default_factory=dict)
    capability: Amounts = field(default_factory=dict)
    more: Obj = field(default_factory=dict)  # further fields of the spec
    children: list[Node] = field(default_factory=list)

    @property
    def top(self) -> Node:
        """The highest ancestor of this tree node, or the node itself.

        `link` must have run first, to rule out cycles.
        """
        node = self
        while node.parent is not None:
            node = node.parent
        return node


def link(nodes: Sequence[Node]) -> list[Node]:
    """Fill in `children` and return the nodes with parents first. Raises `InputError` for a cycle."""
    for node in nodes:
        if node.parent is not None:
            node.parent.children.append(node)
    ordered = [node for node in nodes if node.parent is None]
    for node in ordered:
        ordered += node.children
    if cyclic := set(nodes) - set(ordered):
        raise InputError(f"{min(node.origin for node in cyclic)}: its parents form a cycle; remove one of the links")
    return ordered


def add_queues(ordered: Sequence[Node], migration: Migration) -> None:
    """Add a Queue manifest to `migration` for each tree node in `ordered`, the result of `link`.

    The nodes' names and amounts are first adjusted in place, so that the admission webhook accepts them.
    """
    _rename(ordered, migration)
    stated = {node: dict(node.deserved) for node in ordered}
    for node in reversed(ordered):
        for name, needed in total(child.deserved for child in node.children).items():
            node.deserved[name] = max(node.deserved.get(name, needed), needed)
    limits: dict[Node | None, Amounts] = {None: {}}
    depths: dict[Node | None, int] = {None: 0}
    for node in ordered:
        limits[node] = _fit(node, limits[node.parent], migration)
        depths[node] = depths[node.parent] + 1
        if depths[node] == DEEPEST + 1:
            migration.note(node.origin, f"is {DEEPEST + 1} levels deep; raise the controllers' --max-queue-depth")
        for name, before in stated[node].items():
            if (after := node.deserved[name]) != before:
                why = "to cover its children" if after > before else "to fit its own and its ancestors' limits"
                migration.note(node.origin, f"deserves {name} {spell(name, after)}, not {spell(name, before)}, {why}")
    for node in reversed(ordered):
        wanted = total([node.guarantee, *(child.guarantee for child in node.children)])
        node.guarantee = {name: min(value, node.deserved[name]) for name, value in wanted.items() if value}
    migration.queues += map(_queue, ordered)


def total(amounts: Iterable[Amounts]) -> Amounts:
    """Return the sum for each resource."""
    summed: Amounts = {}
    for each in amounts:
        for name, value in each.items():
            summed[name] = summed.get(name, Fraction()) + value
    return summed


def spell(resource: str, value: Fraction) -> str:
    """Write an amount as a Kubernetes quantity, without rounding to a larger unit."""
    if value.denominator != 1:
        return f"{floor(value * 1000)}m"
    if value and resource.endswith(("memory", "storage")):
        units = {"Ti": 2**40, "T": 10**12, "Gi": 2**30, "G": 10**9, "Mi": 2**20, "M": 10**6}
        return next((f"{value // size}{unit}" for unit, size in units.items() if not value % size), str(value))
    return str(value)


def _fit(node: Node, above: Amounts, migration: Migration) -> Amounts:
    """Lower a queue's amounts to fit its own capability and `above`, the capabilities of its ancestors.

    The children's deserved amounts are then scaled down, if necessary, to fit the queue's. Return the capabilities that
    apply to the queue, including the inherited ones.
    """
    for name, least in _LEAST_LIMIT.items():
        if node.capability.get(name) == 0:
            migration.note(node.origin, f"pods that request {name} cannot start in it: its limit of 0 is written as "
                           f"{spell(name, least)}, since a capability of 0 means no limit")  # fmt: skip
    node.capability = {name: min(value, above.get(name, value)) for name, value in node.capability.items()}
    limits = above | node.capability
    node.deserved = {name: min(value, limits.get(name, value)) for name, value in node.deserved.items()}
    for name, needed in total(child.deserved for child in node.children).items():
        if needed > node.deserved[name]:
            step = Fraction(1, 1000) if name == "cpu" else Fraction(1)
            for child in node.children:
                if name in child.deserved:
                    child.deserved[name] = child.deserved[name] * node.deserved[name] / needed // step * step
    return limits


def _rename(nodes: Sequence[Node], migration: Migration) -> None:
    uses = Counter(_dns_name(node.name) for node in nodes)
    taken = {"root"}
    for node in nodes:
        name = _dns_name(node.name)
        if uses[name] > 1 and node.longer_name:
            name = _dns_name(node.longer_name)
        if name == "default" and node.children:  # jobs without a queue go to `default`, and only leaves take jobs
            name = "default-parent"
        unique, number = name, 1
        while unique in taken:
            number += 1
            unique = f"{name}-{number}"
        taken.add(unique)
        if unique != node.name:
            migration.note(node.origin, f"becomes queue {unique}")
        node.name = unique


def _dns_name(text: str) -> str:
    labels = (re.sub(r"[^a-z0-9-]+", "-", label).strip("-") for label in text.lower()[:240].split("."))
    return ".".join(filter(None, labels)) or "queue"


def _queue(node: Node) -> Obj:
    def spelled(amounts: Amounts) -> Obj:
        return {name: spell(name, value) for name, value in sorted(amounts.items())}

    capability = {name: value or _LEAST_LIMIT.get(name, value) for name, value in node.capability.items()}
    spec: Obj = {
        "parent": node.parent.name if node.parent is not None else "root",
        "deserved": spelled(node.deserved),
        "guarantee": {"resource": spelled(node.guarantee)} if node.guarantee else None,
        "capability": spelled(capability),
    }
    spec = {key: value for key, value in spec.items() if value} | node.more
    return {"apiVersion": SCHEDULING_API, "kind": "Queue", "metadata": {"name": node.name}, "spec": spec}
