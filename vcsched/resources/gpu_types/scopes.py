"""Computes the *scope* of a pod: the GPU types that the pod can use, as resource columns.

The scope depends on:

- the pod's node selector and node affinity, for any label;
- the taints and the size of the nodes;
- the selectors of the pod's claims;
- queue capabilities of 0.

Cordons and outages are ignored, so a scope rarely changes. With an autoscaler, a scope can also include a type that has
a column but that no node has at present, because such nodes could be added.
"""

from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from vcsched.kube.keys import GPU_PRODUCT, TAINTS_OF_NODE_STATE, ZONE
from vcsched.model.amounts.gpu_types import UNKNOWN, split_name
from vcsched.model.rules.devices.requests import result_of
from vcsched.model.rules.devices.selectors import Budget
from vcsched.model.rules.node_affinity import NodeRule, evaluate, readers, rule_of
from vcsched.model.rules.taints import untolerated
from vcsched.resources.devices.devices import Devices
from vcsched.resources.gpu_types.offers import devices_by_type

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.objects import Taint, Toleration
    from vcsched.model.amounts.type_columns import TypeColumns
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.rules.devices.selectors import Selector
    from vcsched.model.task import Request, Task

_CACHED: Final = 1_000  # selections; with more, the next change of a node drops them all


class TypeRules(NamedTuple):
    """The configuration that decides which GPU types a pod can use.

    - `is_on`: whether GPUs are counted by type even if no queue names a type.
    - `taints`, `affinity`, `capabilities`: whether the scheduler enforces taints, node affinity and queue capabilities.
      Only a rule that is enforced can rule a type out.
    - `is_autoscaled`: whether an autoscaler may add nodes of types that the cluster lacks now.
    """

    is_on: bool = True
    taints: bool = True
    affinity: bool = True
    capabilities: bool = True
    hierarchy: bool = False
    is_autoscaled: bool = False


