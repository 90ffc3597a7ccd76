"""The resource names of GPU types. For example, `nvidia.com/gpu:h100` counts the `nvidia.com/gpu` of type h100.

Kubernetes allows no colon in a resource name, so no pod or node can have such a resource itself.
"""

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Final

from vcsched.kube.objects.devices import DeviceAttribute

UNKNOWN: Final = "unknown"
"""The type of GPUs that neither their node nor their device describes."""

_ATTRIBUTES: Final = ("productName", "model")
_NOT_IN_LABEL: Final = re.compile(r"[^A-Za-z0-9_.-]+")


@lru_cache(maxsize=4096)
def is_gpu(name: str) -> bool:
    """Return whether a resource counts GPUs or parts of them."""
    return "/" in name and ("gpu" in name or "/mig" in name)


def is_typed(name: str) -> bool:
    """Return whether a resource name includes a GPU type, as `nvidia.com/gpu:h100` does.

    The same GPUs also count under the plain name, so a sum or list with both names would count them twice.
    """
    return ":" in name


def is_set_of_types(name: str) -> bool:
    """Return whether a resource name stands for several GPU types together, as `nvidia.com/gpu:a100|h100` does.

    Such names are internal to the scheduler.
    """
    return "|" in name


def typed_name(resource: str, types: Iterable[str]) -> str:
    """Return the name for the GPUs of one type, or of several: `nvidia.com/gpu:a100|h100`."""
    return f"{resource}:{'|'.join(sorted(types))}"


def split_name(name: str) -> tuple[str, list[str]]:
    """Split a name such as `nvidia.com/gpu:a100|h100` into the plain resource and the list of GPU types.

    The list is empty for a name without types.
    """
    resource, colon, types = name.partition(":")
    return resource, types.split("|") if colon else []


def type_of_device(attributes: Mapping[str, DeviceAttribute]) -> str:
    """Return the GPU type of a DRA device, from its attribute `productName` or `model`; "" if it has neither.

    Characters that a label value cannot have are replaced by dashes, so that the result is spelled like a node's label.
    """
    for name in _ATTRIBUTES:
        if (found := attributes.get(name)) is not None and found.string:
            return _as_label(found.string)
    return ""


@lru_cache(maxsize=256)
def _as_label(text: str) -> str:
    return _NOT_IN_LABEL.sub("-", text).strip("-")
