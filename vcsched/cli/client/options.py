"""The options that commands share with kubectl, such as `--kubeconfig` and `--namespace`.

This module is quick to import. The slower module `cluster` uses the options' values to connect.
"""

import re
from collections.abc import Callable
from typing import Any

import click

Decorator = Callable[[Callable[..., None]], Callable[..., None]]

_NAME = re.compile(r"[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?")


def given(name: str) -> str:
    """Return the running command's value of a connection option, such as "context" or "kubeconfig", or ""."""
    ctx = click.get_current_context(silent=True)
    return str(ctx.meta.get(f"vcsched.{name}") or "") if ctx is not None else ""


def given_groups() -> tuple[str, ...]:
    """Return the values of --as-group."""
    ctx = click.get_current_context(silent=True)
    return tuple(ctx.meta.get("vcsched.as_group") or ()) if ctx is not None else ()


def kubectl_flags() -> list[str]:
    """Return the running command's `--kubeconfig`, `--context` and `--as…` options, as arguments for kubectl."""
    single = [(name, given(name.replace("-", "_"))) for name in ("kubeconfig", "context", "as", "as-uid")]
    return [f"--{name}={value}" for name, value in (*single, *(("as-group", each) for each in given_groups())) if value]


def _keep(ctx: click.Context, param: click.Parameter, value: Any) -> None:
    ctx.meta[f"vcsched.{param.name}"] = value


def checked_name(text: str, what: str) -> str:
    """Return `text` if it is a valid object name, and thus safe in an API path. Raises `click.UsageError`.

    `what` says for the error message which sort of name is expected, such as "namespace".
    """
    if not _NAME.fullmatch(text):
        raise click.UsageError(f"{text!r} is no {what}; write lower-case letters, digits, - and .")
    return text


def together(*options: Decorator) -> Decorator:
    """Return a decorator that adds several options, in this order."""

    def add(command: Callable[..., None]) -> Callable[..., None]:
        for option in reversed(options):
            command = option(command)
        return command

    return add


def _kept(name: str, text: str, **more: Any) -> Decorator:
    return click.option(name, expose_value=False, callback=_keep, help=text, **more)


CLUSTER = together(
    _kept("--kubeconfig", "Path of the kubeconfig, as for kubectl.", type=click.Path(exists=True, dir_okay=False)),
    _kept("--context", "Context of the kubeconfig, as for kubectl."),
    _kept("--as", "User to impersonate, as for kubectl.", metavar="USER"),
    _kept("--as-group", "Group to impersonate; repeatable.", metavar="GROUP", multiple=True),
    _kept("--as-uid", "UID to impersonate.", metavar="UID"),
)
SCHEDULER_NAMESPACE = _kept(
    "--scheduler-namespace", "Namespace of the scheduler.  [default: volcano-system]", envvar="VCSCHED_NAMESPACE"
)
NAMESPACE = click.option("-n", "--namespace", default="", help="Default: the namespace of the kubeconfig's context.")
ALL_NAMESPACES = click.option("-A", "--all-namespaces", is_flag=True, help="In all namespaces that you may see.")
SELECTOR = click.option("-l", "--selector", default="", help="A label selector, such as team=vision,tier!=test.")


def default_namespace() -> str:
    """Return the namespace of the kubeconfig's context, or `default` if there is none."""
    from vcsched.kube.http import kubeconfig
    from vcsched.kube.http.errors import LoginError

    try:
        chosen = kubeconfig.select(given("kubeconfig") or kubeconfig.default_paths(), given("context"))
    except LoginError:
        return "default"
    return chosen.namespace or "default"
