"""The simulated ReplicaSet controller, which keeps `spec.replicas` pods alive.

A pod that ended, was deleted or was evicted is replaced by one with another name. Pods are never adopted by their
labels: only those with an owner reference to the ReplicaSet count.
"""

from collections.abc import Callable

from vcsched.simulator.storage.registry import PODS, Registry
from vcsched.simulator.storage.store import Obj
from vcsched.simulator.workers.pods import from_template, is_live, phase, running

_BURST = 500  # pods made for one set at a time; they are changes, so that the set is looked at again


def settle(registry: Registry, owner: Obj, owned: Callable[[], list[Obj]]) -> Obj:
    """Reconcile a ReplicaSet and return its status: create the missing pods, and delete surplus ones."""
    live = list(filter(is_live, owned()))
    home, missing = owner["metadata"]["namespace"], int(owner["spec"].get("replicas", 1)) - len(live)
    for _ in range(min(missing, _BURST)):
        registry.create(PODS, home, from_template(owner))
    for pod in sorted(live, key=_readiness)[: max(-missing, 0)]:
        registry.delete(PODS, home, pod["metadata"]["name"], {})
    live = list(filter(is_live, owned()))
    ready = running(live)
    return {
        "replicas": len(live),
        "fullyLabeledReplicas": len(live),
        "readyReplicas": ready,
        "availableReplicas": ready,
    }


def _readiness(pod: Obj) -> tuple[bool, bool]:
    """Return the sort key for deleting surplus pods: first those without a node, then those not running yet."""
    return bool(pod["spec"].get("nodeName")), phase(pod) == "Running"
