"""Ascend 310P through MindCluster: a pod gets one vNPU template on a chip, or whole chips (spec 07 §11).

In this module, the field `memory` of a `Card`, `Use` or `Grant` counts AI CPUs. The device plugin creates the vNPU
after the bind, and then writes the annotation `huawei.com/AscendReal` to the pod. Until then, the pod's node accepts no
pod that needs a different template.
"""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple, override

import msgspec

from vcsched.kube import keys
from vcsched.kube.objects import Node, Pod
from vcsched.model.rules.sharing.cards import (
    MOST_CARDS,
    Card,
    Cards,
    ContainerRequest,
    Grant,
    Picks,
    Request,
    Shares,
    SharingError,
    Use,
    Uses,
    listed,
    natural,
)
from vcsched.model.rules.sharing.kind import Kind, MapKey, Maps, amount_of
from vcsched.model.rules.sharing.limits import Limits

_MODEL, _RING, _CPUS = "Ascend310P", "ascend-310P", 7
_IN_FLIGHT, _DVPP, _GROUP, _UNSTABLE = "in flight ", "dvpp ", "vgroup ", "unstable"


class Template(NamedTuple):
    """A vNPU template: a fixed part of an Ascend chip.

    - `dvpp`: whether the vNPU has the chip's video processor to itself ("yes"), shares it ("null") or has none ("no").
    - `fallback`: the template with fewer AI CPUs that a pod gets if this template does not fit.
    """

    cores: int
    cpus: int
    dvpp: str = "null"
    fallback: str = ""


TEMPLATES = {
    "vir01": Template(1, 1),
    "vir02_1c": Template(2, 1),
    "vir02": Template(2, 2, fallback="vir02_1c"),
    "vir04_3c": Template(4, 3),
    "vir04": Template(4, 4, fallback="vir04_3c"),
    "vir04_3c_ndvpp": Template(4, 3, "no"),
    "vir04_4c_dvpp": Template(4, 4, "yes"),
}


class _DeviceInfo(msgspec.Struct, rename="pascal"):
    device_list: dict[str, str] | None = None


class _NodeInfo(msgspec.Struct, rename="pascal"):
    node_status: str = ""


class _Report(msgspec.Struct, rename="pascal"):
    """What the device plugin or NodeD writes to a node's ConfigMap."""

    device_info: _DeviceInfo = msgspec.field(default_factory=_DeviceInfo)
    node_info: _NodeInfo = msgspec.field(default_factory=_NodeInfo)


