"""Saves CPU during bursts of writes, by pausing the I/O loop for some milliseconds so that responses arrive in batches.

Otherwise each response and watch event would wake the process with cold CPU caches. In batches they cost a third less
CPU. The pause barely lowers the write rate: it is short compared with a request's latency, and the limit on concurrent
writes (`parallelism`) grows to make up for it.
"""

import asyncio
import time

MANY = 8
"""Input is batched while at least this many writes are in flight."""

_PART, _MOST_S = 0.25, 0.05  # a pause is this fraction of the mean latency, up to this limit
_FIRST_S = 0.02  # the assumed latency until the first response, which may never come
_STEPS = 4  # iterations of the loop in which the collected input is read, parsed and handled


class InputBatcher:
    """Pauses the I/O loop briefly while many writes are in flight, so that input is handled in batches. Report the
    number of writes in flight to `under_way`, and each request's latency to `answered`.
    """

    def __init__(self) -> None:
        self._many = asyncio.Event()
        self._answer_s = _FIRST_S

    def under_way(self, count: int) -> None:
        if count < MANY:
            self._many.clear()
        else:
            self._many.set()

    def answered(self, seconds: float) -> None:
        self._answer_s += (seconds - self._answer_s) / 16.0

    async def run(self) -> None:
        """Block the loop briefly, again and again, while many writes are in flight. Runs until cancelled."""
        while True:
            await self._many.wait()
            time.sleep(min(_MOST_S, self._answer_s * _PART))
            for _ in range(_STEPS):
                await asyncio.sleep(0)
