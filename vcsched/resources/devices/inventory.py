"""The inventory of DRA devices: device classes, pools, and the devices that each node can use.

Events only mark pools and nodes as outdated. `Inventory.settle` then reads them, once for a whole batch of events. The
module `offers` converts the devices to resource amounts.
"""

import logging
from typing import TYPE_CHECKING

import numpy as np

from vcsched.kube.keys import IMPLICIT_DEVICE_PREFIX
from vcsched.model.object_faults import FAULTS
from vcsched.model.rules.declared_features import OPTIONAL_NODE_OPERATIONS
from vcsched.model.rules.devices.pools import Pool
from vcsched.model.rules.devices.requests import Class
from vcsched.resources.devices.offers import Offers, Parts

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import IntArray
    from vcsched.kube.objects import DeviceClass, ResourceSlice
    from vcsched.kube.objects.devices import TaintRuleSpec
    from vcsched.model.node import Node
    from vcsched.model.rules.devices.allocator import Site
    from vcsched.model.rules.devices.pools import Device, Scope

log = logging.getLogger(__name__)


class _Members:
    """The devices of one class, by pool.

    - `wide`: the pools that span several nodes.
    - `failing`: the pools for which a selector of the class gives an error.
    """

    def __init__(self) -> None:
        self.devices: dict[Pool, list[Device]] = {}
        self.wide: set[Pool] = set()
        self.failing: set[Pool] = set()

    def read(self, of: Class, pool: Pool) -> None:
        results = [of.result(device) for device in pool.devices]
        matching = self.devices[pool] = [
            each for each, result in zip(pool.devices, results, strict=True) if result is True
        ]
        if not matching:
            del self.devices[pool]
        for pools, belongs in (
            (self.wide, bool(matching) and not pool.node_name),
            (self.failing, any(isinstance(result, str) for result in results)),
        ):
            (pools.add if belongs else pools.discard)(pool)


