"""Topologies: from where a volume will be reached that is still to be made.

Its driver says on each CSINode by which labels it goes. The volume is made for one node, and all with the same values
of these labels will reach it. So the pods of a gang that share a claim without a volume need not fit on one node. A
driver that does otherwise is found out before the bind.
"""

from collections import Counter
from typing import TYPE_CHECKING

from vcsched.model.rules.node_affinity import NodeRule, Term
from vcsched.model.rules.selectors import IN, requirement
from vcsched.model.rules.volumes.reach import Reach

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.kube.objects import CSINode
    from vcsched.model.node import Node
    from vcsched.resources.volumes.reading import Reading


class Topologies:
    """By node and driver. `partial` has the drivers that some CSINode has lacked, although another one lists
    them or they have a CSIDriver, and those that have ever been `required`, which means that their CSIDriver has
    `preventPodSchedulingIfMissing`."""

    def __init__(self, nodes: Mapping[str, Node], reading: Reading) -> None:
        self._nodes = nodes
        self._reading = reading
        self._keys: dict[str, dict[str, tuple[str, ...]]] = {}
        self._listed: Counter[str] = Counter()  # by driver, how many CSINodes list it
        self._declared: set[str] = set()  # by a CSIDriver; the provisioner of a class need not be a CSI driver
        self.partial: set[str] = set()
        self.required: set[str] = set()
        self.is_simulated = False  # invented nodes have no CSINode, and would get their drivers

    def came(self, obj: CSINode) -> bool:
        """Take in what the drivers of a node say. Returns whether a driver has become `partial`."""
        self.gone(obj.metadata.name)
        self._keys[obj.metadata.name] = {driver.name: driver.topology_keys for driver in obj.spec.drivers}
        self._listed.update(self._keys[obj.metadata.name].keys())
        return self._find_partial()

    def declared(self, driver: str) -> bool:
        """Take in the name of a CSIDriver. Returns whether it has become `partial`."""
        self._declared.add(driver)
        return self._find_partial()

    def require(self, driver: str, *, is_required: bool) -> bool:
        """Set whether a node without a CSINode lacks a driver. Returns whether that has changed."""
        if is_required == (driver in self.required):
            return False
        self.required ^= {driver}
        self.partial.add(driver)
        return True

    def _find_partial(self) -> bool:
        drivers = self._declared.union(self._listed) - self.partial
        new = {driver for driver in drivers if self._listed[driver] < len(self._keys)}
        self.partial |= new
        return bool(new)

    def gone(self, name: str) -> None:
        self._listed -= Counter(self._keys.pop(name, {}).keys())

    def lacks(self, name: str, driver: str) -> bool:
        """Return whether a node's CSINode lacks a driver. A node without a CSINode lacks only the `required` ones."""
        if name in self._keys:
            return driver not in self._keys[name]
        return driver in self.required and not self.is_simulated

    def around(self, name: str, driver: str) -> Reach | None:
        """The reach of a volume that is made for a node; None if no other node is known to be in it."""
        node, keys = self._nodes.get(name), self._keys.get(name, {}).get(driver)
        if node is None or keys is None or any(key not in node.labels for key in keys):
            return None
        alike = tuple([requirement(key, IN, (node.labels[key],)) for key in sorted(keys)])
        return self._reading.reach(NodeRule((), (Term(alike, ()),), (), "", None) if alike else None, ())
