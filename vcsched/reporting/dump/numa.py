"""The NUMA fields of nodes in the dump: the free CPUs as each node's agent reports them, and as they are after
subtracting newly placed pods (spec 01 §9).
"""

import json
from typing import TYPE_CHECKING, Any

from vcsched.kube.keys import CPU, TOPOLOGY_DECISION
from vcsched.model.rules.numa import write_set

if TYPE_CHECKING:
    from vcsched.kube.objects import Pod
    from vcsched.model.rules.numa import Cpus
    from vcsched.resources.numa.nodes import NumaNodes


def numa_fields(numa: NumaNodes, name: str) -> dict[str, Any]:
    """Return the three NUMA fields of the dump's entry for the node `name`.

    As in Volcano, `UnassignedNumaPods` is keyed by strings that hold each pod's uid, name and namespace as JSON.
    """
    reported, left, chosen = numa.told(name)
    pods = {}
    for task, cpus in chosen.items():
        identity = {"uid": task.uid, "name": task.name, "namespace": task.namespace}
        pods[json.dumps(identity, separators=(",", ":"))] = {CPU: write_set(cpus)}
    return {"NumaInfo": _info(reported), "NumaSchedulerInfo": _info(left), "UnassignedNumaPods": pods}


def decision_of(pod: Pod) -> Any:
    """Return the CPU counts by NUMA node from a pod's topology decision annotation; None if it is missing or
    invalid.
    """
    try:
        return json.loads(pod.metadata.annotations.get(TOPOLOGY_DECISION, ""))["numa"]
    except ValueError, LookupError, TypeError:
        return None


def _info(cpus: Cpus | None) -> dict[str, Any] | None:
    if cpus is None:
        return None
    free = {"Allocatable": write_set(cpus.free or 0), "Capacity": cpus.layout.every.bit_count()}
    return {
        "Policies": {"CPUManagerPolicy": cpus.cpu_manager, "TopologyManagerPolicy": cpus.policy},
        "NumaResMap": {} if cpus.free is None else {CPU: free},
    }
