"""Caches, for each node, whether the DRA allocator finds devices there for a pod's claims.

A result is recomputed only when the node's devices or their usage have changed.
"""

from functools import partial
from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.rules.devices.allocator import AllocationError, Allowance, TooManyStepsError, allocate
from vcsched.model.rules.devices.pools import INCOMPLETE
from vcsched.model.status import UNRESOLVABLE, UNSCHEDULABLE
from vcsched.resources.devices.allocations import CANNOT_ALLOCATE, extended_spec, needing_claim_on

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.model.node import Node
    from vcsched.model.rules.devices.allocator import Pick
    from vcsched.model.rules.devices.claims import DeviceNeed
    from vcsched.model.rules.devices.requests import Spec
    from vcsched.resources.devices.inventory import Inventory

TIMED_OUT = "timed out trying to allocate devices"


class Fits:
    """Cache of allocator results for one `DeviceNeed`, by node row.

    - `outcomes[row]`: an index into `refusals`, the list of (filter code, reason) pairs; 0 if the claims fit.
    - `scores[row]`: the score of the request alternatives that were chosen.

    A node's result is recomputed when its entry in `Inventory.versions` changes. If the claims can use pools that span
    several nodes, all results are recomputed when `Inventory.wide_version` changes.
    """

    def __init__(self, cluster_state: ClusterState, inventory: Inventory) -> None:
        self._cluster_state = cluster_state
        self._inventory = inventory
        self.refusals: list[tuple[int, str]] = [(0, "")]
        self.outcomes: IntArray = np.zeros(0, dtype=np.int64)
        self.scores: FloatArray = np.zeros(0)
        self._seen: IntArray = np.zeros(0, dtype=np.int64)
        self._wide_version = -1
        self._allowance = Allowance()
        self._picks: dict[int, tuple[Hashable, list[list[Pick]] | None]] = {}  # by row: a version, and `picks`

    def _versions(self, need: DeviceNeed) -> IntArray:
        versions = self._inventory.versions()
        if len(self._seen) != len(versions):
            self._seen, self.outcomes = np.zeros_like(versions), np.zeros_like(versions)
            self.scores = np.zeros(len(versions))
        if need.is_wide and self._wide_version != self._inventory.wide_version:
            self._wide_version = self._inventory.wide_version
            self._seen[:] = 0
        return versions

    def at(self, need: DeviceNeed, node: Node) -> tuple[int, str]:
        """Return (filter code, reason) for why the claims do not fit a node, or (0, "") if they fit."""
        row = node.row
        version = self._versions(need).item(row)
        if self._seen.item(row) != version:
            self._seen[row] = version
            self.outcomes[row], self.scores[row] = self._evaluate(need, node)
        return self.refusals[self.outcomes.item(row)]

    def picks(self, need: DeviceNeed, node: Node) -> list[list[Pick]] | None:
        """Return the devices that each unallocated claim would get on a node, or None if the claims do not fit
        there.
        """
        if self.at(need, node)[0]:
            return None
        version = self._seen.item(node.row), self._wide_version
        if self._picks.get(node.row, (None, None))[0] != version:
            site = self._inventory.site(node.name)
            self._picks[node.row] = version, allocate(_specs_on(need, node), site, self._inventory.classes)
        return self._picks[node.row][1]

    def refresh(self, need: DeviceNeed, rows: IntArray) -> None:
        """Run the allocator again for the nodes in `rows` whose cached results are outdated.

        If the claims can use devices that span several nodes, the nodes that can use the same devices share one search.
        """
        inventory, versions = self._inventory, self._versions(need)
        stale = rows[self._seen[rows] != versions[rows]]
        self._seen[stale] = versions[stale]
        shares_searches = need.is_wide and not need.backed and len(stale) > 1
        pools = set().union(*map(inventory.pools_of, need.class_names)) if shares_searches else None
        known: dict[Hashable, tuple[int, float]] = {}
        for row in stale.tolist():
            node = self._cluster_state.node_at[row]
            if node is None:
                continue
            key: Hashable = row
            if pools is not None:
                key = tuple([id(devices) for pool, devices in inventory.site(node.name) if pool.flaw or pool in pools])
            if key not in known:
                known[key] = self._evaluate(need, node)
            self.outcomes[row], self.scores[row] = known[key]

    def _evaluate(self, need: DeviceNeed, node: Node) -> tuple[int, float]:
        site = self._inventory.site(node.name)
        search = partial(allocate, _specs_on(need, node), site, self._inventory.classes, allowance=self._allowance)
        code, reason = UNRESOLVABLE, CANNOT_ALLOCATE
        try:
            picks = search()
            if picks is not None:
                chosen = [{pick.option for pick in each} for each in picks] if need.has_alternatives else ()
                return 0, float(sum(option.score for options in chosen for option in options))
            if any(pool.flaw and pool.flaw != INCOMPLETE for pool, _ in site):
                reason = "invalid resource pools were encountered"
            if any(pool.usage for pool, _ in site) and search(as_if_empty=True):
                code = UNSCHEDULABLE  # evictions can help
        except TooManyStepsError:
            reason = TIMED_OUT
        except AllocationError as error:
            reason = str(error)
        if (code, reason) not in self.refusals:
            self.refusals.append((code, reason))
        return self.refusals.index((code, reason)), 0.0


def _specs_on(need: DeviceNeed, node: Node) -> tuple[Spec, ...]:
    served = needing_claim_on(node, need.backed)
    return (*need.specs, extended_spec(served)) if served else need.specs
