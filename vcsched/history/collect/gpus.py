"""Which accelerators a pod holds, how many GPUs that makes, and of which type. A part of a card is a fraction."""

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress

from vcsched.history.collect.catalogue import Catalogue
from vcsched.history.collect.device_types import GPU_DRIVERS
from vcsched.kube import keys
from vcsched.kube.objects import Node, Pod, ResourceClaim
from vcsched.kube.objects.devices import DeviceResult
from vcsched.model.amounts.gpu_types import UNKNOWN
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.amounts.requests import pod_request
from vcsched.model.rules.sharing.cards import Request, SharingError
from vcsched.model.rules.sharing.config import NvidiaConfig
from vcsched.model.rules.sharing.gpu_share import GpuShare
from vcsched.model.rules.sharing.vgpu import VGPU, Vgpu

_WHOLE = re.compile(r".*/(gpu(-number|[.-]shared)?|shared-?gpu)|gpu\.intel\.com/(i915|xe)")
_MODEL = re.compile(
    r"(nvidia|amd)\.com/((gpu|nvidia)[-_.])?"
    r"(([abhklptv]|g[abhv]|ad|tu|mi)\d\d|[lpt]4|[al]2|[rg]tx|tesla|geforce|quadro|titan|radeon)",
    re.IGNORECASE,
)
_RENAMED = re.compile(r"nvidia\.com/[-.a-z0-9]+")
"""Matches any resource name that NVIDIA's device plugin can be configured to use for GPUs.

It also matches resources that are not GPUs, such as network cards and HAMi's `nvidia.com/gpumem`.
"""
_NETWORK = re.compile(
    r"/.*(rdma|sriov|roce|hostdev|mlnx|mlx|mellanox|infiniband|connectx|bluefield"
    r"|(?<![a-z])(nic|net|network|eth|ib|vf|sf|cx|bf|dpu|rail|nvswitch)s?(?![a-z]))",
    re.IGNORECASE,
)
_AMOUNT = re.compile(r"(/priority|(gpu|[^a-z])(mem|memory|cores?)(-percentage)?)$", re.IGNORECASE)
_OTHER = re.compile(
    r"^(rdma|vpc\.amazonaws\.com|devices\.kubevirt\.io|smarter-devices)/|(kubernetes|k8s)\.io/|networking\.gke\.io"
    r"|compute-domain|(?<![a-z])(cpu|fuse|kvm|tun)(?![a-z])"
)
"""Matches the resources and DRA drivers that are neither accelerators nor found by `_NETWORK` or `_AMOUNT`."""
_MIG = re.compile(r"\bmig-([1-7])g", re.IGNORECASE)
_MIG_SLICES = (
    (re.compile(r"\bA30\b|RTX.PRO.6000", re.IGNORECASE), 4),
    (re.compile(r"RTX.PRO.(5000|4500)", re.IGNORECASE), 2),
)
"""The models that have fewer MIG slices than `_USUAL_SLICES`."""
_USUAL_SLICES = 7
_VGPU, _GPU_SHARE = Vgpu(NvidiaConfig()), GpuShare(by_memory=True)


def gpus_of(known: Catalogue, pod: Pod, request: Mapping[str, float]) -> float:
    """Return how many GPUs a pod holds. `request` has the pod's resource requests, in thousandths.

    Shares of cards and DRA devices count only after they have been allocated to the pod.
    """
    node = known.get(Node, pod.spec.node_name) or Node()
    whole = [name for name in request if _is_gpu(name)]
    gpus = _requested(request, whole, node) + _shared(pod, node, request)
    gpus += sum(_size_of_device(known, pod, each) for each in _gpus_claimed(known, pod))
    return gpus or _requested(request, _custom_names(pod, request), node)


def devices_by_resource(known: Catalogue, pod: Pod, request: Mapping[str, float]) -> dict[str, float]:
    """Return how many of each accelerator resource a bound pod holds. A DRA device is listed under its driver.

    Any extended resource counts that is not known to be something else, so that no vendor is left out. Shares of a
    card's memory and MIG devices of DRA are given in GPUs, since their names do not say how large they are.
    """
    found = {name: amount / 1000 for name, amount in request.items() if _is_accelerator(name)}
    if keys.GPU_SHARE_MEMORY in request:
        found[keys.GPU_SHARE_MEMORY] = _shared(pod, known.get(Node, pod.spec.node_name) or Node(), request)
    for each in _claimed(known, pod):
        if _is_accelerator(f"/{each.driver}"):
            found[each.driver] = found.get(each.driver, 0.0) + _size_of_device(known, pod, each)
    return {name: count for name, count in sorted(found.items()) if count}


def may_hold_devices(pod: Pod) -> bool:
    """Return whether a pod is bound, and requests an accelerator or has a claim that may give it one."""
    if not pod.spec.node_name:
        return False
    names = _request_of(pod)
    return bool(pod.spec.resource_claims) or keys.GPU_SHARE_MEMORY in names or any(map(_is_accelerator, names))


def holds_devices(known: Catalogue, pod: Pod) -> bool:
    """Return whether a pod is bound, and holds an accelerator."""
    return bool(pod.spec.node_name and devices_by_resource(known, pod, _request_of(pod)))


