"""All PersistentVolumeClaims and PersistentVolumes, as a part of the cluster state.

`resources.volumes.handlers` passes every object to `Storage`, and gets back the pods that the change affects. In a
cluster without claims, `Storage` is empty and is never consulted (spec 06 §2.14-2.15).
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from vcsched.columns.counters import Clock
from vcsched.model.rules.volumes.drivers import driver_of
from vcsched.model.rules.volumes.objects import Claim, Volume
from vcsched.model.rules.volumes.uses import attached_disks_of, claims_of, own_claims_of
from vcsched.resources.volumes.attachments import Attachments, resource_of
from vcsched.resources.volumes.choices import Choices
from vcsched.resources.volumes.matching import Matching
from vcsched.resources.volumes.needs import Needs
from vcsched.resources.volumes.offers import Offers
from vcsched.resources.volumes.pools import Pool
from vcsched.resources.volumes.reaching import Reaching
from vcsched.resources.volumes.reading import Reading
from vcsched.resources.volumes.topologies import Topologies

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import BoolArray
    from vcsched.kube.objects import PersistentVolume, PersistentVolumeClaim
    from vcsched.model.node import Node
    from vcsched.model.rules.volumes.needs import Need
    from vcsched.model.rules.volumes.reach import Reach
    from vcsched.model.rules.volumes.requirements import VolumeRequirement
    from vcsched.model.task import Task

type Users = tuple[Task, ...]
PATIENCE_S = 600.0


class Storage:
    """The cluster's storage: claims by "namespace/name", volumes by name, and free volumes by class in `pools`."""

    def __init__(self, cluster_state: ClusterState) -> None:
        self.claims: dict[str, Claim] = {}
        self.volumes: dict[str, Volume] = {}
        self.pools: dict[str, Pool] = {}
        clock = Clock()
        self.offers = Offers(clock)
        self.patience_s = PATIENCE_S  # how long a pod that was given a node waits for its volumes
        self._clock = clock
        reaching = self.reaching = Reaching(cluster_state, cluster_state.counters.topology)
        self.attachments = Attachments(cluster_state)
        self._kept: dict[str, Volume] = {}  # by claim: the free volume that is pre-bound to it
        self._reading = Reading(self.offers)
        self.topologies = Topologies(cluster_state.nodes_by_name, self._reading)
        self.choices = Choices(self.pools, self._kept)
        self._needs = Needs(self)
        self._matching = Matching(self.pools, reaching)
        self._without_volume: dict[str, set[str]] = {}  # unseen volume -> the claims that are bound to it

    # ------------------------------------------------------------------ pods

    def join(self, task: Task) -> None:
        """Link a new pod with its claims and inline disks."""
        names = claims_of(task.pod)
        if names:
            task.volume_claims = tuple([self._claim(f"{task.namespace}/{name}") for name in names])
            own = own_claims_of(task.pod)
            for claim in task.volume_claims:
                claim.invalidate_shapes()
                claim.users = (*claim.users, task)
                if claim.name in own:
                    claim.made_for = task.uid
        if disks := attached_disks_of(task.pod):
            task.disks = tuple([(resource_of(driver), name) for driver, name in disks])

    def leave(self, task: Task) -> None:
        """Unlink a removed pod from its claims and inline disks."""
        for claim in task.volume_claims:
            claim.users = tuple([user for user in claim.users if user is not task])
            claim.invalidate_shapes()
            self._drop_if_unused(claim)
        task.volume_claims = task.disks = ()

    def _claim(self, key: str) -> Claim:
        claim = self.claims.get(key)
        if claim is None:
            claim = self.claims[key] = Claim(key)
        return claim

    def _drop_if_unused(self, claim: Claim) -> None:
        if not claim.exists and not claim.users:
            del self.claims[claim.key]

    @property
    def limited(self) -> int:
        """A counter for invalidating the cached volume needs of pods.

        It grows when a CSI driver gets its first attachment limit on any node, or is first found to be missing on some
        node.
        """
        return self.attachments.limited + len(self.topologies.partial)

    def need(self, task: Task) -> Need:
        """Return what a pod's volumes require of a node now."""
        return self._needs.of(task)

    def wait_at_most(self, patience_s: float) -> None:
        """Set how long a placed pod waits for its volumes before its bind is cancelled."""
        self.patience_s = patience_s

    @property
    def has_open_claims(self) -> bool:
        """Whether some claim has no volume yet."""
        return self._reading.has_requirements

    def settle(self) -> None:
        """Update where volumes can be provisioned for unbound claims. Call it before a session."""
        self.offers.settle(self._reading.requirements)

    # ------------------------------------------------------------------ claims

    def claim_came(self, obj: PersistentVolumeClaim) -> tuple[str, Users]:
        """Apply an added or changed claim. Return why it is invalid (or ""), and the pods that use it."""
        claim = self._claim(f"{obj.metadata.namespace}/{obj.metadata.name}")
        self._reading.claim(claim, obj, self._kept.get(claim.key))
        if (bound := self.volumes.get(claim.volume_name)) is not None:
            _share_texts(claim, bound)
        self._identify(claim)
        if claim.is_bound and claim.choice is not None:
            self.choices.drop(claim)
        return claim.flaw, claim.users

    def claim_gone(self, key: str, uid: str) -> Users:
        """Apply the deletion of a claim, and return the pods that use it."""
        claim = self.claims.get(key)
        if claim is None or (uid and claim.uid != uid):
            return ()
        claim.forget()
        self.attachments.identify(claim, "", "")
        self._drop_if_unused(claim)
        return claim.users

    # ------------------------------------------------------------------ volumes

    def volume_came(self, obj: PersistentVolume) -> tuple[str, Users]:
        """Apply an added or changed volume. Return why it is invalid (or ""), and the pods that the change affects."""
        name = obj.metadata.name
        volume = self.volumes.get(name)
        before = ""
        if volume is None or volume.uid != obj.metadata.uid:
            self.volume_gone(name, "")
            volume = self.volumes[name] = self._reading.new_volume(obj)
        else:
            before = volume.claim
            self._put_away(volume)
        self._reading.volume(volume, obj)
        self.attachments.volume_came(volume)
        if (owner := self.claims.get(volume.claim)) is not None:
            _share_texts(owner, volume)
        return volume.flaw, (*self._offer(volume), *self._users_of(volume, before))

    def volume_gone(self, name: str, uid: str) -> Users:
        """Apply the deletion of a volume, and return the pods that it affects."""
        volume = self.volumes.get(name)
        if volume is None or (uid and volume.uid != uid):
            return ()
        self._put_away(volume)
        volume.is_free = False
        del self.volumes[name]
        return self._users_of(volume, "")

    def _offer(self, volume: Volume) -> Users:
        """Make a free volume available: add it to its pool or, if it is pre-bound, reserve it for its claim.

        Return the pods whose shapes must be recomputed. If the volume is the first free volume of its StorageClass,
        these are the pods with unbound claims of that class. Otherwise there are none.
        """
        if not volume.is_free:
            return ()
        if volume.claim:
            self._kept[volume.claim] = volume
            return ()
        name = volume.traits.class_name
        pool = self.pools.get(name)
        is_first = pool is None
        if pool is None:
            pool = self.pools[name] = Pool(self.reaching, self._clock)
        if not volume.is_chosen:
            pool.put(volume)
        return self.users_of_class(name) if is_first else ()

    def _put_away(self, volume: Volume) -> None:
        """Make a volume unavailable to claims, because it has changed or was deleted. This undoes `_offer`."""
        if volume.is_free and not volume.claim and not volume.is_chosen:
            self.pools[volume.traits.class_name].take(volume)
        elif volume.claim and self._kept.get(volume.claim) is volume:
            del self._kept[volume.claim]

    def _users_of(self, volume: Volume, before: str) -> Users:
        """Update the claims that a changed volume affects, and return the pods that use these claims.

        `before` is the key of the claim that the volume belonged to earlier.
        """
        users: list[Task] = []
        for key in {volume.claim, before, *self._without_volume.pop(volume.name, ())}:
            claim = self.claims.get(key)
            if claim is not None:
                self._reading.keep(claim, self._kept.get(key))
                self._identify(claim)
                users += claim.users
        return tuple(users)

    def reach_to_be(self, claim: Claim, node: str) -> Reach | None:
        """Predict which nodes will be able to use a claim's volume if it is provisioned for `node`. Return None if
        unknown.
        """
        made_by = self.offers.classes.get(claim.requirement.class_name) if claim.requirement is not None else None
        return self.topologies.around(node, driver_of(made_by.provisioner)) if made_by is not None else None

    def _identify(self, claim: Claim) -> None:
        """Set the driver and volume handle under which a claim counts against the attachment limits of nodes."""
        volume = self.volumes.get(claim.volume_name) if claim.volume_name else None
        made_by = self.offers.classes.get(claim.requirement.class_name) if claim.requirement is not None else None
        driver = driver_of(made_by.provisioner) if made_by is not None else ""
        if volume is not None:
            driver = volume.driver
        name = volume.handle or volume.name if volume is not None else ""
        self.attachments.identify(claim, driver, name)

    def lacks_volume(self, claim: Claim) -> None:
        """Record that a claim is bound to a volume that has not been seen yet."""
        self._without_volume.setdefault(claim.volume_name, set()).add(claim.key)

    def matches(self, requirements: Sequence[VolumeRequirement]) -> list[BoolArray]:
        """Return a mask of node rows for each of a pod's requirements: True where a free volume is left for it.

        The requirements must be sorted by size, smallest first.
        """
        return self._matching.of(requirements)

    def usage(self, task: Task, node: Node) -> list[tuple[int, int]]:
        """Return (requested bytes, available bytes) for each StorageClass of which a pod would get volumes on a node.

        If the pod would get any existing volume, only existing volumes count, and not the capacity for provisioning.
        """
        plan = [
            (claim.requirement, volume)
            for claim, volume in self.choices.plan(task, node)
            if claim.requirement is not None
        ]
        found: dict[str, tuple[int, int]] = {}
        for requirement, volume in plan:
            asked, there = found.get(requirement.class_name, (0, 0))
            if volume is not None:
                found[requirement.class_name] = (asked + requirement.size, there + volume.traits.size)
            elif not any(taken for _, taken in plan):
                capacity = self.offers.capacity(requirement, node.labels)
                if capacity is not None:
                    found[requirement.class_name] = (asked + requirement.size, capacity)
        return list(found.values())

    # ------------------------------------------------------------------ classes

    def users_of_class(self, name: str) -> Users:
        """Return the pods that have an unbound claim of a StorageClass, and update the driver of those claims."""
        waiting = [c for c in self.claims.values() if c.requirement is not None and c.requirement.class_name == name]
        for claim in waiting:
            self._identify(claim)
        return tuple(user for claim in waiting for user in claim.users)


def _share_texts(claim: Claim, volume: Volume) -> None:
    """Make a claim and its volume share the string objects of their equal names and uids, to save memory."""
    if claim.volume_name == volume.name:
        claim.volume_name = volume.name
    if volume.claim == claim.key:
        volume.claim = claim.key
    if volume.claim_uid == claim.uid:
        volume.claim_uid = claim.uid
