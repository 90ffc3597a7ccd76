"""LimitRange and RuntimeClass, from which the API server's admission fills in fields of a new pod."""

# ruff: noqa: RUF012 (msgspec copies the empty dict of a field for each object)

from vcsched.kube.objects.affinity import Toleration
from vcsched.kube.objects.base import Object, Quantities, Wire, part


class LimitRangeItem(Wire, frozen=True, kw_only=True):
    type: str = ""
    min: Quantities = {}
    max: Quantities = {}
    default: Quantities = {}
    default_request: Quantities = {}


class LimitRangeSpec(Wire, frozen=True, kw_only=True):
    limits: tuple[LimitRangeItem, ...] = ()


class LimitRange(Object, frozen=True, kw_only=True):
    spec: LimitRangeSpec = part(LimitRangeSpec)


class Overhead(Wire, frozen=True, kw_only=True):
    pod_fixed: Quantities = {}


class RuntimeScheduling(Wire, frozen=True, kw_only=True):
    node_selector: dict[str, str] = {}
    tolerations: tuple[Toleration, ...] = ()


class RuntimeClass(Object, frozen=True, kw_only=True):
    overhead: Overhead = part(Overhead)
    scheduling: RuntimeScheduling = part(RuntimeScheduling)
