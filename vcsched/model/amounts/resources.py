"""Says which resource names the scheduler counts and in what unit, and converts resource lists to amounts.

Amounts are whole numbers that are stored as floats. The units are:

- cpu and devices: thousandths;
- memory, ephemeral storage and huge pages: bytes;
- pods: one pod.

Volcano counts ephemeral storage and huge pages in thousandths of a byte. vcsched counts them in bytes, because
Volcano's numbers are too large to be exact as floats. `scale` returns the factor between the two units. It is needed
only where an amount is combined with one of Volcano's numbers.

A request of 0 differs from no request: it is compared with the node's free amount, and so does not fit a node on which
the resource is overcommitted. Arithmetic is in `algebra`. Spec 01 §1.1-1.3, §1.6, §15 no. 4.
"""

from collections.abc import Iterable, Mapping
from enum import Enum
from functools import lru_cache

from vcsched.kube.keys import CPU as CPU
from vcsched.kube.keys import DEVICE_CLASS_PREFIX, EPHEMERAL_STORAGE, HUGEPAGES_PREFIX, PODS
from vcsched.kube.keys import MEMORY as MEMORY
from vcsched.kube.objects import Quantity
from vcsched.model.amounts import quantity_text
from vcsched.model.amounts.gpu_types import is_gpu, is_typed, split_name
from vcsched.model.amounts.quantity import MAX_INT, UNLIMITED, QuantityError, milli, whole
from vcsched.model.amounts.quantity_text import Unit
from vcsched.model.names import is_qualified_name

Amounts = dict[str, float]
"""Resource name -> amount in the resource's unit. `cpu` and `memory` count as 0 when absent."""


class Kind(Enum):
    """How a resource is counted."""

    CPU = "cpu"  # thousandths
    MEMORY = "memory"  # bytes
    PODS = "pods"  # whole
    BYTES = "bytes"  # a scalar in bytes
    SCALAR = "scalar"  # any other scalar, in thousandths


_UNIT = {
    Kind.CPU: Unit.MILLI,
    Kind.MEMORY: Unit.BYTES,
    Kind.PODS: Unit.COUNT,
    Kind.BYTES: Unit.COUNT,
    Kind.SCALAR: Unit.MILLI,
}
_READ_MILLI = {Kind.CPU, Kind.SCALAR}
_NATIVE = {CPU: Kind.CPU, MEMORY: Kind.MEMORY, PODS: Kind.PODS, EPHEMERAL_STORAGE: Kind.BYTES}


@lru_cache(maxsize=4096)
def column(name: str) -> Kind | None:
    """Return how a resource is counted, or None for names that are not counted, such as `storage`, `requests.cpu` and
    `count/…`.
    """
    if name in _NATIVE:
        return _NATIVE[name]
    if name.startswith("count/"):
        return None
    if is_typed(name):
        resource, types = split_name(name)
        return column(resource) if is_gpu(resource) and len(types) == 1 and types[0] else None
    if name.startswith(HUGEPAGES_PREFIX):
        return Kind.BYTES
    if "kubernetes.io/" in name or name.startswith("attachable-volumes-") or _is_extended(name):
        return Kind.SCALAR
    return None


def _is_extended(name: str) -> bool:
    """Return whether this names an extended resource such as `nvidia.com/gpu`, whose quota is written
    `requests.NAME`.
    """
    return "/" in name and not name.startswith("requests.") and is_qualified_name("requests." + name)


@lru_cache(maxsize=4096)
def scale(name: str) -> float:
    """Return the factor that converts an amount of a resource from vcsched's unit to Volcano's.

    It is 1000 for ephemeral storage and huge pages, which Volcano counts in thousandths of a byte. Otherwise it is 1.
    """
    return 1000.0 if column(name) is Kind.BYTES else 1.0


def rank(name: str) -> tuple[int, str]:
    """Return the sort key by which resources are listed: cpu, memory, and then by name."""
    return (0 if name == CPU else 1 if name == MEMORY else 2, name)


