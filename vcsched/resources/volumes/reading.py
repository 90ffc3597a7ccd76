"""Reading: what is kept of the objects of claims and volumes. What many have alike is interned."""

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
    """Fills `Claim` and `Volume`; `wishes` are those of all claims without a volume."""

    def __init__(self, offers: Offers) -> None:
        self._offers = offers
        self._wishes: WeakValueDictionary[Hashable, VolumeRequirement] = WeakValueDictionary()
        self._reaches: WeakValueDictionary[Hashable, Reach] = WeakValueDictionary()
        self._traits: WeakValueDictionary[Hashable, Traits] = WeakValueDictionary()

    @property
    def wishes(self) -> Iterable[VolumeRequirement]:
        return list(self._wishes.values())

    @property
    def has_wishes(self) -> bool:
        """Whether there is any."""
        return bool(self._wishes)

    # ------------------------------------------------------------------ claims

    def claim(self, claim: Claim, obj: PersistentVolumeClaim, kept: Volume | None) -> None:
        """Take over what an object says."""
        meta, spec, said = obj.metadata, obj.spec, obj.metadata.annotations
        claim.exists, claim.uid, claim.flaw = True, meta.uid, ""
        claim.volume_name = spec.volume_name
        claim.is_bound = bool(spec.volume_name) and said is not None and said.bind_completed is not None
        claim.is_lost = obj.status is not None and obj.status.phase == "Lost"
        claim.is_leaving = meta.deletion_timestamp is not None
        claim.selected_node = (said.selected_node or "") if said is not None else ""
        claim.owner = next((owner.uid for owner in meta.owner_references if owner.controller), "")
        claim.is_exclusive = ONE_POD in spec.access_modes
        claim.wish = None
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
        claim.wish = self._wish(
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
        """A volume is kept for a claim, or none: `volume` names the claim, and may yet be of the wrong kind."""
        wish = claim.wish
        if wish is None:
            return
        fits = (
            volume is not None
            and volume.claim_uid in ("", claim.uid)
            and volume.traits.class_name == wish.class_name
            and may_hold(wish, volume.traits)
        )
        reach = volume.reach if volume is not None and fits else None
        if reach is not wish.kept:
            claim.wish = self._wish(
                VolumeRequirement(
                    wish.class_name, wish.size, wish.modes, wish.mode, wish.attributes, wish.selector, reach
                )
            )

    def _wish(self, made: VolumeRequirement) -> VolumeRequirement:
        key = (made.class_name, made.size, made.modes, made.mode, made.attributes, made.selector, made.kept)
        wish = self._wishes.get(key)
        if wish is None:
            wish = self._wishes[key] = made
            wish.offer = self._offers.offer(wish)
        return wish

    # ------------------------------------------------------------------ volumes

    def new_volume(self, obj: PersistentVolume) -> Volume:
        """A volume of which only the name is known."""
        return Volume(obj.metadata.name, obj.metadata.uid, _NOWHERE, _NOTHING)

    def reach(self, rule: NodeRule | None, zones: Zones) -> Reach:
        """The one reach that says this."""
        return self._reaches.setdefault((rule, zones), Reach(rule, zones))

    def volume(self, volume: Volume, obj: PersistentVolume) -> None:
        """Take over what an object says."""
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
        if volume.handle == volume.name:  # with many drivers
            volume.handle = volume.name  # one text for both
        reference = spec.claim_ref
        volume.claim = f"{reference.namespace}/{reference.name}" if reference is not None else ""
        volume.claim_uid = reference.uid if reference is not None else ""
        phase = obj.status.phase if obj.status is not None else ""
        is_usable = meta.deletion_timestamp is None and not volume.flaw
        volume.is_free = is_usable and (phase == "Available" if reference is None else phase != "Bound")


_NOWHERE = Reach(None, ())
_NOTHING = Traits("", 0, frozenset(), "", "", ())


def _size(amount: Amount | None) -> int:
    """Bytes; 0 where nothing is said. Raises `QuantityError`."""
    return whole(amount.storage) if amount is not None and amount.storage is not None else 0
