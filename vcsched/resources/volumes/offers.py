"""Finds the nodes for which a new volume of a StorageClass can be provisioned (spec 06 §2.15, "Provisioning").

That depends on the class's allowed topologies, and on the storage capacity that its driver reports for each part of the
cluster. A driver sends a new report after every new volume. To keep these reports from retrying pods all the time, a
`VolumeRequirement` is updated only if its set of possible nodes changes.
"""

from typing import TYPE_CHECKING, NamedTuple

from vcsched.kube.keys import NO_PROVISIONER
from vcsched.model.amounts.quantity import QuantityError, whole
from vcsched.model.rules.node_affinity import NodeRule, Term
from vcsched.model.rules.selectors import IN, LabelRule, Labels, compile_label_selector, problem, requirement
from vcsched.model.rules.volumes.requirements import NOTHING, Offer, Places, VolumeRequirement

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.columns.counters import Clock
    from vcsched.kube.objects import CSIDriver, CSIStorageCapacity, StorageClass

WAITS = "WaitForFirstConsumer"
_MAKES_NONE = ("", NO_PROVISIONER)
_UNCOUNTED = "no storage is counted there until it changes"

_Label = tuple[str, str] | None
_Index = dict[_Label, list[str]]


class Left(NamedTuple):
    """The storage that one CSIStorageCapacity reports as left.

    - `rule`: selects the nodes that can use the storage.
    - `most`: the size of the largest possible volume.
    - `capacity`: the total size that is left.
    """

    class_name: str
    rule: LabelRule
    most: int
    capacity: int


class Offers:
    """Tracks StorageClasses and CSIStorageCapacities, to say where a new volume can be provisioned."""

    def __init__(self, clock: Clock) -> None:
        self.classes: dict[str, StorageClass] = {}
        self._clock = clock
        self._counting: set[str] = set()  # drivers
        self._left: dict[str, dict[str, Left]] = {}  # by class and key
        self._indexes: dict[str, _Index] = {}
        self._stale: set[str] = set()  # classes

    def class_came(self, obj: StorageClass) -> None:
        self.classes[obj.metadata.name] = obj
        self._stale.add(obj.metadata.name)

    def class_gone(self, name: str) -> bool:
        self._indexes.pop(name, None)
        self._stale.add(name)
        return self.classes.pop(name, None) is not None

    def driver_came(self, obj: CSIDriver) -> None:
        self._count(obj.metadata.name, counts=obj.spec.storage_capacity)

    def driver_gone(self, name: str) -> None:
        self._count(name, counts=False)

    def _count(self, driver: str, *, counts: bool) -> None:
        if counts != (driver in self._counting):
            (self._counting.add if counts else self._counting.discard)(driver)
            self._stale.update(name for name, each in self.classes.items() if each.provisioner == driver)

    def capacity_came(self, obj: CSIStorageCapacity) -> str:
        """Store a new or changed CSIStorageCapacity, and return why it is invalid, or ""."""
        key = f"{obj.metadata.namespace}/{obj.metadata.name}"
        self.capacity_gone(key)
        limit = obj.capacity if obj.maximum_volume_size is None else obj.maximum_volume_size
        if limit is None:
            return ""
        if why := problem(obj.node_topology):
            return f"nodeTopology.{why}; {_UNCOUNTED}"
        try:
            most = whole(limit)
            capacity = whole(obj.capacity) if obj.capacity is not None else most
        except QuantityError as error:
            field = "capacity" if obj.maximum_volume_size is None else "maximumVolumeSize"
            return f"{field}: {error}; {_UNCOUNTED}"
        left = Left(obj.storage_class_name, compile_label_selector(obj.node_topology), most, capacity)
        self._left.setdefault(left.class_name, {})[key] = left
        self._indexes.pop(left.class_name, None)
        self._stale.add(left.class_name)
        return ""

    def capacity_gone(self, key: str) -> None:
        for name, known in self._left.items():
            if known.pop(key, None) is not None:
                self._indexes.pop(name, None)
                self._stale.add(name)
                return

    # ------------------------------------------------------------------ for requirements

    def settle(self, requirements: Iterable[VolumeRequirement]) -> None:
        """Recompute where a volume can be provisioned for each of the `requirements`, and store that in its `offer`.

        Only requirements whose StorageClass, driver or reported capacity has changed are recomputed.
        """
        if self._stale:
            for wanted in requirements:
                if wanted.class_name in self._stale and (offer := self.offer(wanted)) != wanted.offer:
                    wanted.offer, wanted.offered = offer, self._clock.tick()
            self._stale.clear()

    def offer(self, wanted: VolumeRequirement) -> Offer:
        """Return where a volume can be provisioned for a requirement now."""
        made_by = self.classes.get(wanted.class_name)
        if made_by is None or made_by.provisioner in _MAKES_NONE:
            return NOTHING
        counted = wanted.size > 0 and made_by.provisioner in self._counting
        return Offer(True, _topology(made_by), self._places(wanted) if counted else None)

    def capacity(self, wanted: VolumeRequirement, labels: Labels) -> int | None:
        """Return the storage capacity, in bytes, that the driver reports for a node with these labels.

        Only a CSIStorageCapacity that could hold the `wanted` volume counts. Return None if there is none.
        """
        if not self.counts(wanted.class_name):
            return None
        known, index = self._left.get(wanted.class_name, {}), self._index(wanted.class_name)
        for key in sorted([key for label in [None, *labels.items()] for key in index.get(label, ())]):
            if known[key].most >= wanted.size and known[key].rule.matches(labels):
                return known[key].capacity
        return None

    def counts(self, class_name: str) -> bool:
        """Return whether the CSI driver of a StorageClass reports its capacity (`spec.storageCapacity` of the
        CSIDriver).
        """
        made_by = self.classes.get(class_name)
        return made_by is not None and made_by.provisioner in self._counting

    def _index(self, class_name: str) -> _Index:
        """Return an index from node label to the keys of a StorageClass's CSIStorageCapacities.

        Each CSIStorageCapacity is listed under a label that it requires of nodes, or under None if it requires no
        label. The index is cached until a CSIStorageCapacity is added or deleted.
        """
        if class_name not in self._indexes:
            index = self._indexes[class_name] = {}
            for key, left in self._left.get(class_name, {}).items():
                part = next((part for part in left.rule.requirements or () if part.operator == IN), None)
                labels: list[_Label] = [None] if part is None else [(part.key, value) for value in part.values]
                for label in labels:
                    index.setdefault(label, []).append(key)
        return self._indexes[class_name]

    def _places(self, wanted: VolumeRequirement) -> Places:
        values: dict[str, set[str]] = {}
        rules: set[LabelRule] = set()
        for left in self._left.get(wanted.class_name, {}).values():
            parts = left.rule.requirements
            if left.most < wanted.size or parts is None:
                continue
            if len(parts) == 1 and parts[0].operator == IN:
                values.setdefault(parts[0].key, set()).update(parts[0].values)
            else:
                rules.add(left.rule)
        return Places(tuple((key, frozenset(values[key])) for key in sorted(values)), tuple(sorted(rules)))


def _topology(made_by: StorageClass) -> NodeRule | None:
    """Return a StorageClass's `allowedTopologies` as a node rule, or None.

    A term without expressions allows nothing.
    """
    if not made_by.allowed_topologies:
        return None
    terms = [
        Term(tuple(requirement(part.key, IN, part.values) for part in term.match_label_expressions), ())
        for term in made_by.allowed_topologies
        if term.match_label_expressions
    ]
    return NodeRule((), tuple(terms), (), "", None)
