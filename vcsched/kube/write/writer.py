"""Sends the session thread's writes to the API server, with retries.

A bounded number of asyncio tasks send binds first, then evictions, then statuses, and Events last. Every write has a
deadline, and is answered with exactly one `Wrote`, even if it was merged with another write.

What follows a failure depends on its cause:

- After a 429, the writer waits as long as the server asks. Other writes are sent meanwhile.
- After a conflict, it fetches the object again.
- After a lost response to a bind, it first checks whether the bind took effect.
- If a retry cannot help, the write fails at once.

After a failed bind, the unsent binds of the same gang fail too, since the gang would start incomplete
(docs/design.md#writes).

Only `wake` may be called outside the I/O loop.
"""

import asyncio
import logging
import time
from collections.abc import Coroutine
from typing import Any

from vcsched.kube.http.backoff import delay_s
from vcsched.kube.http.errors import ApiError, FencedError
from vcsched.kube.http.fence import Fence
from vcsched.kube.link import Bind, Event, Link, Wrote
from vcsched.kube.settings import WriteTimeouts
from vcsched.kube.write.apply import Applier, WriteResult
from vcsched.kube.write.events import Recorder
from vcsched.kube.write.failures import Failures
from vcsched.kube.write.input_batcher import InputBatcher
from vcsched.kube.write.lanes import Lanes, PendingWrite
from vcsched.kube.write.parallelism import Parallelism

log = logging.getLogger(__name__)

_OVERTAKEN = "overtaken by a bind or eviction of the same pod"


