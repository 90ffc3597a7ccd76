"""Shared by the commands that query the running scheduler: their options, the HTTP request, and printing."""

import json
import socket
import urllib.parse
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from ipaddress import ip_address
from typing import Any

import click
import yaml

from vcsched.cli.client.failover import Request
from vcsched.cli.client.options import CLUSTER, SCHEDULER_NAMESPACE, default_namespace, kubectl_flags, together
from vcsched.formats import ANSWER, too_new
from vcsched.kube.http.errors import LoginError
from vcsched.kube.printable import printable, printable_lines

TIMEOUT_S = 90.0
WRONG_USE = 400
LOCAL = "http://127.0.0.1:11251"
_MOST_BYTES = 1 << 30
_NO_ROUTE = ("404: Not Found", "404 page not found")
_NOT_OURS = "the answer is not that of a vcsched scheduler; check --daemon"


class WrongUseError(click.ClickException):
    """The arguments or the request are invalid."""

    exit_code = 2


class NotFoundError(click.ClickException):
    """The scheduler does not know the object."""


class NotAllowedError(click.ClickException):
    """The caller may not ask about the namespace."""


class UnavailableError(click.ClickException):
    """The scheduler or the history cannot answer for the time being."""


OUTPUT = click.option(
    "-o",
    "--output",
    type=click.Choice(["table", "wide", "json", "yaml"]),
    default="table",
    show_default=True,
    help="Output format; wide shows every detail.",
)
DAEMON = together(
    SCHEDULER_NAMESPACE,
    click.option(
        "--daemon",
        default="",
        envvar="VCSCHED_DAEMON",
        help="URL of a scheduler's --healthz-address on this machine, or of its --secure-address. By default "
        "the leader in the kubeconfig's cluster.",
    ),
    click.option(
        "--token",
        default="",
        envvar="VCSCHED_TOKEN",
        help="Token for the audience vcsched, as for a --daemon on another machine.",
    ),
)
SCHEDULER = together(CLUSTER, DAEMON)
"""The command-line options that say how to reach the scheduler."""


def asks(command: Callable[..., None]) -> Callable[..., None]:
    """Decorate a command that queries the scheduler: add `--output`, and the options for reaching the scheduler."""
    return SCHEDULER(OUTPUT(command))


def show(answer: Any, output: str, lines: Callable[[Any, bool], Iterable[str]]) -> None:
    """Print an answer in an output format. `lines(answer, is_wide)` renders the table formats."""
    if output == "json":
        click.echo(printable_lines(json.dumps(answer, indent=2, ensure_ascii=False)))
    elif output == "yaml":
        click.echo(yaml.safe_dump(answer, sort_keys=False, allow_unicode=True).rstrip())
    else:
        try:
            click.echo("\n".join(map(printable, lines(answer, output == "wide"))))
        except KeyError as error:
            text = f"the scheduler is of another version, and its answer lacks {error}; use -o yaml, or upgrade it"
            raise click.ClickException(text) from None


def is_direct(daemon: str) -> bool:
    """Return whether the scheduler is reached directly at the `--daemon` address, without reading a kubeconfig.

    That is so if `daemon` is set, and no option such as `--kubeconfig` or `--context` is given.
    """
    return bool(daemon) and not kubectl_flags()


def namespace_or_default(namespace: str, daemon: str) -> str:
    """Return the namespace that is given, or that of the kubeconfig."""
    return namespace or ("default" if is_direct(daemon) else default_namespace())


def ask(daemon: str, token: str, path: str, query: Mapping[str, str], body: str = "", method: str | None = None) -> Any:
    """Send a question to the scheduler's HTTP API at `path`, and return the decoded JSON answer.

    `daemon` and `token` are the values of `--daemon` and `--token`. If `daemon` is "", the scheduler is looked for in
    the kubeconfig's cluster.

    Raises a `ClickException` whose message tells the user what to do next. The exit status is 2 for an invalid request.
    """
    if not query.get("namespace"):  # the scheduler knows only namespaces that have jobs
        query = {**query, "own": namespace_or_default("", daemon)}
    target, data = f"{path}?{urllib.parse.urlencode(query)}", body.encode() if body else None
    method = method or ("POST" if data else "GET")
    status, raw = _direct(daemon, token, method, target, data) if daemon else _found(token, method, target, data)
    if status == 200:
        try:
            answer = json.loads(raw)
        except ValueError:
            raise click.ClickException(_NOT_OURS) from None
        for each in answer if isinstance(answer, list) else [answer]:
            if isinstance(each, dict) and (flaw := too_new(each.get("formatVersion", 1), ANSWER)):
                raise click.ClickException(printable(f"the scheduler's answer cannot be read: {flaw}"))
        return answer
    said = printable(raw.decode(errors="replace").strip())
    if status == 404 and said in _NO_ROUTE:  # callers would take `NotFoundError` for a job that is gone
        raise click.ClickException(_NOT_OURS)
    errors = {WRONG_USE: WrongUseError, 403: NotAllowedError, 404: NotFoundError, 503: UnavailableError}
    raise errors.get(status, click.ClickException)(said or f"the answer has status {status} and no text")


def _found(token: str, method: str, target: str, data: bytes | None) -> tuple[int, bytes]:
    """Find a scheduler, send it a request, and return the status and body of the answer.

    The leader in the kubeconfig's cluster is asked. Whatever listens on this machine may belong to any cluster, so it
    is asked only if there is no kubeconfig, or if its cluster is on this machine and has no scheduler pod.
    """
    from vcsched.cli.client import cluster, leader  # slow to import
    from vcsched.kube.http import kubeconfig

    if not (kubectl_flags() or kubeconfig.existing(kubeconfig.default_paths())) and _listens(LOCAL):
        return _direct(LOCAL, token, method, target, data)
    try:
        login = cluster.log_in()
    except LoginError as error:
        raise click.ClickException(printable(f"{error}; give --kubeconfig or --daemon")) from None
    try:
        return leader.send(login, token, Request(method, target, data, TIMEOUT_S))
    except leader.NoSchedulerError:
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
        raise click.ClickException(
            printable(f"no scheduler answers at {plain.without_login(url)}: {error}; it must run with --enable-healthz")
            + ", and takes a few seconds to start; without --daemon the one in the cluster of your kubeconfig is asked"
        ) from None


def _check_token(token: str, url: str) -> None:
    """Raise `WrongUseError` if a token cannot go into an HTTP header, or would leave this machine without TLS."""
    if not (token.isascii() and token.isprintable()):
        raise WrongUseError("--token has a line break or another character that no token has")
    with suppress(ValueError):  # a host name, or no URL at all
        address = urllib.parse.urlsplit(url)
        host = address.hostname or ""
        if address.scheme == "https" or host == "localhost" or ip_address(host).is_loopback:
            return
    raise WrongUseError("a token is not sent over plain HTTP; give --daemon the https:// URL of a --secure-address")


def _url(daemon: str) -> str:
    """Complete the value of `--daemon` to a URL. An address without a host, such as `:11251`, means this machine."""
    address = f"127.0.0.1{daemon}" if daemon.startswith(":") else daemon
    return (address if "://" in address else f"http://{address}").rstrip("/")
