"""The objects of dynamic resource allocation (resource.k8s.io/v1), as far as the scheduler reads them."""

# ruff: noqa: RUF012 (msgspec copies the empty dict of a field for each object)

from datetime import datetime
from typing import Any

import msgspec
from msgspec.structs import force_setattr

from vcsched.kube.objects.affinity import NodeSelector
from vcsched.kube.objects.base import Object, Quantities, Quantity, Wire, part

# ---------------------------------------------------------------- what drivers publish


class DeviceAttribute(Wire, frozen=True, kw_only=True):
    """The value of a DRA device attribute. Exactly one field is set, or none if the value is a list."""

    integer: int | None = msgspec.field(default=None, name="int")
    boolean: bool | None = msgspec.field(default=None, name="bool")
    string: str | None = None
    version: str | None = None


class CapacityRange(Wire, frozen=True, kw_only=True):
    min: Quantity | None = None
    max: Quantity | None = None
    step: Quantity | None = None


class CapacityPolicy(Wire, frozen=True, kw_only=True):
    default: Quantity | None = None
    valid_values: tuple[Quantity, ...] = ()
    valid_range: CapacityRange | None = None


class DeviceCapacity(Wire, frozen=True, kw_only=True):
    value: Quantity = 0
    request_policy: CapacityPolicy | None = None


class DeviceCounter(Wire, frozen=True, kw_only=True):
    value: Quantity = 0


class CounterSet(Wire, frozen=True, kw_only=True):
    name: str = ""
    counters: dict[str, DeviceCounter] = {}


class CounterConsumption(Wire, frozen=True, kw_only=True):
    counter_set: str = ""
    counters: dict[str, DeviceCounter] = {}
    compatibility_groups: tuple[str, ...] = ()


class DeviceTaint(Wire, frozen=True, kw_only=True):
    key: str = ""
    value: str = ""
    effect: str = ""


class SliceDevice(Wire, frozen=True, kw_only=True):
    name: str = ""
    attributes: dict[str, DeviceAttribute] = {}
    capacity: dict[str, DeviceCapacity] = {}
    consumes_counters: tuple[CounterConsumption, ...] = ()
    node_name: str = ""
    node_selector: NodeSelector | None = None
    all_nodes: bool = False
    taints: tuple[DeviceTaint, ...] = ()
    binds_to_node: bool = False
    binding_conditions: tuple[str, ...] = ()
    binding_failure_conditions: tuple[str, ...] = ()
    allow_multiple_allocations: bool = False


class ResourcePool(Wire, frozen=True, kw_only=True):
    name: str = ""
    generation: int = 0
    resource_slice_count: int = 0


class ResourceSliceSpec(Wire, frozen=True, kw_only=True):
    driver: str = ""
    pool: ResourcePool = part(ResourcePool)
    node_name: str = ""
    node_selector: NodeSelector | None = None
    all_nodes: bool = False
    per_device_node_selection: bool = False
    devices: tuple[SliceDevice, ...] = ()
    shared_counters: tuple[CounterSet, ...] = ()
    skip_node_operations: tuple[str, ...] = ()


class ResourceSlice(Object, frozen=True, kw_only=True):
    spec: ResourceSliceSpec = part(ResourceSliceSpec)


class TaintSelector(Wire, frozen=True, kw_only=True):
    """The device selector of a DeviceTaintRule. A field that is not set matches every device."""

    driver: str | None = None
    pool: str | None = None
    device: str | None = None


class TaintRuleSpec(Wire, frozen=True, kw_only=True):
    device_selector: TaintSelector | None = None
    taint: DeviceTaint = part(DeviceTaint)


class DeviceTaintRule(Object, frozen=True, kw_only=True):
    spec: TaintRuleSpec = part(TaintRuleSpec)


# ---------------------------------------------------------------- what users ask for


