"""Records the warnings of the simulated controllers as events, which `kubectl describe` shows."""

from vcsched.simulator.storage.registry import Registry
from vcsched.simulator.storage.resources import BY_PLURAL
from vcsched.simulator.storage.store import Obj

_EVENTS = BY_PLURAL["", "v1", "events"]


def warn(registry: Registry, kind: str, obj: Obj, reason: str, message: str) -> None:
    """Record a warning about an object of a core kind. Raises `ApiError`."""
    meta, now = obj["metadata"], registry.now()
    about = {"apiVersion": "v1", "kind": kind, "name": meta["name"], "uid": meta["uid"]}
    event = {
        "metadata": {"generateName": f"{meta['name']}."},
        "involvedObject": {**about, "namespace": meta["namespace"]},
        "type": "Warning",
        "reason": reason,
        "message": message,
        "source": {"component": "simulator"},
        "count": 1,
        "firstTimestamp": now,
        "lastTimestamp": now,
    }
    registry.create(_EVENTS, meta["namespace"], event)
