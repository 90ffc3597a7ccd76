"""Victims: who may be evicted from a node for a task, in which order, and how many it takes (spec 03 §7.4-7.6).

Some rules hold whatever the tiers of plugins answer (design-notes §7 rows 7 and 26): critical pods are not evicted, a
queue keeps what it deserves, and a gang is evicted as a whole or keeps its minimum.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cmp_to_key
from operator import attrgetter
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.live import LiveQueue
from vcsched.eviction import gangs
from vcsched.eviction.shares import all_go, knows_shares, share_lets_go
from vcsched.framework import losing, orders
from vcsched.framework.combining import ABSTAIN
from vcsched.model.status import EVICTABLE
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.framework.rule_points import Victims
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask

TaskTest = Callable[["Task"], bool]
Unit = list["Task"]  # who goes together: one pod, or a gang whose first member would have broken it

_CRITICAL = frozenset({"system-cluster-critical", "system-node-critical"})
_SYSTEM_NAMESPACE = "kube-system"


def is_critical(task: Task) -> bool:
    """Whether the cluster itself may need this pod."""
    return task.namespace == _SYSTEM_NAMESPACE or task.pod.spec.priority_class_name in _CRITICAL


def is_refused(ssn: Session, task: Task) -> bool:
    """Whether the API server would not let this pod go a moment ago; the session that may ask again comes by itself."""
    until = ssn.cache.evictor.ledger.refused_until(task)
    if until <= ssn.steady:
        return False
    ssn.wake_in(until - ssn.steady)
    return True


@dataclass(slots=True)
class PreemptionContext:
    """A task that needs room, and the rules of the action that makes room for it.

    `wanted` tells which tasks the action considers, `vote` is `ssn.preemptable` or `ssn.reclaimable`.
    """

    ssn: Session
    ask: Ask
    action: str
    wanted: TaskTest
    vote: Victims
    between_queues: bool = False

    def candidates(self, node: Node) -> list[Task]:
        """Tasks of a node that the action may look at."""
        return [task for task in node.tasks.values() if self.may_look_at(task)]

    def allowed(self, tasks: Iterable[Task]) -> list[Task]:
        """Those of the tasks that the plugins let go. Plugins that count let go as many as may go of those that they
        see first, so they are asked in the order in which the tasks would go."""
        candidates = (
            self._sparing(self._sorted(tasks))
            if self.ssn.eviction_policy.whole_gangs
            else sorted(tasks, key=orders.age)
        )
        return self.vote(self.ask.task, candidates)

    def _sorted(self, tasks: Iterable[Task]) -> list[Task]:
        """In the order of eviction as things stand."""
        tasks = list(tasks)
        if self.ssn.eviction_policy.protects and len({task.job.queue for task in tasks if task.job is not None}) == 1:
            by_keys = losing.first_to_last(self.ssn, self.ask.task, tasks)
            if by_keys is not None:
                return sorted(by_keys, key=attrgetter("job.priority"))
        less = least_first(self.ssn, self.ask.task)

        def compare(a: Task, b: Task) -> int:
            return -1 if less(a, b) else 1

        return sorted(tasks, key=cmp_to_key(compare))

    def unit(self, victim: Task) -> Unit:
        """All pods that are evicted together with this one; none if it or a member of its gang may not be evicted."""
        ssn = self.ssn
        if victim.status not in EVICTABLE or not self._is_beyond_share(victim):
            return []
        if not ssn.eviction_policy.whole_gangs or victim.job is self.ask.job or not gangs.breaks(victim):
            return [victim]
        gang = [victim, *gangs.others(victim)]
        return gang if self._may_go_whole(gang) else []

    def reason(self, unit: Unit) -> str:
        """Why these pods go: the action, and for a gang what became of it."""
        job = unit[0].job
        if len(unit) == 1 or job is None:
            return self.action
        name = f"{job.namespace}/{job.owner}" if job.bare and job.owner else job.key
        return f"{self.action}: gang {name} goes whole, it would fall below its minimum of {job.min_available}"

    def by_loss(self, tasks: Sequence[Task]) -> list[Task]:
        """Pods that their gangs cannot spare: those whose queue keeps its share without the gang first, then the
        least important gang, then the one that loses least (design-notes §7 row 26)."""
        first_of = {task.job_key: task for task in tasks}
        below = {}
        if self.between_queues and len(first_of) > 1:
            below = {key: self.goes_below_share([one, *gangs.others(one)]) for key, one in first_of.items()}
        return sorted(tasks, key=lambda task: (below.get(task.job_key, False), _loss(task, self.ask.task)))

    def goes_below_share(self, victims: Sequence[Task]) -> bool:
        """Whether a queue would hold no more than it deserves before the last of these pods goes."""
        return not all_go(self.ssn, knows_shares, self.ask.task, victims)

    def _sparing(self, tasks: list[Task]) -> list[Task]:
        """The same tasks; those that their gangs can spare, one after the other, stand before the others."""
        left: dict[str, int] = {}
        spared: list[Task] = []
        needed: list[Task] = []
        for task in tasks:
            job = task.job
            if job is None or job is self.ask.job or job.min_available < 2:
                spared.append(task)
                continue
            left[job.key] = left.get(job.key, gangs.spare(job)) - 1
            is_whole = left[job.key] < 0 and job.is_whole()
            (needed if is_whole or gangs.breaks(task) else spared).append(task)
        return spared + self.by_loss(needed) if needed else spared

    def _may_go_whole(self, gang: Unit) -> bool:
        """Whether every member may go, and all of them together. That its first member is beyond what its queue
        deserves decides for all, so the plugins that reckon with shares are asked about each member alone."""
        task = self.ask.task
        if not all(member.status in EVICTABLE and self.may_look_at(member) for member in gang):
            return False
        if not all(self.vote(task, [member]) for member in gang):
            return False
        for entry in self.vote.registered:
            if not self.vote.traits(entry).counts_gone:
                victims, vote = entry.function(task, gang)
                if vote != ABSTAIN and len(victims) < len(gang):
                    return False
        return self._keeps_guarantee(gang)

    # ------------------------------------------------------------------ what nobody may overrule

    def may_look_at(self, task: Task) -> bool:
        """Whether the action may ask for this one, and the API server would let it go."""
        if self.ssn.eviction_policy.protects and is_critical(task):
            return False
        return self.wanted(task) and not is_refused(self.ssn, task)

    def _is_beyond_share(self, victim: Task) -> bool:
        """Whether its queue holds more than it deserves after the evictions so far."""
        if not self.between_queues or not self.ssn.eviction_policy.protects:
            return True
        return share_lets_go(self.ssn, self.ask.task, victim)

    def _keeps_guarantee(self, gang: Unit) -> bool:
        """Whether the queue of a gang that goes whole still has what it is guaranteed."""
        queue = gang[0].job.queue if gang[0].job is not None else None
        if not self.between_queues or queue is None:
            return True
        table, index = self.ssn.queue_table, self.ssn.space.index
        for name, amount in _sum(gang).items():
            column = index[name]
            due = table.cells.guarantee[column][queue.row]
            if due > 0 and table.cells.charged[column][queue.row] - amount < due - EPSILON:
                return False
        return True


def _sum(tasks: Sequence[Task]) -> dict[str, float]:
    total: dict[str, float] = {}
    for task in tasks:
        for name, amount in task.request.by_name.items():
            total[name] = total.get(name, 0.0) + amount
    return total


# ---------------------------------------------------------------- where


def rows_to_try(ssn: Session, ask: Ask, *, are_all: bool) -> IntArray:
    """Rows that an eviction could open: without those that this session found to be closed for good. `are_all`: also
    where searches are sampled, as who remembers what was in vain must have looked everywhere."""
    rows = ssn.search.openable(ask) if are_all else ssn.search.tolerable(ask)
    record = ssn.refusals.fits.get(ask.task.uid)
    return rows if record is None or record.unresolvable is None else rows[~record.unresolvable[rows]]


def closed_for_good(ssn: Session, task: Task) -> BoolArray:
    """Rows that this session found to refuse the task whoever goes. What an earlier one found does not count: nodes may
    have opened while the job was passed over."""
    closed = np.zeros(ssn.node_table.n, dtype=np.bool_)
    record = ssn.refusals.fits.get(task.uid)
    if record is not None and record.unresolvable is not None:
        closed[: len(record.unresolvable)] = record.unresolvable
    return closed


# ---------------------------------------------------------------- order


def least_first(ssn: Session, preemptor: Task) -> Callable[[Task, Task], bool]:
    """`less(a, b)` as the plugins have it. But of one queue the least important goes first also where no plugin looks
    at priorities: a more important one would come back and push it out."""
    less = orders.victim_less(ssn, preemptor)

    def by_priority(a: Task, b: Task) -> bool:
        one, other = a.job, b.job
        if one is None or other is None or one.priority == other.priority or one.queue is not other.queue:
            return less(a, b)
        return one.priority < other.priority

    return by_priority if ssn.eviction_policy.protects else less


def victim_less(ssn: Session, preemptor: Task) -> Callable[[Task, Task], bool]:
    """`less(a, b)`: a is evicted before b. Pods that their gangs can spare go before all others, and of gangs
    that must go whole the least important one, which loses least (design-notes §7 row 26)."""
    less = least_first(ssn, preemptor)

    def sparing(a: Task, b: Task) -> bool:
        loss_a, loss_b = _loss(a, preemptor), _loss(b, preemptor)
        return loss_a < loss_b if loss_a != loss_b else less(a, b)

    return sparing if ssn.eviction_policy.whole_gangs else less


def _loss(task: Task, preemptor: Task) -> tuple[int, int, int]:
    """(its gang falls apart, priority of that gang, pods lost). Of the preemptor's own job pods are exchanged."""
    job = task.job
    if job is None or job is preemptor.job or not gangs.breaks(task):
        return (0, 0, 0)
    return (1, job.priority, gangs.loss(task))


