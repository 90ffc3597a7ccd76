"""Event handlers for PVCs, PVs and other storage objects. A change invalidates only the pods that it affects."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from vcsched.model.status import BINDING, PENDING
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import (
        CSIDriver,
        CSINode,
        CSIStorageCapacity,
        PersistentVolume,
        PersistentVolumeClaim,
        StorageClass,
        VolumeAttachment,
    )
    from vcsched.model.task import Task


def upsert_claim(cache: SchedulerCache, obj: PersistentVolumeClaim) -> str:
    flaw, users = cache.part(Storage).claim_came(obj)
    _retry(cache, users)
    return f"{flaw}; its pods wait until it changes" if flaw else ""


def delete_claim(cache: SchedulerCache, key: str, uid: str) -> None:
    _retry(cache, cache.part(Storage).claim_gone(key, uid))


def upsert_volume(cache: SchedulerCache, obj: PersistentVolume) -> str:
    flaw, users = cache.part(Storage).volume_came(obj)
    _retry(cache, users)
    return f"{flaw}; pods that have the volume wait until it changes" if flaw else ""


def delete_volume(cache: SchedulerCache, key: str, uid: str) -> None:
    _retry(cache, cache.part(Storage).volume_gone(key, uid))


def upsert_class(cache: SchedulerCache, obj: StorageClass) -> None:
    storage = cache.part(Storage)
    storage.offers.class_came(obj)
    _retry(cache, storage.users_of_class(obj.metadata.name))


def delete_class(cache: SchedulerCache, key: str, uid: str) -> None:
    storage = cache.part(Storage)
    if storage.offers.class_gone(key):
        _retry(cache, storage.users_of_class(key))


def upsert_driver(cache: SchedulerCache, obj: CSIDriver) -> None:
    storage = cache.part(Storage)
    storage.offers.driver_came(obj)
    if storage.topologies.declared(obj.metadata.name):
        _retry(cache, [user for claim in storage.claims.values() for user in claim.users])
    _require_driver(cache, obj.metadata.name, is_required=obj.spec.prevent_pod_scheduling_if_missing)


def delete_driver(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(Storage).offers.driver_gone(key)
    _require_driver(cache, key, is_required=False)


def _require_driver(cache: SchedulerCache, name: str, *, is_required: bool) -> None:
    state = cache.cluster_state
    if state.part(Storage).topologies.require(name, is_required=is_required):
        cache.accounting.touch_nodes([node.row for node in state.nodes_by_name.values()])
        _retry(cache, [user for claim in state.part(Storage).claims.values() for user in claim.users])


def upsert_capacity(cache: SchedulerCache, obj: CSIStorageCapacity) -> str:
    return cache.part(Storage).offers.capacity_came(obj)


def delete_capacity(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(Storage).offers.capacity_gone(key)


def upsert_csi_node(cache: SchedulerCache, obj: CSINode) -> None:
    storage = cache.part(Storage)
    is_partial = storage.topologies.came(obj)
    _drivers_changed(cache, obj.metadata.name)
    if storage.attachments.limits_came(obj) or is_partial:
        _retry(cache, [user for claim in storage.claims.values() for user in claim.users])


def delete_csi_node(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(Storage).attachments.limits_gone(key)
    cache.part(Storage).topologies.gone(key)
    _drivers_changed(cache, key)


def _drivers_changed(cache: SchedulerCache, name: str) -> None:
    node = cache.cluster_state.nodes_by_name.get(name)
    if node is not None and cache.part(Storage).topologies.partial:
        cache.accounting.touch_nodes([node.row])


def upsert_attachment(cache: SchedulerCache, obj: VolumeAttachment) -> None:
    storage = cache.part(Storage)
    storage.attachments.attachment_came(obj, storage.volumes.get(obj.spec.source.persistent_volume_name or ""))


def delete_attachment(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(Storage).attachments.attachment_gone(key)


def _retry(cache: SchedulerCache, users: Iterable[Task]) -> None:
    """Invalidate the shapes of `users`, because their volume needs may have changed.

    Pending pods are tried again. Pods whose binds are waiting for their volumes are checked again.
    """
    for task in users:
        with cache.cluster_state.object_faults.isolate_pod(task):
            task.match_version = -1
            if task.status == PENDING and task.job is not None:
                cache.accounting.touch(task.job)
            elif task.status == BINDING:
                cache.binder.held_binds.moved(task)
