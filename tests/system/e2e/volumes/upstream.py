"""kube-scheduler as the judge: would it place this pod, and would it on this node?

It runs under a role that lets it read everything and write nothing but what it thinks of a pod. So it finds a node,
fails to write the claims or the binding, and the cluster stays as it was for the next question.
"""

import copy
import functools
import itertools
import time
from pathlib import Path
from typing import Any

from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.api import Api, path
from vcsched.kube import keys

Obj = dict[str, Any]

SCHEDULER = "upstream"
PATIENCE_S = 60.0
GATE = "e2e.vcsched.io/claims"


@functools.cache  # the account outlives a test module
def reader(plane: ControlPlane, api: Api) -> Path:
    """The kubeconfig of an account that may read everything and write only conditions and events of pods."""
    core = {"apiGroups": [""], "verbs": ["create", "patch"], "resources": ["events", "pods/status"]}
    everything = {"apiGroups": ["*"], "verbs": ["get", "list", "watch"], "resources": ["*"]}
    rbac, role = "rbac.authorization.k8s.io", {"kind": "ClusterRole", "name": SCHEDULER}
    account = {"kind": "ServiceAccount", "name": SCHEDULER, "namespace": "default"}
    for where, obj in (
        ("api/v1/namespaces/default/serviceaccounts", {}),
        (f"apis/{rbac}/v1/clusterroles", {"rules": [core, everything]}),
        (f"apis/{rbac}/v1/clusterrolebindings", {"roleRef": {"apiGroup": rbac, **role}, "subjects": [account]}),
    ):
        api.call(api.request("POST", where, {"metadata": {"name": SCHEDULER}, **obj}))
    return plane.service_account_kubeconfig("default", SCHEDULER)


class Upstream:
    """Asks kube-scheduler about pods."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._number = itertools.count()

    def refusal(self, pod: Obj, node: str = "") -> str:
        """Why it does not place the pod (on this node); "" if it does."""
        pod = copy.deepcopy(pod)
        home = pod["metadata"]["namespace"]
        name = pod["metadata"]["name"] = f"{pod['metadata']['name']}-{next(self._number)}"
        pod["spec"]["schedulerName"] = SCHEDULER
        if node:
            pod["spec"]["nodeSelector"] = {keys.HOSTNAME: node}
        self._api.create([pod])
        give_up = time.monotonic() + PATIENCE_S
        while not (told := self._told(home, name)):
            assert time.monotonic() < give_up, f"kube-scheduler says nothing of {home}/{name}"
            time.sleep(0.003)
        self._api.delete("Pod", name, home)
        # That the API server forbids it to write means that it has found a node.
        return "" if "forbidden" in told["message"] else str(told["message"])

    def _told(self, home: str, name: str) -> Obj | None:
        status = self._api.call(self._api.request("GET", path("Pod", home, name)))["status"]
        found: Obj | None = next(iter(status.get("conditions", ())), None)
        return found
