"""The options that several commands share, such as kubectl's `--kubeconfig` and `--namespace`."""

from collections.abc import Callable
from typing import Any

import click

from vcsched.client.access.connection import Connection

Decorator = Callable[[Callable[..., None]], Callable[..., None]]

_CONNECTION = "vcsched.connection"


def _keep(ctx: click.Context, param: click.Parameter, value: Any) -> None:
    ctx.meta.setdefault(_CONNECTION, {})[param.name] = value


def connection_of(ctx: click.Context) -> Connection:
    """Return the connection that a command's options describe."""
    return Connection(**{name: value for name, value in ctx.meta.get(_CONNECTION, {}).items() if value})


def together(*options: Decorator) -> Decorator:
    """Return a decorator that adds several options, in this order."""

    def add(command: Callable[..., None]) -> Callable[..., None]:
        for option in reversed(options):
            command = option(command)
        return command

    return add


def _kept(name: str, text: str, *field: str, **more: Any) -> Decorator:
    return click.option(name, *field, expose_value=False, callback=_keep, help=text, **more)


CLUSTER = together(
    _kept("--kubeconfig", "Path of the kubeconfig, as for kubectl.", type=click.Path(exists=True, dir_okay=False)),
    _kept("--context", "Context of the kubeconfig, as for kubectl."),
    _kept("--as", "User to impersonate, as for kubectl.", "as_user", metavar="USER"),
    _kept("--as-group", "Group to impersonate; repeatable.", "as_groups", metavar="GROUP", multiple=True),
    _kept("--as-uid", "UID to impersonate.", metavar="UID"),
)
SCHEDULER_NAMESPACE = _kept(
    "--scheduler-namespace", "Namespace of the scheduler.  [default: volcano-system]", envvar="VCSCHED_NAMESPACE"
)
NAMESPACE = click.option("-n", "--namespace", default="", help="Default: the namespace of the kubeconfig's context.")
ALL_NAMESPACES = click.option("-A", "--all-namespaces", is_flag=True, help="In all namespaces that you may see.")
SELECTOR = click.option("-l", "--selector", default="", help="A label selector, such as team=vision,tier!=test.")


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
    _kept(
        "--daemon",
        "URL of a scheduler's --healthz-address on this machine, or of its --secure-address. By default the leader in "
        "the kubeconfig's cluster.",
        envvar="VCSCHED_DAEMON",
    ),
    _kept("--token", "Token for the audience vcsched, as for a --daemon on another machine.", envvar="VCSCHED_TOKEN"),
)
SCHEDULER = together(CLUSTER, DAEMON)
"""The command-line options that say how to reach the scheduler."""


def asks(command: Callable[..., None]) -> Callable[..., None]:
    """Decorate a command that queries the scheduler: add `--output`, and the options for reaching the scheduler."""
    return SCHEDULER(OUTPUT(command))
