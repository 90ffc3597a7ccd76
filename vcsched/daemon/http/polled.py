"""Trials that keep running between requests, while their client polls for progress.

Unlike a streamed answer, polling also works through proxies that buffer responses.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable, Hashable
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from vcsched.daemon.http.lanes import Lane

POLL_S = 1.0
"""How long a poll waits for the end of its trial."""

ABANDONED_S = 15.0
"""After this many seconds without a poll, a queued trial is skipped and the result of a finished one is dropped."""

Work = Callable[[Callable[[Any], None]], Awaitable[Any]]
"""Runs a trial, and calls its argument with each partial answer."""


class PolledTrials:
    """Runs trials in the background, and keeps their progress and results for clients that poll.

    `lane` queues the trials. The key that identifies a trial includes the name that the client chose for it and the
    client's permissions. A client with other permissions thus cannot read the result.
    """

    def __init__(self, lane: Lane) -> None:
        self._lane = lane
        self._trials: dict[Hashable, _Trial] = {}

    async def poll(self, key: Hashable, work: Work, initial: Any) -> Any:
        """Return the answer of the trial `key` if it has finished, or else its latest partial answer.

        The first poll starts the trial by calling `work`, and returns `initial` at once. Raises what the trial raises,
        or `BusyError`.
        """
        self._trials = {key: each for key, each in self._trials.items() if not each.is_obsolete()}
        if (trial := self._trials.get(key)) is None:
            self._lane.check_capacity()
            self._trials[key] = _Trial(self._lane, work, initial)
            return initial
        trial.polled_at = time.monotonic()
        await asyncio.wait([trial.task], timeout=POLL_S)
        if not trial.task.done():
            return trial.so_far
        self._trials.pop(key, None)
        return trial.task.result()


class _Trial:
    def __init__(self, lane: Lane, work: Work, initial: Any) -> None:
        self.so_far = initial
        self.polled_at = time.monotonic()
        self.task = asyncio.create_task(self._run(lane, work))
        self.task.add_done_callback(lambda task: task.cancelled() or task.exception())  # or asyncio logs the error

    def is_obsolete(self) -> bool:
        return self.task.done() and self._is_abandoned()

    def _is_abandoned(self) -> bool:
        return time.monotonic() - self.polled_at > ABANDONED_S

    async def _run(self, lane: Lane, work: Work) -> Any:
        async with lane.turn():
            return self.so_far if self._is_abandoned() else await work(self._note)

    def _note(self, so_far: Any) -> None:
        self.so_far = so_far
