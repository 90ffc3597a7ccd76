"""Writes a workload's author into `vcsched.io/user`, as a MutatingAdmissionPolicy does from Kubernetes 1.36 on.

The match condition in the chart's webhook configuration decides for which requests this is called. It is no kopf
handler, because kopf serves only the kinds that it found when it started, and operators may be installed later.
"""

import base64
import json

from vcsched.controllers.objects import Obj, at
from vcsched.kube.keys import USER
from vcsched.kube.workloads.summary import user_in


def review(asked: Obj) -> Obj:
    """Answer an AdmissionReview. A new object gets the requester's name, and an updated one gets its old name back."""
    request = asked["request"]
    path = _author_path(request["kind"]["group"], request["kind"]["kind"])
    is_new = request["operation"] == "CREATE"
    author = request["userInfo"]["username"] if is_new else user_in({"metadata": at(request, "oldObject", *path)})
    annotations = (at(request, "object", *path, "annotations") or {}) | {USER: author}
    patch = json.dumps([{"op": "add", "path": "/".join(("", *path, "annotations")), "value": annotations}])
    response = {"uid": request["uid"], "allowed": True, "patchType": "JSONPatch"}
    response["patch"] = base64.b64encode(patch.encode()).decode()
    return {"apiVersion": asked["apiVersion"], "kind": asked["kind"], "response": response}


def _author_path(group: str, kind: str) -> tuple[str, ...]:
    """Return the path of the metadata that gets the name. Kubernetes' workloads have it in their pod template."""
    if kind == "Pod" or group not in ("", "apps", "batch"):
        return ("metadata",)
    return (*(("spec", "jobTemplate") if kind == "CronJob" else ()), "spec", "template", "metadata")
