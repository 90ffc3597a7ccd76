"""With reclaim, the reservation of a gang that would borrow yields to other queues within their own shares.

They could evict the gang as soon as it started. If they had to respect its reservation, they would evict long-running
jobs elsewhere while the reserved nodes idle.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.framework.queues.borrowing import is_own, main_resource, reclaims, total_of
from vcsched.model.work import min_runtime_s
from vcsched.plugins.reservation.plan import needed_by

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task

NO_OWNER: Final = -1


class Demand(NamedTuple):
    """The pods that a job needs to start, counted as if they were equal."""

    queue: Queue
    request: Request
    pods: int


def have_precedence(ssn: Session) -> bool:
    """Return whether queues both borrow and reclaim in this session."""
    return not ssn.compat.shares_are_limits and reclaims(ssn)


def demand_of(job: Job, task: Task) -> Demand | None:
    """Return the demand of a pod's job, or None if the pod never reclaims."""
    if job.queue is None or task.never_preempts:
        return None
    return Demand(job.queue, task.request, max(1, job.missing_pods()))


def owner_row(ssn: Session, demand: Demand) -> int:
    """Return the row of the queue if its own share covers a demand now, otherwise `NO_OWNER`."""
    wanted = {column: demand.pods * amount for column, amount in total_of([demand.request]).items()}
    return demand.queue.row if demand.queue.jobs and is_own(ssn, demand.queue, wanted) else NO_OWNER


def yields(ssn: Session, job: Job) -> bool:
    """Return whether the reservation of a job yields. A gang that is larger than its queue's whole share can only ever
    borrow, so it does not yield if a minimum run time makes its start worthwhile."""
    queue = job.queue
    if not have_precedence(ssn) or ssn.own_shares is None or queue is None or not queue.reclaimable:
        return False
    tasks = needed_by(job)
    wanted = total_of([task.request for task in tasks])
    if not wanted or job.partially_bound or is_own(ssn, queue, wanted) or not all(task.preemptable for task in tasks):
        return False
    own = ssn.own_shares()[:, queue.row].tolist()
    main = main_resource(wanted, own)
    return main is None or wanted[main] <= own[main] or not min_runtime_s(tasks[0], ssn.queues)
