"""Runs coroutines from synchronous code.

This also works in a thread that already runs an event loop, as in a notebook.
"""

import asyncio
import threading
from collections.abc import Coroutine, Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from typing import Any, Protocol


class Runner(Protocol):
    def run[T](self, coro: Coroutine[Any, Any, T], /) -> T:
        """Run a coroutine with the caller's context variables, and return its result. An interrupt cancels it."""


@contextmanager
def new_runner() -> Iterator[Runner]:
    """Yield a runner with a new event loop. If this thread already runs a loop, the new one runs in another thread."""
    with _OtherThread() if _is_in_a_loop() else asyncio.Runner() as runner:
        yield runner


def _is_in_a_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True


class _OtherThread:
    def __enter__(self) -> _OtherThread:
        started: Future[asyncio.AbstractEventLoop] = Future()
        self._stop = asyncio.Event()

        async def serve() -> None:
            started.set_result(asyncio.get_running_loop())
            await self._stop.wait()

        self._thread = threading.Thread(target=asyncio.run, args=(serve(),), daemon=True)
        self._thread.start()
        self._loop = started.result()
        return self

    def run[T](self, coro: Coroutine[Any, Any, T], /) -> T:
        future = asyncio.run_coroutine_threadsafe(coro, self._loop)
        try:
            return future.result()
        finally:
            future.cancel()

    def __exit__(self, *_: object) -> None:
        self._loop.call_soon_threadsafe(self._stop.set)
        self._thread.join()
