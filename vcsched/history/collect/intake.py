"""Passes watch events to the tracker, which keeps the job records.

To save memory, ended jobs are shelved and the tracker drops their records. If a shelved job changes, its record is
loaded from the database again.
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
"""An async function that calls its argument with the database engine, and returns the result."""

NAMES_AT_ONCE = 600
_SLICE_S = 0.25


class Intake:
    """Passes watch events to the tracker, and shelves ended jobs to save memory.

    Jobs that have already ended when the watches start are shelved without reaching the tracker. The database may lack
    such a job, for example if it ended before the history was installed. `unchecked` has the name hashes (`name_of`) of
    their objects, until `check_some` has looked them up in the database.
    """

    def __init__(self, tracker: Tracker, read: Read, steady: Callable[[], float] = time.monotonic) -> None:
        self.ended_jobs = EndedJobs(steady, tracker.uids())
        self.unchecked: list[int] = []
        self._tracker = tracker
        self._read = read
        self._listed: list[Inbound] = []
        self._gap = 0.0

    def gather(self, messages: Sequence[Inbound]) -> None:
        """Buffer messages of the watches' initial lists until `catch_up`. Objects that have ended are shelved."""
        self._listed += self.ended_jobs.take(messages)

    async def catch_up(self, now: float, gap: float) -> Batch:
        """Pass the complete initial lists to the tracker, and return the changed records.

        `gap` is the time at which the history last observed the cluster, before these lists.
        """
        messages, self._listed = self._listed + self.ended_jobs.listed(), []
        self.unchecked, self._gap = self.ended_jobs.names(), gap
        await self._resume(messages)  # one that had ended may run again
        return self._tracker.catch_up(messages, now, gap)

    async def take(self, messages: Sequence[Inbound], now: float) -> Batch:
        """Pass watch events to the tracker, shelve the ended jobs that are due, and return the changed records."""
        batch = self._tracker.retire(self.ended_jobs.shelve_due(), now)
        passed, given = self.ended_jobs.take(messages), set(map(id, messages))
        await self._resume([each for each in passed if id(each) not in given])
        batch.add(self._tracker.take(passed, now))
        return batch

    async def check_some(self, now: float) -> Batch:
        """Find shelved jobs that the database lacks, and return new records for them.

        One call works through `unchecked` for a fraction of a second, and stops early once it has found such jobs. Call
        it repeatedly until `unchecked` is empty.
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
        """Reload from the database the job records that the tracker needs in order to process `messages`.

        The tracker drops a job's record when the job is shelved, and needs the record again if the job changes.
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
