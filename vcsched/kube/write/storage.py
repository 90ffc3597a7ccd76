"""Writes of claims and volumes, before a pod is bound (spec 06 §2.15, "PreBind").

Both objects belong to others as well, so the newest one is read, our field laid into it, and it is put back whole. This
needs neither `get` nor `patch`, which Volcano's role lacks (spec 08 §8.1).
"""

from typing import Any

from vcsched.kube import keys
from vcsched.kube.link import KeepVolume, SelectNode
from vcsched.kube.objects import Object, PersistentVolume, PersistentVolumeClaim

Raw = dict[str, Any]
StorageWrite = KeepVolume | SelectNode


def kind_of(write: StorageWrite) -> tuple[type[Object], str]:
    """The kind of the object that is written, and its namespace."""
    return (PersistentVolume, "") if isinstance(write, KeepVolume) else (PersistentVolumeClaim, write.namespace)


def lay_into(raw: Raw, write: StorageWrite) -> str:
    """Lay our field into the newest object. Returns why that cannot be done any more, or ""."""
    return _keep(raw, write) if isinstance(write, KeepVolume) else _select(raw, write)


def _keep(raw: Raw, write: KeepVolume) -> str:
    """Name the claim in the volume; the volume controller then binds both."""
    spec = raw.setdefault("spec", {})
    known = spec.get("claimRef")
    if known and known.get("uid") not in (None, "", write.claim_uid):
        return f"volume {write.name} belongs to another claim by now"
    if known and (known.get("namespace"), known.get("name")) != (write.claim_namespace, write.claim_name):
        return f"volume {write.name} is kept for another claim"
    spec["claimRef"] = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "namespace": write.claim_namespace,
        "name": write.claim_name,
        "uid": write.claim_uid,
    }
    if not known:  # the controller may part what it bound itself, and leaves to users what they bound
        _annotate(raw, keys.BOUND_BY_CONTROLLER, "yes")
    return ""


def _select(raw: Raw, write: SelectNode) -> str:
    """Name the node in the claim; its provisioner then makes a volume there."""
    known = (raw["metadata"].get("annotations") or {}).get(keys.SELECTED_NODE)
    if raw.get("spec", {}).get("volumeName"):
        return ""  # it has got one meanwhile; whether that is any use is seen on the watch
    if known and known != write.node:
        return f"a volume for claim {write.namespace}/{write.name} is being made for node {known}"
    _annotate(raw, keys.SELECTED_NODE, write.node)
    return ""


def _annotate(raw: Raw, key: str, value: str) -> None:
    meta = raw["metadata"]
    meta["annotations"] = {**(meta.get("annotations") or {}), key: value}
