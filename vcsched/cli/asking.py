"""What commands that ask the running scheduler share: their options, the question over HTTP, and how the answer is
printed."""

from __future__ import annotations

import base64
import json
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import click
import yaml

from vcsched.kube.printable import printable, printable_lines
from vcsched.kube.proxy import proxy_for

TIMEOUT_S = 90.0
WRONG_USE = 400
_FORWARD = "kubectl port-forward -n volcano-system deploy/vcsched-scheduler 11251"


class WrongUseError(click.ClickException):
    """What was asked makes no sense to the scheduler."""

    exit_code = 2


OUTPUT = click.option(
    "-o",
    "--output",
    type=click.Choice(["table", "wide", "json", "yaml"]),
    default="table",
    show_default=True,
    help="How it is shown; a wide table leaves nothing out.",
)
_OPTIONS = (
    click.option(
        "--daemon",
        default="http://127.0.0.1:11251",
        envvar="VCSCHED_DAEMON",
        show_default=True,
        help="URL of the scheduler's --healthz-address; http:// may be left out.",
    ),
    click.option(
        "--token",
        default="",
        envvar="VCSCHED_TOKEN",
        help="Bearer token, for a daemon that is reached over the network; it must be allowed to list the PodGroups.",
    ),
    OUTPUT,
)


def asks(command: Callable[..., None]) -> Callable[..., None]:
    """Gives a command the options `--daemon`, `--token` and `--output`."""
    for option in reversed(_OPTIONS):
        command = option(command)
    return command


def show(answer: Any, output: str, lines: Callable[[Any, bool], Iterable[str]]) -> None:
    """Print an answer; `lines` is how a person reads it, in full if that is wanted."""
    if output == "json":
        click.echo(printable_lines(json.dumps(answer, indent=2, ensure_ascii=False)))
    elif output == "yaml":
        click.echo(yaml.safe_dump(answer, sort_keys=False, allow_unicode=True).rstrip())
    else:
        click.echo("\n".join(map(printable, lines(answer, output == "wide"))))


def ask(daemon: str, token: str, path: str, query: Mapping[str, str], body: str = "", method: str | None = None) -> Any:
    """What the daemon answers at `path`. ClickException with the next step if there is no answer; it ends with
    status 2 for what cannot be asked."""
    url = _url(daemon)
    try:
        data = body.encode() if body else None
        request = urllib.request.Request(f"{url}{path}?{urllib.parse.urlencode(query)}", data, method=method)
        if token:
            request.add_unredirected_header("Authorization", f"Bearer {token}")
        with urllib.request.build_opener(_GoProxy()).open(request, timeout=TIMEOUT_S) as reply:
            return json.load(reply)
    except urllib.error.HTTPError as error:
        said = printable(error.read().decode(errors="replace").strip())
        raise (WrongUseError if error.code == WRONG_USE else click.ClickException)(said) from None
    except (OSError, ValueError) as error:
        reason = getattr(error, "reason", error)
        reason = getattr(reason, "strerror", None) or reason
        raise click.ClickException(
            f"no scheduler answers at {url}: {reason}; it must run with --enable-healthz, "
            "and takes a few seconds to start; "
            f"in a cluster try {_FORWARD}, or give --daemon"
        ) from None


class _GoProxy(urllib.request.ProxyHandler):
    """Chooses the proxy as kubectl does. urllib's own rules would send a token for loopback to `http_proxy`."""

    def __init__(self) -> None:
        super().__init__({})

    def http_open(self, request: urllib.request.Request) -> None:
        """Direct the request to its proxy, if it has one; the next handler sends it."""
        if (proxy := proxy_for(request.full_url)) is None:
            return
        url = urllib.parse.urlsplit(proxy)
        if url.scheme != "http":
            raise ValueError(f"the proxy {url.scheme}://{url.hostname} is not supported, only one with http")
        if url.username:
            secret = urllib.parse.unquote(f"{url.username}:{url.password or ''}").encode()
            request.add_unredirected_header("Proxy-Authorization", f"Basic {base64.b64encode(secret).decode()}")
        request.set_proxy(url.netloc.rpartition("@")[2], url.scheme)

    https_open = http_open


def _url(daemon: str) -> str:
    """The address with scheme and host: `:11251`, as the flag is written, is this machine."""
    address = f"127.0.0.1{daemon}" if daemon.startswith(":") else daemon
    return (address if "://" in address else f"http://{address}").rstrip("/")
