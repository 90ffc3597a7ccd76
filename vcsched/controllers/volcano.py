"""Detects whether Volcano's controllers are running (spec 09 §0).

Volcano's chart starts its controllers without a lease, so holding a lease does not keep them out. They are recognised
by a pod label, but any user can put that label on a pod. So a pod outside the system namespaces counts only if its
service account may write the status of vcjobs in all namespaces.
"""

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.objects import Obj, at, key_of, namespace_of
from vcsched.controllers.pods import FAILED, SUCCEEDED, VOLCANO_LABEL


async def find_controller(cluster: Cluster, own_namespace: str) -> str:
    """Return the key of an unfinished pod of Volcano's controllers, or ""."""
    async for pod in cluster.items(kinds.POD, labelSelector="=".join(VOLCANO_LABEL)):
        if at(pod, "status", "phase") in (SUCCEEDED, FAILED):
            continue
        if namespace_of(pod) in (own_namespace, "volcano-system") or await _may_control_jobs(cluster, pod):
            return key_of(pod)
    return ""


async def _may_control_jobs(cluster: Cluster, pod: Obj) -> bool:
    account = at(pod, "spec", "serviceAccountName") or "default"
    right = {"group": kinds.JOB.group, "resource": kinds.JOB.plural, "subresource": "status", "verb": "update"}
    spec = {"user": f"system:serviceaccount:{namespace_of(pod)}:{account}", "resourceAttributes": right}
    review = await cluster.create(kinds.ACCESS_REVIEW, {"metadata": {}, "spec": spec})
    return bool(at(review, "status", "allowed"))
