"""Passes the events of one set of watches (`Watches`) to the tracker.

Ended jobs are shelved. If a shelved job changes, its record is loaded from the database again.
"""

import time
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Any

from sqlalchemy import Engine

from vcsched.history.collect.objects import DetailedPod, Vcjob
from vcsched.history.collect.tracker import Tracker
from vcsched.history.records import Batch
from vcsched.history.store import writes
from vcsched.kube.link import Inbound, Upsert
from vcsched.kube.objects import Object, Workload
from vcsched.kube.watch.ended_jobs import EndedJobs, name_of

Read = Callable[[Callable[[Engine], Any]], Awaitable[Any]]
"""Runs a function on the database, and returns its result."""

NAMES_AT_ONCE = 600
_SLICE_S = 0.25


class Intake:
    """Passes watch events to the tracker, and shelves ended jobs to save memory.

    `unchecked` has the names of the objects that were shelved during the first lists. Such a job may have no record: it
    may have ended while the history was not running, or before the history was installed.
    """

    def __init__(self, tracker: Tracker, read: Read, steady: Callable[[], float] = time.monotonic) -> None:
        self.ended_jobs = EndedJobs(steady, tracker.uids())
        self.unchecked: list[int] = []
        self._tracker = tracker
        self._read = read
        self._listed: list[Inbound] = []
        self._gap = 0.0

    def gather(self, messages: Sequence[Inbound]) -> None:
        """Process some of the messages of the first lists."""
        self._listed += self.ended_jobs.take(messages)

    async def catch_up(self, now: float, gap: float) -> Batch:
        """Return the changes that follow from the complete lists. `gap` is when the cluster was last observed."""
        messages, self._listed = self._listed + self.ended_jobs.listed(), []
        self.unchecked, self._gap = self.ended_jobs.names(), gap
        await self._resume(messages)  # one that had ended may run again
        return self._tracker.catch_up(messages, now, gap)

    async def take(self, messages: Sequence[Inbound], now: float) -> Batch:
        """Return the changes that follow from events, and from the jobs that are shelved now."""
        batch = self._tracker.retire(self.ended_jobs.shelve_due(), now)
        passed, given = self.ended_jobs.take(messages), set(map(id, messages))
        await self._resume([each for each in passed if id(each) not in given])
        batch.add(self._tracker.take(passed, now))
        return batch

    async def check_some(self, now: float) -> Batch:
        """Look for shelved jobs that have no record in the database, and return new records for them.

        One call checks names from `unchecked` for a short time only, and stops as soon as it has found such jobs.
        """
        until, missing = time.monotonic() + _SLICE_S, list[Object]()
        while self.unchecked and not missing and time.monotonic() < until:
            names = self.unchecked[-NAMES_AT_ONCE:]
            del self.unchecked[-NAMES_AT_ONCE:]
            if owners := {obj.metadata.uid: obj for name in names for obj in self.ended_jobs.outermost(name)}:
                recorded = await self._read(partial(writes.ends, uids=list(owners)))
                missing = [obj for uid, obj in owners.items() if uid not in recorded]
        objects = self.ended_jobs.copies(map(name_of, missing))
        await self._resume(messages := [Upsert(obj) for obj in objects])  # a Workflow's steps may have records
        batch = self._tracker.take(messages, now, self._gap)
        batch.add(self._tracker.retire(objects[::-1], now))
        return batch

    async def _resume(self, messages: Sequence[Inbound]) -> None:
        """Load the stored records of the objects in `messages` into the tracker, if the tracker has dropped those
        records.
        """
        objects = [each.obj for each in messages if type(each) is Upsert]
        uids = [obj.metadata.uid for obj in objects if _may_have_record(obj) and not self._tracker.knows(obj)]
        if uids:
            stored = await self._read(partial(writes.of_objects, uids=uids))
            self._tracker.resume(stored, {obj.metadata.uid for obj in objects})


def _may_have_record(obj: Object) -> bool:
    if isinstance(obj, DetailedPod):
        return obj.status.phase in ("Succeeded", "Failed")
    return isinstance(obj, Vcjob) or (isinstance(obj, Workload) and obj.summary is not None)
