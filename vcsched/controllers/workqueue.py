"""The work queue of a controller: keys without duplicates, one worker for a key at a time, retries with back-off.

Namespaces are served round-robin. A quarter of the workers serve only namespaces that have no worker yet, so that long
reconciliations in one namespace do not hold up the others.
"""

import asyncio
import logging
from collections import Counter, deque
from collections.abc import Awaitable, Callable

from vcsched.controllers import metrics
from vcsched.controllers.objects import Obj, key_of
from vcsched.kube.http.backoff import delay_s
from vcsched.kube.http.errors import ApiError, FencedError

log = logging.getLogger(__name__)

_FIRST_RETRY_S, _LONGEST_RETRY_S = 0.005, 60.0
_LONGEST_TIMER_S = 3600.0  # the wall clock may be set; an early look costs nothing


class WorkQueue:
    """Calls `reconcile(key)` for each added key.

    If the call raises an exception, the key is retried with back-off. Other keys are not held up.
    """

    def __init__(self, name: str, reconcile: Callable[[str], Awaitable[None]]) -> None:
        self._name = name
        self._reconcile = reconcile
        self._ready: dict[str, deque[str]] = {}  # by namespace, in the order of their turns
        self._busy: Counter[str] = Counter()  # workers by namespace
        self._has_work = asyncio.Event()
        self._is_next = asyncio.Lock()  # held by the one idle worker that a new key wakes
        self._dirty: set[str] = set()
        self._active: set[str] = set()
        self._timers: dict[str, asyncio.TimerHandle] = {}
        self._failures: dict[str, tuple[int, str]] = {}  # key -> failures in a row, and the last error
        metrics.QUEUE_DEPTH.labels(name).set_function(lambda: sum(map(len, list(self._ready.values()))))

    def add(self, key: str, after_s: float = 0.0) -> None:
        """Queue a key for reconciliation, now or within `after_s` seconds.

        If the key is reconciled earlier for another reason, the delayed reconciliation is cancelled.
        """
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
            self._put(key)

    def add_changed(self, old: Obj | None, new: Obj | None) -> None:
        """Add the key of a changed object; a listener for `Store.subscribe`."""
        self.add(key_of(new or old or {}))

    async def run(self, workers: int) -> None:
        """Work until cancelled."""
        await asyncio.gather(*(self._work(workers - workers // 4) for _ in range(workers)))

    def _put(self, key: str) -> None:
        self._ready.setdefault(_namespace_of(key), deque()).append(key)
        self._has_work.set()

    def _take(self, common_workers: int) -> str | None:
        """Remove and return the next key to reconcile.

        The key comes from the next namespace that is allowed another worker.
        """
        for namespace in self._ready:
            if len(self._active) < common_workers or namespace not in self._busy:
                keys = self._ready.pop(namespace)
                if len(keys) > 1:
                    self._ready[namespace] = keys
                return keys.popleft()
        return None

    async def _work(self, common_workers: int) -> None:
        while True:
            async with self._is_next:
                while (key := self._take(common_workers)) is None:
                    self._has_work.clear()
                    await self._has_work.wait()
            self._busy[_namespace_of(key)] += 1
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
                self._busy -= Counter([_namespace_of(key)])
            if self._ready:  # this namespace and one other may have a worker again
                self._has_work.set()
            if key in self._dirty:
                self._put(key)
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


def _namespace_of(key: str) -> str:
    """Return a key's namespace. A key without a namespace counts as a namespace of its own."""
    return key.partition("/")[0]
