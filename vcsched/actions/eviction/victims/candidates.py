"""Which pods may be evicted for a task, and in which order (spec 03 §7.4-7.6).

Some rules hold whatever the plugins vote: critical pods are not evicted, a queue keeps what it deserves, and a gang
either keeps its minimum or is evicted as a whole.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cmp_to_key, partial
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.actions.eviction.search.cost import loss_of, minutes_since, priorities_of
from vcsched.actions.eviction.victims import gangs
from vcsched.actions.eviction.victims.guaranteed import is_guaranteed
from vcsched.actions.eviction.victims.shares import knows_shares, plugins_allow_evicting, share_lets_go
from vcsched.cache.writes.evictions import EvictionRecords
from vcsched.cache.writes.evictor import Evictor
from vcsched.columns.live import LiveQueue
from vcsched.framework import orders, victim_order
from vcsched.framework.combining import ABSTAIN
from vcsched.framework.points import EvictionContext
from vcsched.framework.rule_points import VictimPolicyTraits
from vcsched.model import podflags
from vcsched.model.hypernode import ROOT
from vcsched.model.job import Deferral, Job
from vcsched.model.job_names import called
from vcsched.model.protection import SYSTEM_CLASSES, SYSTEM_NAMESPACE
from vcsched.model.status import EVICTABLE
from vcsched.model.waiting import messages
from vcsched.model.waiting.words import time_text
from vcsched.model.work import protected_until, saved_minute
from vcsched.model.work_kinds import is_spare_pod

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.framework.plugin import Plugin
    from vcsched.framework.rule_points import VictimFunction, Victims
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask

type TaskTest = Callable[[Task], bool]
type Unit = list[Task]  # pods that are evicted together: one pod, or a gang that cannot spare its first member


def is_critical(task: Task) -> bool:
    """Return whether the cluster itself may need this pod."""
    return task.namespace == SYSTEM_NAMESPACE or task.pod.spec.priority_class_name in SYSTEM_CLASSES


def is_refused(ssn: Session, task: Task) -> bool:
    """Return whether the API server recently refused to evict this pod, or all evictions are paused.

    After a refusal, the scheduler is woken when the eviction may be tried again.
    """
    if ssn.part(Evictor).pause:
        return True
    until = ssn.part(EvictionRecords).refused_until(task)
    if until <= ssn.steady:
        return False
    ssn.wake_in(until - ssn.steady)
    return True


def is_too_young(ssn: Session, task: Task, evictor: Job | None) -> bool:
    """Return whether a pod has not had its minimum run time yet.

    If so, record on `evictor`, the job that wants to evict the pod, that the job has to wait and until when.
    """
    until = protected_until(task, ssn.queues)
    if until <= ssn.now:
        return False
    known = evictor.deferral if evictor is not None else None
    if evictor is not None and (known is None or known.at != ssn.now or known.until > until):
        evictor.deferral = Deferral(ssn.now, until, messages.TOO_YOUNG(time=time_text(until, ssn.now)), until)
    return True


def add_protection(ssn: Session, plugin: Plugin, vote: VictimFunction, *, in_gang_actions: bool = True) -> None:
    """Register `vote`, a plugin's function that protects pods from eviction, with all evicting actions.

    Plugins in other tiers cannot overrule it. Without `in_gang_actions`, `gangpreempt` and `gangreclaim` do not ask it.
    """
    points = [ssn.preemptable, ssn.reclaimable]
    if in_gang_actions:
        points.append(ssn.unified_evictable)
    for point in points:
        point.add(plugin, vote, VictimPolicyTraits(judges_alike=True))
        if ssn.eviction_policy.protects:
            point.protect(plugin, lambda evictor, candidates: vote(evictor, candidates)[0])


class PreemptionContext:
    """One pending task for which victims are sought, with the rules that decide which pods it may evict.

    - `wanted`: a function that says whether the action considers a pod as a victim.
    - `vote`: the extension point at which plugins vote on victims. It is `ssn.preemptable`, `ssn.reclaimable` or, for
      `gangpreempt` and `gangreclaim`, `ssn.unified_evictable`.
    - `between_queues`: True for a reclaim, and False for a preemption.
    """

    def __init__(
        self, ssn: Session, ask: Ask, action: str, wanted: TaskTest, vote: Victims, *, between_queues: bool = False
    ) -> None:
        self.ssn = ssn
        self.ask = ask
        self.action = action
        self.wanted = wanted
        self.vote = vote
        self.between_queues = between_queues
        self._is_for_gangs = vote is ssn.unified_evictable
        self._evictor: Any = ask.task
        if self._is_for_gangs and ask.job is not None:
            self._evictor = EvictionContext("gangreclaim" if between_queues else "gangpreempt", ask.job, None, ROOT)
        self._awaits_nodes = ask.job is not None and ssn.awaits_nodes(ask.job)  # and so evicts only spare pods
        self.partner_rows: set[int] = set()  # preferred among equal nodes: the job has broken a partition there
        self._excluded: set[tuple[Queue | None, Request]] = set()

    def exclude_pods_like(self, task: Task) -> None:
        """Stop considering pods with the same queue and request as this one."""
        assert task.job is not None
        self._excluded.add((task.job.queue, task.request))

    def candidates(self, node: Node) -> list[Task]:
        """Return the pods of a node that the action considers."""
        return [task for task in node.tasks.values() if self.may_look_at(task)]

    def allowed_alone(self, tasks: list[Task]) -> Iterator[Task]:
        """Yield, in eviction order, the pods that the plugins would allow as the only victim."""
        left = [task for task in tasks if self.may_look_at(task)]
        if left and not all(self.vote.traits(entry).judges_each for entry in self.vote.registered):
            left = self.allowed(left)
        less = least_first(self.ssn, self.ask.task)
        while left:  # the first one usually suffices, so they are not sorted
            first = left[0]
            for task in left[1:]:
                if less(task, first):
                    first = task
            left.remove(first)
            if self.may_look_at(first) and self.vote(self._evictor, [first]):
                yield first

    def allowed(self, tasks: Iterable[Task]) -> list[Task]:
        """Return the pods that the plugins allow as victims together.

        Some plugins, such as `pdb`, allow only a certain number of victims and take the first pods that they see. So
        the pods are passed to the plugins in eviction order.
        """
        candidates = (
            self._sparing(self._sorted(tasks))
            if self.ssn.eviction_policy.whole_gangs
            else sorted(tasks, key=orders.age)
        )
        return self.vote(self._evictor, candidates)

    def allows(self, task: Task) -> bool:
        """Return whether the plugins allow evicting this single pod. Call `unit` for the pod first.

        For `gangpreempt` and `gangreclaim` the answer is always True, because there `unit` has already asked the
        plugins.
        """
        return self._is_for_gangs or bool(self.vote(self._evictor, [task]))

    def _sorted(self, tasks: Iterable[Task]) -> list[Task]:
        tasks = list(tasks)
        if self.ssn.eviction_policy.protects and len({task.job.queue for task in tasks if task.job is not None}) == 1:
            by_keys = victim_order.sorted_victims(self.ssn, self.ask.task, tasks)
            if by_keys is not None:
                return sorted(by_keys, key=partial(_rank, self.ssn))
        less = least_first(self.ssn, self.ask.task)

        def compare(a: Task, b: Task) -> int:
            return -1 if less(a, b) else 1

        return sorted(tasks, key=cmp_to_key(compare))

    def unit(self, victim: Task) -> Unit:
        """Return the pods that must be evicted if `victim` is: the victim alone, or its whole gang if the gang cannot
        spare it.

        Return [] if any of these pods may not be evicted.
        """
        ssn = self.ssn
        if victim.status not in EVICTABLE or not self._is_beyond_share(victim):
            return []
        if not ssn.eviction_policy.whole_gangs or victim.job is self.ask.job or not gangs.breaks(victim):
            return [victim] if not self._is_for_gangs or self._may_go_whole([victim]) else []
        gang = [victim, *gangs.others(victim)]
        return gang if self._may_go_whole(gang) else []

    def reason(self, unit: Unit) -> str:
        """Return the reason to record for evicting the pods in `unit`: the action's name, and for a gang, why all its
        pods are evicted.
        """
        job = unit[0].job
        if len(unit) == 1 or job is None:
            return self.action
        name = called(job)
        return f"{self.action}: gang {name} goes whole, it would fall below its minimum of {job.min_available}"

    def by_loss(self, tasks: Sequence[Task]) -> list[Task]:
        """Sort pods whose eviction would break their gangs, by the cost of evicting the whole gang.

        The least important gang comes first. Ties are broken in this order:

        - the gang that loses the least work;
        - a gang whose eviction does not take its queue below the queue's share;
        - the smallest gang.
        """
        first_of = {task.job_key: task for task in tasks}
        if len(first_of) < 2:
            return sorted(tasks, key=lambda task: _loss(task, self.ask.task))
        members = {key: [one, *gangs.others(one)] for key, one in first_of.items()}
        costs = {
            key: (loss_of(self.ssn, gang), self.between_queues and self.goes_below_share(gang))
            for key, gang in members.items()
        }
        return sorted(tasks, key=lambda task: (costs[task.job_key], _loss(task, self.ask.task)))

    def goes_below_share(self, victims: Sequence[Task]) -> bool:
        """Return whether evicting all these pods would take more from a queue than it holds beyond its share."""
        return not plugins_allow_evicting(self.ssn, knows_shares, self.ask.task, victims)

    def _sparing(self, tasks: list[Task]) -> list[Task]:
        """Reorder victims so that gangs are broken last.

        First come the pods that can all be evicted without breaking a gang, in their given order. The other pods
        follow, sorted with `by_loss`.
        """
        left: dict[str, int] = {}
        spared: list[Task] = []
        needed: list[Task] = []
        for task in tasks:
            job = task.job
            if job is None or job is self.ask.job or (job.min_available < 2 and not job.is_indivisible()):
                spared.append(task)
                continue
            left[job.key] = left.get(job.key, gangs.spare(job)) - 1
            is_whole = left[job.key] < 0 and job.is_whole()
            (needed if is_whole or gangs.breaks(task) else spared).append(task)
        return spared + self.by_loss(needed) if needed else spared

    def _may_go_whole(self, gang: Unit) -> bool:
        """Return whether all pods in `gang` may be evicted together.

        In a reclaim, only the first pod has to be beyond its queue's share. This lets a launcher without GPUs be
        evicted with its workers. The queue must keep its guarantee.
        """
        if not all(member.status in EVICTABLE and self.may_look_at(member) for member in gang):
            return False
        if not all(self.vote(self._evictor, [member], despite_shares=member is not gang[0]) for member in gang):
            return False
        # Each plugin has been asked about each pod alone. Now ask about all pods together, except the plugins whose
        # vote depends on earlier victims (`counts_gone`).
        for entry in self.vote.registered:
            if not self.vote.traits(entry).counts_gone:
                victims, vote = entry.function(self._evictor, gang)
                if vote != ABSTAIN and len(victims) < len(gang):
                    return False
        self.ssn.usable.refresh()
        return not (self.between_queues and is_guaranteed(self.ssn.cluster_state, self.ssn.usable, gang, self.ask.task))

    # ------------------------------------------------------------------ rules that no plugin overrules

    def may_look_at(self, task: Task) -> bool:
        """Return whether the action considers this pod as a victim, and the API server would evict it."""
        if self._awaits_nodes and not is_spare_pod(task):
            return False
        if not (self.between_queues and task.is_exposed):
            if self.ssn.eviction_policy.protects and is_critical(task):
                return False
            if self._is_for_gangs and task.job is not None and not podflags.is_gang_victim(task.job.obj):
                return False
        if self._excluded and task.job is not None and (task.job.queue, task.request) in self._excluded:
            return False
        return self.wanted(task) and not is_refused(self.ssn, task) and not is_too_young(self.ssn, task, self.ask.job)

    def _is_beyond_share(self, victim: Task) -> bool:
        """Return whether queue shares allow evicting `victim`: its queue must still exceed its share after the
        evictions so far.

        The answer is always True for a preemption within one queue.
        """
        if not self.between_queues or not self.ssn.eviction_policy.protects:
            return True
        return share_lets_go(self.ssn, self.ask.task, victim)


# ---------------------------------------------------------------- where


def rows_to_try(ssn: Session, ask: Ask, *, are_all: bool) -> IntArray:
    """Return the node rows where an eviction could make a task fit.

    With `are_all`, node sampling is ignored, and nodes that are reserved for other jobs are left out. A caller that
    caches its failure needs this, because the failure must hold for all nodes.
    """
    rows = ssn.search.openable(ask) if are_all else ssn.search.tolerable(ask)
    record = ssn.refusals.fits.get(ask.task.uid)
    rows = rows if record is None or record.unresolvable is None else rows[~record.unresolvable[rows]]
    if are_all:
        rows = ssn.reservations.unreserved(ask, rows)
    return np.concatenate(by_preference(ssn, rows)) if ssn.preferred_nodes else rows


def by_preference(ssn: Session, rows: IntArray) -> list[IntArray]:
    """Split node rows into groups to try in order: with soft sharding, this scheduler's shard and then the rest."""
    preferred = ssn.preferred_nodes()
    return [rows] if preferred is None else [rows[preferred[rows]], rows[~preferred[rows]]]


