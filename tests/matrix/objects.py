"""Reads fields of API objects, for the cluster stand-in and the checker. Uses none of the scheduler's parsers."""

from vcsched.kube import keys
from vcsched.simulator.fragments import Obj


def name_of(obj: Obj) -> str:
    return obj["metadata"]["name"]


def uid_of(obj: Obj) -> str:
    return obj["metadata"]["uid"]


def annotation(obj: Obj, key: str) -> str:
    """Return the value of an annotation, or "" if the object does not have it."""
    return obj["metadata"].get("annotations", {}).get(key, "")


def node_of(pod: Obj) -> str:
    """Return the node of a pod, or "" if it is not bound."""
    return pod["spec"].get("nodeName", "")


def has_ended(pod: Obj) -> bool:
    return pod["status"]["phase"] in ("Succeeded", "Failed")


def is_terminating(pod: Obj) -> bool:
    return "deletionTimestamp" in pod["metadata"]


def occupies_node(pod: Obj) -> bool:
    """Whether a pod holds its resources. A terminating pod does so until its containers have stopped."""
    return bool(node_of(pod)) and not has_ended(pod)


def pinned_cpus(pod: Obj) -> set[int]:
    """Return the CPUs that were chosen for a pod."""
    cpus: set[int] = set()
    for part in filter(None, annotation(pod, keys.NUMA_CPUS).split(",")):
        first, _, last = part.partition("-")
        cpus.update(range(int(first), int(last or first) + 1))
    return cpus


def allocated_devices(claim: Obj) -> list[Obj]:
    """Return the allocation results of a ResourceClaim."""
    return claim.get("status", {}).get("allocation", {}).get("devices", {}).get("results", [])


def consumers(claim: Obj) -> list[Obj]:
    """Return the references to the pods that a ResourceClaim is reserved for."""
    return claim.get("status", {}).get("reservedFor", [])
