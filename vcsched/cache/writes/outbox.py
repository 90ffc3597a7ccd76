"""The outbox, which queues writes for the I/O process and passes each write's result to a callback."""

from collections.abc import Callable
from typing import Any

from vcsched.columns.sparse import shrink
from vcsched.kube.link import Link, Outbound, Wrote

_MANY = 64  # messages that are handed over while a session is running


class Outbox:
    """Collects the messages for the I/O process until `flush` sends them, and passes results to callbacks."""

    def __init__(self, link: Link) -> None:
        self._link = link
        self._messages: list[Outbound] = []
        self._waiting: dict[int, tuple[Callable[[Any, Wrote], None], Any]] = {}
        self._last_no = 0

    def number[T](self, when_done: Callable[[T, Wrote], None], about: T) -> int:
        """Return a new write number, and register `when_done(about, result)` to be called when the result arrives."""
        self._last_no += 1
        self._waiting[self._last_no] = when_done, about
        return self._last_no

    def send(self, message: Outbound) -> None:
        """Queue a message; `flush` sends it to the I/O process."""
        self._messages.append(message)

    def flush(self) -> None:
        """Send all queued messages to the I/O process."""
        if self._messages:
            messages, self._messages = self._messages, []
            self._link.send(messages)
            shrink(self._waiting)

    def flush_if_many(self) -> None:
        """Send the queued messages if there are many, so that writes begin while the session still runs."""
        if len(self._messages) >= _MANY:
            self.flush()

    def about(self, number: int) -> object:
        """Return the subject of a write, such as a task or job: the `about` argument of the method `number`.

        If that argument is a tuple, return its first item. Return None for an unknown write number.
        """
        about = self._waiting[number][1] if number in self._waiting else None
        return about[0] if isinstance(about, tuple) else about

    def ended(self, message: Wrote) -> None:
        """Call the function that waits for the result of a write."""
        waits = self._waiting.pop(message.no, None)
        if waits is not None:
            when_done, about = waits
            when_done(about, message)

    def abandon(self, number: int) -> None:
        """Forget the callback of a write that will never be sent. `number` is the write's number."""
        self._waiting.pop(number, None)

    def detach(self, link: Link) -> None:
        """Send all further messages to another link, and drop those that have not been flushed."""
        self._link = link
        self._messages = []

    @property
    def in_flight(self) -> int:
        """The number of writes whose result is not known yet."""
        return len(self._waiting)
