"""Turns the arguments of `Client.submit` into a command line of `vcsched submit`, and creates the job."""

import os
from collections.abc import Iterable, Mapping
from pathlib import Path

import click

from vcsched.cli.submit.command import prepare
from vcsched.cli.submit.creation import create, say_start
from vcsched.cli.submit.script import is_script, take_script
from vcsched.cli.workloads.identity import Job, job_of
from vcsched.kube.workloads.outline import Obj


def words_of(options: Mapping[str, object]) -> list[str]:
    """Convert option names and values to command-line arguments of the form `--name=value`.

    A value of None omits the option, and a mapping or a collection repeats it. Raises `click.UsageError`.
    """
    return [f"--{name}={each}" for name, value in options.items() for each in _values(f"--{name}", value)]


def _values(option: str, value: object) -> list[str]:
    if isinstance(value, Mapping):
        return [_pair(option, key, each) for key, each in value.items()]
    if isinstance(value, Iterable) and not isinstance(value, str):
        return _texts(option, value)
    return [] if value is None else [str(value)]


def _pair(option: str, key: object, value: object) -> str:
    if key is None or "=" in str(key):
        raise click.UsageError(f"{option} has the key {key!r}; write a name without =")
    if value is None:
        raise click.UsageError(f"{option} has None for {key!r}; give a value, or leave the key out")
    return f"{key}={value}"


def _texts(argument: str, values: Iterable[object]) -> list[str]:
    given = list(values)
    if any(each is None for each in given):
        raise click.UsageError(f"{argument} contains None; give a value, or leave it out")
    return list(map(str, given))


def listed_words(argument: str, words: object, example: list[str]) -> list[str]:
    """Check that a caller has passed a list of command-line words and not one string, and return them as strings.

    Raises `click.UsageError`, whose message names the parameter `argument` and shows `example`.
    """
    if isinstance(words, str | bytes | os.PathLike) or not isinstance(words, Iterable):
        raise click.UsageError(f"{argument} is {words!r}; write a list of words, such as {example}")
    return _texts(argument, words)


def submitted(wanted: Obj) -> Job:
    """Create the job for the parsed options of `submit`. Raises `click.ClickException`."""
    if wanted["follow"] or wanted["dry_run"]:
        raise click.UsageError("--follow and --dry-run are only for the command `vcsched submit`")
    if "-" in (wanted["script"], *wanted["command"][:1]):
        raise click.UsageError("the client reads no script from standard input; name a file")
    wanted["script"] = take_script(wanted) if _may_name_a_script(wanted) else None
    found, planned = create(prepare(wanted), wanted)
    if planned.get("never") or "unchecked" in planned or (planned.get("note") and not planned["starts"]):
        say_start(wanted, planned)  # otherwise it has no warning, and its estimate takes seconds
    return job_of(found)


def _may_name_a_script(wanted: Obj) -> bool:
    """Return whether the options of `submit` may name a script file, so that `take_script` is safe to call.

    Without a command, or with only an interpreter such as `python`, `take_script` would read the script from the
    standard input of the program that uses the client.
    """
    words = wanted["command"]
    has_operand = any(not word.startswith("-") for word in words[1:])
    return bool(wanted["script"] or has_operand or (words and is_script(Path(words[0]))))
