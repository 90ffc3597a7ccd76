"""Lists what may be evicted for a gang, as `Offer`s: single pods that their jobs can spare, and whole jobs."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from vcsched.actions.eviction.search.cost import rounded, victim_priority, work_of
from vcsched.actions.eviction.victims import gangs
from vcsched.model.status import EVICTABLE, HOLDING
from vcsched.model.work import dominant_share

if TYPE_CHECKING:
    from vcsched.actions.eviction.victims.candidates import PreemptionContext
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.task import Request, Task


class Offer:
    """One option for an eviction: either a single pod above its job's minimum, or all pods of a job.

    - `is_whole`: whether the option is all pods of the job.
    - `breaks`: 1 if the eviction stops a job that has its minimum, and otherwise 0.
    - `work`: the work that the evicted pods lose.
    - `is_refused`: set by the search when the plugins have refused the eviction.
    """

    def __init__(self, job: Job, tasks: list[Task], work: float, *, is_whole: bool) -> None:
        self.work = work
        self.job = job
        self.tasks = tasks
        self.priority = victim_priority(tasks[0])
        self.is_whole = is_whole
        self.breaks = int(is_whole and job.is_whole())
        self.is_refused = False

    def size(self, ssn: Session) -> float:
        """Return the sum of the pods' dominant shares of the cluster."""
        return sum([dominant_share(task.request, ssn.total.tolist(), ssn.space.index) for task in self.tasks])

    def evict(self, ctx: PreemptionContext, statement: Statement) -> bool:
        """Evict the offer's pods and return True if all rules allow it now. Otherwise change nothing and return
        False.
        """
        mark = statement.mark()
        for task in self.tasks:
            if task.status not in HOLDING:
                continue  # it went with an earlier pod or offer
            unit = ctx.unit(task) if self.is_whole or is_surplus(task) else []
            if not unit or (len(unit) == 1 and not ctx.allows(task)):
                statement.rollback(mark)
                return False
            reason = ctx.reason(self.tasks if self.is_whole else unit)
            for victim in unit:
                statement.evict(victim, reason)
        return True


def total_work(offers: Iterable[Offer]) -> float:
    """Return the work that is destroyed by evicting all these pods and jobs."""
    return rounded(sum([offer.work for offer in offers]))


def is_surplus(task: Task) -> bool:
    """Return whether a job can spare this pod: without it, the job and its roles and sub-groups still have their
    minimums.
    """
    return task.job is not None and gangs.spare(task.job) > 0 and not gangs.breaks(task)


def eviction_options(ctx: PreemptionContext, victims: Iterable[Task], *, allows_whole: bool) -> list[Offer]:
    """Return the options for evicting these pods: each pod that its job can spare, and each of their jobs as a whole.

    Without `allows_whole`, a job that has its minimum is not listed as a whole. The options that destroy the least work
    come first. Ties go to those that stop no job, and then to the smallest, the least important and the youngest.
    """
    offers: list[Offer] = []
    jobs: dict[Job, set[Request]] = {}  # with the requests of the pods that are victims in their own right
    for task in victims:
        if task.job is not None and ctx.may_look_at(task):
            jobs.setdefault(task.job, set()).add(task.request)
            if is_surplus(task):
                offers.append(Offer(task.job, [task], work_of(ctx.ssn, [task]), is_whole=False))
    for job, requests in jobs.items():
        tasks = [task for task in job.tasks.values() if task.status in HOLDING]
        tasks.sort(key=lambda task: task.request not in requests)  # the first one has to exceed its queue's share
        if len(tasks) <= gangs.spare(job) or not (allows_whole or not job.is_whole()):
            continue
        if all(task.status in EVICTABLE and ctx.may_look_at(task) for task in tasks):
            offers.append(Offer(job, tasks, work_of(ctx.ssn, tasks), is_whole=True))
    return sorted(offers, key=_cheapness)


def _cheapness(offer: Offer) -> tuple[float, int, int, int, int, float, int, str]:
    first = offer.tasks[0]
    order = first.priority, -first.created, -(first.index or 0), first.uid
    return rounded(offer.work), offer.breaks, len(offer.tasks), offer.job.priority, *order
