"""Converts PersistentVolumeClaim and PersistentVolume objects to `Claim` and `Volume`. Shared values are interned."""

from collections.abc import Hashable, Iterable
from sys import intern
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

from vcsched.model.amounts.quantity import QuantityError, whole
from vcsched.model.rules.selectors import compile_label_selector, problem
from vcsched.model.rules.volumes.drivers import attached_as
from vcsched.model.rules.volumes.objects import Claim, Volume
from vcsched.model.rules.volumes.reach import Reach, Zones, affinity_flaw, rule_of, zones_of
from vcsched.model.rules.volumes.requirements import FILESYSTEM, ONE_POD, Traits, VolumeRequirement, may_hold

if TYPE_CHECKING:
    from vcsched.kube.objects import PersistentVolume, PersistentVolumeClaim
    from vcsched.kube.objects.storage import Amount
    from vcsched.model.rules.node_affinity import NodeRule
    from vcsched.resources.volumes.offers import Offers


class Reading:
    """Fills `Claim` and `Volume` from their API objects. `requirements` has the requirements of all unbound claims."""

    def __init__(self, offers: Offers) -> None:
        self._offers = offers
        self._requirements: WeakValueDictionary[Hashable, VolumeRequirement] = WeakValueDictionary()
        self._reaches: WeakValueDictionary[Hashable, Reach] = WeakValueDictionary()
        self._traits: WeakValueDictionary[Hashable, Traits] = WeakValueDictionary()

    @property
    def requirements(self) -> Iterable[VolumeRequirement]:
        return list(self._requirements.values())

    @property
    def has_requirements(self) -> bool:
        """Whether any unbound claim has a volume requirement."""
        return bool(self._requirements)

    # ------------------------------------------------------------------ claims

    def claim(self, claim: Claim, obj: PersistentVolumeClaim, kept: Volume | None) -> None:
        """Copy a PersistentVolumeClaim's fields into `claim`. `kept` is the free volume that is pre-bound to the claim,
        if any.
        """
        meta, spec, said = obj.metadata, obj.spec, obj.metadata.annotations
        claim.exists, claim.uid, claim.flaw = True, meta.uid, ""
        claim.volume_name = spec.volume_name
        claim.is_bound = bool(spec.volume_name) and said is not None and said.bind_completed is not None
        claim.is_lost = obj.status is not None and obj.status.phase == "Lost"
        claim.is_leaving = meta.deletion_timestamp is not None
        claim.selected_node = (said.selected_node or "") if said is not None else ""
        claim.owner = next((owner.uid for owner in meta.owner_references if owner.controller), "")
        claim.is_exclusive = ONE_POD in spec.access_modes
        claim.requirement = None
        if claim.is_bound:
            return
        if why := problem(spec.selector):
            claim.flaw = f"spec.selector.{why}"
            return
        try:
            size = _size(spec.resources.requests if spec.resources is not None else None)
        except QuantityError as error:
            claim.flaw = f"spec.resources.requests.storage: {error}"
            return
        class_name = (said.old_class if said is not None else None) or spec.storage_class_name or ""
        claim.requirement = self._intern_requirement(
            VolumeRequirement(
                class_name,
                size,
                frozenset(spec.access_modes),
                spec.volume_mode or FILESYSTEM,
                spec.volume_attributes_class_name or "",
                compile_label_selector(spec.selector) if spec.selector is not None else None,
            )
        )
        self.keep(claim, kept)

    def keep(self, claim: Claim, volume: Volume | None) -> None:
        """Restrict an unbound claim to the nodes that can use `volume`, which is pre-bound to the claim.

        If `volume` is None or does not suit the claim, remove the restriction.
        """
        requirement = claim.requirement
        if requirement is None:
            return
        fits = (
            volume is not None
            and volume.claim_uid in ("", claim.uid)
            and volume.traits.class_name == requirement.class_name
            and may_hold(requirement, volume.traits)
        )
        reach = volume.reach if volume is not None and fits else None
        if reach is not requirement.kept:
            claim.requirement = self._intern_requirement(
                VolumeRequirement(
                    requirement.class_name,
                    requirement.size,
                    requirement.modes,
                    requirement.mode,
                    requirement.attributes,
                    requirement.selector,
                    reach,
                )
            )

    def _intern_requirement(self, made: VolumeRequirement) -> VolumeRequirement:
        key = (made.class_name, made.size, made.modes, made.mode, made.attributes, made.selector, made.kept)
        requirement = self._requirements.get(key)
        if requirement is None:
            requirement = self._requirements[key] = made
            requirement.offer = self._offers.offer(requirement)
        return requirement

    # ------------------------------------------------------------------ volumes

    def new_volume(self, obj: PersistentVolume) -> Volume:
        """Return a `Volume` with only the name and uid of a PersistentVolume. The method `volume` fills in the rest."""
        return Volume(obj.metadata.name, obj.metadata.uid, _NOWHERE, _NOTHING)

    def reach(self, rule: NodeRule | None, zones: Zones) -> Reach:
        """Return the interned `Reach` for a node affinity rule and zone labels."""
        return self._reaches.setdefault((rule, zones), Reach(rule, zones))

    def volume(self, volume: Volume, obj: PersistentVolume) -> None:
        """Copy a PersistentVolume's fields into `volume`."""
        meta, spec = obj.metadata, obj.spec
        required = spec.node_affinity.required if spec.node_affinity is not None else None
        volume.flaw = affinity_flaw(required)
        volume.reach = self.reach(rule_of(required), zones_of(meta.labels))
        try:
            size = _size(spec.capacity)
        except QuantityError as error:
            size, volume.flaw = 0, f"spec.capacity.storage: {error}"
        said = meta.annotations
        traits = Traits(
            (said.old_class if said is not None else None) or spec.storage_class_name,
            size,
            frozenset(spec.access_modes),
            spec.volume_mode or FILESYSTEM,
            spec.volume_attributes_class_name or "",
            tuple(sorted((meta.labels or {}).items())),
        )
        key = (traits.class_name, size, traits.modes, traits.mode, traits.attributes, traits.labels)
        volume.traits = self._traits.setdefault(key, traits)
        csi = spec.csi
        volume.driver, volume.handle = (intern(csi.driver), csi.volume_handle) if csi is not None else attached_as(spec)
        if volume.handle == volume.name:  # true for many drivers
            volume.handle = volume.name  # share one string, to save memory
        reference = spec.claim_ref
        volume.claim = f"{reference.namespace}/{reference.name}" if reference is not None else ""
        volume.claim_uid = reference.uid if reference is not None else ""
        phase = obj.status.phase if obj.status is not None else ""
        is_usable = meta.deletion_timestamp is None and not volume.flaw
        volume.is_free = is_usable and (phase == "Available" if reference is None else phase != "Bound")


_NOWHERE = Reach(None, ())
_NOTHING = Traits("", 0, frozenset(), "", "", ())


def _size(amount: Amount | None) -> int:
    """Return the `storage` quantity in bytes, or 0 if it is not set. Raises `QuantityError`."""
    return whole(amount.storage) if amount is not None and amount.storage is not None else 0
