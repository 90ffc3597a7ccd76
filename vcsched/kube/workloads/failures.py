"""Finds the pod of a gang that failed first, and describes its failure.

When one rank fails, the other ranks soon fail with errors of their own, which hide the cause. The commands and the
history both use this module. Only the commands read logs, whose timestamps can break a tie. So the history may name
several pods where a command names one.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from typing import NamedTuple

from vcsched.kube import keys

_LAST_WORDS_S = 2.0  # an older line says nothing about the time of the failure
_CLOCKS_S = 0.05  # by how much the clocks of two nodes may differ
_NAMED_KINDS = 4
_VERBS = {
    "OOMKilled": "ran out of memory",
    "DeadlineExceeded": "reached its time limit",
    keys.REASON_IDLE: "was ended for idle GPUs",
    "Error": "failed",
    "Evicted": "was evicted",
    "Interrupted": "was interrupted",
}
_PLURALS = {
    "reached its": "reached their",
    "was evicted": "were evicted",
    "was interrupted": "were interrupted",
    "was ended": "were ended",
    "its node": "their nodes",
}


class Exit(NamedTuple):
    """The end of a failed pod.

    - `at`: the unix time of the end, in whole seconds as the kubelet reports it.
    - `last_line`: the exact time of the last line in the pod's log, or 0.
    - `task`: the pod's task number in an array.
    - `cause`: a clause that explains `reason`.
    """

    pod: str
    at: float
    reason: str
    code: int | None
    last_line: float = 0.0
    task: int | None = None
    node: str = ""
    cause: str = ""

    @property
    def kind(self) -> tuple[str, int | None]:
        return self.reason, self.code


def failed_first(exits: Iterable[Exit]) -> list[Exit]:
    """Return the failure that came first in one attempt of a job. If that is unclear, return all candidates, in the
    given order.

    The kubelet reports whole seconds, so all failures in the earliest second are candidates. Two rules break a tie:

    - If exactly one candidate has a reason and exit code that no other failed pod has, that candidate is first.
    - Otherwise, if all candidates wrote to their logs shortly before failing, the one whose log ends earliest is first.
    """
    exits = list(exits)
    second = min((each.at for each in exits), default=0.0)
    tied, kinds = [each for each in exits if each.at == second], Counter(each.kind for each in exits)
    if len(unlike := [each for each in tied if kinds[each.kind] == 1]) == 1:
        return unlike
    if tied and (earliest := min(each.last_line for each in tied)) >= max(1, second - _LAST_WORDS_S):
        return [each for each in tied if each.last_line <= earliest + _CLOCKS_S]
    return tied


def by_kind(exits: Iterable[Exit]) -> list[list[Exit]]:
    """Group failures by reason and exit code."""
    groups: dict[tuple[str, int | None], list[Exit]] = {}
    for each in exits:
        groups.setdefault(each.kind, []).append(each)
    return list(groups.values())


def pod_text(pod: str, task: int | None) -> str:
    """Return how a message names a pod: "task 3" if it has a task number in an array, and otherwise "pod NAME"."""
    return f"pod {pod}" if task is None else f"task {task}"


def failures_text(first: list[Exit], subject: Callable[[list[Exit]], str] | None = None) -> str:
    """Return a sentence about the failures that `failed_first` has returned, such as "pod a on node-1 ran out of
    memory".

    Failures with the same reason and exit code share a clause. `subject`, if given, returns the words that name the
    pods of one clause.
    """
    texts = [f"{(subject or _first_pod)(alike)} {_how(alike)}" for alike in by_kind(first)]
    return " and ".join(texts[:_NAMED_KINDS]) + " in the same second" * (len(first) > 1)


def is_text_of(text: str, first: list[Exit]) -> bool:
    """Return whether the stored sentence `text` equals `failures_text(first)`.

    Differences such as "was evicted" and "were evicted" are ignored, because older history records use only the
    singular.
    """
    return _in_plural(text) == _in_plural(failures_text(first))


def _in_plural(text: str) -> str:
    for singular, plural in _PLURALS.items():
        text = text.replace(singular, plural)
    return text


def _first_pod(alike: list[Exit]) -> str:
    end = alike[0]
    return pod_text(end.pod, end.task) + (f" on {end.node}" if end.node else "") + " and others" * (len(alike) > 1)


def _how(alike: list[Exit]) -> str:
    end = alike[0]
    verb = _VERBS.get(end.reason, f"failed with {end.reason}")
    said = verb + (f" because {end.cause}" if end.cause else "") + (f" (exit code {end.code})" if end.code else "")
    return _in_plural(said) if alike[1:] else said
