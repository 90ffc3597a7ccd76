"""Prints the lines of a job's log."""

import re

import click

from vcsched.kube.printable import printable

_COLOUR = re.compile(r"(\x1b\[[0-9;]*m)")


def echo(prefix: str, line: str) -> None:
    """Print a line with its colours.

    Other control characters are shown as escapes, so that none can hide the prefix.
    """
    click.echo(prefix + "".join(each if _COLOUR.fullmatch(each) else printable(each) for each in _COLOUR.split(line)))


def print_line(source: str, line: str) -> None:
    """Print a line of a log after its rank or pod."""
    echo(f"[{source}] ", line)
