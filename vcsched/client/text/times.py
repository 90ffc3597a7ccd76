"""Formats times for display, in the local time zone."""

import time


def moment(at: float | None) -> str:
    """Return `2026-03-01 09:00:00`, or `-` for None."""
    return "-" if at is None else time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(at))
