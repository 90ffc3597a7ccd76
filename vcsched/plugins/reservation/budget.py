"""The budget of reservations: how many nodes may be reserved, and which reservation yields to which.

Gangs and jobs of one pod have a first reservation each, so that neither kind waits for the other. Reservations of a
lower priority never count against a job, and those of single pods never count against a gang. Jobs that
wait for the round of borrowers count as one queue, so that they cannot drain half of the cluster.
"""

from __future__ import annotations

from operator import attrgetter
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
    of_gang, own = is_gang(ssn, job), table.all.get(job.key)
    nodes, borrowers = {True: 0, False: 0}, 0
    for (priority, are_gangs, are_borrowers), (count, size) in table.totals.items():
        if own is not None and own.category() == (priority, are_gangs, are_borrowers):
            count, size = count - 1, size - len(own.plan.parts)
        if priority >= job.priority:
            nodes[are_gangs] += size
            borrowers += count if are_borrowers and are_gangs == of_gang else 0
    is_first = not any(
        kept is not own and kept.priority >= job.priority and kept.is_gang == of_gang
        for kept in table.in_queue(job.queue)
    ) and not (borrowers and is_borrower(ssn, job))
    return _is_within(ssn, nodes, more, of_gang, is_first)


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
    of_gang = is_gang(ssn, job)
    nodes = {of_gang: len(plan.parts), not of_gang: 0}
    served = {(job.queue, of_gang)}
    overlapping = {table.at(ssn.nodes[name].row) for name in plan.parts}
    displaced = []
    for kept in sorted(table.all.values(), key=attrgetter("priority"), reverse=True):
        is_first = (kept.queue, kept.is_gang) not in served
        is_over = kept.priority < job.priority and not _is_within(ssn, nodes, len(kept.rows), kept.is_gang, is_first)
        if is_over or kept in overlapping:
            displaced.append(kept)
        else:
            nodes[kept.is_gang] += len(kept.rows)
            served.add((kept.queue, kept.is_gang))
    return displaced


def _yields(kept: ActiveReservation, job: Job, of_gang: bool) -> bool:
    """Return whether a job may take a reservation's nodes. A single pod yields only to older gangs of its priority, so
    neither can delay the other for ever."""
    if kept.priority != job.priority:
        return kept.priority < job.priority
    return of_gang and not kept.is_gang and job.created < kept.job.created


def _is_within(ssn: Session, ahead: dict[bool, int], more: int, of_gang: bool, is_first: bool) -> bool:
    """Return whether `more` nodes fit the budget after those `ahead`, which are counted by whether gangs have them."""
    nodes = more + ahead[True] + (0 if of_gang else ahead[False])
    return not ahead[of_gang] or nodes <= (MOST if is_first else FEW) * len(ssn.nodes)
