"""Event handlers for DeviceClasses, ResourceSlices, DeviceTaintRules, ResourceClaims and their templates.

The handlers only record what arrived. After each batch of events, `settle` brings nodes and pods up to date (spec 02
§10.3, 07 §12).
"""

from typing import TYPE_CHECKING

from vcsched.cache.handlers import nodes, pods
from vcsched.resources.devices.devices import Devices

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import DeviceClass, DeviceTaintRule, ResourceClaim, ResourceClaimTemplate, ResourceSlice


def upsert_class(cache: SchedulerCache, obj: DeviceClass) -> str:
    flaw = cache.part(Devices).inventory.class_came(obj)
    return f"{flaw}; pods that claim this class wait until it changes" if flaw else ""


def delete_class(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(Devices).inventory.class_gone(key)


def upsert_slice(cache: SchedulerCache, obj: ResourceSlice) -> None:
    cache.part(Devices).inventory.slice_came(obj)


def delete_slice(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(Devices).inventory.slice_gone(key)


def upsert_taint_rule(cache: SchedulerCache, obj: DeviceTaintRule) -> None:
    cache.part(Devices).inventory.set_taint_rule(obj.metadata.name, obj.spec)


def delete_taint_rule(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(Devices).inventory.set_taint_rule(key, None)


def upsert_claim(cache: SchedulerCache, obj: ResourceClaim) -> str:
    claim = cache.part(Devices).claim_came(obj)
    flaw = claim.spec.flaw if claim.spec is not None and claim.is_open else ""
    return f"{flaw}; its pods wait until it is replaced" if flaw else ""


def delete_claim(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(Devices).claim_gone(key, uid)


def upsert_template(cache: SchedulerCache, obj: ResourceClaimTemplate) -> str:
    flaw = cache.part(Devices).template_came(obj)
    return f"{flaw}; pods with claims from this template wait" if flaw else ""


def delete_template(cache: SchedulerCache, key: str, uid: str) -> None:
    cache.part(Devices).template_gone(key)


def settle(cache: SchedulerCache) -> None:
    """Apply the recorded DRA changes: update the nodes' device resources, and reread or recharge the affected pods."""
    state = cache.cluster_state
    devices, inventory = state.part(Devices), state.part(Devices).inventory
    changed = inventory.settle()
    if changed or devices.charges_version != inventory.charges_version:
        are_new = state.space.offer(inventory.offers.resources())
        for node in changed:
            with state.object_faults.isolate(node):
                nodes.write_capacity(cache, node)
                state.held.outdated.update({task: None for task in node.tasks.values() if task.devices is not None})
        if are_new:
            cache.resources_came()
    if devices.charges_version != inventory.charges_version:
        devices.charges_version = inventory.charges_version
        state.held.outdated.update(dict.fromkeys(devices.users.values()))
    if devices.classes_version != inventory.classes_version:
        devices.classes_version = inventory.classes_version
        for uid, task in state.tasks.items():
            with state.object_faults.isolate_pod(task):
                if devices.basis(task) is not None:
                    devices.outdated[uid] = task
        devices.outdated.update(devices.users)
    tasks = list(devices.outdated.values())
    devices.outdated.clear()
    for each in tasks:
        with state.object_faults.isolate_pod(each):
            if devices.basis(each) != (None if each.devices is None else each.devices.basis):
                pods.rejoin(cache, each)
            elif each.devices is not None:
                state.held.outdated[each] = None
    devices.retry(tasks)