def closed_for_good(ssn: Session, task: Task) -> BoolArray:
    """Return a mask of the nodes that refused the task in this session, for a reason that no eviction can resolve.

    Earlier sessions do not count, because nodes may have changed while the job was blocked.
    """
    closed = np.zeros(ssn.node_table.n, dtype=np.bool_)
    record = ssn.refusals.fits.get(task.uid)
    if record is not None and record.unresolvable is not None:
        closed[: len(record.unresolvable)] = record.unresolvable
    return closed


# ---------------------------------------------------------------- order


def least_first(ssn: Session, preemptor: Task) -> Callable[[Task, Task], bool]:
    """Return `less(a, b)`, which says whether victim a is evicted before victim b.

    The lowest priority comes first, then the pod with the least unsaved work, and then the plugins decide. Priority
    counts even if no plugin compares priorities. Otherwise a more important pod could be evicted first, and its
    replacement would then preempt the less important pod.
    """
    less = orders.victim_less(ssn, preemptor)

    def by_cost(a: Task, b: Task) -> bool:
        one, other = _rank(ssn, a), _rank(ssn, b)
        return less(a, b) if one == other else one < other

    return by_cost if ssn.eviction_policy.protects else less


def _rank(ssn: Session, task: Task) -> tuple[float, int, float]:
    """Return a victim's sort key: its job's priority, its own priority, and the minutes of work that it would lose."""
    return *priorities_of(task), minutes_since(ssn, saved_minute(task))


