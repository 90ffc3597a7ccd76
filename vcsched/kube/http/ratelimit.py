"""The token bucket behind `--kube-api-qps` and `--kube-api-burst` (spec 02 §1.2).

Volcano's scheduling API, Events, leader election and all other requests each have a bucket of their own.
"""

import asyncio
import time


class Bucket:
    """A token bucket that allows bursts of `burst` requests and `qps` requests a second. A `qps` of 0 or less means no
    limit.
    """

    def __init__(self, qps: float, burst: int) -> None:
        self._qps = qps
        self._burst = max(1.0, float(burst))
        self._tokens = self._burst
        self._at = time.monotonic()

    async def take(self) -> None:
        """Take one token; waits while there is none. Waiting callers are served in order."""
        if self._qps <= 0:
            return
        now = time.monotonic()
        self._tokens = min(self._burst, self._tokens + (now - self._at) * self._qps) - 1.0
        self._at = now
        if self._tokens < 0:
            await asyncio.sleep(-self._tokens / self._qps)
