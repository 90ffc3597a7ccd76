"""Planned maintenance of a node, as the annotation `vcsched.io/maintenance` states it."""

from datetime import UTC, datetime
from math import inf
from typing import Final, NamedTuple

from vcsched.kube.keys import MAINTENANCE

MARGIN_S: Final = 60.0
"""A pod must end this long before a maintenance, because it takes time to start and to terminate."""

_YEARS: Final = range(1971, 9999)  # those that every time zone can show


class Window(NamedTuple):
    """A node's maintenance window, as unix times.

    If `end` is infinity, the maintenance lasts until its annotation is removed from the node.
    """

    start: float
    end: float = inf

    def annotation(self) -> str:
        return "/".join([_text(at, "%Y-%m-%dT%H:%M:%SZ") for at in (self.start, self.end) if at < inf])

    def words(self) -> str:
        """Return the times for a sentence: "from 2027-01-15 08:00 to 12:00 UTC"."""
        start = _text(self.start, "%Y-%m-%d %H:%M")
        if self.end == inf:
            return f"from {start} UTC"
        return f"from {start} to {_text(self.end, '%Y-%m-%d %H:%M').removeprefix(start[:11])} UTC"


def window_of(annotations: dict[str, str]) -> Window | None:
    """Return the maintenance that a node's annotations announce; None if there is none or it cannot be read."""
    if MAINTENANCE not in annotations:
        return None
    try:
        times = [datetime.fromisoformat(part) for part in annotations[MAINTENANCE].split("/", 1)]
    except ValueError:
        return None
    if any(at.tzinfo is None or at.year not in _YEARS for at in times):
        return None
    window = Window(times[0].timestamp(), times[1].timestamp() if len(times) > 1 else inf)
    return window if window.start < window.end else None


def maintenance_flaw(annotations: dict[str, str]) -> str:
    """Return why a node's maintenance annotation is invalid, or "" if it is valid or absent."""
    if MAINTENANCE not in annotations or window_of(annotations) is not None:
        return ""
    return (
        f"annotation {MAINTENANCE} is {annotations[MAINTENANCE][:80]!r} and is ignored; it must be a time such as "
        "2027-01-15T08:00:00Z, or a start and a later end with a slash between them"
    )


def _text(at: float, form: str) -> str:
    return datetime.fromtimestamp(at, UTC).strftime(form)