def victim_less(ssn: Session, preemptor: Task) -> Callable[[Task, Task], bool]:
    """Return `less(a, b)`, which says whether victim a is evicted before victim b, taking gangs into account.

    Pods that their gangs can spare come first. Among gangs that must be evicted as a whole, the least important and
    then the smallest comes first. `least_first` breaks ties.
    """
    less = least_first(ssn, preemptor)

    def sparing(a: Task, b: Task) -> bool:
        loss_a, loss_b = _loss(a, preemptor), _loss(b, preemptor)
        return loss_a < loss_b if loss_a != loss_b else less(a, b)

    return sparing if ssn.eviction_policy.whole_gangs else less


def _loss(task: Task, preemptor: Task) -> tuple[int, int, int]:
    """Return a sort key for what evicting a pod does to its gang: (1, the job's priority, the number of pods lost) if
    it breaks the gang.

    Otherwise return (0, 0, 0), which sorts first. The preemptor's own gang never counts as broken.
    """
    job = task.job
    if job is None or job is preemptor.job or not gangs.breaks(task):
        return (0, 0, 0)
    return (1, job.priority, gangs.loss(task))


def as_things_stand(ssn: Session, preemptor: Task, tasks: Sequence[Task]) -> Iterable[Task]:
    """Return the pods in their eviction order as of now. Unlike with `in_order`, later evictions do not change the
    result.
    """
    if not ssn.eviction_policy.protects and not ssn.eviction_policy.whole_gangs:
        ordered = victim_order.sorted_victims(ssn, preemptor, tasks)
        if ordered is not None:
            return ordered
    queue = LiveQueue(victim_less(ssn, preemptor), tasks)
    return [queue.pop() for _ in tasks]


def in_order(ctx: PreemptionContext, victims: Sequence[Task]) -> Iterator[Task]:
    """Yield the victims in eviction order.

    The order is decided as the caller reads on, so it reflects the evictions that the caller has made so far.
    """
    if len(victims) == 1:
        yield victims[0]
        return
    task = ctx.ask.task
    if not ctx.ssn.eviction_policy.protects and not ctx.ssn.eviction_policy.whole_gangs:
        yield from victim_order.in_live_order(ctx.ssn, task, victims)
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
