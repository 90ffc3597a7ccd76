"""Writes that failed for good: each is counted for the metrics, and each kind of failure is logged once a minute."""

import logging
import math
import time

from vcsched.kube.http.tally import Tally
from vcsched.kube.link import LockNode, SwapIntents
from vcsched.kube.write.apply import WriteResult
from vcsched.kube.write.lanes import PendingWrite

log = logging.getLogger(__name__)

LOG_S = 60.0


class Failures:
    """Reports failed writes by the type of the write and the HTTP status."""

    def __init__(self, tally: Tally) -> None:
        self._tally = tally
        self._logged_at: dict[tuple[str, int], float] = {}

    def add(self, job: PendingWrite, outcome: WriteResult) -> None:
        """Count and log a finished write if it has failed.

        A 404 is not counted, because the object was simply deleted. Nor is a conflict over a node's lock or bind
        intents, which is normal.
        """
        if outcome.ok or outcome.status == 404:
            return
        if outcome.status == 409 and isinstance(job.message, SwapIntents | LockNode):
            return  # the normal outcome when two shards choose one node, or a node is locked
        message, now = job.message, time.monotonic()
        write = type(message).__name__
        count = self._tally.add_failed_write(write, outcome.status)
        if now - self._logged_at.get((write, outcome.status), -math.inf) >= LOG_S:
            self._logged_at[write, outcome.status] = now
            name = f"{getattr(message, 'namespace', '')}/{message.name}".lstrip("/")
            log.warning("%s of %s failed (%d such failures so far): %s", write, name, count, outcome.reason)
