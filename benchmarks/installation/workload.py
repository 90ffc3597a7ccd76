"""Indexed Jobs, whose pods Kubernetes' Job controller creates, and the status writes of their kubelets.

Nothing here watches. Kubernetes' components read protobuf, and a watch in JSON would make the API server pay for that
encoding beside kube-scheduler too.
"""

import asyncio
import time
from collections.abc import Callable
from typing import Any

from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.api import Api, path
from vcsched.kube.write.bodies import now_text

SIZE = 10
_JOBS = "apis/batch/v1/namespaces/default/jobs"
_POLL_S, _PATIENCE_S = 2.0, 900.0


def start(plane: ControlPlane, api: Api, jobs: int) -> None:
    """Create the Jobs one after the other, and wait until their pods are bound."""
    container = {"name": "a", "image": "a", "resources": {"requests": {"cpu": "1", "memory": "1Gi"}}}
    pod = {"schedulerName": "volcano", "restartPolicy": "Never", "containers": [container]}
    spec = {"completionMode": "Indexed", "completions": SIZE, "parallelism": SIZE, "template": {"spec": pod}}
    for number in range(jobs):
        job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": f"j{number}"}, "spec": spec}
        api.call(api.request("POST", _JOBS, job))
    _wait("the binds", lambda: len(_bound(plane)) == jobs * SIZE)
    settle(plane)


def finish(plane: ControlPlane, api: Api) -> None:
    """Let all pods run and then succeed, and wait until the Job controller has counted them."""
    names, began = _bound(plane), now_text()
    api.call(_report(api, names, "Running", began, {"running": {"startedAt": began}}))
    ended = {"exitCode": 0, "reason": "Completed", "startedAt": began, "finishedAt": now_text()}
    api.call(_report(api, names, "Succeeded", began, {"terminated": ended}))
    unfinished = {"fieldSelector": f"status.successful!={SIZE}", "limit": "1"}
    _wait("the end of the Jobs", lambda: not api.call(api.request("GET", _JOBS, query=unfinished))["items"])
    settle(plane)


def settle(plane: ControlPlane) -> None:
    """Wait until the installation has asked for nothing but its leases for a while."""

    def last_request() -> float:
        return max((each.at for each in plane.asked() if each.resource != "leases"), default=time.time())

    _wait("the last write", lambda: time.time() - last_request() > _POLL_S)


def _bound(plane: ControlPlane) -> list[str]:
    return [each.name for each in plane.asked() if each.resource == "pods/binding" and each.code == 201]


async def _report(api: Api, names: list[str], phase: str, began: str, state: dict[str, Any]) -> None:
    is_ready = phase == "Running"
    conditions = {"PodScheduled": True, "Initialized": True, "ContainersReady": is_ready, "Ready": is_ready}
    status = {
        "phase": phase,
        "startTime": began,
        "conditions": [{"type": k, "status": str(v), "lastTransitionTime": began} for k, v in conditions.items()],
        "containerStatuses": [{"name": "a", "image": "a", "ready": is_ready, "state": state}],
    }
    paths = [path("Pod", "default", name) + "/status" for name in names]
    await asyncio.gather(*(api.request("PATCH", each, {"status": status}) for each in paths))


def _wait(what: str, has_come: Callable[[], bool]) -> None:
    give_up = time.monotonic() + _PATIENCE_S
    while not has_come():
        if time.monotonic() > give_up:
            raise RuntimeError(f"waited {_PATIENCE_S:.0f} s for {what}")
        time.sleep(_POLL_S)
