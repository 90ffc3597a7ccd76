"""How many GPUs a pod holds, and of which type. A part of a card counts as a fraction."""

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress

from vcsched.history.collect.catalogue import Catalogue
from vcsched.history.collect.device_types import GPU_DRIVERS
from vcsched.kube import keys
from vcsched.kube.objects import Node, Pod, ResourceClaim
from vcsched.kube.objects.devices import DeviceResult
from vcsched.model.amounts.gpu_types import UNKNOWN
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
_MIG = re.compile(r"\bmig-([1-7])g")
_MIG_SLICES = 7
_VGPU, _GPU_SHARE = Vgpu(NvidiaConfig()), GpuShare(by_memory=True)


def gpus_of(known: Catalogue, pod: Pod, request: Mapping[str, float]) -> float:
    """Return how many GPUs a pod holds. `request` has the pod's resource requests, in thousandths.

    Shares of cards and DRA devices count only after they have been allocated to the pod.
    """
    gpus = sum(amount / 1000 * _gpus_per_unit(name) for name, amount in request.items())
    if (node := known.get(Node, pod.spec.node_name)) is not None:
        with suppress(SharingError):
            gpus += _shared(pod, node, request)
    gpus += sum(_mig_share(each.device) or 1 for each in _claimed(known, pod))
    return gpus or _gpus_under_custom_names(pod, request)


def gpu_type_of(known: Catalogue, pod: Pod) -> str | None:
    """Return the GPU type of a bound pod, as the scheduler names it, or None if the type is unknown.

    The type comes from the node's label, or else from the node's DRA devices. If the node's devices have several types,
    the devices that the pod has claimed decide. Several types are joined by commas.
    """
    devices = known.device_types.of_node(pod.spec.node_name)
    types = set(devices.values())
    if len(types) > 1:
        types = {devices.get((each.driver, each.pool, each.device), UNKNOWN) for each in _claimed(known, pod)} or types
    elif label := (known.get(Node, pod.spec.node_name) or Node()).metadata.labels.get(keys.GPU_PRODUCT):
        return label
    return ",".join(sorted(types)) or None


def _gpus_under_custom_names(pod: Pod, request: Mapping[str, float]) -> float:
    """Return how many GPUs a pod requests under custom resource names that start with `nvidia.com/`.

    NVIDIA's device plugin lets an administrator rename `nvidia.com/gpu`. Use this count only if the pod has no GPUs
    under a well-known name.
    """
    names = [name for name in request if _RENAMED.fullmatch(name) and not _is_no_gpu(name)]
    if keys.NETWORKS in pod.metadata.annotations and not any(map(_NETWORK.search, request)):
        names = [name for name in names if "gpu" in name or name.endswith(".shared")]  # the others may be its cards
    return sum(request[name] for name in names) / 1000


def _is_no_gpu(resource: str) -> bool:
    return bool(_NETWORK.search(resource) or _AMOUNT.search(resource))


def _gpus_per_unit(resource: str) -> float:
    if _is_no_gpu(resource):
        return 0.0
    return _mig_share(resource) or (1.0 if _WHOLE.fullmatch(resource) or _MODEL.match(resource) else 0.0)


def _mig_share(name: str) -> float:
    return int(found[1]) / _MIG_SLICES if (found := _MIG.search(name)) else 0.0


def _shared(pod: Pod, node: Node, request: Mapping[str, float]) -> float:
    if keys.VGPU_IDS in pod.metadata.annotations:
        cards = _VGPU.registered(node, {})
        shares = _VGPU.shares(pod, Request(VGPU, ()), cards)
        return sum(min(1.0, grant.memory / cards[card].memory) for card, grant in shares if card in cards)
    if (memory := request.get(keys.GPU_SHARE_MEMORY)) and (card := _GPU_SHARE.registered(node, {}).get("0")):
        return memory / 1000 / max(1, card.memory)
    return 0.0


def _claimed(known: Catalogue, pod: Pod) -> Iterator[DeviceResult]:
    """Yield the GPUs in a pod's claims. A claim that several pods share counts only for the first of those pods."""
    names = {each.resource_claim_name for each in pod.status.resource_claim_statuses}
    for name in names | {each.resource_claim_name for each in pod.spec.resource_claims}:
        status = (known.get(ResourceClaim, f"{pod.metadata.namespace}/{name}") or ResourceClaim()).status
        if status.allocation is not None and [each.uid for each in status.reserved_for[:1]] == [pod.metadata.uid]:
            used = [each for each in status.allocation.devices.results if not each.admin_access]
            yield from (each for each in used if each.driver.startswith(GPU_DRIVERS))
