"""The history's two main loops: one collects changes from the watches, and one writes them to the database.

Neither loop waits for the other. Each transaction also stores the time up to which the cluster was observed. After a
crash, that time marks the start of the gap in the records.
"""

import asyncio
import logging
import time
from collections.abc import Callable
from contextlib import aclosing, suppress
from functools import partial

from sqlalchemy import Engine
from sqlalchemy.exc import SQLAlchemyError

from vcsched.history import metrics
from vcsched.history.answers import Gap
from vcsched.history.collect.intake import Intake
from vcsched.history.collect.observed import Observed
from vcsched.history.collect.tracker import Tracker
from vcsched.history.collect.watches import Watches
from vcsched.history.deletion import PASS_EVERY_S, Deleter
from vcsched.history.end_inputs import WatchedInputs
from vcsched.history.idle.monitor import Monitor
from vcsched.history.records import Batch
from vcsched.history.settings import Settings
from vcsched.history.store import readings, writes
from vcsched.history.store.database import described, migrate
from vcsched.kube.http.client import Client
from vcsched.kube.watch.ended_jobs import EndedJobs

log = logging.getLogger(__name__)


PERIOD_S = 0.5
_LISTING_PERIOD_S = 0.02  # the objects of ended jobs are large until they are taken in
_FEW_UNWRITTEN = 2_000  # with more, no jobs from before the lists are added
IDLE_WRITE_S = 10.0
EXPIRE_S = 600.0
HANGING_S = 30.0
_RESTORED_READINGS_S = 7200.0
MOST_UNWRITTEN = 100_000
"""While the database is down, collecting pauses once more than this many changed rows wait in memory."""
NOT_RUNNING = "the history was not running"
NO_API = "the API server could not be watched"
NO_DATABASE = "the database was unavailable"


