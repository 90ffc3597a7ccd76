"""Parses the target of `explain` and `when`, written as for kubectl: `KIND/NAME`, `KIND NAME`, or a name alone."""

from collections.abc import Sequence

import click

from vcsched.cli.common import suggestions
from vcsched.cli.common.options import ALL_NAMESPACES, NAMESPACE, SELECTOR, together
from vcsched.client.access.connection import namespace_or_default
from vcsched.client.workloads.targets import KINDS, OWN_KINDS, Target, kind_of, known_kind


def _complete(ctx: click.Context, argument: click.Parameter, begun: str) -> list[str]:
    kind = kind_of(words[0]) if (words := ctx.params.get("words")) else ""
    if kind == "queue":
        return suggestions.queues(ctx, argument, begun)
    if words:
        return [each.partition("/")[2] for each in suggestions.jobs(ctx, argument, f"{kind}/{begun}")]
    return [*suggestions.jobs(ctx, argument, begun), *(each for each in KINDS if each.startswith(begun))]


TARGET = together(
    click.argument("words", nargs=-1, metavar="[KIND/NAME | [KIND] [NAMESPACE/]NAME]", shell_complete=_complete),
    NAMESPACE,
    ALL_NAMESPACES,
    SELECTOR,
)
"""The arguments of `explain` and `when`."""


def target(words: Sequence[str], namespace: str, *, is_listing: bool) -> Target | None:
    """Return the `Target` that the arguments name, or None if there are no arguments.

    `is_listing` says that -A or -l is given, which rules out a name. Raises `click.UsageError`.
    """
    if not words:
        return None
    if len(words) > 2:
        raise click.UsageError("give one name, such as job/train")
    if is_listing:
        raise click.UsageError("-A and -l list many jobs; leave the name out, or give its namespace with -n")
    first, slash, rest = words[0].partition("/")
    if len(words) == 2:
        kind, name = known_kind(words[0]), words[1]
    elif slash and kind_of(first):
        kind, name = kind_of(first), rest
    elif not slash and first.removesuffix("s") in (*OWN_KINDS, "job"):
        raise click.UsageError(f"which {kind_of(first)}? Without arguments, everything that waits is listed")
    else:
        kind, name = "", words[0]
    if kind in ("queue", "node"):
        if "/" in name or not name:
            raise click.BadParameter(f"{name!r}: a {kind} has a name and no namespace", param_hint="NAME")
        return Target(kind, name)
    key = name if "/" in name else f"{namespace_or_default(namespace)}/{name}"
    if key.count("/") != 1 or not all(key.split("/")):
        raise click.BadParameter(f"{name!r} is not NAMESPACE/NAME, for example research/llama", param_hint="NAME")
    return Target(kind, key) if kind in ("", *OWN_KINDS) else Target("job", key, kind)
