"""Work that goes on beside its caller."""

import asyncio
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from typing import Any

_tasks: set[asyncio.Task[Any]] = set()  # the event loop keeps only weak references


def beside[T](work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    """Start a task that nobody needs to await."""
    task = asyncio.create_task(work)
    _tasks.add(task)
    task.add_done_callback(_tasks.discard)
    return task


def in_thread[T](work: Callable[[], T]) -> asyncio.Future[T]:
    """Call a function in a new thread. It may hang on a volume, so it must not take a place in a pool."""
    result: Future[T] = Future()
    result.set_running_or_notify_cancel()

    def run() -> None:
        try:
            result.set_result(work())
        except Exception as error:
            result.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return asyncio.wrap_future(result)