class Recording:
    """Watches the cluster and records its jobs in the database, for as long as `run` runs."""

    def __init__(self, engine: Engine, client: Client, settings: Settings) -> None:
        self._engine = engine
        self._client = client
        self._settings = settings
        self._unwritten = Batch()
        self._observed: Observed | None = None  # None during a gap
        self._intake: Intake | None = None  # likewise
        self._inputs: tuple[Watches, WatchedInputs] | None = None  # likewise
        self._busy_since: float | None = None  # when the transaction in progress began
        self._outage: float | None = None  # since when the database fails
        metrics.TEMPORARY.set(settings.temporary_storage)
        metrics.UNWRITTEN.set_function(lambda: self._unwritten.size())

    def lacking(self) -> str:
        """Return why nothing is being recorded, or ""."""
        return "the database is unavailable" if self._outage else "" if self._observed else "the lists are incomplete"

    def unwritten_gap(self) -> str:
        """Return `NO_DATABASE` while writes to the database fail or hang, and otherwise "".

        The records then have a gap that cannot be stored, so answers get its cause from this method.
        """
        hangs = self._busy_since is not None and time.time() - self._busy_since > HANGING_S
        return NO_DATABASE if self._outage or hangs else ""

    def is_recording(self) -> bool:
        """Return whether the tracker is following the cluster and the database accepts changes."""
        return not (self.lacking() or self.unwritten_gap())

    def unknown(self, namespace: str) -> str:
        """Name an input that is missing or out of date for the jobs of a namespace, or return ""."""
        if self.unwritten_gap():
            return "the database"
        if self._inputs is None or self._inputs[0].is_broken:
            return "pods and PodGroups"
        return self._inputs[1].unknown(namespace)

    def write(self, batch: Batch) -> None:
        """Queue changes for the database."""
        self._unwritten.add(batch)

    async def run(self) -> None:
        """Migrate the database, and then record the cluster until cancelled. Raises `UnusableDatabaseError`."""
        await self._retried(migrate)
        stored = await self._retried(writes.tracked)
        tracker, seen = Tracker(self._settings, stored), stored.seen
        del stored
        async with asyncio.TaskGroup() as group:
            group.create_task(self._collect(tracker, seen))
            group.create_task(self._write())
            if self._settings.delete_finished_after_days:
                group.create_task(self._delete())
            if self._settings.prometheus_url:
                group.create_task(self._monitor_gpus(tracker))

    async def _collect(self, tracker: Tracker, seen: float | None) -> None:
        cause = NOT_RUNNING
        while True:
            self._note_gap(seen, None, cause)
            while self._is_full():
                await asyncio.sleep(PERIOD_S)
            intake, inputs = Intake(tracker, self._read), WatchedInputs()
            async with aclosing(Watches(self._client, self._settings)) as watches:
                while not (watches.is_broken or self._is_full()):
                    await asyncio.sleep(PERIOD_S if self._observed and not intake.unchecked else _LISTING_PERIOD_S)
                    now = time.time()
                    if self._observed is not None:
                        has_heard, messages = watches.take_heard(), inputs.note(watches.link.drain())
                        batch = await self._with_older(intake, await intake.take(messages, now), now)
                        self._unwritten.add(batch)
                        self._unwritten.seen = seen = self._observed.until(now, has_heard=has_heard)
                        continue
                    intake.gather(inputs.note(watches.link.drain(), are_first_lists=True))
                    if watches.is_listed and not watches.is_broken:
                        batch = await self._with_older(intake, await intake.catch_up(now, seen or now), now)
                        self._unwritten.add(batch)
                        self._note_gap(seen, now, cause)
                        self._observed, self._intake, seen = Observed(now), intake, now
                        self._inputs = watches, inputs
                        log.info("caught up with the cluster")
            self._observed = self._intake = self._inputs = None
            cause = NO_API if watches.is_broken else NO_DATABASE
            log.warning("a gap begins: %s", cause)

    async def _with_older(self, intake: Intake, batch: Batch, now: float) -> Batch:
        """Extend `batch` with records of some jobs that had ended before the watches started, and return it.

        Add nothing while the database is down or has a backlog of writes.
        """
        if intake.unchecked and self._outage is None and self._unwritten.size() < _FEW_UNWRITTEN:
            batch.add(await intake.check_some(now))
        return batch

    async def _delete(self) -> None:
        days = self._settings.delete_finished_after_days
        deleter = Deleter(self._client, self._read, self._ended_jobs, self.unknown, days)
        while True:
            while self._ended_jobs() is None or self.unknown(""):
                await asyncio.sleep(PERIOD_S)
            await asyncio.sleep(4 * PERIOD_S)  # for the last records to be written
            await deleter.delete_due(time.time())
            await asyncio.sleep(PASS_EVERY_S)

    async def _monitor_gpus(self, tracker: Tracker) -> None:
        stored = await self._read(partial(readings.latest, since=time.time() - _RESTORED_READINGS_S))
        await Monitor(self._settings, self._client, tracker, stored, self, self._read).run()

    def _ended_jobs(self) -> EndedJobs | None:
        return self._intake.ended_jobs if self._intake is not None and not self._intake.unchecked else None

    async def _read[T](self, work: Callable[[Engine], T]) -> T:
        """Run a transaction in a thread, retrying until it succeeds. The writing loop logs failures."""
        while True:
            with suppress(SQLAlchemyError):
                return await asyncio.to_thread(work, self._engine)
            metrics.ERRORS.inc()
            await asyncio.sleep(2 * PERIOD_S)

    async def _write(self) -> None:
        write_at = expire_at = 0.0
        while True:
            await asyncio.sleep(PERIOD_S)
            if time.monotonic() >= expire_at:
                before = time.time() - self._settings.retention_days * 86400
                if not await self._retried(partial(writes.expire, before=before)):
                    expire_at = time.monotonic() + EXPIRE_S
            if self._unwritten.size() or time.monotonic() >= write_at:
                batch, self._unwritten, write_at = self._unwritten, Batch(), time.monotonic() + IDLE_WRITE_S
                await self._retried(partial(writes.write, batch=batch))
                if batch.seen is not None:
                    metrics.RECORDED.set(batch.seen)

    async def _retried[T](self, work: Callable[[Engine], T]) -> T:
        """Run a transaction in a thread until it succeeds."""
        while True:
            began = self._busy_since = time.time()
            try:
                result = await asyncio.to_thread(work, self._engine)
            except SQLAlchemyError as error:
                metrics.ERRORS.inc()
                if self._outage is None:
                    log.error("the database cannot be used, and is tried again: %s", described(error))
                    self._outage = began
                if self._engine.name == "postgresql":
                    self._engine.dispose()  # after a failover, pooled connections answer pings but are read-only
                await asyncio.sleep(2 * PERIOD_S)
            else:
                self._note_gap(self._outage, time.time(), NO_DATABASE)
                self._outage = self._busy_since = None
                return result

    def _is_full(self) -> bool:
        return self._outage is not None and self._unwritten.size() > MOST_UNWRITTEN

    def _note_gap(self, since: float | None, until: float | None, cause: str) -> None:
        if since is not None:
            self._unwritten.gaps[since] = Gap(since=since, until=until, cause=cause)
