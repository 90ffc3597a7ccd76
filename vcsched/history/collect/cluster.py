"""Reduces Nodes and Queues to the fields that `/history/export` returns."""

from typing import Any

import msgspec

from vcsched.kube import keys
from vcsched.kube.objects import Node, Object, Queue
from vcsched.kube.workloads.kinds import is_inherited

_LIMITS = (keys.MAX_GPUS_PER_USER, keys.MAX_JOBS_PER_USER, keys.DEFAULT_TIME_LIMIT, keys.MAX_TIME_LIMIT)


def exported(obj: Object | None) -> dict[str, Any] | None:
    """Return the fields of a Node or Queue that a replay needs and that rarely change.

    Return None if the object is not exported.
    """
    if obj is None:
        return None
    meta = {"name": obj.metadata.name, "uid": obj.metadata.uid, "labels": obj.metadata.labels}
    if isinstance(obj, Queue):
        meta["annotations"] = {
            key: text for key, text in obj.metadata.annotations.items() if is_inherited(key) or key in _LIMITS
        }
        return {"metadata": meta, "spec": msgspec.to_builtins(obj.spec), "status": {"state": "Open"}}
    if isinstance(obj, Node) and not any(taint.key == keys.TAINT_CONTROL_PLANE for taint in obj.spec.taints):
        return {"metadata": meta, "status": {"allocatable": obj.status.allocatable, "capacity": obj.status.capacity}}
    return None
