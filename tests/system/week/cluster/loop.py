"""An asyncio loop in virtual time, on which the real watches and controllers run deterministically."""

import asyncio
import selectors
import time

_AHEAD_S = 0.5


class _NoWaiting(selectors.SelectSelector):
    def __init__(self, on_wait):
        super().__init__()
        self._on_wait = on_wait

    def select(self, timeout=None):
        self._on_wait(timeout)
        return []


class VirtualLoop(asyncio.SelectorEventLoop):
    """Runs only in `settle`. Delays of a fraction of a second pass there; longer ones wait for the clock."""

    def __init__(self, clock):
        super().__init__(_NoWaiting(self._wait))
        self._clock = clock
        self._time = 0.0
        self._spawned = []

    def time(self):
        return max(self._time, self._clock.elapsed_s)

    def spawn(self, coroutine):
        """Return a new task, whose exception `settle` raises."""
        self._spawned.append(self.create_task(coroutine))
        return self._spawned[-1]

    def settle(self):
        """Run until every task waits for a change or for a later second."""
        self.run_forever()
        for task in [task for task in self._spawned if task.done()]:
            self._spawned.remove(task)
            if not task.cancelled():
                task.result()

    def close(self):
        for task in self._spawned:
            task.cancel()
        self.settle()
        super().close()

    def _wait(self, timeout_s):
        if timeout_s is None or self.time() + timeout_s > self._clock.elapsed_s + _AHEAD_S:
            self.stop()
        else:
            self._time = self.time() + timeout_s


class VirtualWallClockLoop(VirtualLoop):
    """Also replaces the clocks of the module `time` while it runs. The controllers of vcjobs and of deferred Jobs read
    them, and would otherwise decide differently in each run."""

    def settle(self):
        real = time.time, time.monotonic
        time.time, time.monotonic = self._clock, self.time
        try:
            super().settle()
        finally:
            time.time, time.monotonic = real
