"""The work queue of a controller: keys without duplicates, one worker for a key at a time, retries with back-off."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable

from vcsched.controllers import metrics
from vcsched.controllers.objects import Obj, key_of
from vcsched.kube.http.backoff import delay_s
from vcsched.kube.http.errors import ApiError, FencedError

log = logging.getLogger(__name__)

_FIRST_RETRY_S, _LONGEST_RETRY_S = 0.005, 60.0
_LONGEST_TIMER_S = 3600.0  # the wall clock may be set; an early look costs nothing


class WorkQueue:
    """Calls `reconcile(key)` for each added key. An exception costs that key its turn, and no other."""

    def __init__(self, name: str, reconcile: Callable[[str], Awaitable[None]]) -> None:
        self._name = name
        self._reconcile = reconcile
        self._ready: asyncio.Queue[str] = asyncio.Queue()
        self._dirty: set[str] = set()
        self._active: set[str] = set()
        self._timers: dict[str, asyncio.TimerHandle] = {}
        self._failures: dict[str, tuple[int, str]] = {}  # key -> failures in a row, and the last error
        metrics.QUEUE_DEPTH.labels(name).set_function(self._ready.qsize)

    def add(self, key: str, after_s: float = 0.0) -> None:
        """Have a key reconciled, at the latest after a delay. Each reconciliation cancels the key's timer."""
        if key in self._dirty:
            return
        if after_s > 0:
            loop = asyncio.get_running_loop()
            when = loop.time() + min(after_s, _LONGEST_TIMER_S)
            timer = self._timers.get(key)
            if timer is None or when < timer.when():
                self._cancel_timer(key)
                self._timers[key] = loop.call_at(when, self.add, key)
            return
        self._cancel_timer(key)
        self._dirty.add(key)
        if key not in self._active:
            self._ready.put_nowait(key)

    def add_changed(self, old: Obj | None, new: Obj | None) -> None:
        """Add the key of a changed object; a listener for `Store.subscribe`."""
        self.add(key_of(new or old or {}))

    async def run(self, workers: int) -> None:
        """Work until cancelled."""
        await asyncio.gather(*(self._work() for _ in range(workers)))

    async def _work(self) -> None:
        while True:
            key = await self._ready.get()
            self._dirty.discard(key)
            self._active.add(key)
            try:
                await self._reconcile(key)
                self._failures.pop(key, None)
            except FencedError:
                raise
            except Exception as error:
                self._retry(key, error)
            finally:
                self._active.discard(key)
            if key in self._dirty:
                self._ready.put_nowait(key)
            await asyncio.sleep(0)  # a long backlog without requests must not hold up the lease

    def _retry(self, key: str, error: Exception) -> None:
        failures, logged = self._failures.get(key, (0, ""))
        self._failures[key] = failures + 1, str(error)
        wait_s = delay_s(failures, _FIRST_RETRY_S, _LONGEST_RETRY_S)
        if isinstance(error, ApiError):
            wait_s = max(wait_s, error.retry_after_s)
        if isinstance(error, ApiError) and error.status in (404, 409) and failures < 3:
            log.debug("%s %s changed meanwhile: %s", self._name, key, error)
        else:
            metrics.ERRORS.labels(self._name).inc()
            if str(error) != logged or failures == 3:
                log.error("%s %s: %s; retrying", self._name, key, error, exc_info=not isinstance(error, ApiError))
        self.add(key, wait_s)

    def _cancel_timer(self, key: str) -> None:
        if timer := self._timers.pop(key, None):
            timer.cancel()