def gpu_type_of(known: Catalogue, pod: Pod) -> str | None:
    """Return the GPU type of a bound pod, as the scheduler names it, or None if the type is unknown.

    The type comes from the node's label, or else from the node's DRA devices. If the node's devices have several types,
    the devices that the pod has claimed decide. Several types are joined by commas.
    """
    devices = known.device_types.of_node(pod.spec.node_name)
    types = set(devices.values())
    if len(types) > 1:
        types = {
            devices.get((each.driver, each.pool, each.device), UNKNOWN) for each in _gpus_claimed(known, pod)
        } or types
    elif label := (known.get(Node, pod.spec.node_name) or Node()).metadata.labels.get(keys.GPU_PRODUCT):
        return label
    return ",".join(sorted(types)) or None


def _request_of(pod: Pod) -> Mapping[str, float]:
    try:
        return pod_request(pod)
    except QuantityError:
        return {}


def _custom_names(pod: Pod, request: Mapping[str, float]) -> list[str]:
    """Return the resources of a pod that may be GPUs under custom names that start with `nvidia.com/`.

    NVIDIA's device plugin lets an administrator rename `nvidia.com/gpu`. Count these only if the pod has no GPUs under
    a well-known name.
    """
    names = [name for name in request if _RENAMED.fullmatch(name) and not _is_no_gpu(name)]
    if keys.NETWORKS in pod.metadata.annotations and not any(map(_NETWORK.search, request)):
        names = [name for name in names if "gpu" in name or name.endswith(".shared")]  # the others may be its cards
    return names


def _is_no_gpu(resource: str) -> bool:
    return bool(_NETWORK.search(resource) or _AMOUNT.search(resource))


def _is_gpu(resource: str) -> bool:
    is_named_so = _MIG.search(resource) or _WHOLE.fullmatch(resource) or _MODEL.match(resource)
    return bool(is_named_so) and not _is_no_gpu(resource)


def _is_accelerator(resource: str) -> bool:
    return resource == keys.NPU_CORE or ("/" in resource and not (_is_no_gpu(resource) or _OTHER.search(resource)))


def _requested(request: Mapping[str, float], names: list[str], node: Node) -> float:
    """Return how many GPUs the requests for the resources `names` are on a node."""
    return sum(request[name] / 1000 * _size(name, node.metadata.labels) for name in names)


def _size(resource: str, labels: Mapping[str, str]) -> float:
    """Return which part of a GPU one unit of a resource is, on a node with these labels.

    NVIDIA's feature discovery describes each resource in labels that begin with its name. Under the MIG strategy
    `single`, only the product says that `nvidia.com/gpu` is a MIG instance.
    """
    name = resource.removesuffix(".shared")
    product, replicas = labels.get(f"{name}.product", ""), labels.get(f"{name}.replicas", "")
    if name == keys.NVIDIA_GPU:
        product += f" mig-{labels.get(keys.GKE_GPU_PARTITION)}"
        replicas = labels.get(keys.GKE_GPU_CLIENTS, replicas)
    model = f"{product} {labels.get(keys.GPU_PRODUCT)} {labels.get(keys.GKE_ACCELERATOR)}"
    return _mig_share(f"{name} {product}", model) / max(1, int(replicas) if replicas.isdecimal() else 1)


def _size_of_device(known: Catalogue, pod: Pod, device: DeviceResult) -> float:
    model = known.device_types.of_node(pod.spec.node_name).get((device.driver, device.pool, device.device), "")
    return _mig_share(device.device, model)


def _mig_share(name: str, model: str) -> float:
    """Return which part of a GPU of this model the MIG profile in `name` is, or 1 if `name` has none."""
    if (found := _MIG.search(name)) is None:
        return 1.0
    return int(found[1]) / next((slices for models, slices in _MIG_SLICES if models.search(model)), _USUAL_SLICES)


def _shared(pod: Pod, node: Node, request: Mapping[str, float]) -> float:
    with suppress(SharingError):
        if keys.VGPU_IDS in pod.metadata.annotations:
            cards = _VGPU.registered(node, {})
            shares = _VGPU.shares(pod, Request(VGPU, ()), cards)
            return sum(min(1.0, grant.memory / cards[card].memory) for card, grant in shares if card in cards)
        if (memory := request.get(keys.GPU_SHARE_MEMORY)) and (card := _GPU_SHARE.registered(node, {}).get("0")):
            return memory / 1000 / max(1, card.memory)
    return 0.0


def _claimed(known: Catalogue, pod: Pod) -> Iterator[DeviceResult]:
    """Yield the devices in a pod's claims. A claim that several pods share counts only for the first of those pods."""
    names = {each.resource_claim_name for each in pod.status.resource_claim_statuses}
    for name in names | {each.resource_claim_name for each in pod.spec.resource_claims}:
        status = (known.get(ResourceClaim, f"{pod.metadata.namespace}/{name}") or ResourceClaim()).status
        if status.allocation is not None and [each.uid for each in status.reserved_for[:1]] == [pod.metadata.uid]:
            yield from (each for each in status.allocation.devices.results if not each.admin_access)


def _gpus_claimed(known: Catalogue, pod: Pod) -> Iterator[DeviceResult]:
    return (each for each in _claimed(known, pod) if each.driver.startswith(GPU_DRIVERS))
