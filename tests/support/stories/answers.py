"""What the API server of a story does with a write."""

import copy
from collections.abc import Mapping
from typing import Any

from vcsched.kube.link import Bind, Evict, Outbound, PodGroupStatus, PodStatus, QueueStatus
from vcsched.kube.write.bodies import podgroup_status

Obj = dict[str, Any]

GONE_AT = "2026-06-01T00:00:00Z"


def answer(write: Outbound, objects: Mapping[tuple[str, str], Obj]) -> tuple[Obj | None, int, str]:
    """The object as the write leaves it (None: nothing changes), the HTTP status, and what went wrong."""
    if isinstance(write, QueueStatus):
        found = objects.get(("Queue", write.name))
    else:
        assert isinstance(write, Bind | Evict | PodStatus | PodGroupStatus)
        kind = "PodGroup" if isinstance(write, PodGroupStatus) else "Pod"
        found = objects.get((kind, f"{write.namespace}/{write.name}"))
        if found is not None and found["metadata"]["uid"] != write.uid:
            return None, 409, "another object has this name"
    if found is None:
        return None, 404, "not found"
    obj = copy.deepcopy(found)
    if isinstance(write, Bind):
        if obj["spec"].get("nodeName"):
            return None, 409, "pod is on a node already"
        obj["spec"]["nodeName"] = write.node
    elif isinstance(write, Evict):
        obj["metadata"]["deletionTimestamp"] = GONE_AT
    elif isinstance(write, PodStatus):
        _set_conditions(obj, write)
    elif isinstance(write, PodGroupStatus):
        obj["status"] = podgroup_status(write)
    elif isinstance(write, QueueStatus):
        obj["status"] = {**obj.get("status", {}), "allocated": write.allocated}
    return obj, 200, ""


def _set_conditions(pod: Obj, write: PodStatus) -> None:
    status = pod.setdefault("status", {})
    others = [c for c in status.get("conditions", ()) if c["type"] not in {c.type for c in write.conditions}]
    status["conditions"] = others + [
        {"type": c.type, "status": c.status, "reason": c.reason, "message": c.message} for c in write.conditions
    ]
    if write.nominated is not None:
        status["nominatedNodeName"] = write.nominated
