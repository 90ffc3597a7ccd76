"""Prints the `helps` lines of `explain`: the changes that would let a waiting job start."""

import sys
from collections.abc import Callable
from typing import Any

import click

from vcsched.client.errors import Error
from vcsched.client.explain import words
from vcsched.kube.printable import printable


def follow_advice(helps: dict[str, Any], poll: Callable[[], dict[str, Any]], *, wide: bool) -> None:
    """Print each change that would let a job start, as the scheduler finds it by simulation.

    `helps` is the advice so far, which the caller has already printed, and `poll` fetches its latest state. On a
    terminal, progress is shown on stderr.
    """
    printed = words.helps(helps, wide)
    while helps.get("running"):
        tried = words.number(helps["tried"], "change")
        _status(f"trying what would help: {tried} tried" if helps["tried"] else "waiting to try what would help")
        try:
            helps = poll()
        except Error as error:  # the reason has been printed, so the command has succeeded
            _status("")
            click.echo(f"Warning: not all changes were tried: {error.message}", err=True)
            return
        _status("")
        for line in words.helps(helps, wide):
            if line not in printed:
                printed.append(line)
                click.echo(printable(line))


def _status(text: str) -> None:
    """Replace the last line of a terminal."""
    if sys.stderr.isatty():
        click.echo(f"\r\x1b[K{text}", nl=False, err=True)
