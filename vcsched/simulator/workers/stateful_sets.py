"""The simulated StatefulSet controller. The pods are named `NAME-0`, `NAME-1` and so on, and replacements keep the
name.

Each pod is created only when the previous pod runs. With `podManagementPolicy: Parallel`, which a gang needs, all pods
are created at once. A pod's claims remain when the pod is deleted.
"""

from collections.abc import Callable

from vcsched.simulator.storage.registry import PODS, Registry
from vcsched.simulator.storage.store import Obj
from vcsched.simulator.workers.claims import add_templates
from vcsched.simulator.workers.pods import from_template, is_live, phase, revision, running

_HASH = "controller-revision-hash"


def settle(registry: Registry, owner: Obj, owned: Callable[[], list[Obj]]) -> Obj:
    """Reconcile a StatefulSet and return its status.

    Create the first missing pod, or all of them with the Parallel policy. Delete surplus, ended and outdated pods.
    """
    meta, spec = owner["metadata"], owner["spec"]
    home, wanted = meta["namespace"], int(spec.get("replicas", 1))
    stamp = f"{meta['name']}-{revision(spec['template'])}"
    names = [f"{meta['name']}-{number}" for number in range(wanted)]
    pods = {pod["metadata"]["name"]: pod for pod in owned()}
    in_order = spec.get("podManagementPolicy") != "Parallel"
    for number, name in enumerate(names):
        if name not in pods:
            labels = {
                _HASH: stamp,
                "statefulset.kubernetes.io/pod-name": name,
                "apps.kubernetes.io/pod-index": str(number),
            }
            pod = from_template(owner, name, labels)
            add_templates(registry, home, pod, spec.get("volumeClaimTemplates") or ())
            registry.create(PODS, home, pod)
        if in_order and (name not in pods or phase(pods[name]) != "Running"):
            break
    for name, pod in pods.items():
        old = pod["metadata"].get("labels", {}).get(_HASH, stamp) != stamp
        if "deletionTimestamp" not in pod["metadata"] and (name not in names or old or not is_live(pod)):
            registry.delete(PODS, home, name, {})
    live = list(filter(is_live, owned()))
    ready = running(live)
    return {
        "replicas": len(live),
        "currentReplicas": len(live),
        "updatedReplicas": len(live),
        "readyReplicas": ready,
        "availableReplicas": ready,
        "currentRevision": stamp,
        "updateRevision": stamp,
    }
