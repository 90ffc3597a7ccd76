"""The simulated Deployment controller: one ReplicaSet for the current template has all replicas.

A new template replaces the old one at once, without the steps of a rolling update.
"""

import copy
from collections.abc import Callable
from functools import partial

from vcsched.simulator.minting import owner_reference
from vcsched.simulator.storage.admission import condition
from vcsched.simulator.storage.registry import Registry
from vcsched.simulator.storage.resources import BY_PLURAL
from vcsched.simulator.storage.store import Obj
from vcsched.simulator.workers.pods import revision

_SETS = BY_PLURAL["apps", "v1", "replicasets"]
_HASH = "pod-template-hash"
_REVISION = "deployment.kubernetes.io/revision"


def settle(registry: Registry, owner: Obj, owned: Callable[[], list[Obj]]) -> Obj:
    """Reconcile a Deployment and return its status.

    The ReplicaSet of the current template gets all replicas, and older ReplicaSets are scaled to 0.
    """
    meta, spec = owner["metadata"], owner["spec"]
    wanted, stamp = int(spec.get("replicas", 1)), revision(spec["template"])
    name = f"{meta['name']}-{stamp}"
    sets = {each["metadata"]["name"]: each for each in owned() if each["kind"] == "ReplicaSet"}
    if name not in sets:
        registry.create(_SETS, meta["namespace"], _replica_set(owner, name, stamp, len(sets) + 1))
    for each in sets.values():
        replicas = wanted if each["metadata"]["name"] == name else 0
        if each["spec"].get("replicas") != replicas:
            registry.update(_SETS, meta["namespace"], each["metadata"]["name"], partial(_scaled, replicas))
    statuses = {each["metadata"]["name"]: each.get("status", {}) for each in owned() if each["kind"] == "ReplicaSet"}
    ready = sum(status.get("readyReplicas", 0) for status in statuses.values())
    return {
        "replicas": sum(status.get("replicas", 0) for status in statuses.values()),
        "updatedReplicas": statuses.get(name, {}).get("replicas", 0),
        "readyReplicas": ready,
        "availableReplicas": ready,
        "unavailableReplicas": max(wanted - ready, 0),
        "conditions": _conditions(registry, owner, available=ready >= wanted),
    }


def _scaled(replicas: int, old: Obj) -> Obj:
    return {**old, "spec": {**old["spec"], "replicas": replicas}}


def _replica_set(owner: Obj, name: str, stamp: str, number: int) -> Obj:
    spec = copy.deepcopy(owner["spec"])
    template = spec["template"]
    template["metadata"] = {**(template.get("metadata") or {})}
    labels = template["metadata"]["labels"] = {**(template["metadata"].get("labels") or {}), _HASH: stamp}
    selector = {**spec.get("selector", {})}
    selector["matchLabels"] = {**selector.get("matchLabels", {}), _HASH: stamp}
    meta = {
        "name": name,
        "labels": labels,
        "annotations": {_REVISION: str(number)},
        "ownerReferences": [owner_reference(owner)],
    }
    return {
        "metadata": meta,
        "spec": {"replicas": spec.get("replicas", 1), "selector": selector, "template": template},
    }


def _conditions(registry: Registry, owner: Obj, *, available: bool) -> list[Obj]:
    """Return a Deployment's `Available` condition in a list. An unchanged condition keeps its transition time."""
    status = "True" if available else "False"
    for old in owner.get("status", {}).get("conditions") or ():
        if old["status"] == status:
            return [old]
    reason = "MinimumReplicasAvailable" if available else "MinimumReplicasUnavailable"
    return [condition("Available", status, registry.now(), reason=reason)]
