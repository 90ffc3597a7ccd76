"""Warnings and progress lines. They go to the logger `vcsched.client`, unless a command prints them."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from vcsched.kube.printable import printable


def _log(line: str) -> None:
    import logging  # commands do without it

    text = line.removeprefix("Warning: ")
    logging.getLogger("vcsched.client").log(logging.INFO if text == line else logging.WARNING, "%s", text)


_receiver: ContextVar[Callable[[str], None]] = ContextVar("receiver", default=_log)


def say(message: str) -> None:
    """Tell the user something beside the result. A warning begins with "Warning: "."""
    _receiver.get()(printable(message))


@contextmanager
def notes_to(receive: Callable[[str], None]) -> Iterator[None]:
    """Inside the `with` block, send the messages of `say` to `receive`.

    This affects only the current thread and its asyncio tasks.
    """
    token = _receiver.set(receive)
    try:
        yield
    finally:
        _receiver.reset(token)