class MindCluster(Kind):
    """The protocol of MindCluster's device plugin for Ascend 310P. Of the chips that fit, the one with the fewest free
    cores is chosen.
    """

    name = "ascend310p-vnpu"
    noun = "NPU"
    memory_noun = "AI CPU count"
    resources = (keys.NPU_CORE,)

    @override
    def config_maps(self, node: Node) -> tuple[MapKey, ...]:
        name = node.metadata.name
        return ("kube-system", f"mindx-dl-deviceinfo-{name}"), ("mindx-dl", f"mindx-dl-nodeinfo-{name}")

    @override
    def registered(self, node: Node, maps: Maps) -> dict[str, Card]:
        total, server = amount_of(node.status.capacity, keys.NPU_CORE), node.metadata.labels.get(keys.NPU_SERVER, "")
        if not total:
            return {}
        model, _, count = server.partition("-")
        cores = natural(count)
        if model != _MODEL or not cores or not 0 < total // cores <= MOST_CARDS:
            raise SharingError(f"label {keys.NPU_SERVER} is {server!r}; it must be {_MODEL}-N, for N cores a chip")
        of_devices, of_node = self.config_maps(node)
        lists = _report(maps, of_devices, "DeviceInfoCfg").device_info.device_list or {}
        is_up = _report(maps, of_node, "NodeInfo").node_info.node_status != "PreSeparate"
        states = [lists.get(f"{keys.HUAWEI_PREFIX}{_MODEL}-{state}", "") for state in ("Unhealthy", "Recovering")]
        down = {name.rpartition("-")[2] for state in states for name in listed(state)}
        chips = _chip_ids(node) or list(map(str, range(total // cores)))
        return {chip: Card(_MODEL, _CPUS, cores, cores, is_up and chip not in down) for chip in chips}

    @override
    def request(self, limits: Limits) -> Request | None:
        asking = [cores for amounts in limits.containers if (cores := dict(amounts).get(keys.NPU_CORE))]
        if not asking:
            return None
        labels, cores = dict(limits.labels), asking[0]
        dvpp, is_high = labels.get(keys.VNPU_DVPP, "null"), labels.get(keys.VNPU_LEVEL) == "high"
        if labels.get(keys.ATLAS_RING) != _RING:
            raise SharingError(f"a pod that requests {keys.NPU_CORE} needs the label {keys.ATLAS_RING}={_RING}")
        if dvpp not in ("null", "yes", "no"):
            raise SharingError(f"label {keys.VNPU_DVPP} is {dvpp!r}; write yes, no or null")
        if cores < 8 and cores not in (1, 2, 4):
            raise SharingError(f"{keys.NPU_CORE} is {cores}; request 1, 2, 4 or the cores of whole chips")
        template = {1: "vir01", 2: "vir02" if is_high else "vir02_1c", 4: "vir04" if is_high else "vir04_3c"}
        if dvpp != "null":
            template[4] = "vir04_4c_dvpp" if dvpp == "yes" else "vir04_3c_ndvpp"
        return Request(self.name, (ContainerRequest(1, cores=cores, template=template.get(cores, "")),))

    @override
    def alternatives(self, request: Request, cards: Cards, uses: Uses) -> Sequence[tuple[ContainerRequest, ...]]:
        part, per_chip = request.parts[0], cards[0].cores
        if not part.cores % per_chip:
            return [(ContainerRequest(part.cores // per_chip, cores=per_chip),)]
        in_flight = {mark for use in uses for mark in use.marks if mark.startswith(_IN_FLIGHT)}
        names = (part.template, TEMPLATES[part.template].fallback) if part.template else ()
        return [(part._replace(template=name),) for name in names if name and in_flight <= {_IN_FLIGHT + name}]

    @override
    def grant(self, card: Card, use: Use, number: int, part: ContainerRequest, request: Request) -> Grant | None:
        if not part.template:
            return None if use.containers else Grant(number, card.memory, card.cores)
        cores, cpus, dvpp, _ = TEMPLATES[part.template]
        if use.cores + cores > card.cores or use.memory + cpus > card.memory or _UNSTABLE in use.marks:
            return None
        if (dvpp != "no" and _DVPP + "yes" in use.marks) or (dvpp == "yes" and _DVPP + "null" in use.marks):
            return None
        groups = sum(mark.startswith(_GROUP) for mark in use.marks)
        if cores > {3: 2, 4: 1}.get(groups, cores):
            return None
        return Grant(number, cpus, cores, part.template, frozenset((_DVPP + dvpp, _IN_FLIGHT + part.template)))

    @override
    def rank(self, position: int, card: Card, use: Use, policy: str) -> tuple[Any, ...]:
        return -use.cores, -use.memory, position

    @override
    def score(self, request: Request, cards: Cards, uses: Uses, picks: Picks, policy: str) -> float:
        """Return a node's score: higher if the pod gets the template that it requested, and then if more cores are in
        use.
        """
        is_as_requested = picks[0][1].label in ("", request.parts[0].template)
        return 8.0 * is_as_requested + 8 * sum(use.cores for use in uses) / sum(card.cores for card in cards)

    @override
    def annotations(self, request: Request, shares: Shares, node: str, now_ns: int) -> dict[str, str]:
        chips = ",".join([f"{chip}-{grant.label}" if grant.label else chip for chip, grant in shares])
        return {keys.NPU_PREDICATE_TIME: str(now_ns), keys.NPU_CORE: chips}

    @override
    def shares(self, pod: Pod, request: Request, cards: Mapping[str, Card]) -> Shares:
        real, shares = pod.metadata.annotations.get(keys.ASCEND_REAL), []
        for entry in listed(pod.metadata.annotations.get(keys.NPU_CORE, "")):
            chip, _, name = entry.partition("-")
            if name not in TEMPLATES:  # a whole chip, or a template of unknown size
                shares.append((chip, Grant(0, _CPUS, cards[chip].cores if chip in cards else 0)))
                continue
            cores, cpus, dvpp, _ = TEMPLATES[name]
            marks = [_GROUP + group for group in real.split("_")[1:2]] if real else [_UNSTABLE, _IN_FLIGHT + name]
            shares.append((chip, Grant(0, cpus, cores, name, frozenset((_DVPP + dvpp, *marks)))))
        return tuple(shares)


def _report(maps: Maps, where: MapKey, key: str) -> _Report:
    try:
        return msgspec.json.decode(maps.get(where, {}).get(key) or "{}", type=_Report)
    except (msgspec.DecodeError, RecursionError) as error:
        raise SharingError(f"ConfigMap {'/'.join(where)}, key {key}: {error}") from None


def _chip_ids(node: Node) -> list[str]:
    """Return the ids of the chips that a node's annotation lists by names such as `Ascend310P-3`."""
    try:
        names = msgspec.json.decode(node.metadata.annotations.get(keys.NPU_BASE_DEVICES) or "{}", type=dict[str, Any])
    except (msgspec.DecodeError, RecursionError) as error:
        raise SharingError(f"annotation {keys.NPU_BASE_DEVICES} is not a JSON object: {error}") from None
    ids = {natural(name.rpartition("-")[2]) for name in names}
    return [str(each) for each in sorted(each for each in ids if each is not None)[:MOST_CARDS]]