class Scopes:
    """Computes which GPU types a pod can use (its scope).

    Results are cached by node rule and tolerations, and by device selectors. `follow` updates both caches.
    """

    def __init__(self, state: ClusterState, columns: TypeColumns, rules: TypeRules) -> None:
        self._state, self._columns, self._rules = state, columns, rules
        self._barred: dict[str, frozenset[int]] = {}  # by queue: the types of which a capability over it is 0
        self._by_rule: dict[tuple[NodeRule, tuple[Toleration, ...]], list[int]] = {}
        self._by_selectors: dict[tuple[Selector, ...], set[str]] = {}
        self.largest = self._largest()
        """For each GPU type that some node has, the largest amount of each resource on any node of that type."""

    def follow(self, changed: Collection[Node]) -> bool:
        """Update the cached scopes for changed or deleted nodes. Return whether any pod's GPU types may differ now."""
        before = self.largest, self._by_rule, self._by_selectors
        if len(self._by_rule) + len(self._by_selectors) > _CACHED:
            self._by_rule, self._by_selectors = {}, {}
        self.largest = self._largest()
        self._by_rule = {key: self._selected(key[0], key[1]) for key in self._by_rule}
        self._by_selectors = {key: known | self._matched(key, changed) for key, known in self._by_selectors.items()}
        return before != (self.largest, self._by_rule, self._by_selectors)

    def follow_queues(self) -> bool:
        """Reread which GPU types each queue may not use, because of a capability of 0. Return whether that has
        changed.
        """
        before, self._barred = self._barred, {}
        for name, capabilities in self._state.limits.by_queue().items():
            if barred := [column for each in capabilities for column in self._columns.typed if each.most[column] <= 0]:
                self._barred[name] = frozenset(barred)
        return before != self._barred

    @property
    def depend_on_queues(self) -> bool:
        """Whether a pod's scope may change with its queue."""
        return bool(self._barred)

    def in_queue(self, scope: frozenset[int], job: Job | None) -> frozenset[int]:
        """Return `scope` without the GPU types that a job's queue may not use. If no type would be left, return
        `scope`.
        """
        barred = None if job is None else self._barred.get(job.queue_name)
        return scope if barred is None else scope - barred or scope

    def of(self, task: Task, request: Request) -> frozenset[int]:
        """Return the columns of the GPU types that a pod can use, given its request without types."""
        selected = self.selected(rule_of(task.form), task.form.spec.tolerations)
        asked = [column for column, amount in (request.most or request).items if amount > 0]
        found = frozenset([c for c in selected if self._columns.base_of(c) in asked and self._fits(request, c)])
        if task.devices is not None:
            found = frozenset([each for each in found if self._claims_allow(task, each)])
        return self.in_queue(found, task.job)

    def selected(self, rule: NodeRule, tolerations: tuple[Toleration, ...]) -> list[int]:
        """Return the columns of the GPU types on the nodes that a pod with this node rule and these tolerations can
        use.
        """
        found = self._by_rule.get((rule, tolerations))
        if found is None:
            found = self._by_rule[rule, tolerations] = self._selected(rule, tolerations)
        return found

    def _fits(self, request: Request, column: int) -> bool:
        if (largest := self.largest.get(column)) is None:
            return True
        return all(amount <= (largest[each] if each < len(largest) else 0.0) for each, amount in request.items)

    def _largest(self) -> dict[int, list[float]]:
        alloc = self._state.nodes.alloc[:, : self._state.nodes.n]
        offered = [column for types in self._columns.of_base.values() for column in types if alloc[column].any()]
        return {column: alloc[:, alloc[column] > 0].max(axis=1).tolist() for column in offered}

    def _selected(self, rule: NodeRule, tolerations: tuple[Toleration, ...]) -> list[int]:
        table = self._state.nodes
        nodes = table.alive[: table.n]
        if self._rules.affinity:
            nodes = evaluate(rule, nodes, *readers(self._state, slice(table.n)))
        if self._rules.taints:
            taints = self._state.attribute(_lasting_taints)
            tolerated = np.array([untolerated(each or (), tolerations) is None for each in taints.values])
            nodes = nodes & tolerated[taints.ids[: table.n]]
        found = [column for column in self.largest if table.alloc[column, : table.n] @ nodes]
        for types in self._columns.of_base.values() if self._rules.is_autoscaled else ():
            found += [
                c for c in sorted(types) if c not in self.largest and _would_accept(rule, self._state.space.names[c])
            ]
        return found

    def _claims_allow(self, task: Task, column: int) -> bool:
        """Return whether a pod's claims accept the GPU type in `column`.

        Return True if no claim requests the GPU resource to which that type belongs.
        """
        assert task.devices is not None
        resource, types = split_name(self._state.space.names[column])
        classes = {
            key[0] for key, names in self._state.part(Devices).inventory.offers.names.items() if resource in names
        }
        specs = [claim.spec for claim in task.devices.claims if claim.spec is not None and not claim.is_extended]
        asked = [
            each.selectors for spec in specs for one in spec.requests for each in one if each.class_name in classes
        ]
        if task.devices.backed or not asked or not all(asked):
            return True
        for selectors in asked:
            if selectors not in self._by_selectors:
                self._by_selectors[selectors] = self._matched(selectors, self._state.nodes_by_name.values())
        return any(types[0] in self._by_selectors[selectors] for selectors in asked)

    def _matched(self, selectors: tuple[Selector, ...], nodes: Iterable[Node]) -> set[str]:
        """Return the GPU types on `nodes` that have at least one device which `selectors` may match."""
        found: set[str] = set()
        budget = Budget()
        for node in nodes:
            for gpu_type, devices in devices_by_type(self._state.part(Devices).inventory, node).items():
                if gpu_type not in found and any(result_of(selectors, device, budget) for device in devices):
                    found.add(gpu_type)
        return found


def _would_accept(rule: NodeRule, name: str) -> bool:
    """Return whether a pod's node selector and affinity (`rule`) would accept a new node of the GPU type `name`.

    No such node exists, so its other labels are unknown. The answer is True if the rule has a condition on the GPU type
    that accepts this type, or if the rule restricts nothing but the zone. Otherwise it is False, because a condition on
    another label, such as a node pool, may be meant to select another type.
    """
    gpu_type = split_name(name)[1][0]
    for parts in rule.alternatives:
        of_type = [part for part in parts if part.key == GPU_PRODUCT]
        if all(part.accepts(gpu_type) for part in of_type) and (of_type or all(part.key == ZONE for part in parts)):
            return gpu_type != UNKNOWN
    return False


def _lasting_taints(node: Node) -> tuple[Taint, ...]:
    return tuple([taint for taint in node.obj.spec.taints if not taint.key.startswith(TAINTS_OF_NODE_STATE)])
