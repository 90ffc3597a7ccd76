"""How each device plugin finds a pod and its cards. The kubelet tells it only how many units a container asks for.

Where releases differ, a model does what asks the most of the scheduler.
"""

import json
from datetime import datetime
from typing import NamedTuple

from vcsched.simulator.fragments import Obj

SERVED = str(2**64 - 1)
"""Replaces the time of a pod that has been looked up."""


class AllocateFailed(Exception):
    """The kubelet fails the pod with UnexpectedAdmissionError."""


class Share(NamedTuple):
    """What a container sees of one card."""

    card: str
    memory: int = 0
    cores: int = 0
    template: str = ""


class Answer(NamedTuple):
    """The shares, and the pod and container for which the plugin takes them to be. Not all plugins name a container."""

    pod: Obj
    container: str | None
    shares: list[Share]


def notes(obj: Obj) -> dict[str, str]:
    return obj["metadata"].setdefault("annotations", {})


def limit(container: Obj, resource: str) -> int:
    return int(container.get("resources", {}).get("limits", {}).get(resource, 0))


def vgpu(node: Obj, pods: list[Obj], resource: str, units: int) -> Answer:
    """volcano-vgpu-device-plugin takes the oldest pod, whatever its phase, and never looks at it again."""
    pod = _oldest(
        [pod for pod in pods if notes(pod).get("volcano.sh/vgpu-node") == _name(node)], "volcano.sh/vgpu-time"
    )
    position, shares = _pop_entry(pod, "volcano.sh/devices-to-allocate", "NVIDIA")
    if len(shares) != units:
        raise AllocateFailed(f"the entry has {len(shares)} cards, and the container asks for {units}")
    if "NVIDIA" not in notes(pod)["volcano.sh/devices-to-allocate"]:
        notes(pod)["volcano.sh/bind-phase"] = "success"
        notes(node).pop("hamivgpu", None)
    return Answer(pod, pod["spec"]["containers"][position]["name"], shares)


def hami_ascend(node: Obj, pods: list[Obj], resource: str, units: int) -> Answer:
    """HAMi's plugin takes the pod that the lock names, or else the first pending one that is `allocating`. Older
    releases leave that phase as it is. Positions count the init containers too."""
    time, *owner = notes(node).get("hami.io/mutex.lock", "").split(",")
    if owner:
        datetime.fromisoformat(time)
        found = [pod for pod in pods if [pod["metadata"]["namespace"], _name(pod)] == owner]
    else:
        found = [
            pod
            for pod in pods
            if pod["status"]["phase"] == "Pending"
            and "hami.io/bind-time" in notes(pod)
            and (notes(pod).get("hami.io/bind-phase"), notes(pod).get("hami.io/vgpu-node"))
            == ("allocating", _name(node))
        ]
    if not found:
        raise AllocateFailed("no pod is being bound")
    pod, model = found[0], resource.removeprefix("huawei.com/")
    key = f"hami.io/{model}-devices-to-allocate"
    position, entry = _pop_entry(pod, key, model)
    runtime = {each["UUID"]: each for each in json.loads(notes(pod)[resource])}
    if notes(pod).get("huawei.com/vnpu-mode") == "hami-core":
        shares = [Share(card, runtime[card].get("memory", 0), runtime[card].get("core", 0)) for card, *_ in entry]
    else:
        shares = [Share(card, template=runtime[card].get("temp", "")) for card, *_ in entry]
    if model not in notes(pod)[key]:
        notes(node).pop("hami.io/mutex.lock", None)
    return Answer(pod, [*pod["spec"].get("initContainers", ()), *pod["spec"]["containers"]][position]["name"], shares)


def gpu_share(node: Obj, pods: list[Obj], resource: str, units: int) -> Answer:
    """Volcano's older plugin takes the oldest pending pod with a regular container of that size, once. Older releases
    leave the lock `gpu` on the node."""
    pending = [pod for pod in pods if pod["status"]["phase"] == "Pending"]
    fitting = [pod for pod in pending if any(limit(each, resource) == units for each in pod["spec"]["containers"])]
    pod = _oldest(fitting, "volcano.sh/predicate-time")
    memory = units if resource == "volcano.sh/gpu-memory" else 0
    return Answer(pod, None, [Share(str(int(card)), memory) for card in notes(pod)["volcano.sh/gpu-index"].split(",")])


def mindcluster(node: Obj, pods: list[Obj], resource: str, units: int) -> Answer:
    """MindCluster's plugin takes the oldest pod whose annotation amounts to that many cores, once."""
    per_chip = int(node["metadata"]["labels"]["servertype"].partition("-")[2])

    def shares(pod: Obj) -> list[Share]:
        chips, _, template = notes(pod)[resource].partition("-")
        return [Share(chip, 0, int(template[3:5]) if template else per_chip, template) for chip in chips.split(",")]

    fitting = [pod for pod in pods if resource in notes(pod) and sum(each.cores for each in shares(pod)) == units]
    pod = _oldest(fitting, "predicate-time")
    return Answer(pod, None, shares(pod))


def _name(obj: Obj) -> str:
    return obj["metadata"]["name"]


def _oldest(pods: list[Obj], key: str) -> Obj:
    """Return the pod with the lowest time, or the first of several, and mark it as served."""
    waiting = [pod for pod in pods if notes(pod).get(key, SERVED) != SERVED]
    if not waiting:
        raise AllocateFailed("no pod awaits its cards")
    pod = min(waiting, key=lambda each: int(notes(each)[key]))
    notes(pod)[key] = SERVED
    return pod


def _pop_entry(pod: Obj, key: str, card_type: str) -> tuple[int, list[Share]]:
    """Erase the first entry that has cards of a type, and return its position and its shares."""
    entries = notes(pod).get(key, "").split(";")
    for position, entry in enumerate(entries):
        cards = [text.split(",") for text in entry.split(":") if "," in text]
        if shares := [Share(card, int(memory), int(cores)) for card, kind, memory, cores in cards if kind == card_type]:
            notes(pod)[key] = ";".join([*entries[:position], "", *entries[position + 1 :]])
            return position, shares
    raise AllocateFailed(f"{key} has no entry left")
