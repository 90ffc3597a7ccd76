"""Moves Python's garbage collection into the pauses between sessions (docs/design.md#processes).

A full collection of a large cluster state takes tens of milliseconds and frees almost nothing, since the objects of the
cluster state hold no cycles. After the first lists, all objects are frozen, which excludes them from collections. The
collection after each session examines only newer objects. A full collection runs every `FULL_EVERY_S` seconds.
"""

import gc
import time

YOUNG = 4_000_000
"""The number of allocations after which the youngest generation is collected even inside a session.

This only bounds the memory, and is not reached normally. The largest session of a cluster with 140,000 pods allocates
half as many objects, and only 400 of them are garbage.
"""

FULL_EVERY_S = 600.0
"""The seconds between full collections.

These also examine the frozen objects, to free reference cycles that plugins leave.
"""


class GcPolicy:
    """Restricts Python's garbage collection to the pauses between sessions.

    Call `start` and `synced` once, and `between_sessions` in every pause. `stop` restores Python's defaults.
    """

    def __init__(self) -> None:
        self._before = gc.get_threshold()
        self._last_full = time.monotonic()

    def start(self) -> None:
        """Raise the collector's thresholds, so that older generations are no longer collected automatically."""
        gc.set_threshold(YOUNG, 1_000_000, 1_000_000)

    def synced(self) -> None:
        """Exclude all existing objects from later collections, with `gc.freeze`.

        Call this once the initial lists are loaded.
        """
        self._freeze()

    def between_sessions(self) -> bool:
        """Collect the last session's garbage, or run a full collection if one is due.

        Return whether it was a full one.
        """
        if time.monotonic() - self._last_full < FULL_EVERY_S:
            gc.collect(1)
            return False
        gc.unfreeze()
        self._freeze()
        return True

    def stop(self) -> None:
        """Restore the defaults, for tests and for a process that continues without a scheduler."""
        gc.unfreeze()
        gc.set_threshold(*self._before)

    def _freeze(self) -> None:
        gc.collect()
        gc.freeze()
        self._last_full = time.monotonic()
