"""The objects of dynamic resource allocation in dumps and recordings."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.kube.objects import DeviceClass, Object, ObjectMeta, ResourceClaim, ResourceClaimTemplate, ResourceSlice
from vcsched.kube.objects.devices import ResourceClaimSpec, TemplateSpec

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


def device_objects(state: ClusterState) -> Iterator[Object]:
    """Yield the DeviceClasses, ResourceSlices and ResourceClaimTemplates. The cluster state keeps no ResourceClaims in
    the form of objects."""
    inventory = state.devices.inventory
    yield from (without_configuration(each.obj) for each in inventory.classes.values())
    for pool in inventory.pools.values():
        for name, spec in pool.slices.items():
            yield ResourceSlice(metadata=ObjectMeta(name=name, uid=name), spec=spec)
    yield from map(without_configuration, state.devices.template_objects.values())


def without_configuration(obj: Object) -> Object:
    """Return an object without the parameters for device drivers, which may hold secrets, and a claim without its
    allocation."""
    if isinstance(obj, DeviceClass):
        return replace(obj, spec=replace(obj.spec, config=()))
    if isinstance(obj, ResourceClaimTemplate):
        return replace(obj, spec=TemplateSpec(spec=_requests(obj.spec.spec)))
    if isinstance(obj, ResourceClaim):
        return ResourceClaim(metadata=obj.metadata, spec=_requests(obj.spec))
    return obj


def _requests(spec: ResourceClaimSpec) -> ResourceClaimSpec:
    return ResourceClaimSpec(devices=replace(spec.devices, config=()))
