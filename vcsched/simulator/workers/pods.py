"""What the controllers share: pods made from a template, and how these stand."""

import copy
import hashlib
from collections.abc import Iterable, Mapping

import msgspec

from vcsched.simulator.minting import owner_reference
from vcsched.simulator.storage.store import Obj

ENDED = ("Succeeded", "Failed")


def from_template(owner: Obj, name: str = "", labels: Mapping[str, str] | None = None) -> Obj:
    """A pod as the owner's template says, with a name of its own unless one is given."""
    template = copy.deepcopy(owner["spec"]["template"])
    meta = {**(template.get("metadata") or {}), "ownerReferences": [owner_reference(owner)]}
    meta |= {"name": name} if name else {"generateName": f"{owner['metadata']['name']}-"}
    if labels:
        meta["labels"] = {**(meta.get("labels") or {}), **labels}
    return {"metadata": meta, "spec": template["spec"]}


def is_live(pod: Obj) -> bool:
    """Whether the pod runs or still may."""
    return phase(pod) not in ENDED and "deletionTimestamp" not in pod["metadata"]


def phase(pod: Obj) -> str:
    """`status.phase`; pods are Pending until somebody says otherwise."""
    return str(pod.get("status", {}).get("phase", "Pending"))


def running(pods: Iterable[Obj]) -> int:
    """How many of the pods run, which here is to be ready."""
    return sum(phase(pod) == "Running" for pod in pods)


def revision(template: Obj) -> str:
    """A short name for the content of a template."""
    return hashlib.md5(msgspec.json.encode(template, order="sorted"), usedforsecurity=False).hexdigest()[:10]
