"""The budget of reservations: how many nodes may be reserved, and which reservation yields to which.

Gangs and jobs of one pod have a first reservation each, so that neither kind waits for the other. Reservations of a
lower priority never count against a job, and those of single pods never count against a gang. Jobs that
wait for the round of borrowers count as one queue, so that they cannot drain half of the cluster.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from vcsched.eviction.preemptors import distinct_tasks
from vcsched.framework.queues.borrowing import borrows
from vcsched.model import readiness
from vcsched.plugins.reservation.exclusion import Domain, is_in, wide_terms

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.plugins.reservation.kept import ActiveReservation
    from vcsched.plugins.reservation.plan import Plan
    from vcsched.plugins.reservation.together import ReservationTable

MOST: Final = 0.5
"""The fraction of all nodes that may be reserved after adding a queue's first reservation."""
FEW: Final = 0.02
"""The same after adding a further reservation of a queue."""


def is_gang(ssn: Session, job: Job) -> bool:
    """Return whether a job uses the budget of gangs: it is partially bound, or lacks more than one pod."""
    return job.partially_bound or job.min_available - readiness.counted(job.counts) > 1 or ssn.compat.fixed_reservations


def is_borrower(ssn: Session, job: Job) -> bool:
    """Return whether a job is placed only after those within their shares."""
    return ssn.is_at_share is not None and not job.partially_bound and borrows(ssn, job)


def allows(ssn: Session, table: ReservationTable, job: Job, more: int) -> bool:
    """Return whether the budget allows a job this many nodes, in place of any that it has."""
    of_gang, of_borrower = is_gang(ssn, job), is_borrower(ssn, job)
    nodes, is_alone, is_first = 0, True, True
    for kept in table.all.values():
        if kept.priority >= job.priority and kept.job is not job and (kept.is_gang or not of_gang):
            nodes += len(kept.rows)
            if kept.is_gang == of_gang:
                is_alone = is_alone and not kept.rows
                is_first = is_first and kept.queue is not job.queue and not (of_borrower and kept.is_borrower)
    return is_alone or _is_within(ssn, nodes + more, is_first)


def closed_to(ssn: Session, table: ReservationTable, job: Job) -> set[str]:
    """Return the names of the nodes that a job's plan must leave out: those that are reserved, and those on which its
    pods would exclude a reserved gang."""
    of_gang = is_gang(ssn, job)
    ahead = [kept for kept in table.all.values() if kept.job is not job and not _yields(kept, job, of_gang)]
    closed = {name for kept in ahead for name in kept.plan.parts}
    domains: set[Domain] = set()
    for task in distinct_tasks(job):
        if (terms := wide_terms(ssn, task)) or table.has_sensitive():
            domains.update([domain for kept in ahead for domain in kept.exclusions.closed_to(task, terms, [])])
    return closed | {name for name, node in ssn.nodes.items() if is_in(node, domains)} if domains else closed


def displaced_by(ssn: Session, table: ReservationTable, job: Job, plan: Plan) -> list[ActiveReservation]:
    """Return the reservations that must end for a job's new plan: those that share a node with it, and those of a lower
    priority that exceed the budget once it is added."""
    nodes, queues = len(plan.parts), {job.queue}
    displaced = []
    for kept in sorted(table.all.values(), key=lambda kept: -kept.priority):
        is_over = kept.priority < job.priority and not _is_within(ssn, nodes + len(kept.rows), kept.queue not in queues)
        if is_over or not plan.parts.keys().isdisjoint(kept.plan.parts):
            displaced.append(kept)
        else:
            nodes += len(kept.rows)
            queues.add(kept.queue)
    return displaced


def _yields(kept: ActiveReservation, job: Job, of_gang: bool) -> bool:
    """Return whether a job may take a reservation's nodes. A single pod yields only to older gangs of its priority, so
    neither can delay the other for ever."""
    if kept.priority != job.priority:
        return kept.priority < job.priority
    return of_gang and not kept.is_gang and job.created < kept.job.created


def _is_within(ssn: Session, nodes: int, is_first: bool) -> bool:
    return nodes <= (MOST if is_first else FEW) * len(ssn.nodes)
