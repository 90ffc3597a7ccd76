"""Lanes are waiting lines for trials. Short and long trials use separate lanes, so that a short trial never waits for a
long one.

Each trial is a copy of the process that uses a core and may copy most of its memory, so a lane runs one at a time.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from vcsched.daemon.http.server import BusyError

MOST_TRIALS = 8
"""How many trials may run or wait in a lane; more are refused at once."""

WAIT_S = 45.0
"""For how many seconds a trial may wait for earlier trials before it is refused.

After a longer wait, the client would time out before the answer comes.
"""


class Lane:
    """A queue of trials (forked simulations) that run one at a time, in the order of their arrival."""

    def __init__(self) -> None:
        self._running = asyncio.Lock()
        self._trials = 0

    def check_capacity(self) -> None:
        """Raise `BusyError` if the lane is full."""
        if self._trials >= MOST_TRIALS:
            raise BusyError(f"{MOST_TRIALS} questions are waiting to be tried out; ask again in a moment")

    @asynccontextmanager
    async def turn(self) -> AsyncIterator[None]:
        """Wait until the earlier trials of this lane have finished.

        Later trials wait until the `with` block ends. Raises `BusyError` if the lane is full.
        """
        self.check_capacity()
        self._trials += 1
        try:
            await self._wait()
            try:
                yield
            finally:
                self._running.release()
        finally:
            self._trials -= 1

    async def _wait(self) -> None:
        try:
            async with asyncio.timeout(WAIT_S):
                await self._running.acquire()
        except TimeoutError:
            raise BusyError(f"other questions were being tried out for {WAIT_S:g} s; ask again in a moment") from None
