"""Sends questions to the running scheduler."""

import json
import socket
import urllib.parse
from collections.abc import Mapping
from contextlib import suppress
from ipaddress import ip_address
from typing import Any

from vcsched.client.access.connection import current, namespace_or_default
from vcsched.client.access.failover import Request
from vcsched.client.errors import (
    AccessError,
    Error,
    InvalidError,
    NoSchedulerError,
    NotAllowedError,
    NotFoundError,
    NotReadyError,
)
from vcsched.formats import ANSWER, too_new
from vcsched.kube.http.errors import LoginError
from vcsched.kube.printable import printable

TIMEOUT_S = 90.0
WRONG_USE = 400
LOCAL = "http://127.0.0.1:11251"
_MOST_BYTES = 1 << 30
_NO_ROUTE = ("404: Not Found", "404 page not found")
_NOT_OURS = "the answer is not that of a vcsched scheduler; check --daemon"


def ask(path: str, query: Mapping[str, str], body: str = "", method: str | None = None) -> Any:
    """Send a question to the scheduler's HTTP API at `path`, and return the decoded JSON answer.

    Without `--daemon`, the scheduler is looked for in the kubeconfig's cluster. Raises `Error`.
    """
    if not query.get("namespace"):  # the scheduler knows only namespaces that have jobs
        query = {**query, "own": namespace_or_default("")}
    daemon, token = current().daemon, current().token
    target, data = f"{path}?{urllib.parse.urlencode(query)}", body.encode() if body else None
    method = method or ("POST" if data else "GET")
    status, raw = _direct(daemon, token, method, target, data) if daemon else _found(token, method, target, data)
    if status == 200:
        try:
            answer = json.loads(raw)
        except ValueError:
            raise Error(_NOT_OURS) from None
        for each in answer if isinstance(answer, list) else [answer]:
            if isinstance(each, dict) and (flaw := too_new(each.get("formatVersion", 1), ANSWER)):
                raise Error(printable(f"the scheduler's answer cannot be read: {flaw}"))
        return answer
    said = printable(raw.decode(errors="replace").strip())
    if status == 404 and said in _NO_ROUTE:  # callers would take `NotFoundError` for a job that is gone
        raise Error(_NOT_OURS)
    errors = {WRONG_USE: InvalidError, 403: NotAllowedError, 404: NotFoundError, 503: NotReadyError}
    raise errors.get(status, Error)(said or f"the answer has status {status} and no text")


def _found(token: str, method: str, target: str, data: bytes | None) -> tuple[int, bytes]:
    """Find a scheduler, send it a request, and return the status and body of the answer.

    The leader in the kubeconfig's cluster is asked. Whatever listens on this machine may belong to any cluster, so it
    is asked only if there is no kubeconfig, or if its cluster is on this machine and has no scheduler pod.
    """
    from vcsched.client.access import (
        cluster,  # slow to import
        leader,
    )
    from vcsched.kube.http import kubeconfig

    if not (current().kubectl_flags() or kubeconfig.existing(kubeconfig.default_paths())) and _listens(LOCAL):
        return _direct(LOCAL, token, method, target, data)
    try:
        login = cluster.log_in()
    except LoginError as error:
        raise AccessError(printable(f"{error}; give --kubeconfig or --daemon")) from None
    try:
        return leader.send(login, token, Request(method, target, data, TIMEOUT_S))
    except NoSchedulerError:
        if urllib.parse.urlsplit(login.server).hostname in ("127.0.0.1", "localhost") and _listens(LOCAL):
            return _direct(LOCAL, token, method, target, data)
        raise


def _listens(url: str) -> bool:
    address = urllib.parse.urlsplit(url)
    try:
        socket.create_connection((address.hostname, address.port or 80), timeout=1.0).close()
    except OSError:
        return False
    return True


def _direct(daemon: str, token: str, method: str, target: str, data: bytes | None) -> tuple[int, bytes]:
    from vcsched.kube.http import plain  # libcurl is slow to import

    url, headers = _url(daemon), ["Content-Type: text/plain"]
    if token:
        _check_token(token, url)
        headers.append(f"Authorization: Bearer {token}")
    try:
        return 200, plain.PlainClient(TIMEOUT_S, _MOST_BYTES).request(method, url + target, data, headers)
    except plain.StatusError as error:
        return error.status, error.body
    except (plain.TransportError, plain.AnswerError) as error:
        raise (NoSchedulerError if isinstance(error, OSError) else Error)(
            printable(f"no scheduler answers at {plain.without_login(url)}: {error}; it must run with --enable-healthz")
            + ", and takes a few seconds to start; without --daemon the one in the cluster of your kubeconfig is asked"
        ) from None


def _check_token(token: str, url: str) -> None:
    """Raise `InvalidError` if a token cannot go into an HTTP header, or would leave this machine without TLS."""
    if not (token.isascii() and token.isprintable()):
        raise InvalidError("--token has a line break or another character that no token has")
    with suppress(ValueError):  # a host name, or no URL at all
        address = urllib.parse.urlsplit(url)
        host = address.hostname or ""
        if address.scheme == "https" or host == "localhost" or ip_address(host).is_loopback:
            return
    raise InvalidError("a token is not sent over plain HTTP; give --daemon the https:// URL of a --secure-address")


def _url(daemon: str) -> str:
    """Complete the value of `--daemon` to a URL. An address without a host, such as `:11251`, means this machine."""
    address = f"127.0.0.1{daemon}" if daemon.startswith(":") else daemon
    return (address if "://" in address else f"http://{address}").rstrip("/")