class Writer:
    """Takes writes from the link, sends them to the API server with retries, and reports their results. Only `wake` may
    be called outside the I/O loop.
    """

    def __init__(
        self,
        link: Link,
        applier: Applier,
        recorder: Recorder,
        fence: Fence,
        *,
        parallelism: Parallelism | None = None,
        patience: WriteTimeouts | None = None,
    ) -> None:
        self.parallelism = parallelism or Parallelism()
        self._link = link
        self._applier = applier
        self._recorder = recorder
        self._fence = fence
        self._patience = patience or WriteTimeouts()
        self._lanes = Lanes()
        self._failures = Failures(applier.tally)
        self._tasks: set[asyncio.Task[None]] = set()
        self._event_tasks = 0
        self._paused: dict[int, tuple[asyncio.TimerHandle, PendingWrite]] = {}
        self._written = asyncio.Event()  # no write waits or is under way
        self._written.set()
        self._quiet = asyncio.Event()  # nor any event
        self._quiet.set()
        self._loop = asyncio.get_running_loop()
        self._woken = False
        self.turns = InputBatcher()
        recorder.on_ready = self._start

    @property
    def unfinished(self) -> int:
        """The number of writes that were taken from the link and have not finished. Events are not counted."""
        return self._lanes.unfinished

    def wake(self) -> None:
        """Tell the writer that the link has new messages. May be called from any thread."""
        if not self._woken:
            self._woken = True
            self._loop.call_soon_threadsafe(self.take)

    def take(self) -> None:
        """Queue all outbound messages from the link, and start as many writes as the concurrency limit allows."""
        self._woken = False
        self._collect()
        if self._fence.is_shut:
            self.give_up("fenced: the lease is lost")
        self._start()

    def give_up(self, why: str) -> None:
        """Fail all writes that are not in flight, with the reason `why`, and drop all unsent Events."""
        for handle, job in self._paused.values():
            handle.cancel()
            self._report(job, WriteResult(False, 0, why))
            self._lanes.done(job)
        self._paused.clear()
        for job in self._lanes.clear():
            self._report(job, WriteResult(False, 0, why))
        self._recorder.clear()
        self._mark_quiet()

    async def drain(self, timeout_s: float) -> bool:
        """Wait up to `timeout_s` for all writes to finish, and fail those that are still unsent. Return whether all
        have finished.
        """
        self.take()
        end = time.monotonic() + timeout_s
        done = await _is_set_within(self._written, timeout_s)
        if done:
            await _is_set_within(self._quiet, min(self._patience.events_s, end - time.monotonic()))
        self.give_up("not written before the end of the daemon")
        return done

    async def stop(self) -> None:
        """Fail all unsent writes, and cancel the requests in flight without waiting for their responses."""
        self.give_up("the daemon ended")
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    # ---------------------------------------------------------------- the pool

    def _start(self) -> None:
        while len(self._tasks) < self.parallelism.now:
            job = self._lanes.next()
            if job is not None:
                self._spawn(self._work(job))
                continue
            if self._event_tasks >= max(1, self.parallelism.now // 2) or not self._recorder.ready:
                break
            self._event_tasks += 1
            self._spawn(self._work_on_events())
        self._mark_quiet()

    def _collect(self) -> None:
        for message in self._link.take():
            if isinstance(message, Event):
                self._recorder.record(message)
                continue
            for overtaken in self._lanes.add(message):
                self._report(overtaken, WriteResult(False, 0, _OVERTAKEN))

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        task = self._loop.create_task(work)
        self._tasks.add(task)
        self.turns.under_way(len(self._tasks))
        task.add_done_callback(self._ended)

    def _ended(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        self.turns.under_way(len(self._tasks))
        if not task.cancelled() and (error := task.exception()) is not None:
            log.error("a write failed unexpectedly", exc_info=error)
        self._start()

    async def _work(self, first: PendingWrite) -> None:
        job: PendingWrite | None = first
        while job is not None:
            await self._try(job)
            job = self._lanes.next() if len(self._tasks) <= self.parallelism.now else None
            if job is not None and len(self._tasks) < self.parallelism.now:
                self._start()  # the window grew

    async def _work_on_events(self) -> None:
        """Send Events until there are none left or another write is waiting."""
        try:
            while not self._lanes.ready and await self._recorder.send_one():
                pass
        finally:
            self._event_tasks -= 1

    async def _try(self, job: PendingWrite) -> None:
        began = time.monotonic()
        job.began = job.began or began
        busy = len(self._tasks) >= self.parallelism.now
        try:
            outcome = await self._applier.apply(job)
        except FencedError as error:
            self._finish(job, WriteResult(False, 0, f"fenced: {error}"))
        except ApiError as error:
            if error.status in (429, 504) or error.reason == "Timeout":
                self.parallelism.overloaded()
            await self._failed(job, error)
        except Exception as error:
            log.exception("a write of %s failed unexpectedly", job.key)
            self._end(job, WriteResult(False, 0, f"internal error: {error}"))
        else:
            self.parallelism.answered(time.monotonic() - began, busy)
            self._end(job, outcome)

    async def _failed(self, job: PendingWrite, error: ApiError) -> None:
        """Handle a failed attempt: schedule a retry, merge the write into a newer one, or report it as failed."""
        if not error.worth_a_retry:
            self._end(job, WriteResult(False, error.status, str(error)))
            return
        rival = self._lanes.rival(job)
        if rival is not None:
            if rival.lane == job.lane:
                self._lanes.absorb(job, rival)
                self._lanes.done(job)
            else:
                self._finish(job, WriteResult(False, 0, _OVERTAKEN))
            return
        pause_s = delay_s(job.tries, self._patience.pause_s, self._patience.pause_most_s)
        pause_s = max(error.retry_after_s, pause_s)
        if time.monotonic() + pause_s > job.began + self._patience.deadline_s:
            self._end(job, await self._result_at_deadline(job, error))
            return
        job.tries += 1
        job.stale = job.stale or error.status == 409
        handle = self._loop.call_later(pause_s, self._resume, job)
        self._paused[id(job)] = (handle, job)

    async def _result_at_deadline(self, job: PendingWrite, error: ApiError) -> WriteResult:
        """Return the result of a write whose deadline has passed. For a bind that may have succeeded, the pod is
        checked once more.
        """
        if isinstance(job.message, Bind) and job.unsure:
            try:
                outcome = await self._applier.whether_bound(job.message)
            except ApiError, FencedError:
                return WriteResult(False, 0, f"outcome unknown: {error}")
            if outcome is not None:
                return outcome
        return WriteResult(False, error.status, f"given up after {job.tries + 1} tries: {error}")

    def _resume(self, job: PendingWrite) -> None:
        del self._paused[id(job)]
        self._lanes.again(job)
        self._start()

    # ---------------------------------------------------------------- results

    def _end(self, job: PendingWrite, outcome: WriteResult) -> None:
        """Finish a write, and count it in the failure metrics if it failed.

        A write that was superseded or blocked is no failure of the API server, and goes to `_finish` directly.
        """
        self._failures.add(job, outcome)
        self._finish(job, outcome)

    def _finish(self, job: PendingWrite, outcome: WriteResult) -> None:
        message = job.message
        if isinstance(message, Bind) and message.gang and not outcome.ok:
            self._collect()  # what is still on the link was decided before the failure was known
            text = f"held: the bind of {message.namespace}/{message.name} failed"
            for held in self._lanes.hold(message.gang):
                self._report(held, WriteResult(False, 0, text))
        self._lanes.done(job)
        self._report(job, outcome)

    def _report(self, job: PendingWrite, outcome: WriteResult) -> None:
        spent_s, ended = (time.monotonic() - job.began, time.time()) if job.began else (0.0, 0.0)
        for number in job.numbers:
            self._link.put(Wrote(number, outcome.ok, outcome.status, outcome.reason, outcome.obj, spent_s, ended))

    def _mark_quiet(self) -> None:
        if self._lanes.unfinished:
            self._written.clear()
        else:
            self._written.set()
        if self._lanes.unfinished or self._event_tasks or self._recorder.ready:
            self._quiet.clear()
        else:
            self._quiet.set()


async def _is_set_within(event: asyncio.Event, timeout_s: float) -> bool:
    try:
        async with asyncio.timeout(timeout_s):
            await event.wait()
    except TimeoutError:
        return False
    return True
