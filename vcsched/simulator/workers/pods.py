"""Helpers of the simulated controllers, which create pods from templates and read their state."""

import copy
import hashlib
from collections.abc import Iterable, Mapping

import msgspec

from vcsched.simulator.minting import owner_reference
from vcsched.simulator.storage.store import Obj

ENDED = ("Succeeded", "Failed")


def from_template(owner: Obj, name: str = "", labels: Mapping[str, str] | None = None) -> Obj:
    """Return a new pod from an owner's template. It has a generated name unless `name` is given."""
    template = copy.deepcopy(owner["spec"]["template"])
    meta = {**(template.get("metadata") or {}), "ownerReferences": [owner_reference(owner)]}
    meta |= {"name": name} if name else {"generateName": f"{owner['metadata']['name']}-"}
    if labels:
        meta["labels"] = {**(meta.get("labels") or {}), **labels}
    return {"metadata": meta, "spec": template["spec"]}


def is_live(pod: Obj) -> bool:
    """Return whether a pod has neither ended nor been deleted."""
    return phase(pod) not in ENDED and "deletionTimestamp" not in pod["metadata"]


def phase(pod: Obj) -> str:
    """Return a pod's `status.phase`, or "Pending" if it has none."""
    return str(pod.get("status", {}).get("phase", "Pending"))


def running(pods: Iterable[Obj]) -> int:
    """Return how many of the pods are running. The simulator treats all running pods as ready."""
    return sum(phase(pod) == "Running" for pod in pods)


def revision(template: Obj) -> str:
    """Return a short hash of a pod template."""
    return hashlib.md5(msgspec.json.encode(template, order="sorted"), usedforsecurity=False).hexdigest()[:10]
