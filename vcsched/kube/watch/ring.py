"""The consistent hash ring that assigns each node and job to one of several scheduler replicas (spec 02 §9.3).

The hash is the same as Volcano's, so that Volcano's replicas and vcsched's divide a cluster in the same way.
"""

from binascii import crc32
from bisect import bisect_right

POINTS = 20
"""The number of points that each scheduler has on the hash ring."""


class Ring:
    """A consistent hash ring of the schedulers `<base>-0` to `<base>-<count - 1>`."""

    def __init__(self, base: str, count: int) -> None:
        owners = {crc32(f"{i}{base}-{ordinal}".encode()): ordinal for ordinal in range(count) for i in range(POINTS)}
        self._points = sorted(owners)
        self._owners = [owners[point] for point in self._points]

    def owner(self, key: str) -> int:
        """Return the ordinal of the scheduler that a name belongs to."""
        return self._owners[bisect_right(self._points, crc32(key.encode())) % len(self._points)]
