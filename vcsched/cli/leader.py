"""Reaches the leading scheduler through the API server.

A user who may port-forward to the scheduler's pods is an administrator, and sees everything. Others go through the
proxy of the Service `vcsched-questions` with their bearer token, and see the namespaces that the token may list.
"""

from __future__ import annotations

import http.client
from dataclasses import replace
from typing import Any, NamedTuple

import click

from vcsched.cli.cluster import Cluster, connected
from vcsched.cli.options import checked_name, given
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.login import Login
from vcsched.kube.http.port_forward import port_forward
from vcsched.kube.keys import TOKEN_HEADER
from vcsched.kube.printable import printable

PORT = 11251
SERVICE = "vcsched-questions"
STANDBY = "this replica stands by"
_PODS = {"labelSelector": "app=volcano-scheduler", "fieldSelector": "status.phase=Running"}
_VERBS = ("create", "get")  # a WebSocket is opened with GET
_TRIES = 30  # the proxy picks a replica at random


class Request(NamedTuple):
    method: str
    target: str  # path and query
    body: bytes | None
    timeout_s: float


class NoSchedulerError(click.ClickException):
    """The cluster has no scheduler pod."""


def send(login: Login, token: str, request: Request) -> tuple[int, bytes]:
    """Return status and body of the leader's answer. Raises `click.ClickException`."""
    home = checked_name(given("scheduler_namespace") or "volcano-system", "namespace")
    with connected(login) as cluster:
        pods = _replicas(cluster, home) if all(_may_forward(cluster, home, verb) for verb in _VERBS) else None
    if pods is None:
        return proxied(login, home, token, request)
    if not pods:
        text = f"no scheduler pod runs in namespace {home} of {login.server}; give --scheduler-namespace or --daemon"
        raise NoSchedulerError(text)
    for pod in pods:
        status, body = _forwarded(login, pod, request)
        if status != 503 or not body.startswith(STANDBY.encode()):
            break
    return status, body


def _may_forward(cluster: Cluster, home: str, verb: str) -> bool:
    asked = {"namespace": home, "verb": verb, "resource": "pods", "subresource": "portforward"}
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview"}
    path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
    return bool(cluster.request("POST", path, review | {"spec": {"resourceAttributes": asked}})["status"]["allowed"])


def _replicas(cluster: Cluster, home: str) -> list[Any]:
    """Return the scheduler's pods, the holder of the lease first. Only the scheduler's namespace is searched, since any
    user can give a pod its label."""
    pods: list[Any] = cluster.request("GET", f"/api/v1/namespaces/{home}/pods", query=_PODS)["items"] or []
    try:
        lease = cluster.find(f"/apis/coordination.k8s.io/v1/namespaces/{home}/leases/volcano") if pods[1:] else None
    except ApiError:
        lease = None  # a standby says so, and the next pod is asked
    holder = ((lease or {}).get("spec", {}).get("holderIdentity") or "").rpartition("_")[0]
    return sorted(pods, key=lambda pod: pod["metadata"]["name"] != holder)


def _forwarded(login: Login, pod: Any, request: Request) -> tuple[int, bytes]:
    name, home = pod["metadata"]["name"], pod["metadata"]["namespace"]
    ports = (each for container in pod["spec"]["containers"] for each in container.get("ports") or ())
    port = next((each["containerPort"] for each in ports if each.get("name") == "healthz"), PORT)
    connection = http.client.HTTPConnection("127.0.0.1", port)
    try:
        with port_forward(login, home, name, port, request.timeout_s) as connection.sock:
            connection.request(request.method, request.target, request.body)
            reply = connection.getresponse()
            return reply.status, reply.read()
    except (OSError, http.client.HTTPException) as error:
        said = printable(" ".join(str(error).split()))
        text = f"the scheduler {home}/{name} cannot be reached: {said}; it must run with --enable-healthz"
        raise click.ClickException(text) from None


def proxied(login: Login, home: str, token: str, request: Request, service: str = SERVICE) -> tuple[int, bytes]:
    """Ask through a Service's proxy. That removes the Authorization header, so the token has a header of its own."""
    scheme, _, own = login.header.partition(" ")
    if not (token := token or (own if scheme == "Bearer" and not login.impersonation else "")):
        raise click.ClickException(
            f"you may not port-forward in namespace {home}, and your login has no bearer token to show the scheduler; "
            'give one, such as --token "$(kubectl create token SERVICEACCOUNT)"'
        )
    path = f"/api/v1/namespaces/{home}/services/{service}/proxy{request.target}"
    with connected(replace(login, impersonation=(*login.impersonation, (TOKEN_HEADER, token)))) as cluster:
        for left in reversed(range(_TRIES)):
            sending = cluster.client.request(request.method, path, request.body, "text/plain", None, request.timeout_s)
            try:
                return 200, cluster.run(sending)
            except ApiError as error:
                if error.reason in ("Forbidden", "NotFound"):  # from the API server; the scheduler gives no reason
                    step = "ask an administrator to add you to the chart's value user_access"
                    raise click.ClickException(printable(f"the scheduler cannot be reached: {error}; {step}")) from None
                if not error.status:
                    raise
                if error.message.startswith("no endpoints available"):
                    return error.status, f"{error.message}: its pods are not ready; try again in a minute".encode()
                if not (left and error.message.startswith(STANDBY)):
                    return error.status, error.message.encode()
    raise AssertionError("unreachable")
