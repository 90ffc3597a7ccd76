"""The writes to PersistentVolumes and PersistentVolumeClaims that precede a pod's bind (spec 06 §2.15, "PreBind").

Other controllers write these objects too. So the current object is read, our field is set in it, and it is written back
with PUT. Volcano's RBAC role allows neither `get` nor `patch` here, so under that role the object is read with a list
(spec 08 §8.1).
"""

from typing import Any

from vcsched.kube import keys
from vcsched.kube.link import KeepVolume, SelectNode
from vcsched.kube.objects import Object, PersistentVolume, PersistentVolumeClaim

Raw = dict[str, Any]
StorageWrite = KeepVolume | SelectNode


def kind_of(write: StorageWrite) -> tuple[type[Object], str]:
    """Return the kind of the object that is written, and its namespace."""
    return (PersistentVolume, "") if isinstance(write, KeepVolume) else (PersistentVolumeClaim, write.namespace)


def lay_into(raw: Raw, write: StorageWrite) -> str:
    """Apply a write to the current volume or claim in `raw`.

    Return "" on success, or else why the write is no longer possible.
    """
    return _keep(raw, write) if isinstance(write, KeepVolume) else _select(raw, write)


def _keep(raw: Raw, write: KeepVolume) -> str:
    """Set a volume's `claimRef`, so that the volume controller binds the volume to the claim.

    Return "" on success, or else why that is not possible.
    """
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
    if not known:  # the controller unbinds only volumes with this annotation, and not those that users bound
        _annotate(raw, keys.BOUND_BY_CONTROLLER, "yes")
    return ""


def _select(raw: Raw, write: SelectNode) -> str:
    """Set a claim's selected node, so that the provisioner creates a volume for that node.

    Return "" on success, or else why that is not possible.
    """
    known = (raw["metadata"].get("annotations") or {}).get(keys.SELECTED_NODE)
    if raw.get("spec", {}).get("volumeName"):
        return ""  # the claim has got a volume meanwhile; the watch will show whether it suits the node
    if known and known != write.node:
        return f"a volume for claim {write.namespace}/{write.name} is being made for node {known}"
    _annotate(raw, keys.SELECTED_NODE, write.node)
    return ""


def _annotate(raw: Raw, key: str, value: str) -> None:
    meta = raw["metadata"]
    meta["annotations"] = {**(meta.get("annotations") or {}), key: value}
