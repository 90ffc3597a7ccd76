"""Converts the quantities of DRA devices to integers in thousandths, and names the resources that count such
devices.
"""

import math
from functools import lru_cache

from vcsched.kube.keys import DEVICE_CLASS_PREFIX
from vcsched.kube.objects import Quantity
from vcsched.model.amounts.quantity import BINARY, MAX_INT, exact

ONE = 1000
"""The amount of one device, or one unit of a capacity."""

_MOST = MAX_INT * ONE  # Kubernetes caps quantities there too


@lru_cache(maxsize=4096)
def amount(quantity: Quantity) -> int:
    """Return a quantity in thousandths, rounded up. Raises `QuantityError`."""
    return max(-_MOST, min(_MOST, math.ceil(exact(quantity) * ONE)))


def text(thousandths: int) -> str:
    """Return an amount as a quantity: `500m`, `300`, `8Gi`."""
    units, rest = divmod(thousandths, ONE)
    if rest:
        return f"{thousandths}m"
    for suffix, power in reversed(BINARY.items()):
        if units and not units % 1024**power:
            return f"{units // 1024**power}{suffix}"
    return str(units)


def resource_of(class_name: str, dimension: str = "") -> str:
    """Return the name of the resource that counts the devices of a DeviceClass: `deviceclass/<class>` (spec 05 §10.1).

    With a `dimension`, such as "memory", return the resource for that capacity: `memory.deviceclass/<class>`.
    """
    return f"{dimension}.{DEVICE_CLASS_PREFIX}{class_name}" if dimension else DEVICE_CLASS_PREFIX + class_name


def class_of(resource: str) -> str:
    """Return the device class that a resource counts, or "" if it is any other resource."""
    before, found, name = resource.rpartition(DEVICE_CLASS_PREFIX)
    return name if found and (not before or (len(before) > 1 and before.endswith("."))) else ""
