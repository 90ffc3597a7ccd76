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
    from vcsched.eviction.victims import PreemptionContext
    from vcsched.framework.rule_points import Limit
    from vcsched.framework.statement import Statement
    from vcsched.model.task import Request, Task

AT_ONCE = 64
"""How many pods plugins are asked about before somebody goes; a limit seldom needs more."""


class Counted:
    """The pods that count in limits, the least important first, then the youngest. A queue that fills a cluster has a
    hundred thousand, so they are listed once for all tasks that ask, and put in order as far as somebody looks."""

    def __init__(self) -> None:
        self._lines: dict[Hashable, _Line] = {}

    def among(self, whose: Hashable, groups: Iterable[Iterable[Task]], limit: Limit | None) -> Iterable[Task]:
        """Those of some groups of pods, which are the same whenever `whose` is, and only looked at the first time."""
        key = whose, frozenset(limit.columns) if limit is not None else None
        line = self._lines.get(key)
        if line is None:
            line = self._lines[key] = _Line(groups, limit)
        line.drop_gone()
        return line


class _Line:
    def __init__(self, groups: Iterable[Iterable[Task]], limit: Limit | None) -> None:
        equals: dict[tuple[int, float], list[Task]] = {}
        counts: dict[Request, bool] = {}
        last: Task | None = None
        alike: list[Task] = []
        for tasks in groups:
            for task in tasks:
                is_counted = counts.get(task.request)
                if is_counted is None:
                    is_counted = counts[task.request] = limit is None or limit.counts(task.request)
                if not is_counted:
                    continue
                if last is None or task.job is not last.job or task.created != last.created:
                    assert task.job is not None
                    last, alike = task, equals.setdefault((-task.job.priority, task.created), [])
                alike.append(task)
        self._later = [equals[key] for key in sorted(equals)]  # the next ones at the end
        self._first: list[Task] = []

    def drop_gone(self) -> None:
        first = self._first
        first[:AT_ONCE] = [task for task in first[:AT_ONCE] if not (task.status == RELEASING and task.assumed)]

    def __iter__(self) -> Iterator[Task]:
        place = 0
        while place < len(self._first) or self._later:
            if place < len(self._first):
                yield self._first[place]
                place += 1
            else:
                self._first += sorted(self._later.pop(), key=attrgetter("uid"))


def pods_under(limit: Limit) -> Iterator[Iterable[Task]]:
    """Those of its queues, job by job."""
    for queue in limit.queues:
        for job in queue.jobs.values():
            yield job.tasks.values()


def is_at_limit(ctx: PreemptionContext) -> bool:
    """Whether the queue refuses the task whatever room there is."""
    queue = ctx.ask.queue
    return queue is not None and not may_hold(ctx.ssn, queue, ctx.ask.task)


def make_way(ctx: PreemptionContext, tasks: Iterable[Task], statement: Statement) -> bool:
    """Evict the first of these until the queue's limit admits the task; False if all of them do not make it."""
    left = filter(ctx.may_look_at, tasks)
    while some := list(islice(left, AT_ONCE)):
        if evict_until(ctx, statement, in_order(ctx, ctx.allowed(some)), lambda: not is_at_limit(ctx)) is not None:
            return True
    return False