def as_things_stand(ssn: Session, preemptor: Task, tasks: Sequence[Task]) -> Iterable[Task]:
    """The tasks in the order of eviction, while none of them goes."""
    if not ssn.eviction_policy.protects and not ssn.eviction_policy.whole_gangs:
        ordered = losing.first_to_last(ssn, preemptor, tasks)
        if ordered is not None:
            return ordered
    queue = LiveQueue(victim_less(ssn, preemptor), tasks)
    return [queue.pop() for _ in tasks]


def one_by_one(ctx: PreemptionContext, tasks: Sequence[Task]) -> Iterator[Task]:
    """The tasks in the order of eviction as it is when the next is asked for; most often the first is all."""
    if len(tasks) < 2:
        yield from tasks
        return
    less, left = least_first(ctx.ssn, ctx.ask.task), list(tasks)
    while left:
        first = 0
        for place in range(1, len(left)):
            if less(left[place], left[first]):
                first = place
        yield left.pop(first)


def in_order(ctx: PreemptionContext, victims: Sequence[Task]) -> Iterator[Task]:
    """Victims in the order of eviction, which follows what has been evicted meanwhile."""
    if len(victims) == 1:
        yield victims[0]
        return
    task = ctx.ask.task
    if not ctx.ssn.eviction_policy.protects and not ctx.ssn.eviction_policy.whole_gangs:
        yield from losing.one_after_the_other(ctx.ssn, task, victims)
        return
    queue: LiveQueue[Task] = LiveQueue(least_first(ctx.ssn, task), victims)
    later: list[Task] = []
    while queue:
        victim = queue.pop()
        if ctx.ssn.eviction_policy.whole_gangs and _loss(victim, task)[0]:
            later.append(victim)
        else:
            yield victim
    yield from ctx.by_loss(later)
