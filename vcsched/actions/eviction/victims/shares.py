"""Decides what one queue may reclaim from another, and whether the victim's queue could take the resources back.

See spec 03 §7.6 and 04 §7. Only plugins know what queues deserve. Without such a plugin, no queue has a better right
than another.
"""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from vcsched.actions.placement.fit import may_hold
from vcsched.cache.writes.evictions import EvictionRecords
from vcsched.framework.combining import ABSTAIN
from vcsched.framework.rule_points import Limit
from vcsched.model.protection import is_reclaimable
from vcsched.model.status import BOUND, RUNNING

if TYPE_CHECKING:
    from vcsched.framework.rule_points import TakesBack, VictimPolicyTraits
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask


def knows_shares(traits: VictimPolicyTraits) -> bool:
    """Return whether a plugin with these traits computes queue shares. Reclaim obeys such a plugin, whichever tier it
    is in.
    """
    return traits.spares is not None


def weighs_queues(traits: VictimPolicyTraits) -> bool:
    return traits.weighs_queues


def limits_go_by_amounts(ssn: Session) -> bool:
    """Return whether queue limits are sure to treat all tasks with an equal signature alike, so that one task can stand
    for all.

    The answer is False if a plugin checks limits, but neither computes shares nor adds to the signature. Such a plugin
    might decide by anything, even the pod's name.
    """
    entries = [entry for entry in ssn.allocatable.registered if entry.plugin not in ssn.allocatable.alike]
    entries += ssn.simulate_allocatable.registered
    return all(knows_shares(ssn.reclaimable.traits(entry)) for entry in entries)


def share_lets_go(ssn: Session, reclaimer: Task, victim: Task) -> bool:
    """Return whether every plugin that computes queue shares allows `reclaimer` to evict `victim` now."""
    return plugins_allow_evicting(ssn, knows_shares, reclaimer, [victim])


def plugins_allow_evicting(
    ssn: Session, is_asked: Callable[[VictimPolicyTraits], bool], reclaimer: Task, tasks: Sequence[Task]
) -> bool:
    """Return whether some of the plugins that vote on reclaim all allow `reclaimer` to evict all `tasks` together.

    `is_asked` selects these plugins by their traits.
    """
    voters = ssn.reclaimable
    for entry in voters.registered:
        if is_asked(voters.traits(entry)):
            victims, vote = entry.function(reclaimer, tasks)
            if vote != ABSTAIN and len(victims) < len(tasks):
                return False
    return True


def is_claimed_back(ssn: Session, reclaimer: Task, victim: Task) -> bool:
    """Return whether the victim's queue could at once reclaim the resources back from the reclaimer's queue.

    If so, neither queue has the better right, and the two queues would evict each other for ever. Call this during a
    dry run, after the victim is evicted and the reclaimer is pipelined.
    """
    job = victim.job
    if job is None or not ssn.reclaimable.weighs_queues:
        return False
    return ssn.preemptive(job.queue, [victim]) and plugins_allow_evicting(ssn, weighs_queues, victim, [reclaimer])


def has_won_from(ssn: Session, victim: Job, queue: Queue) -> bool:
    """Return whether the job `victim` is protected from reclaim by `queue`, because it runs on resources that were
    reclaimed from `queue`.

    The job may have got the resources directly or through other jobs. Taking them back could make queues evict each
    other for ever.

    If a plugin computes shares, the protection ends after a back-off, because `queue` may deserve more by then. The
    back-off doubles each time.
    """
    reclaim_pause = ssn.part(EvictionRecords).reclaim_pause(victim, queue.name)
    return reclaim_pause is not None and (reclaim_pause.lasts(ssn.steady) or not ssn.reclaimable.weighs_queues)


def has_reclaimable_status(ssn: Session, task: Task) -> bool:
    """Return whether a pod is far enough in its life for reclaim to evict it."""
    return task.status == RUNNING or (task.status == BOUND and ssn.eviction_policy.reclaims_unstarted)


def may_take(ssn: Session, ask: Ask, victim: Task) -> bool:
    """Return whether reclaim considers a pod: it is in another, reclaimable queue, and no back-off protects it."""
    job = victim.job
    if not has_reclaimable_status(ssn, victim) or not is_reclaimable(victim) or job is None or job.queue is None:
        return False
    if not job.queue.is_reclaimable_by(ask.queue):
        return False
    assert ask.queue is not None
    return not ssn.eviction_policy.reclaim_spares or not has_won_from(ssn, job, ask.queue)


def under_limit(ssn: Session, ask: Ask) -> Limit | None:
    """Return the queue limit that blocks the task: the queues that count against it, and the limited resources.

    Return None if no limit blocks the task, or if no plugin says which limit does. If some plugin enforces limits
    without saying which, all resources are assumed to be limited.
    """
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
    covers = found[0].covers if all(limit.covers is not None for limit in found) else None
    return Limit(set.intersection(*(set(limit.queues) for limit in found)), columns, covers)


def predictors(ssn: Session) -> list[TakesBack]:
    """Return the plugins' `TakesBack` objects, which predict `is_claimed_back` without a dry run.

    The prediction is "yes" only if all of them say so. Return [] if no prediction is possible, because some plugin that
    takes part in the decision offers none.
    """
    traits = {entry.plugin: ssn.reclaimable.traits(entry) for entry in ssn.reclaimable.registered}
    weighing = {plugin: each.takes_back for plugin, each in traits.items() if each.weighs_queues}
    found = [takes_back for takes_back in weighing.values() if takes_back is not None]
    is_all = len(found) == len(weighing) and all(entry.plugin in weighing for entry in ssn.preemptive.registered)
    return found if is_all else []