class _Complete(Wire, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The base class of the structs in a ResourceClaim's spec. Unlike other structs, they reject unknown fields.

    A field from a later Kubernetes version may change what the claim asks for, so it must not be skipped silently.
    `decode` catches the error, and records the field in `DeviceClaim.unknown_fields`.
    """


class CelSelector(_Complete, frozen=True, kw_only=True):
    expression: str = ""


class DeviceSelector(_Complete, frozen=True, kw_only=True):
    cel: CelSelector = part(CelSelector)


class DeviceConfig(_Complete, frozen=True, kw_only=True):
    """A configuration entry of a claim or device class. `opaque` belongs to the driver, and is copied into allocations
    unread.
    """

    requests: tuple[str, ...] = ()
    opaque: Any = None

    def __post_init__(self) -> None:
        force_setattr(self, "opaque", _within_64_bits(self.opaque))


def _within_64_bits(value: Any) -> Any:
    """Return a JSON value with integers beyond 64 bits converted to floats, as in Go. The link between the processes
    cannot carry such integers.
    """
    if isinstance(value, dict):
        return {key: _within_64_bits(each) for key, each in value.items()}
    if isinstance(value, list):
        return [_within_64_bits(each) for each in value]
    return float(value) if isinstance(value, int) and 64 <= value.bit_length() < 1024 else value


class DeviceClassSpec(Wire, frozen=True, kw_only=True):
    selectors: tuple[DeviceSelector, ...] = ()
    config: tuple[DeviceConfig, ...] = ()
    extended_resource_name: str = ""


class DeviceClass(Object, frozen=True, kw_only=True):
    spec: DeviceClassSpec = part(DeviceClassSpec)


class DeviceToleration(_Complete, frozen=True, kw_only=True, omit_defaults=True):
    key: str = ""
    operator: str = ""
    value: str = ""
    effect: str = ""
    toleration_seconds: int | None = None


class CapacityRequirements(_Complete, frozen=True, kw_only=True):
    requests: Quantities = {}


class ExactRequest(_Complete, frozen=True, kw_only=True):
    """A device request of a claim: either the `exactly` field of a request, or one entry of `firstAvailable`.

    Only an entry of `firstAvailable` has a name.
    """

    name: str = ""
    device_class_name: str = ""
    selectors: tuple[DeviceSelector, ...] = ()
    allocation_mode: str = ""
    count: int = 0
    admin_access: bool = False
    tolerations: tuple[DeviceToleration, ...] = ()
    capacity: CapacityRequirements | None = None


class DeviceRequest(_Complete, frozen=True, kw_only=True):
    name: str = ""
    exactly: ExactRequest | None = None
    first_available: tuple[ExactRequest, ...] = ()


class DeviceConstraint(_Complete, frozen=True, kw_only=True):
    requests: tuple[str, ...] = ()
    match_attribute: str = ""
    distinct_attribute: str = ""


class DeviceClaim(_Complete, frozen=True, kw_only=True):
    """The `spec.devices` of a ResourceClaim. `unknown_fields` is not in the API: it has the paths of unknown fields
    that decoding has removed.
    """

    requests: tuple[DeviceRequest, ...] = ()
    constraints: tuple[DeviceConstraint, ...] = ()
    config: tuple[DeviceConfig, ...] = ()
    unknown_fields: tuple[str, ...] | msgspec.UnsetType = msgspec.UNSET


class ResourceClaimSpec(_Complete, frozen=True, kw_only=True):
    devices: DeviceClaim = part(DeviceClaim)


class TemplateSpec(Wire, frozen=True, kw_only=True):
    spec: ResourceClaimSpec = part(ResourceClaimSpec)


class ResourceClaimTemplate(Object, frozen=True, kw_only=True):
    spec: TemplateSpec = part(TemplateSpec)


# ---------------------------------------------------------------- what was allocated


class DeviceResult(Wire, frozen=True, kw_only=True):
    request: str = ""
    driver: str = ""
    pool: str = ""
    device: str = ""
    admin_access: bool = False
    share_id: str = msgspec.field(default="", name="shareID")
    consumed_capacity: Quantities = {}
    binding_conditions: tuple[str, ...] = ()
    binding_failure_conditions: tuple[str, ...] = ()


class DeviceResults(Wire, frozen=True, kw_only=True):
    results: tuple[DeviceResult, ...] = ()


class AllocationResult(Wire, frozen=True, kw_only=True):
    devices: DeviceResults = part(DeviceResults)
    node_selector: NodeSelector | None = None
    allocation_timestamp: datetime | None = None


class ClaimConsumer(Wire, frozen=True, kw_only=True):
    resource: str = ""
    name: str = ""
    uid: str = ""


class DeviceCondition(Wire, frozen=True, kw_only=True):
    type: str = ""
    status: str = ""
    message: str = ""


class DeviceStatus(Wire, frozen=True, kw_only=True):
    """What a driver reports about an allocated device. The scheduler never writes it."""

    driver: str = ""
    pool: str = ""
    device: str = ""
    conditions: tuple[DeviceCondition, ...] = ()


class ResourceClaimStatus(Wire, frozen=True, kw_only=True):
    allocation: AllocationResult | None = None
    reserved_for: tuple[ClaimConsumer, ...] = ()
    devices: tuple[DeviceStatus, ...] = ()


class ResourceClaim(Object, frozen=True, kw_only=True):
    spec: ResourceClaimSpec = part(ResourceClaimSpec)
    status: ResourceClaimStatus = part(ResourceClaimStatus)
