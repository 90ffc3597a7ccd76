"""Volumes as a held resource. `resources.volumes` is their allocator, and `ClaimBinds` writes their claims."""

from typing import TYPE_CHECKING, ClassVar, override

from msgspec.structs import replace

from vcsched.cache.handlers import Handler
from vcsched.cache.held.kind import HeldResource
from vcsched.kube import objects
from vcsched.model.form import VOLUMES
from vcsched.model.rules.volumes.uses import attached_disks_of, claims_of
from vcsched.resources.lookalikes import lookalikes
from vcsched.resources.volumes import handlers as storage
from vcsched.resources.volumes.claim_binds import ClaimBinds
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable, Mapping

    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.writes.pre_bind import PreBindStep
    from vcsched.kube.objects import Object, Pod
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class HeldVolumes(HeldResource):
    """The claims and disks of pods, and their attachments to nodes."""

    name = VOLUMES
    handlers: ClassVar[Mapping[type[Object], Handler]] = {
        objects.PersistentVolumeClaim: Handler(storage.upsert_claim, storage.delete_claim),
        objects.PersistentVolume: Handler(storage.upsert_volume, storage.delete_volume),
        objects.StorageClass: Handler(storage.upsert_class, storage.delete_class),
        objects.CSINode: Handler(storage.upsert_csi_node, storage.delete_csi_node),
        objects.VolumeAttachment: Handler(storage.upsert_attachment, storage.delete_attachment),
        objects.CSIDriver: Handler(storage.upsert_driver, storage.delete_driver),
        objects.CSIStorageCapacity: Handler(storage.upsert_capacity, storage.delete_capacity),
    }
    _is_simulated = False

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._storage = self.state.add_part(Storage(self.state))

    @override
    def applies(self, task: Task) -> bool:
        pod = task.pod
        return bool(pod.spec.volumes and (claims_of(pod) or attached_disks_of(pod)))

    @override
    def join(self, task: Task) -> None:
        self._storage.join(task)
        self.moved(task, None, False)

    @override
    def moved(self, task: Task, old: Node | None, was_hidden: bool) -> None:
        attachments = self._storage.attachments
        before, now = None if was_hidden else old, None if task.hidden else task.node
        if before is not now:
            if before is not None:
                attachments.removed(task, before)
            if now is not None:
                attachments.placed(task, now)
        if self._is_simulated and old is not None and task.node is None and not self.cache.accounting.tentative:
            attachments.detach_unused(old)

    @override
    def leave(self, task: Task, old: Node | None, *, for_good: bool) -> None:
        self.moved(task, old, task.hidden)
        self._storage.leave(task)

    @override
    def for_lost_pods(self, like: Task, pods: list[Pod]) -> list[Pod]:
        """Return the placeholder `pods` for a gang's lost pods, changed to name the claims that the lost pods probably
        had.

        The placeholders are copies of the surviving pod `like`, so they name its claims. Each such claim is replaced by
        an unused claim whose name differs only in its last number. A placeholder for which no such claim is left goes
        without that volume. But a claim that several pods share stays as it is if there is no unused claim with a
        similar name.
        """
        prefix, claims = f"{like.namespace}/", self._storage.claims
        for claim in like.volume_claims:
            unused = lookalikes(claim.key, (key for key, other in claims.items() if not other.users))
            if unused or len(claim.users) == 1:
                names = [key.removeprefix(prefix) for key in unused] + [""] * len(pods)
                pods = [_with_claim(pod, claim.name, name) for pod, name in zip(pods, names, strict=False)]
        return pods

    @override
    def for_later_pod(self, pod: Pod) -> Pod:
        """Return a placeholder pod with only those volumes whose PersistentVolumeClaims exist."""
        existing = [
            volume
            for volume in pod.spec.volumes
            if (source := volume.persistent_volume_claim) is not None
            and (claim := self._storage.claims.get(f"{pod.metadata.namespace}/{source.claim_name}")) is not None
            and claim.exists
        ]
        return replace(pod, spec=replace(pod.spec, volumes=tuple(existing)))

    @override
    def need(self, task: Task) -> Hashable | None:
        return self._storage.need(task) if task.volume_claims or task.disks else None

    @override
    def awaits_objects(self, task: Task) -> bool:
        return any(not claim.is_bound and claim.requirement is None for claim in task.volume_claims)

    @override
    def ties(self, task: Task) -> bool:
        return bool(task.volume_claims)

    @override
    def rivals(self, task: Task) -> list[Task]:
        return [user for claim in task.volume_claims if claim.is_exclusive for user in claim.users if user is not task]

    @override
    def hide_leftovers(self, node: Node) -> bool:
        attachments = self._storage.attachments
        if not attachments.has_attachments(node):
            return False
        attachments.hide(node)
        return True

    @override
    def show_leftovers(self, node: Node) -> None:
        self._storage.attachments.unhide(node)

    @override
    def expire(self, steady: float) -> Iterable[str]:
        return self._storage.attachments.leftovers.expire(steady)

    @override
    def pre_bind_steps(self) -> Iterable[PreBindStep]:
        return [ClaimBinds(self.cache.outbox, self._storage, self.cache.binder.held_binds)]

    @override
    def capacity_written(self, node: Node) -> None:
        self._storage.attachments.show(node)

    @override
    def begin_session(self) -> None:
        self._storage.settle()

    @override
    def simulate(self) -> None:
        self._is_simulated = self._storage.topologies.is_simulated = True


def _with_claim(pod: Pod, old: str, new: str) -> Pod:
    """Return a copy of a pod that mounts the claim `new` in place of `old`. An empty `new` removes the volume."""
    volumes = []
    for volume in pod.spec.volumes:
        source = volume.persistent_volume_claim
        if source is None or source.claim_name != old:
            volumes.append(volume)
        elif new:
            volumes.append(replace(volume, persistent_volume_claim=replace(source, claim_name=new)))
    return replace(pod, spec=replace(pod.spec, volumes=tuple(volumes)))
