"""Tracks the time up to which the watches are known to have delivered all events.

If the history crashes or loses its watches, the gap in its records begins at that time. The time of the failure itself
would be too late: a dead watch looks like a quiet one, and the process may have been paused.
"""

from vcsched.kube.settings import Pace

_PAUSE_S = 5.0
_SILENT_S = 2 * Pace().silence_s  # by then, a watch without bookmarks has been resumed or has failed


class Observed:
    """Tracks the time up to which the watches are known to have delivered all events.

    `listed_at` is the time at which their initial lists were complete.
    """

    def __init__(self, listed_at: float) -> None:
        self._until = self._asked_at = listed_at
        self._resumed_at = 0.0

    def until(self, now: float, *, has_heard: bool) -> float:
        """Return the time up to which the cluster is known to have been observed.

        `has_heard` says that a watch event or a bookmark has arrived since the last call.
        """
        if now - self._asked_at > _PAUSE_S:
            self._resumed_at = now
        self._asked_at = now
        confirmed = now if has_heard else now - _SILENT_S
        if confirmed > self._resumed_at + _PAUSE_S:  # what comes right after a pause may have lain in the socket
            self._until = max(self._until, confirmed)
        return self._until
