"""The kinds of object that users can name, in the spellings of kubectl."""

from collections.abc import Callable
from contextlib import suppress
from difflib import get_close_matches
from typing import Any, NamedTuple

from vcsched.client.access.asking import ask
from vcsched.client.access.connection import namespace_or_default
from vcsched.client.errors import Error, NotAllowedError, NotFoundError, UsageError
from vcsched.kube.workloads.kinds import BY_NAME, OWNERS

SHORT_NAMES = {
    "pg": "podgroup", "po": "pod", "q": "queue", "no": "node", "vj": "vcjob", "cj": "cronjob", "deploy": "deployment",
    "rs": "replicaset", "sts": "statefulset", "lws": "leaderworkerset", "sparkapp": "sparkapplication",
    "wf": "workflow",
}  # fmt: skip
OWN_KINDS = ("podgroup", "pod", "queue", "node")
KINDS = (*OWN_KINDS, "vcjob", "deployment", *(name for name, source in BY_NAME.items() if source.family == OWNERS))


def kind_of(word: str) -> str:
    """Return the kind that a word names in any form that kubectl takes, or ""."""
    name, _, group = word.lower().partition(".")
    name = SHORT_NAMES.get(name, name if name in KINDS else name.removesuffix("s"))
    if name == "job" and group.startswith("batch.volcano"):
        return "vcjob"
    return name if name in KINDS else ""


def known_kind(word: str) -> str:
    """Return the kind that a word names. Raises `UsageError` for an unknown word."""
    if not (kind := kind_of(word)):
        close = suggested_kind(word)
        raise UsageError(f"{word!r} is not podgroup, job, pod, queue or node, nor a kind of workload{close}")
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


def answer_about(question: Callable[[Target], Any], about: Target, word: str, namespace: str) -> Any:
    """Return `question(about)`, the scheduler's answer about a target. `word` is the target as the user typed it.

    The command reads `A/B` as NAMESPACE/NAME if it does not know a kind A. If that target is not found or is forbidden,
    `word` is tried as KIND/NAME, since the scheduler may know more kinds, such as those of `--workload-kinds`.
    """
    try:
        return question(about)
    except NotFoundError, NotAllowedError:
        kind, _, name = word.lower().partition("/")
        with suppress(Error):
            if name and kind not in KINDS:
                query = {"kind": "job", "key": f"{namespace_or_default(namespace)}/{name}", "owner": kind}
                if (found := ask("/explain", query)).get("kind", "").lower() == kind:
                    return question(Target("podgroup", found["podGroup"]))
        raise
