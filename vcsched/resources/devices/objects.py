"""Rebuilds the DRA API objects from the cluster state, for cache dumps and recordings."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.kube.keys import EXTENDED_RESOURCE_CLAIM
from vcsched.kube.objects import (
    DeviceClass,
    DeviceTaintRule,
    Object,
    ObjectMeta,
    OwnerReference,
    ResourceClaim,
    ResourceClaimTemplate,
    ResourceSlice,
)
from vcsched.kube.objects.devices import ResourceClaimSpec, ResourceClaimStatus, TemplateSpec
from vcsched.resources.devices.devices import Devices

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


def device_objects(state: ClusterState) -> Iterator[Object]:
    """Yield the DeviceClasses, ResourceSlices, DeviceTaintRules and ResourceClaimTemplates."""
    inventory = state.part(Devices).inventory
    yield from (without_configuration(each.obj) for each in inventory.classes.values())
    for pool in inventory.pools.values():
        for name, spec in pool.slices.items():
            yield ResourceSlice(metadata=ObjectMeta(name=name, uid=name), spec=spec)
    for name, rule in inventory.taint_rules.items():
        yield DeviceTaintRule(metadata=ObjectMeta(name=name, uid=name), spec=rule)
    yield from map(without_configuration, state.part(Devices).template_objects.values())


def claim_objects(state: ClusterState) -> Iterator[ResourceClaim]:
    """Yield the ResourceClaims for a dump or a recording.

    A claim that a pod owns is included only if it is allocated and a bound pod uses it. Other claims are always
    included.
    """
    for claim in state.part(Devices).claims.values():
        allocation, is_in_use = claim.status.allocation, any(user.node_name for user in claim.users.values())
        if not claim.exists or claim.spec is None or (claim.owner and not (allocation and is_in_use)):
            continue
        meta = ObjectMeta(name=claim.name, namespace=claim.namespace, uid=claim.uid)
        if claim.owner:
            owners = (OwnerReference(api_version="v1", kind="Pod", uid=claim.owner, controller=True),)
            marks = {EXTENDED_RESOURCE_CLAIM: "true"} if claim.is_extended else {}
            meta = replace(meta, owner_references=owners, annotations=marks)
        status = ResourceClaimStatus(allocation=allocation if is_in_use else None)
        yield ResourceClaim(metadata=meta, spec=_requests(ResourceClaimSpec(devices=claim.spec.obj)), status=status)


def without_configuration(obj: Object) -> Object:
    """Return a copy of an object without the parameters for device drivers, which may hold secrets.

    A claim also loses its allocation.
    """
    if isinstance(obj, DeviceClass):
        return replace(obj, spec=replace(obj.spec, config=()))
    if isinstance(obj, ResourceClaimTemplate):
        return replace(obj, spec=TemplateSpec(spec=_requests(obj.spec.spec)))
    if isinstance(obj, ResourceClaim):
        return ResourceClaim(metadata=obj.metadata, spec=_requests(obj.spec))
    return obj


def _requests(spec: ResourceClaimSpec) -> ResourceClaimSpec:
    return ResourceClaimSpec(devices=replace(spec.devices, config=()))
