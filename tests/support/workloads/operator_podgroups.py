"""The PodGroup that an operator makes in its Volcano mode."""

from tests.support.workloads.operators import made
from tests.support.workloads.staged import pods_in
from vcsched.kube import keys
from vcsched.simulator.minting import owner_reference


def podgroup_for(obj, objects, **spec):
    """Return the PodGroup of a workload's operator, and name it on the pods."""
    group = made("scheduling.volcano.sh/v1beta1", "PodGroup", obj["metadata"]["name"], {"minMember": 1} | spec)
    group["metadata"]["ownerReferences"] = [owner_reference(obj)]
    for each in pods_in(objects):
        each["metadata"]["annotations"] = each["metadata"].get("annotations", {}) | {
            keys.GROUP_NAME: group["metadata"]["name"]
        }
    return group
