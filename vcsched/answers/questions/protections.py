"""Finds what stops a waiting job from evicting less important pods.

The search examines the pods of many nodes, so it runs only when `explain` is asked about a single job.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from vcsched.actions.eviction.victims import gangs
from vcsched.actions.eviction.victims.candidates import is_critical
from vcsched.actions.eviction.victims.guaranteed import is_guaranteed
from vcsched.answers.questions.waiting import is_under_way
from vcsched.conf.duration import wait_text
from vcsched.kube.keys import PREEMPTABLE
from vcsched.model.amounts.resources import costliest_first
from vcsched.model.protection import is_waived
from vcsched.model.status import EVICTABLE
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.words import named

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.waiting.notes import Why
    from vcsched.reporting.supply import JobDemand
    from vcsched.scheduler import Scheduler

MOST_NAMED = 3
MOST_EXAMINED = 1_000
_EVICTIONS_HELP = (codes.NO_ROOM, codes.RESERVED, codes.LIMIT, codes.SHARE, codes.TOPOLOGY)


def protections(scheduler: Scheduler, job: Job, code: str) -> list[Why]:
    """Return notes on what protects less important pods from being evicted for the waiting `job`.

    There is one note for each different protection, such as a queue that is not reclaimable. `code` is the code of the
    reason why the job waits. The result is empty if evictions cannot help with that reason.
    """
    if code not in _EVICTIONS_HELP or is_under_way(job) or not (scheduler.configuration.may_evict or job.is_routed()):
        return []
    found: dict[str, Why] = {}
    victims = _outranked(scheduler, scheduler.diagnoser.supply.demand_of(job), is_at_limit=code == codes.LIMIT)
    guarantees: dict[Job, str] = {}
    for _, (other, victim) in zip(range(MOST_EXAMINED), victims, strict=False):
        if other not in guarantees:
            guarantees[other] = _guarantee(scheduler, job, other, victim)
        if text := _protection(scheduler, job, other, victim) or guarantees[other]:
            found.setdefault(text, messages.PROTECTED(victim=named(other, job.namespace), protection=text))
    return list(found.values())[:MOST_NAMED]


def _outranked(scheduler: Scheduler, demand: JobDemand, *, is_at_limit: bool) -> Iterator[tuple[Job, Task]]:
    """Yield (job, pod) for each pod that the waiting job of `demand` could preempt or reclaim if nothing protected it.

    A pod counts only if it holds the waiting job's main resource, and the action that would evict it is configured.
    `is_at_limit` means that the job waits because of a capability. Only preemption in its own queue can help then.
    """
    job, borrowers = demand.job, scheduler.diagnoser.borrowers
    if job.queue is None or not (names := costliest_first(demand.needs.amounts)):
        return
    jobs: list[Job] = []
    if scheduler.configuration.lets_preempt(job):
        jobs += [other for other in job.queue.jobs.values() if other.priority < job.priority]
    if scheduler.configuration.reclaims and borrowers is not None and not is_at_limit:
        wanted = {demand.needs.share_name(name): demand.needs.amounts[name] for name in names}
        owing = [queue for name, amount in wanted.items() for queue in borrowers.owing(job.queue, name, amount)]
        jobs += [other for queue in dict.fromkeys(owing) for other in queue.jobs.values()]
    for other in jobs:
        for task in other.tasks.values():
            is_usable = task.node is not None and (is_at_limit or demand.nodes.mask[task.node.row])
            if is_usable and task.status in EVICTABLE and task.request.get(names[0]):
                yield other, task


def _guarantee(scheduler: Scheduler, job: Job, other: Job, victim: Task) -> str:
    if other.queue is job.queue or not gangs.breaks(victim):
        return ""
    gang, reclaimer = [victim, *gangs.others(victim)], None if job.scale_up is None else job.scale_up.task
    if is_guaranteed(scheduler.cache.cluster_state, scheduler.diagnoser.supply.usable, gang, reclaimer):
        return f"without that gang, queue {other.queue_name} would fall below its guarantee"
    return ""


def _protection(scheduler: Scheduler, job: Job, other: Job, victim: Task) -> str:
    ledger, steady = scheduler.cache.evictor.ledger, scheduler.cache.steady()
    if job.pending and all(task.never_preempts for task in job.pending.values()):
        return "this job has preemptionPolicy Never"
    if not victim.preemptable and not is_waived(victim, job):
        return f'that job has {PREEMPTABLE}: "false"'
    if is_critical(victim) and not is_waived(victim, job):
        return "that job has a system priority class or runs in kube-system"
    if other.queue is not None and other.queue is not job.queue:
        if not other.queue.reclaimable:
            return f"queue {other.queue_name} is not reclaimable"
        if (parent := other.queue.protected_by) is not None and not other.queue.is_reclaimable_by(job.queue):
            return f"queue {other.queue_name} is below queue {parent.name}, which is not reclaimable"
        if victim.is_sheltered:
            return f"that job is a notebook, and the share of queue {other.queue_name} covers it"
        if (reclaim_pause := ledger.reclaim_pause(other, job.queue_name)) is not None and reclaim_pause.lasts(steady):
            return f"{reclaim_pause.cause}, and is left alone for another {wait_text(reclaim_pause.until - steady)}"
    if (refusal := ledger.refusals.get(victim.uid)) is not None:
        return "the API server refuses that" + (f": {refusal.pause.cause}" if other.namespace == job.namespace else "")
    now = scheduler.cache.clock()
    return next((text for _, plugin in scheduler.plugins if (text := plugin.protection(job, victim, now))), "")
