"""Lists the pods that count against a queue's limit. Evicting any of them relieves the limit, whatever its node."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from operator import attrgetter
from typing import TYPE_CHECKING

from vcsched.actions.eviction.search.cost import victim_priority
from vcsched.model.status import RELEASING
from vcsched.model.work import saved_minute

if TYPE_CHECKING:
    from vcsched.framework.rule_points import Limit
    from vcsched.model.job import Job
    from vcsched.model.task import Request, Task

AT_ONCE = 64
"""How many possible victims the plugins vote on at a time, when a queue is at a limit. More are seldom needed."""


class LimitVictims:
    """The pods whose eviction would relieve a queue limit, in eviction order. Only pods of `jobs()` are considered.

    The least important pod comes first, then the one with the latest start or checkpoint, then the youngest. A queue
    that fills a cluster has a hundred thousand pods, so they are listed and sorted only as far as they are read. If
    `limit` is None, all pods of these jobs are included.
    """

    def __init__(self, jobs: Callable[[], Iterable[Job]], limit: Limit | None) -> None:
        self._jobs, self._limit = jobs, limit
        self._sorted: list[Task] = []
        self._unsorted: list[list[Task]] = []  # groups of equal priority and age, the next one last
        self._unlisted: dict[int, list[Job]] | None = None  # by priority

    def __iter__(self) -> Iterator[Task]:
        if self._unlisted is None:
            self._unlisted = defaultdict(list)
            for job in self._jobs():
                if self._limit is None or self._limit.covers is None or self._limit.covers(job):
                    self._unlisted[job.priority].append(job)
        first = self._sorted  # the evictions that were committed are at the front
        first[:AT_ONCE] = [task for task in first[:AT_ONCE] if not (task.status == RELEASING and task.assumed)]
        place = 0
        while place < len(first) or self._unsorted or self._unlisted:
            if place < len(first):
                if first[place].status != RELEASING:
                    yield first[place]
                place += 1
            elif self._unsorted:
                first += sorted(self._unsorted.pop(), key=attrgetter("uid"))
            else:
                self._unsorted = self._groups(self._unlisted.pop(min(self._unlisted)))

    def _groups(self, jobs: list[Job]) -> list[list[Task]]:
        groups: dict[tuple[float, float, float], list[Task]] = {}
        counts: dict[Request, bool] = {}
        for job in jobs:
            for task in job.tasks.values():
                if task.request not in counts:
                    counts[task.request] = self._limit is None or self._limit.counts(task.request)
                if counts[task.request] and task.node is not None:
                    groups.setdefault((victim_priority(task), saved_minute(task), task.created), []).append(task)
        return [groups[key] for key in sorted(groups)]
