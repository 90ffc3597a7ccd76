"""The scale subresource, for `kubectl scale`. It shows a workload's `spec.replicas` as an `autoscaling/v1` Scale."""

from collections.abc import Callable

from vcsched.simulator.storage.store import Obj


def of(owner: Obj) -> Obj:
    """Return the Scale object of a Deployment, ReplicaSet or StatefulSet."""
    meta = owner["metadata"]
    fields = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")
    labels = owner["spec"].get("selector", {}).get("matchLabels", {})
    return {
        "apiVersion": "autoscaling/v1",
        "kind": "Scale",
        "metadata": {field: meta[field] for field in fields},
        "spec": {"replicas": owner["spec"].get("replicas", 1)},
        "status": {
            "replicas": owner.get("status", {}).get("replicas", 0),
            "selector": ",".join(f"{key}={value}" for key, value in labels.items()),
        },
    }


def through(change: Callable[[Obj], Obj]) -> Callable[[Obj], Obj]:
    """Turn a function that changes a Scale into one that changes `spec.replicas` of the scaled object."""

    def changed(owner: Obj) -> Obj:
        scale = change(of(owner))
        meta = {**owner["metadata"], "resourceVersion": scale["metadata"].get("resourceVersion", "")}
        return {**owner, "metadata": meta, "spec": {**owner["spec"], "replicas": scale["spec"]["replicas"]}}

    return changed
