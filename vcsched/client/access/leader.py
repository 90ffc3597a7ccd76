"""Reaches the leading scheduler through the API server.

A user who may port-forward to the scheduler's pods does so, counts as an administrator, and sees all namespaces. Other
users go through `service_proxy`, and see only the namespaces in which they may list jobs.
"""

import http.client
from functools import partial
from typing import Any

from vcsched.client.access.cluster import Cluster, connected
from vcsched.client.access.connection import current
from vcsched.client.access.failover import STANDBY, Answer, Request, retry_until_leader
from vcsched.client.access.service_proxy import ServiceProxy
from vcsched.client.errors import NoSchedulerError
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.login import Login
from vcsched.kube.http.port_forward import port_forward
from vcsched.kube.printable import printable

PORT = 11251
_PODS = {"labelSelector": "app=volcano-scheduler"}
_VERBS = ("create", "get")  # a WebSocket is opened with GET


def send(login: Login, token: str, request: Request) -> Answer:
    """Send a request to the cluster's leading scheduler and return its answer, waiting out a failover.

    Raises `Error`.
    """
    connection, home = current(), current().home
    if may_forward(login, home):
        return retry_until_leader(partial(forwarded, login, home, request))
    connection.proxy = connection.proxy or ServiceProxy(login, home, token)  # one token serves all questions
    return retry_until_leader(partial(connection.proxy.send, request))


def may_forward(login: Login, home: str) -> bool:
    """Return whether the user may port-forward to the pods of the scheduler's namespace."""
    with connected(login) as cluster:
        return all(
            cluster.may(namespace=home, verb=verb, resource="pods", subresource="portforward") for verb in _VERBS
        )


def forwarded(login: Login, home: str, request: Request, lease: str = "volcano", port: int = 0) -> Answer:
    """Send a request by port-forward to each scheduler pod in the namespace `home`, until the leader answers.

    If `port` is 0, the pods' health-check port is used, which also serves questions.
    """
    with connected(login) as cluster:
        pods = _replicas(cluster, home, lease)
    if not pods:
        text = f"no scheduler pod runs in namespace {home} of {login.server}; give --scheduler-namespace or --daemon"
        raise NoSchedulerError(text)
    refusals = []
    for pod in pods:
        if pod.get("status", {}).get("phase") == "Running":
            flag = "--page-address" if port else "--enable-healthz"
            status, body = ask_pod(login, pod, request, port, flag)
            if status != 502 and not (status == 503 and body.startswith(STANDBY.encode())):
                return status, body
            refusals.append((status, body))
    return refusals[0] if refusals else (503, f"no scheduler pod in namespace {home} is running yet".encode())


def _replicas(cluster: Cluster, home: str, lease_name: str) -> list[Any]:
    """Return the scheduler's pods, the holder of the lease first.

    Only the scheduler's namespace is searched, since any user can put the scheduler's label on a pod.
    """
    pods: list[Any] = cluster.request("GET", f"/api/v1/namespaces/{home}/pods", query=_PODS)["items"] or []
    path = f"/apis/coordination.k8s.io/v1/namespaces/{home}/leases/{lease_name}"
    try:
        lease = cluster.find(path) if pods[1:] else None
    except ApiError:
        lease = None  # a standby says so, and the next pod is asked
    holder = ((lease or {}).get("spec", {}).get("holderIdentity") or "").rpartition("_")[0]
    return sorted(pods, key=lambda pod: pod["metadata"]["name"] != holder)


def ask_pod(login: Login, pod: Any, request: Request, port: int, needs: str) -> Answer:
    """Send an HTTP request to one pod by port-forward, and return the status and the body.

    If the pod cannot be reached, return 502 with a message that the pod "must run with" `needs`, such as
    "--enable-healthz".
    """
    name, home = pod["metadata"]["name"], pod["metadata"]["namespace"]
    ports = (each for container in pod["spec"]["containers"] for each in container.get("ports") or ())
    port = port or next((each["containerPort"] for each in ports if each.get("name") == "healthz"), PORT)
    connection = http.client.HTTPConnection("127.0.0.1", port)
    try:
        with port_forward(login, home, name, port, request.timeout_s) as connection.sock:
            connection.request(request.method, request.target, request.body)
            reply = connection.getresponse()
            return reply.status, reply.read()
    except (OSError, http.client.HTTPException) as error:
        said = printable(" ".join(str(error).split()))
        return 502, f"the pod {home}/{name} cannot be reached: {said}; it must run with {needs}".encode()
