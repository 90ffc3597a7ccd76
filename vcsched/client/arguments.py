"""Turns the arguments of `Client.submit` into the texts of options."""

import getopt
import os
from collections.abc import Iterable, Mapping

from vcsched.client.errors import UsageError
from vcsched.client.submit.options import OPTIONS

CONNECTION = {
    "kubeconfig": "kubeconfig", "context": "context", "as": "as_user", "as-group": "as_groups", "as-uid": "as_uid",
    "scheduler-namespace": "scheduler_namespace", "daemon": "daemon", "token": "token",
}  # fmt: skip
"""The options that choose the cluster, each with its field of `Connection`."""
_SHORT = {"-e": "env", "-q": "queue", "-n": "namespace"}


def options_of(named: Mapping[str, object], words: object) -> dict[str, list[str]]:
    """Return the texts of each option that is given by name or among some command-line words. Raises `UsageError`.

    A value of None leaves an option out, and a mapping or a collection repeats it.
    """
    found = {name: texts for name, value in named.items() if (texts := _texts_of(f"--{name}", value))}
    known = [*(name + "=" * bool(option.read) for name, option in OPTIONS.items()), "script="]
    listed = listed_words("options", words, ["--force"])
    if of_command := {"-f", "--follow", "--dry-run", "-o", "--output"}.intersection(listed):
        raise UsageError(f"{min(of_command)} is only for the command `vcsched submit`")
    try:
        pairs, rest = getopt.getopt(listed, "e:q:n:", [*known, *(f"{name}=" for name in CONNECTION)])
    except getopt.GetoptError as error:
        raise UsageError(f"options: {error.msg}") from None
    if rest:
        raise UsageError(f"options has {rest[0]!r}, which is no option; put it into the command")
    for option, text in pairs:
        found.setdefault(_SHORT.get(option, option[2:]), []).append(text)
    return found


def _texts_of(option: str, value: object) -> list[str]:
    if isinstance(value, Mapping):
        return [_pair(option, key, each) for key, each in value.items()]
    if isinstance(value, Iterable) and not isinstance(value, str):
        return _texts(option, value)
    return [] if value is None else [str(value)]


def _pair(option: str, key: object, value: object) -> str:
    if key is None or "=" in str(key):
        raise UsageError(f"{option} has the key {key!r}; write a name without =")
    if value is None:
        raise UsageError(f"{option} has None for {key!r}; give a value, or leave the key out")
    return f"{key}={value}"


def _texts(argument: str, values: Iterable[object]) -> list[str]:
    given = list(values)
    if any(each is None for each in given):
        raise UsageError(f"{argument} contains None; give a value, or leave it out")
    return list(map(str, given))


def listed_words(argument: str, words: object, example: list[str]) -> list[str]:
    """Check that a caller has passed a list of command-line words and not one string, and return them as strings.

    Raises `UsageError`, whose message names the parameter `argument` and shows `example`.
    """
    if isinstance(words, str | bytes | os.PathLike) or not isinstance(words, Iterable):
        raise UsageError(f"{argument} is {words!r}; write a list of words, such as {example}")
    return _texts(argument, words)
