"""Claims: what a queue may take from another, and whether that queue could take it back (spec 03 §7.6, 04 §7).

Plugins know what queues deserve; without one of them no queue has a better claim than another.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from math import inf
from typing import TYPE_CHECKING

from vcsched.eviction.rivals import foretellers
from vcsched.framework.combining import ABSTAIN
from vcsched.framework.rule_points import Limit
from vcsched.model.status import RUNNING
from vcsched.placement.fit import may_hold

if TYPE_CHECKING:
    from vcsched.framework.rule_points import VictimPolicyTraits
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask

SURPLUS, PART, CLAIMED, KEPT = range(4)
"""What a pod is to its queue; in this order they go. Without one of the first kind the queue still holds all that it
deserves. Without one of the second it would lack something, and may push out others for it. The third it could reclaim
itself: that goes only to who would hold no more than it deserves, since from others the queue would take it back at
once. The last it does not give."""

SPARE_REQUESTS = 16
"""A few jobs may have pods that ask for so many different things."""


def knows_shares(traits: VictimPolicyTraits) -> bool:
    """Whether a plugin knows what a queue deserves; reclaim hears it in whatever tier it stands."""
    return traits.spares is not None


def weighs_queues(traits: VictimPolicyTraits) -> bool:
    return traits.weighs_queues


def limits_go_by_amounts(ssn: Session) -> bool:
    """Whether only plugins say what a queue may hold that know shares, or tell which pods are alike to them. Others may
    go by a name."""
    entries = [entry for entry in ssn.allocatable.registered if entry.plugin not in ssn.allocatable.alike]
    entries += ssn.simulate_allocatable.registered
    return all(knows_shares(ssn.reclaimable.traits(entry)) for entry in entries)


def share_lets_go(ssn: Session, reclaimer: Task, victim: Task) -> bool:
    """Whether all plugins that know shares, asked about this one victim now, let it go."""
    return all_go(ssn, knows_shares, reclaimer, [victim])


def all_go(
    ssn: Session, is_asked: Callable[[VictimPolicyTraits], bool], reclaimer: Task, tasks: Sequence[Task]
) -> bool:
    """Whether the plugins that are asked let all of the tasks go, one after the other."""
    voters = ssn.reclaimable
    for entry in voters.registered:
        if is_asked(voters.traits(entry)):
            victims, vote = entry.function(reclaimer, tasks)
            if vote != ABSTAIN and len(victims) < len(tasks):
                return False
    return True


def is_claimed_back(ssn: Session, reclaimer: Task, victim: Task) -> bool:
    """Whether the victim's queue could in turn reclaim from the reclaimer, with the room changed hands: then
    neither has the better claim, and they would go on for ever."""
    job = victim.job
    if job is None or not ssn.reclaimable.weighs_queues:
        return False
    return ssn.preemptive(job.queue, [victim]) and all_go(ssn, weighs_queues, victim, [reclaimer])


def has_won_from(ssn: Session, victim: Job, queue: Queue) -> bool:
    """Whether a job is in the place of pods that this queue has lost, be it to others before. However plugins vote,
    queues would take from each other in turn for ever; so a queue leaves alone whom it has lost to. Where a plugin
    weighs queues, its claim may have grown since: there it may try again after a while, which is longer each time."""
    truce = ssn.cache.evictor.ledger.truce(victim, queue.name)
    return truce is not None and (truce.until > ssn.steady or not ssn.reclaimable.weighs_queues)


def may_take(ssn: Session, ask: Ask, victim: Task) -> bool:
    """Whether reclaim considers a pod: it runs in another queue that gives, and is not left alone."""
    job = victim.job
    if victim.status != RUNNING or not victim.preemptable or job is None or job.queue is None:
        return False
    if job.queue is ask.queue or not job.queue.reclaimable:
        return False
    assert ask.queue is not None
    return not ssn.eviction_policy.reclaim_spares or not has_won_from(ssn, job, ask.queue)


def takes_like_others(ssn: Session, queue: Queue, node: Node) -> bool:
    """Whether a queue may take from a node what any other may: it has no pods there itself, and leaves nobody alone."""
    return not any(
        task.job is not None and (task.job.queue is queue or has_won_from(ssn, task.job, queue))
        for task in node.tasks.values()
    )


def under_limit(ssn: Session, ask: Ask) -> Limit | None:
    """The limit that holds the task back, if one does and a plugin knows it. Where others have a say, too, any pod may
    count in that."""
    if ask.queue is None or may_hold(ssn, ask.queue, ask.task):
        return None
    found = ssn.reclaimable.limits(ask.queue, ask.task)
    for under in ssn.allocatable.under.values():
        found += under(ask.queue, ask.task)
    if not found:
        return None
    knowing = {entry.plugin for entry in ssn.reclaimable.registered if knows_shares(ssn.reclaimable.traits(entry))}
    is_all = all(
        entry.plugin in knowing or entry.plugin in ssn.allocatable.under for entry in ssn.allocatable.registered
    )
    columns = set[int]().union(*(limit.columns for limit in found)) if is_all else range(ssn.space.width)
    return Limit(set.intersection(*(set(limit.queues) for limit in found)), columns)


class Kinds:
    """What a pod is to its queue as things stand, kept by queue and by what such a pod asks for, with the highest
    priority of a job that could lose one."""

    def __init__(self) -> None:
        self._known: dict[int, dict[Request, tuple[int, float]]] = {}  # by row of the queue
        self._moved: set[int] = set()  # rows of queues of whose pods something else was said before

    def begin(self, ssn: Session) -> None:
        """A session begins: who is to be asked."""
        rules = ssn.reclaimable.spares if ssn.eviction_policy.protects else []
        self._rules = [rule.could for rule in rules]
        self._bounds = [rule.most for rule in rules if rule.most is not None]
        self._tellers = foretellers(ssn)

    def clear(self) -> None:
        """Nothing is known any more."""
        self._known.clear()
        self._moved.clear()

    def of(self, job: Job, request: Request) -> int:
        """What such a pod of a job is to its queue."""
        queue = job.queue
        assert queue is not None
        known = self._known.get(queue.row)
        if known is None:
            known = self._known[queue.row] = {}
        found = known.get(request)
        if found is None:
            found = known[request] = self._judged(queue, request), self._most(queue, request)
        kind, most = found
        return kind if job.priority <= most else KEPT

    def changed(self, queue: Queue) -> bool:
        """What a queue holds has changed. Whether it gives more than before."""
        gains = False
        known = self._known.get(queue.row, {})
        for request, (kind, most) in known.items():
            now, highest = self._judged(queue, request), self._most(queue, request)
            if now != kind or highest != most:
                known[request] = now, highest
                self._moved.add(queue.row)
            gains = gains or now < kind or highest > most
        return gains

    def lost(self, queue: Queue) -> None:
        """A queue has lost a pod, and gives no more than before."""
        known = self._known.get(queue.row, {})
        for request in [request for request, (kind, _) in known.items() if kind != KEPT]:
            del known[request]
            self._moved.add(queue.row)

    def stay(self, queue: Queue) -> bool:
        """Whether all that was said of a queue's pods holds now; if not, it is forgotten. So it is where most of it
        must be about pods that have gone."""
        known = self._known.get(queue.row, {})
        if queue.row not in self._moved and len(known) <= 2 * len(queue.jobs) + SPARE_REQUESTS:
            for request, (kind, most) in known.items():
                if kind != self._judged(queue, request) or most != self._most(queue, request):
                    break
            else:
                return True
        known.clear()
        self._moved.discard(queue.row)
        return False

    def given_to(self, ask: Ask) -> int:
        """How many kinds count: to who would hold more than it deserves nobody gives what is claimed."""
        assert ask.queue is not None
        owes = self._tellers and all(each.owes(ask.queue, ask.request) for each in self._tellers)
        return CLAIMED if owes else KEPT

    def _most(self, queue: Queue, request: Request) -> float:
        highest = inf
        for most in self._bounds:
            highest = min(highest, most(queue, request))
        return highest

    def _judged(self, queue: Queue, request: Request) -> int:
        if not queue.reclaimable:
            return KEPT
        for could in self._rules:
            if not could(queue, request):
                return KEPT
        for each in self._tellers:  # asked for every kind of pod of a queue: loops cost half of any() and all()
            if each.lacks(queue, request):
                break
        else:
            return SURPLUS
        for each in self._tellers:
            if not each.claims(queue, request):
                return PART
        return CLAIMED
