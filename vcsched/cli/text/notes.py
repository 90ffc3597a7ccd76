"""A command's warnings and progress lines. They go to stderr, or to a logger when `vcsched.client` runs the code."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

import click

from vcsched.kube.printable import printable

_receiver: ContextVar[Callable[[str], None] | None] = ContextVar("receiver", default=None)


def say(message: str) -> None:
    """Print a warning or a progress line on stderr, so that stdout has only the command's result."""
    if (receive := _receiver.get()) is not None:
        receive(printable(message))
    else:
        click.echo(printable(message), err=True)


@contextmanager
def notes_to(receive: Callable[[str], None]) -> Iterator[None]:
    """Inside the `with` block, send the messages of `say` to `receive` instead of printing them.

    This affects only the current thread and its asyncio tasks.
    """
    token = _receiver.set(receive)
    try:
        yield
    finally:
        _receiver.reset(token)
