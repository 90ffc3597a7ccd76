"""Metrics of pending gangs: their number by queue and reason, and the longest wait in each queue.

They allow an alert on a queue in which nothing starts.
"""

from collections import Counter
from dataclasses import dataclass

from vcsched.metrics.series import PlainSeries


@dataclass(slots=True)
class _Wait:
    queue: str
    reason: str
    since_s: float


class WaitingGangs:
    """The metrics of pending gangs. Sessions record changes, and a scrape counts the gangs. A queue without pending
    gangs has no series.
    """

    def __init__(self) -> None:
        self._waits: dict[str, _Wait] = {}  # by key of the job

    def waits(self, job: str, queue: str, reason: str, since_s: float) -> None:
        """Record that a gang is pending. `since_s` is the unix time at which its wait began, and is ignored if the gang
        is already recorded.
        """
        known = self._waits.get(job)
        self._waits[job] = _Wait(queue, reason, known.since_s if known is not None else since_s)

    def over(self, job: str) -> None:
        """Record that a gang is no longer pending, because it has started or was deleted."""
        self._waits.pop(job, None)

    def text(self, now_s: float) -> str:
        """Return the series in the Prometheus text format. Called in the thread that serves the scrape."""
        count = PlainSeries("vcsched_waiting_gangs", "Pending gangs, by queue and reason", "queue", "reason")
        longest = PlainSeries("vcsched_longest_wait_seconds", "Longest wait of a gang in the queue", "queue")
        waits = list(self._waits.values())
        for (queue, reason), number in Counter((wait.queue, wait.reason) for wait in waits).items():
            count.set((queue, reason), number)
        since: dict[str, float] = {}
        for wait in waits:
            since[wait.queue] = min(since.get(wait.queue, wait.since_s), wait.since_s)
        for queue, first_s in since.items():
            longest.set((queue,), max(0.0, round(now_s - first_s)))
        return count.text() + longest.text()
