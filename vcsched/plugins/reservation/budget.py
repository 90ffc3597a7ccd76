"""Limits how many nodes a job may reserve, and which nodes.

- A job within its queue's own share may reserve any number of nodes, but a queue may have only a few such reservations.
- Among the other jobs, the first gang and the first single pod may reserve any number of nodes.
- Further jobs may reserve only a small fraction of the cluster together.

An existing reservation counts against a job only if the job can use the reserved nodes and may not take them over (see
`outranks`). The reservation of a single pod never counts against a gang.
"""

from math import inf
from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.actions.eviction.search.preemptors import distinct_tasks
from vcsched.plugins.reservation.exclusion import Domain, is_in, wide_terms
from vcsched.plugins.reservation.rank import Rank, outranks
from vcsched.queues.demand import amounts_to_start

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.columns.table import BoolArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.plugins.reservation.kept import ActiveReservation
    from vcsched.plugins.reservation.plan import Plan
    from vcsched.plugins.reservation.table import ReservationTable

FURTHER_FRACTION: Final = 0.02
"""The fraction of all nodes that may be reserved once a second gang, or a second single pod, reserves."""
FIRST_FRACTION: Final = 0.5
"""The fraction of all nodes that may be reserved after a queue's first reservation, if no plugin computes shares."""
LARGE_PLAN_FRACTION: Final = 0.25
"""A plan is large if it has this fraction of the nodes that its job can use."""
MAX_OWNER_RESERVATIONS: Final = 8
"""The most reservations that a queue may have within its own share.

In a large cluster the limit is `FURTHER_FRACTION` of the number of nodes, if that is more.
"""


def most_nodes(ssn: Session, table: ReservationTable, job: Job, rank: Rank) -> float:
    """Return the most nodes that a job may reserve, given the other jobs' reservations. It may be infinity."""
    if not table.all:
        return inf
    if not _fit_capabilities(ssn, table, job, rank):
        return 0.0
    if rank.is_owed:
        count = sum([other.rank.is_owed for other in _ahead_of(job, rank, table.in_queue(job.queue))])
        return inf if count < max(MAX_OWNER_RESERVATIONS, FURTHER_FRACTION * len(ssn.nodes)) else 0.0
    rivals = _ahead_of(job, rank, [other for other in table.all.values() if not other.rank.is_owed])
    if rivals:
        usable = _usable_nodes(ssn, job)
        rivals = [other for other in rivals if _is_rival(other, job, usable)]
    alike = [other for other in rivals if other.rank.is_gang == rank.is_gang]
    if not alike:
        return inf
    are_all_owners = not ssn.queue_shares.allow_borrowing
    is_first = are_all_owners and not any(other.queue is job.queue for other in alike)
    reserved = sum([max(1, len(other.rows)) for other in (alike if rank.is_gang else rivals)])
    return (FIRST_FRACTION if is_first else FURTHER_FRACTION) * len(ssn.nodes) - reserved


def _is_rival(other: ActiveReservation, job: Job, usable: BoolArray) -> bool:
    return any(usable[row] for row in other.rows) if other.rows else other.queue is job.queue


def is_too_distant(ssn: Session, job: Job, plan: Plan, horizon_s: float) -> bool:
    """Return whether a job's planned start is too far in the future to keep nodes idle for it.

    A plan with a quarter or more of the nodes that the job can use must start within `horizon_s`. A plan with an eighth
    may start twice as far ahead, and so on.
    """
    wait_s = plan.at - ssn.now
    return wait_s > horizon_s and wait_s * len(plan.parts) > horizon_s * many_nodes(ssn, job)


def many_nodes(ssn: Session, job: Job) -> float:
    """Return the number of nodes from which a job's reservation counts as large: a quarter of those it can use."""
    return LARGE_PLAN_FRACTION * int(_usable_nodes(ssn, job).sum())


def _ahead_of(job: Job, rank: Rank, among: Iterable[ActiveReservation]) -> list[ActiveReservation]:
    """Return the reservations in `among` that a job must respect: those of other jobs whose nodes it may not take."""
    return [other for other in among if other.job is not job and not outranks(rank, other)]


def closed_to(ssn: Session, table: ReservationTable, job: Job, rank: Rank) -> set[str]:
    """Return the names of the nodes that a job must not reserve, because of reservations that go before it.

    For each reservation that the job may not displace (see `outranks`), these are:

    - the nodes of that reservation;
    - the nodes on which the job's pods would block the reserved gang through anti-affinity.
    """
    ahead = _ahead_of(job, rank, table.all.values())
    closed = {name for other in ahead for name in other.plan.parts}
    domains: set[Domain] = set()
    for task in distinct_tasks(job):
        if (terms := wide_terms(ssn, task)) or table.has_sensitive():
            domains.update([domain for other in ahead for domain in other.exclusions.closed_to(task, terms, [])])
    return closed | {name for name, node in ssn.nodes.items() if is_in(node, domains)} if domains else closed


def _fit_capabilities(ssn: Session, table: ReservationTable, job: Job, rank: Rank) -> bool:
    """Return whether a job fits each of its capabilities together with the reserved jobs that go before it."""
    for capability in ssn.limits.over(job):
        under = [other for other in table.all.values() if capability.covers(other.job)]
        others = [other.wanted | capability.per_job(other.job) for other in _ahead_of(job, rank, under)]
        for column, amount in (amounts_to_start(ssn.space, job) | capability.per_job(job)).items() if others else ():
            most = capability.unused(column) if capability.is_narrow else capability.most[column]
            if amount + sum([each.get(column, 0.0) for each in others]) > most:
                return False
    return True


def _usable_nodes(ssn: Session, job: Job) -> BoolArray:
    """Return a mask of the nodes that could ever take one of a job's pending pods; all nodes if it has none."""
    table, pools, groups = ssn.node_table, ssn.usable.pools(), ssn.usable.groups_of(job)
    usable = np.full(table.n, not job.pending)
    for form in {task.form for task in job.pending.values()}:
        usable |= pools.slots(form, groups, table.alloc[:, : table.n]) > 0
    return usable
