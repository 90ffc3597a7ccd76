"""The devices of a World: classes, slices, claims and templates of dynamic resource allocation.

world.device_class()                                  # gpu.example.com: all devices of the driver of that name
world.devices("n-0", 8, attributes={"model": "a100"})
world.claim_template("two", count=2, selector='device.attributes["gpu.example.com"].model == "a100"')
world.gang("train", pods=4, cpu=1, devices={"gpu": "two"})  # a claim for each pod
world.resource_claim("common")
world.gang("serve", pods=2, cpu=1, devices=["common"])      # one claim for both
"""

import copy
from collections.abc import Mapping, Sequence
from typing import TypedDict, Unpack

from vcsched.kube import keys
from vcsched.simulator.fragments import Amount, Obj, quantity
from vcsched.simulator.minting import owner_reference
from vcsched.simulator.volumes import StorageObjects

API = "resource.k8s.io/v1"
DRIVER = "gpu.example.com"


class RequestOptions(TypedDict, total=False):
    """The options of a ResourceClaim in a World.

    They describe one request named `gpu`, unless raw `requests` are given.
    """

    device_class: str  # default: DRIVER
    count: int | None  # default 1; None: all devices of a node
    selector: str  # a CEL expression
    capacity: Mapping[str, Amount]
    exactly: Obj  # further fields of the request
    requests: Sequence[Obj]
    constraints: Sequence[Obj]
    config: Sequence[Obj]


class DeviceObjects(StorageObjects):
    """The part of the `World` builder that adds DRA objects: device classes, slices, claims and templates."""

    def device_class(self, name: str = DRIVER, *, selector: str = "", extended_resource: str = "") -> Obj:
        """Add a DeviceClass. Without a `selector` it has the devices of the driver with the same name."""
        self._mint.tick()
        spec: Obj = {"selectors": [{"cel": {"expression": selector or f'device.driver == "{name}"'}}]}
        if extended_resource:
            spec["extendedResourceName"] = extended_resource
        return self._object(API, "DeviceClass", name, None, spec=spec)

    def devices(
        self,
        node: str,
        count: int = 1,
        *,
        driver: str = DRIVER,
        pool: str = "",
        attributes: Mapping[str, str | int | bool] | None = None,
        capacity: Mapping[str, Amount] | None = None,
        fields: Obj | None = None,
    ) -> Obj:
        """Add a ResourceSlice for a pool of `count` devices, named `gpu-0`, `gpu-1` and so on.

        Each device has the attributes `index` and `uuid`, besides those in `attributes`. `fields` are further API
        fields for each device. By default, the pool is named after `node`. If `node` is "", all nodes can use the pool.
        """
        pool, listed = pool or node or "network", []
        for index in range(count):
            values = {"index": index, "uuid": f"{pool}-{index}", **(attributes or {})}
            device: Obj = {"name": f"gpu-{index}", "attributes": {k: _attribute(v) for k, v in values.items()}}
            if capacity:
                device["capacity"] = {name: {"value": quantity(value)} for name, value in capacity.items()}
            listed.append(device | copy.deepcopy(fields or {}))
        spec: Obj = {
            "driver": driver,
            "pool": {"name": pool, "generation": 1, "resourceSliceCount": 1},
            "devices": listed,
        }
        spec |= {"nodeName": node} if node else {"allNodes": True}
        return self._object(API, "ResourceSlice", f"{pool}-{driver}", None, spec=spec)

    def device_taint_rule(self, name: str, *, effect: str = "NoSchedule", **selector: str) -> Obj:
        """Add a DeviceTaintRule. The key of its taint is `name`. `selector` may have a driver, a pool and a device."""
        spec = {"deviceSelector": selector, "taint": {"key": name, "effect": effect}}
        return self._object(API, "DeviceTaintRule", name, None, spec=spec)

    def resource_claim(self, name: str, *, namespace: str | None = None, **options: Unpack[RequestOptions]) -> Obj:
        """Add a ResourceClaim that is not allocated."""
        return self._object(API, "ResourceClaim", name, self._in(namespace), spec=claim_spec(options))

    def claim_template(self, name: str, *, namespace: str | None = None, **options: Unpack[RequestOptions]) -> Obj:
        """Add a ResourceClaimTemplate. A pod that is added later and names the template gets its claim at once."""
        return self._object(API, "ResourceClaimTemplate", name, self._in(namespace), spec={"spec": claim_spec(options)})

    def _claims_from_templates(self, pod: Obj) -> None:
        """Add the claims that the resource claim controller would create for a pod."""
        home = pod["metadata"]["namespace"]
        for entry in pod["spec"].get("resourceClaims", ()):
            try:
                template = self.get("ResourceClaimTemplate", entry.get("resourceClaimTemplateName", ""), home)
            except LookupError:
                continue
            made = generated_claim(pod, entry["name"], template)
            claim = self._object(API, "ResourceClaim", made["metadata"]["name"], home, spec=made["spec"])
            claim["metadata"] |= made["metadata"]
            status = {"name": entry["name"], "resourceClaimName": made["metadata"]["name"]}
            pod["status"].setdefault("resourceClaimStatuses", []).append(status)


def generated_claim(pod: Obj, entry: str, template: Obj) -> Obj:
    """Return the claim for one entry of a pod's `resourceClaims`.

    The claim's name includes the end of the pod's uid, so two pods of the same name get different claims.
    """
    name = f"{pod['metadata']['name']}-{entry}-{pod['metadata']['uid'][-5:]}"
    meta = {"name": name, "annotations": {keys.POD_CLAIM_NAME: entry}, "ownerReferences": [owner_reference(pod)]}
    return {"metadata": meta, "spec": copy.deepcopy(template["spec"]["spec"])}


def claim_spec(options: RequestOptions) -> Obj:
    """Return the spec of a ResourceClaim."""
    count = options.get("count", 1)
    exactly: Obj = {"deviceClassName": options.get("device_class", DRIVER)}
    exactly |= {"allocationMode": "All"} if count is None else {"allocationMode": "ExactCount", "count": count}
    if selector := options.get("selector"):
        exactly["selectors"] = [{"cel": {"expression": selector}}]
    if capacity := options.get("capacity"):
        exactly["capacity"] = {"requests": {name: quantity(value) for name, value in capacity.items()}}
    requests = options.get("requests", [{"name": "gpu", "exactly": exactly | options.get("exactly", {})}])
    further = {"constraints": options.get("constraints"), "config": options.get("config")}
    return {"devices": copy.deepcopy({"requests": list(requests)} | {k: list(v) for k, v in further.items() if v})}


def _attribute(value: str | int | bool) -> Obj:
    return {"bool" if isinstance(value, bool) else "int" if isinstance(value, int) else "string": value}