class Inventory:
    """The DRA devices of the cluster: device classes and taint rules by name, and pools by driver and name.

    - `backing`: maps each extended resource to the device class that backs it.
    - `offered`: the resource amounts that each node has through its DRA devices, by node name.
    - `counts_requests`: if set, pods are charged for what their claims request, as in Volcano.

    Five counters invalidate caches. Each grows on these events:

    - `version`: a slice, class or node changes.
    - `classes_version`: a class changes in a way that affects pods.
    - `wide_version`: the usage of a pool that spans several nodes changes.
    - `freed`: any change that may let a pending pod start.
    - `charges_version`: the possible charges of pending pods change.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self._cluster_state = cluster_state
        self.classes: dict[str, Class] = {}
        self.pools: dict[tuple[str, str], Pool] = {}
        self.taint_rules: dict[str, TaintRuleSpec] = {}
        self.offers = Offers()
        self.counts_requests = False
        self.wide: frozenset[str] = frozenset()
        self.backing: dict[str, str] = {}
        self.offered: dict[str, dict[str, float]] = {}
        self.version = self.classes_version = self.charges_version = self.wide_version = self.freed = 0
        self._members: dict[str, _Members] = {}
        self._pool_of: dict[str, Pool] = {}  # by slice
        self._at: dict[str, dict[Pool, Sequence[Device]]] = {}  # by node, which may not have arrived
        self._sites: dict[str, Site] = {}
        self._nodes_of: dict[Pool, set[str]] = {}
        self._parts: dict[Pool, dict[tuple[Scope, ...], Sequence[Device]]] = {}  # of wide pools, by the scopes reached
        self._outdated_pools: dict[Pool, None] = {}
        self._outdated_nodes: set[str] = set()
        self._outdated_classes: set[str] = set()
        self._space_version = 0
        self._signature: object = None  # of `offers`
        self._clock = 0
        self._versions: IntArray = np.zeros(0, dtype=np.int64)
        self._epoch = 0

    # ------------------------------------------------------------------ events

    def class_came(self, obj: DeviceClass) -> str:
        """Add or replace a DeviceClass. Return why it is invalid, or ""."""
        name, known = obj.metadata.name, self.classes.get(obj.metadata.name)
        if known is None or (known.obj.spec, known.obj.metadata.uid) != (obj.spec, obj.metadata.uid):
            self.classes[name] = Class(obj)
            self._outdated_classes.add(name)
        return self.classes[name].flaw

    def class_gone(self, name: str) -> None:
        if self.classes.pop(name, None) is not None:
            self._outdated_classes.add(name)

    def slice_came(self, obj: ResourceSlice) -> None:
        self.slice_gone(obj.metadata.name)
        pool = self._pool_of[obj.metadata.name] = self.pool(obj.spec.driver, obj.spec.pool.name)
        pool.slices[obj.metadata.name] = obj.spec
        self._outdated_pools[pool] = None

    def slice_gone(self, name: str) -> None:
        pool = self._pool_of.pop(name, None)
        if pool is not None:
            del pool.slices[name]
            self._outdated_pools[pool] = None

    def set_taint_rule(self, name: str, rule: TaintRuleSpec | None) -> None:
        """Add or replace a DeviceTaintRule. If `rule` is None, remove it."""
        before = self.taint_rules.pop(name, None)
        if rule is not None:
            self.taint_rules[name] = rule
        for each in (before, rule) if before != rule else ():
            if each is not None:
                self._outdated_pools.update({pool: None for pool in self.pools.values() if pool.is_selected_by(each)})

    def node_changed(self, name: str) -> None:
        """Mark a node, so that the next `settle` recomputes its devices and their resource amounts.

        Call this when the Node object has changed, or when a device of one of its pods has disappeared.
        """
        if self.pools:
            self._outdated_nodes.add(name)

    def count_requests(self, counts_requests: bool) -> None:
        if counts_requests != self.counts_requests:
            self.counts_requests, self._signature = counts_requests, None
            self._outdated_classes.update(self.classes)

    def pool(self, driver: str, name: str) -> Pool:
        """Return the pool with this driver and name. If no ResourceSlice has named it yet, create an empty pool."""
        pool = self.pools.get((driver, name))
        if pool is None:
            pool = self.pools[driver, name] = Pool(driver, name)
        return pool

    def used(self, pool: Pool, *, is_freed: bool) -> None:
        """Invalidate the cached results that depend on a pool, after devices of the pool were taken or released.

        Pass `is_freed` if devices were really released, and not just in a dry run. Blocked jobs are then tried again.
        """
        state = self._cluster_state
        if not pool.slices:
            self._outdated_pools[pool] = None
        elif not pool.node_name:
            self.wide_version += 1
            self.freed += is_freed
        elif (node := state.nodes_by_name.get(pool.node_name)) is not None:
            self._touch(node)
            state.room_log.rows.append(node.row)
            if is_freed:
                state.freed_log.rows.append(node.row)
                self.freed += 1

    # ------------------------------------------------------------------ questions

    def site(self, node_name: str) -> Site:
        """Return (pool, devices) pairs for the devices that a node can use, in the order in which the allocator tries
        them.

        Pools that have devices with binding conditions come last.
        """
        site = self._sites.get(node_name)
        if site is None:
            parts = self._at.get(node_name, {}).items()
            site = tuple(sorted(parts, key=lambda part: (part[0].has_conditions, part[0].driver, part[0].name)))
            self._sites[node_name] = site
        return site

    def pools_of(self, class_name: str) -> set[Pool]:
        """Return the pools that have devices of a DeviceClass, and the pools on which a selector of that class gives an
        error.
        """
        members = self._members.get(class_name)
        return set() if members is None else members.devices.keys() | members.failing

    @property
    def any_version(self) -> int:
        """A counter that grows with every change of devices or their usage."""
        return self.version + self.wide_version + self._clock

    def versions(self) -> IntArray:
        """Return an array with a version number for each node row.

        A node's number changes with the node's devices, and with the usage of the pools that only this node can use.
        """
        state = self._cluster_state
        if len(self._versions) < state.nodes.n or self._epoch != state.epoch:
            self._clock, self._epoch = self._clock + 1, state.epoch
            self._versions = np.full(state.nodes.capacity, self._clock, dtype=np.int64)
        return self._versions

    def _touch(self, node: Node) -> None:
        versions = self.versions()
        self._clock += 1
        versions[node.row] = self._clock

    # ------------------------------------------------------------------ reading what is outdated

    def settle(self) -> list[Node]:
        """Reread the pools, classes and nodes that events have marked as outdated.

        Return the nodes whose device resources may have changed. The caller must write their amounts to the node table.
        """
        state = self._cluster_state
        # A pod or queue may name a new resource.
        has_new_names = bool(self.classes) and self._space_version != state.space.version
        if not (self._outdated_pools or self._outdated_nodes or self._outdated_classes or has_new_names):
            return []
        self._space_version = state.space.version
        for name in self._outdated_nodes:
            for pool in [*self._parts, *[each for each in self._at.get(name, ()) if each.skips and each.node_name]]:
                self._link(pool, name)
        for pool in list(self._outdated_pools):
            try:
                self._read_pool(pool)
                del self._outdated_pools[pool]
            except FAULTS as error:
                self._failed(pool, error)
        self._read_classes()
        if self.offers.name_resources(self.backing, state.space.index):
            self._outdated_nodes.update(state.nodes_by_name)
        names, self._outdated_nodes = self._outdated_nodes, set()
        self.version += 1
        self.freed += 1
        parts: Parts = {}
        nodes = [node for name in sorted(names) if (node := self._read_node(name, parts)) is not None]
        state.overcounted = self.offers.overcounted(self._parts)
        if self._signature != (signature := self.offers.signature()):
            self._signature = signature
            self.charges_version += 1
        return nodes

    def _failed(self, pool: Pool, error: BaseException) -> None:
        """Mark a pool whose processing raised an error, so that no device is allocated from the pool.

        If the pool belongs to one node, that node is taken out of scheduling, and the pool is retried. Any other pool
        is not read again until it changes.
        """
        pool.flaw = f"could not be read ({type(error).__name__})"
        state = self._cluster_state
        nodes = [node for spec in pool.slices.values() if (node := state.nodes_by_name.get(spec.node_name or ""))]
        if nodes:
            state.object_faults.add(nodes[0], error)
        else:
            del self._outdated_pools[pool]
            log.error("the devices of pool %s could not be read", pool, exc_info=error)

    def _read_node(self, name: str, parts: Parts) -> Node | None:
        self._sites.pop(name, None)
        self.offered.pop(name, None)
        self.offers.forget(name)
        node = self._cluster_state.nodes_by_name.get(name)
        if node is not None:
            with self._cluster_state.object_faults.isolate(node):
                self._touch(node)
                if offer := self.offers.read_node(node, self._at.get(name, {}), parts):
                    self.offered[name] = offer
        return node

    def _weigh(self, pool: Pool) -> None:
        members = {name: each.devices[pool] for name, each in self._members.items() if pool in each.devices}
        self.offers.weights.read(pool, members, by_counters=not self.counts_requests)

    def _read_pool(self, pool: Pool) -> None:
        pool.read()
        for rule in self.taint_rules.values():
            pool.taint(rule)
        for name in self._nodes_of.pop(pool, ()):
            self._unlink(pool, name)
        self._parts.pop(pool, None)
        if pool.scopes and not pool.node_name:
            self._parts[pool] = {}
        named = {scope.node_name for scope in pool.scopes}
        for name in named if "" not in named else self._cluster_state.nodes_by_name:
            self._link(pool, name)
        self._outdated_nodes.update(self._nodes_of.get(pool, ()))
        for name, members in self._members.items():
            if name in self.classes and name not in self._outdated_classes:
                members.read(self.classes[name], pool)
        self._weigh(pool)
        if not pool.slices and not pool.usage:
            self.pools.pop((pool.driver, pool.name), None)

    def _link(self, pool: Pool, name: str) -> None:
        """Record which devices of a pool the node `name` can use."""
        devices: Sequence[Device] = pool.devices
        node = self._cluster_state.nodes_by_name.get(name)
        if not pool.node_name:
            reached = tuple([scope for scope in pool.scopes if node is not None and scope.includes(node.labels, name)])
            if not reached:
                if name in self._nodes_of.get(pool, ()):
                    self._nodes_of[pool].remove(name)
                    self._unlink(pool, name)
                return
            parts = self._parts[pool]
            if reached not in parts:
                parts[reached] = [device for device in devices if device.scope in reached]
            devices = parts[reached]
        if pool.skips and (node is None or OPTIONAL_NODE_OPERATIONS not in node.obj.status.declared_features):
            devices = [device for device in devices if not device.skipped]
        self._at.setdefault(name, {})[pool] = devices
        self._nodes_of.setdefault(pool, set()).add(name)

    def _unlink(self, pool: Pool, name: str) -> None:
        del self._at[name][pool]
        if not self._at[name]:
            del self._at[name]
        self._outdated_nodes.add(name)

    def _read_classes(self) -> None:
        changed, self._outdated_classes = self._outdated_classes, set()
        for name in changed:
            self._members.pop(name, None)
            if name in self.classes:
                members = self._members[name] = _Members()
                for pool in self.pools.values():
                    members.read(self.classes[name], pool)
        for pool in self.pools.values() if changed else ():
            self._weigh(pool)
        wide = frozenset(name for name, members in self._members.items() if members.wide)
        if not changed and wide == self.wide:
            return
        self.wide = wide
        self.classes_version += 1
        self._outdated_nodes.update(self._at, self.offered)
        self.backing = {IMPLICIT_DEVICE_PREFIX + name: name for name in self.classes}
        for each in sorted(sorted(self.classes.values(), key=lambda each: each.name, reverse=True), key=_created):
            if each.obj.spec.extended_resource_name:  # of several classes the newest wins, then the first by name
                self.backing[each.obj.spec.extended_resource_name] = each.name


def _created(each: Class) -> float:
    stamp = each.obj.metadata.creation_timestamp
    return stamp.timestamp() if stamp is not None else 0.0
