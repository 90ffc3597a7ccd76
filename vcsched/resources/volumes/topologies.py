"""Predicts which nodes will reach a volume that has yet to be provisioned.

A CSI driver lists its topology keys, such as the zone label, in each CSINode. A volume is provisioned for one node, and
is expected to be usable on all nodes that have the same values for these keys. So the pods of a gang that share an
unbound claim need not fit on one node. The volume's real node affinity is checked before the bind, in case the
prediction was wrong.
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
    """Tracks which CSI drivers each node has, with their topology keys.

    - `required`: the drivers whose CSIDriver sets `preventPodSchedulingIfMissing`.
    - `partial`: the drivers that may be missing on some node.

    A driver is added to `partial` when it becomes `required`, or when some CSINode lacks it. The second rule applies
    only to known CSI drivers: those that have a CSIDriver object or are listed in another CSINode.
    """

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
        """Store the drivers of a CSINode. Return whether a driver is newly found to be missing on some node."""
        self.gone(obj.metadata.name)
        self._keys[obj.metadata.name] = {driver.name: driver.topology_keys for driver in obj.spec.drivers}
        self._listed.update(self._keys[obj.metadata.name].keys())
        return self._find_partial()

    def declared(self, driver: str) -> bool:
        """Note that a CSIDriver exists. Return whether a driver is newly found to be missing on some node."""
        self._declared.add(driver)
        return self._find_partial()

    def require(self, driver: str, *, is_required: bool) -> bool:
        """Set whether a driver counts as missing on nodes without a CSINode. Return whether that setting changed."""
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
        """Predict which nodes will be able to use a volume that `driver` provisions for the node `name`; None if
        unknown.
        """
        node, keys = self._nodes.get(name), self._keys.get(name, {}).get(driver)
        if node is None or keys is None or any(key not in node.labels for key in keys):
            return None
        alike = tuple([requirement(key, IN, (node.labels[key],)) for key in sorted(keys)])
        return self._reading.reach(NodeRule((), (Term(alike, ()),), (), "", None) if alike else None, ())
