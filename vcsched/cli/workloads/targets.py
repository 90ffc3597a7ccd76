"""Parses the target of a command, written as for kubectl: `KIND/NAME`, `KIND NAME`, or a name alone."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from difflib import get_close_matches
from typing import Any, NamedTuple

import click

from vcsched.cli.client import suggestions
from vcsched.cli.client.asking import NotAllowedError, NotFoundError, ask, namespace_or_default
from vcsched.cli.client.options import ALL_NAMESPACES, NAMESPACE, SELECTOR, together
from vcsched.kube.workloads.kinds import BY_NAME, OWNERS

SHORT_NAMES = {
    "pg": "podgroup", "po": "pod", "q": "queue", "no": "node", "vj": "vcjob", "cj": "cronjob", "deploy": "deployment",
    "rs": "replicaset", "sts": "statefulset", "lws": "leaderworkerset", "sparkapp": "sparkapplication",
    "wf": "workflow",
}  # fmt: skip
_OWN = ("podgroup", "pod", "queue", "node")
KINDS = (*_OWN, "vcjob", "deployment", *(name for name, source in BY_NAME.items() if source.family == OWNERS))


def kind_of(word: str) -> str:
    """Return the kind that a word names in any form that kubectl takes, or ""."""
    name, _, group = word.lower().partition(".")
    name = SHORT_NAMES.get(name, name if name in KINDS else name.removesuffix("s"))
    if name == "job" and group.startswith("batch.volcano"):
        return "vcjob"
    return name if name in KINDS else ""


def known_kind(word: str) -> str:
    """Return the kind that a word names. Raises `click.UsageError` for an unknown word."""
    if not (kind := kind_of(word)):
        close = suggested_kind(word)
        raise click.UsageError(f"{word!r} is not podgroup, job, pod, queue or node, nor a kind of workload{close}")
    return kind


def suggested_kind(word: str) -> str:
    """Return "; did you mean KIND?" to append to an error about a misspelt kind, or "" if no kind is similar."""
    return "".join(f"; did you mean {each}?" for each in get_close_matches(word.lower(), KINDS, 1))


class Target(NamedTuple):
    """The object that `explain` or `when` is asked about.

    - `kind`: "job", "podgroup", "pod", "queue" or "node", or "" if the user gave no kind.
    - `key`: "namespace/name", or only the name of a queue or node.
    - `owner`: for the kind "job", the kind of workload that the user wrote, such as "rayjob".
    """

    kind: str
    key: str
    owner: str = ""  # of a job: the kind that was written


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


def target(words: Sequence[str], namespace: str, daemon: str, *, is_listing: bool) -> Target | None:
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
    elif not slash and first.removesuffix("s") in (*_OWN, "job"):
        raise click.UsageError(f"which {kind_of(first)}? Without arguments, everything that waits is listed")
    else:
        kind, name = "", words[0]
    if kind in ("queue", "node"):
        if "/" in name or not name:
            raise click.BadParameter(f"{name!r}: a {kind} has a name and no namespace", param_hint="NAME")
        return Target(kind, name)
    key = name if "/" in name else f"{namespace_or_default(namespace, daemon)}/{name}"
    if key.count("/") != 1 or not all(key.split("/")):
        raise click.BadParameter(f"{name!r} is not NAMESPACE/NAME, for example research/llama", param_hint="NAME")
    return Target(kind, key) if kind in ("", *_OWN) else Target("job", key, kind)


def answer_about(
    question: Callable[[Target], Any], about: Target, word: str, namespace: str, daemon: str, token: str
) -> Any:
    """Return `question(about)`, the scheduler's answer about a target. `word` is the target as the user typed it.

    The command reads `A/B` as NAMESPACE/NAME if it does not know a kind A. If that target is not found or is forbidden,
    `word` is tried as KIND/NAME, since the scheduler may know more kinds, such as those of `--workload-kinds`.
    """
    try:
        return question(about)
    except NotFoundError, NotAllowedError:
        kind, _, name = word.lower().partition("/")
        with suppress(click.ClickException):
            if name and kind not in KINDS:
                query = {"kind": "job", "key": f"{namespace_or_default(namespace, daemon)}/{name}", "owner": kind}
                if (found := ask(daemon, token, "/explain", query)).get("kind", "").lower() == kind:
                    return question(Target("podgroup", found["podGroup"]))
        raise