def in_order(names: Iterable[str]) -> list[str]:
    """Return resource names sorted by `rank`: cpu, memory, and then by name."""
    return sorted(names, key=rank)


def costliest_first(asked: Mapping[str, float]) -> list[str]:
    """Return the names of the requested resources, most valuable first: GPUs, other devices, memory, cpu. `pods` is
    left out.
    """
    return [name for name in _dearest_first(tuple(asked)) if asked[name] > 0]


@lru_cache(maxsize=256)
def _dearest_first(names: tuple[str, ...]) -> list[str]:
    return sorted({*names} - {PODS}, key=dearness, reverse=True)


def dearness(name: str) -> tuple[bool, bool, tuple[int, str]]:
    """Return a sort key for how valuable a resource is: highest for GPUs, and then for other devices."""
    return split_name(name)[0].endswith("/gpu"), "/" in name, rank(name)


def amounts(quantities: Mapping[str, Quantity]) -> Amounts:
    """Parse a resource list into amounts, in the order of `rank`. Raises `QuantityError`, which names the resource."""
    return dict(_amounts(tuple(quantities.items())))


def readable_amounts(quantities: Mapping[str, Quantity]) -> tuple[Amounts, list[str]]:
    """Parse a resource list, skipping invalid entries. Return (the valid amounts, a message for each invalid entry)."""
    found: Amounts = {}
    errors: list[str] = []
    for name in in_order(quantities):
        try:
            found.update(_amounts(((name, quantities[name]),)))
        except QuantityError as error:
            errors.append(str(error))
    return found, errors


# pods of one template have the same lists, so most calls are a look-up
@lru_cache(maxsize=8192)
def _amounts(listed: tuple[tuple[str, Quantity], ...]) -> Amounts:
    found: Amounts = {}
    for name, value in sorted(listed, key=lambda item: rank(item[0])):
        kind = column(name)
        if kind is None:
            continue
        read = milli if kind in _READ_MILLI else whole
        try:
            found[name] = float(read(value))
        except QuantityError as error:
            raise QuantityError(f"{name}: {error}") from None
    return found


def quantities(held: Mapping[str, float]) -> dict[str, str]:
    """Return amounts as a resource list of canonical quantities, which always includes cpu and memory."""
    return {name: quantity_text.render(held.get(name, 0.0), unit) for name, unit in units(held)}


def units(names: Iterable[str]) -> list[tuple[str, Unit]]:
    """Return (name, unit) for cpu, memory and the named resources, in the order of `rank`."""
    return [(name, _unit(name)) for name in in_order({CPU, MEMORY, *names})]


@lru_cache(maxsize=1024)  # the messages of pending jobs repeat the same few amounts
def human(name: str, amount: float) -> str:
    """Format an amount of a resource for people: `4`, `500m` of cpu, `5.5` devices, `2Gi`."""
    if f".{DEVICE_CLASS_PREFIX}" in name and amount and not amount % (1000 << 20):  # a device capacity in bytes
        return quantity_text.human(amount / 1000, Unit.BYTES)
    if "/" in name and abs(amount) < 10_000 and _unit(name) is Unit.MILLI:
        return f"{round(amount) / 1000:.3g}"
    return quantity_text.human(amount, Unit.BYTES if column(name) is Kind.BYTES else _unit(name))


def spell(held: Mapping[str, float]) -> str:
    """Format amounts as Volcano's messages do: `cpu 2000.00, memory 4096.00, nvidia.com/gpu 1000.00`."""
    every = {CPU: 0.0, MEMORY: 0.0, **held}
    return ", ".join(f"{name} {_decimals(every[name] * scale(name))}" for name in in_order(every))


def _decimals(amount: float) -> str:
    if amount >= UNLIMITED:
        return "maxFloat"
    return "maxInt" if amount == float(MAX_INT) else f"{amount:.2f}"


def _unit(name: str) -> Unit:
    kind = column(name)
    return Unit.MILLI if kind is None else _UNIT[kind]
