"""A log of changed objects that several readers follow, each with a cursor of its own.

It does for jobs and queues what `RowLog` does for the rows of nodes: a cache asks what has changed since it last
asked, and updates only that.
"""

from collections.abc import Collection


class ChangeLog[T]:
    """A log of the objects that changed in this session and the previous one.

    Changes are stored in batches. The current batch is the dict `latest`, and writers add to it directly, at the cost
    of one assignment. A new batch starts whenever a reader asks for changes.
    """

    def __init__(self) -> None:
        self.latest: dict[T, None] = {}
        self._batches: list[dict[T, None]] = []
        self._dropped = 0
        self._session_began_at = 0

    def position(self) -> int:
        """Return the position of the log's current end. Pass it to `since` later to get the changes made after this
        call.
        """
        if self.latest:
            self._batches.append(self.latest)
            self.latest = {}
        return self._dropped + len(self._batches)

    def since(self, position: int) -> Collection[T] | None:
        """Return the objects that changed after a position, each once; None if the log does not go back so far."""
        count = self.position() - position
        if position < self._dropped:
            return None
        if count < 2:
            return self._batches[-1] if count else ()
        changed: dict[T, None] = {}
        for batch in self._batches[-count:]:
            changed.update(batch)
        return changed

    def end_session(self) -> None:
        """Drop the changes from before the session that ends now. A reader that asks in every session misses none."""
        end = self.position()
        del self._batches[: self._session_began_at - self._dropped]
        self._dropped, self._session_began_at = self._session_began_at, end

    def invalidate(self) -> None:
        """Tell every reader that anything may have changed."""
        self._dropped = self._session_began_at = self.position() + 1
        self._batches.clear()


class Cursor[T]:
    """One reader's position in a `ChangeLog`."""

    def __init__(self) -> None:
        self._position = -1

    def take(self, log: ChangeLog[T]) -> Collection[T] | None:
        """Return the objects that changed since the last call; None if any may have, as on the first call."""
        changed = log.since(self._position)
        self._position = log.position()
        return changed
