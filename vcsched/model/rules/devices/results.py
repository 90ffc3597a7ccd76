"""Builds a claim's `status.allocation` from the devices that the allocator picked, and reads its binding conditions."""

import uuid
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

import msgspec

from vcsched.kube.objects import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm
from vcsched.model.rules.devices import amounts
from vcsched.model.rules.node_affinity import NAME_FIELD, required_rule

if TYPE_CHECKING:
    from vcsched.kube.objects.devices import ResourceClaimStatus
    from vcsched.model.rules.devices.allocator import Pick
    from vcsched.model.rules.devices.requests import Class, Spec

Raw = dict[str, Any]


def node_selector(picks: Sequence[Pick], node_name: str) -> NodeSelector | None:
    """Return a selector for the nodes that can use all devices in `picks`; None if every node can.

    `node_name` is the node for which the devices were picked.
    """
    labels: dict[NodeSelectorRequirement, None] = {}
    fields: dict[NodeSelectorRequirement, None] = {}
    for _, device, _ in picks:
        terms = device.scope.selector.node_selector_terms if device.scope.selector is not None else ()
        if device.scope.node_name or device.obj.binds_to_node or len(terms) > 1:
            labels, fields = {}, {NodeSelectorRequirement(key=NAME_FIELD, operator="In", values=(node_name,)): None}
            break
        for term in terms:
            labels.update(dict.fromkeys(term.match_expressions))
            fields.update(dict.fromkeys(term.match_fields))
    term = NodeSelectorTerm(match_expressions=tuple(labels), match_fields=tuple(fields))
    return NodeSelector(node_selector_terms=(term,)) if labels or fields else None


def allocation(spec: Spec, picks: Sequence[Pick], node_name: str, classes: Mapping[str, Class]) -> Raw:
    """Return a claim's `status.allocation` for the picked devices, as JSON data for the API server.

    It includes the driver configuration from the DeviceClasses and from the claim.
    """
    devices: Raw = {"results": [_result(pick) for pick in picks]}
    if config := _config(spec, picks, classes):
        devices["config"] = config
    selector = node_selector(picks, node_name)
    return {"devices": devices} | ({} if selector is None else {"nodeSelector": msgspec.to_builtins(selector)})


def _result(pick: Pick) -> Raw:
    option, device, share = pick
    result: Raw = {"request": option.name, "driver": device.driver, "pool": device.pool.name, "device": device.name}
    if option.is_admin:
        result["adminAccess"] = True
    if option.obj.tolerations:
        result["tolerations"] = msgspec.to_builtins(list(option.obj.tolerations))
    if device.obj.binding_conditions:
        result["bindingConditions"] = list(device.obj.binding_conditions)
        result["bindingFailureConditions"] = list(device.obj.binding_failure_conditions)
    if device.skipped:
        result["skipNodeOperations"] = list(device.skipped)
    if share is not None:
        result["shareID"] = str(uuid.uuid4())
        result["consumedCapacity"] = {name: amounts.text(taken) for name, taken in share}
    return result


def _config(spec: Spec, picks: Sequence[Pick], classes: Mapping[str, Class]) -> list[Raw]:
    """Return the allocation's `devices.config`: the opaque driver configuration that applies to the picked devices.

    The entries from DeviceClasses come before those from the claim.
    """
    by_class: dict[str, list[str]] = {}
    for option in dict.fromkeys(pick.option for pick in picks):
        by_class.setdefault(option.class_name, []).append(option.name)
    config: list[Raw] = [
        {"source": "FromClass", "requests": requests, "opaque": each.opaque}
        for name, requests in by_class.items()
        if name in classes
        for each in classes[name].obj.spec.config
    ]
    chosen = {request.name for request in spec.obj.requests} | {pick.option.name for pick in picks}
    for each in spec.obj.config:
        if not each.requests:
            config.append({"source": "FromClaim", "opaque": each.opaque})
        elif not chosen.isdisjoint(each.requests):
            config.append({"source": "FromClaim", "requests": list(each.requests), "opaque": each.opaque})
    return config


def is_available_on(status: ResourceClaimStatus, labels: dict[str, str], node_name: str) -> bool:
    """Return whether a claim is allocated, and a node with these labels and this name can use its devices."""
    if status.allocation is None:
        return False
    selector = status.allocation.node_selector
    return selector is None or required_rule(selector).matches(labels, node_name)


def binding_state(status: ResourceClaimStatus) -> tuple[str, str]:
    """Return (pending, failed) for the binding conditions of a claim's devices.

    `pending` names a binding condition that is not true yet. `failed` names a failure condition that is true. Each is
    "" if there is no such condition.
    """
    pending = ""
    for result in status.allocation.devices.results if status.allocation is not None else ():
        if not result.binding_conditions:
            continue
        true = {
            condition.type: condition.message
            for each in status.devices
            if (each.driver, each.pool, each.device) == (result.driver, result.pool, result.device)
            for condition in each.conditions
            if condition.status == "True"
        }
        for name in result.binding_failure_conditions:
            if name in true:
                return "", f"device {result.device} reports {name}" + (f": {true[name]}" if true[name] else "")
        for name in result.binding_conditions:
            if name not in true:
                pending = pending or f"condition {name} of device {result.device}"
    return pending, ""
