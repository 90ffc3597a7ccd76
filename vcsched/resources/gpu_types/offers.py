"""Finds the types of a node's GPUs, from the node's product label or from its DRA devices.

With DRA devices, one node may have several types.
"""

from typing import TYPE_CHECKING

from vcsched.kube.keys import GPU_PRODUCT
from vcsched.model.amounts.gpu_types import UNKNOWN, is_gpu, is_typed, type_of_device, typed_name

if TYPE_CHECKING:
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.node import Node
    from vcsched.model.rules.devices.pools import Device
    from vcsched.resources.devices.inventory import Inventory


def devices_by_type(inventory: Inventory, node: Node) -> dict[str, list[Device]]:
    """Return a node's DRA devices that count as GPUs, by GPU type. Devices that other nodes can use too are left
    out.
    """
    found: dict[str, list[Device]] = {}
    if node.name not in inventory.offered:
        return found
    offers, label = inventory.offers, node.labels.get(GPU_PRODUCT)
    classes = {name for (name, _), resources in offers.names.items() if any(is_gpu(each) for each in resources)}
    for pool, devices in inventory.site(node.name):
        for device in devices if pool.node_name else ():
            if (profile := offers.weights.of(pool, device.name)) is not None and not classes.isdisjoint(profile.counts):
                found.setdefault(type_of_device(device.obj.attributes) or UNKNOWN, []).append(device)
    return {label: found.popitem()[1]} if label and len(found) == 1 else found


def type_of_node(inventory: Inventory, node: Node) -> str:
    """Return a node's GPU type for display, or its types with commas; "" if it states none."""
    types = sorted(devices_by_type(inventory, node).keys() - {UNKNOWN})
    return ",".join(types) or node.labels.get(GPU_PRODUCT, "")


def offer_by_type(inventory: Inventory, node: Node, amounts: Amounts) -> Amounts:
    """Return how many GPUs of each type a node has, under names such as `nvidia.com/gpu:h100`.

    `amounts` has the node's resources without types. Devices that several nodes can use get no type.
    """
    gpus = {name: amount for name, amount in amounts.items() if amount > 0 and is_gpu(name) and not is_typed(name)}
    if not gpus:
        return gpus
    offers, by_type = inventory.offers, devices_by_type(inventory, node)
    for name in offers.amounts([(key, 0) for key in offers.names if key[0] in inventory.wide]):
        gpus.pop(name, None)
    found: Amounts = {}
    for gpu_type, devices in by_type.items() if len(by_type) > 1 else ():
        for pool in dict.fromkeys([device.pool for device in devices]):
            offer = offers.weights.offer(pool, [device for device in devices if device.pool is pool])
            for name, amount in offers.amounts(offer.items(), offers.served_by_plugins(node.name)).items():
                if name in gpus:
                    gpus[name] = 0.0
                    found[typed_name(name, [gpu_type])] = found.get(typed_name(name, [gpu_type]), 0.0) + amount
    only = next(iter(by_type)) if len(by_type) == 1 else node.labels.get(GPU_PRODUCT) or UNKNOWN
    return found | {typed_name(name, [only]): amount for name, amount in gpus.items() if amount}
