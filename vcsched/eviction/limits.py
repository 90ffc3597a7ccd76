"""A queue's limit that holds a task back: the pods that count in it do so wherever they run, so they are looked for on
all nodes, the least important first. What is not needed after all is given back at the end (`give_back`)."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator
from itertools import islice
from operator import attrgetter
from typing import TYPE_CHECKING

from vcsched.eviction.on_node import evict_until
from vcsched.eviction.victims import in_order
from vcsched.model.status import RELEASING
from vcsched.placement.fit import may_hold

if TYPE_CHECKING:
    from vcsched.eviction.victims import Hunt
    from vcsched.framework.rule_points import Limit
    from vcsched.framework.statement import Statement
    from vcsched.model.task import Task

AT_ONCE = 64
"""How many pods plugins are asked about before somebody goes; a limit seldom needs more."""


class Counted:
    """The pods that count in limits, the least important first, then the youngest. A queue that fills a cluster has a
    hundred thousand, so they are put in order once for all tasks of an action."""

    def __init__(self) -> None:
        self._lines: dict[Hashable, list[Task]] = {}

    def among(self, whose: Hashable, groups: Iterable[Iterable[Task]], limit: Limit | None) -> list[Task]:
        """Those of some groups of pods, which are the same whenever `whose` is, and only looked at the first time."""
        key = whose, frozenset(limit.columns) if limit is not None else None
        line = self._lines.get(key)
        if line is None:
            line = self._lines[key] = _in_line([task for tasks in groups for task in tasks], limit)
        line[:AT_ONCE] = [task for task in line[:AT_ONCE] if not (task.status == RELEASING and task.assumed)]  # gone
        return line


def _in_line(tasks: list[Task], limit: Limit | None) -> list[Task]:
    if limit is not None:
        requests = {request for request in {task.request for task in tasks} if limit.counts(request)}
        tasks = [task for task in tasks if task.request in requests]
    tasks.sort(key=attrgetter("uid"))  # three sorts by plain keys take less time than one by tuples
    tasks.sort(key=attrgetter("created"), reverse=True)
    tasks.sort(key=attrgetter("job.priority"))
    return tasks


def pods_under(limit: Limit) -> Iterator[Iterable[Task]]:
    """Those of its queues, job by job."""
    for queue in limit.queues:
        for job in queue.jobs.values():
            yield job.tasks.values()


def is_at_limit(hunt: Hunt) -> bool:
    """Whether the queue refuses the task whatever room there is."""
    queue = hunt.ask.queue
    return queue is not None and not may_hold(hunt.ssn, queue, hunt.ask.task)


def make_way(hunt: Hunt, tasks: Iterable[Task], statement: Statement) -> bool:
    """Evict the first of these until the queue's limit admits the task; False if all of them do not make it."""
    left = filter(hunt.may_look_at, tasks)
    while some := list(islice(left, AT_ONCE)):
        if evict_until(hunt, statement, in_order(hunt, hunt.allowed(some)), lambda: not is_at_limit(hunt)) is not None:
            return True
    return False
