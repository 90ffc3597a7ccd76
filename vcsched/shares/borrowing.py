"""Whether a job would borrow, that is, take its queue beyond its share."""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING

from vcsched.columns.space import PODS
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.queue import with_named_parents
from vcsched.model.status import PIPELINED

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from vcsched.framework.session import Session
    from vcsched.model.amounts.type_columns import TypeColumns
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task


def borrows(ssn: Session, job: Job) -> bool:
    """Return whether a job exceeds its queue's share: with its `minResources` before admission, and then with the pods
    that it lacks for its minimum, or else with one more pod."""
    if not ssn.queue_shares.allow_borrowing or job.queue is None:
        return False
    if job.pending_phase:
        index, minimum = ssn.space.index, (job.min_resources or {}) | (job.min_types or {})
        wanted = {index[name]: n for name, n in minimum.items() if n > 0 and index.get(name, PODS) != PODS}
    else:
        wanted = total_of([task.request for task in islice(job.pending.values(), max(1, job.missing_pods()))])
    return ssn.queue_shares.exceeds(job.queue, wanted)


def still_needed(task: Task) -> dict[int, float]:
    """Return what a pod adds to its queue together with the others that its gang lacks; nothing once it is placed."""
    if task.job is None or task.status == PIPELINED:
        return {}
    pods = max(1, task.job.missing_pods())
    others = [each.request for each in islice(task.job.pending.values(), pods) if each is not task]
    return total_of([task.request, *others][:pods])


def is_own(ssn: Session, queue: Queue, wanted: dict[int, float], *, are_held: bool = False) -> bool:
    """Return whether a queue stays within its own share of the main resource with these amounts, which it may hold
    already. Idle queues do not enlarge that share. Without shares everything is a queue's own."""
    if not ssn.queue_shares.exist:
        return True
    own = ssn.queue_shares.own()[:, queue.row].tolist()
    main = main_resource(wanted, own, ssn.type_columns)
    if main is None:
        return False
    held = ssn.queue_table.cells.charged[main][queue.row] + (0.0 if are_held else wanted[main])
    return bool(held - own[main] < tolerance(ssn.space.names[main]))


def reclaims(ssn: Session) -> bool:
    """Return whether an action is configured that takes back what queues have borrowed."""
    return "reclaim" in ssn.configuration.actions or "gangreclaim" in ssn.configuration.actions


def heeds_groups(ssn: Session) -> bool:
    """Return whether the configured reclaim spares a PodGroup that is not preemptable."""
    conf = ssn.configuration
    return "gangreclaim" in conf.actions or conf.arguments_of("reclaim").bool("wholeGangs", False)


def end_turn(ssn: Session, borrower: Queue) -> None:
    """Put a queue that has just borrowed, and its ancestors, behind the queues that are otherwise equal to them."""
    for queue in with_named_parents(borrower, ssn.queues):
        queue.borrowed_at = ssn.cluster_state.changes


def main_resource(wanted: dict[int, float], share: Sequence[float], types: TypeColumns | None = None) -> int | None:
    """Return the column of a job's main resource among those of which its queue has a share: a device if possible, and
    then the one of which it wants the largest part. A GPU job's CPUs come with the node, so they do not count. With
    `types`, there is none for a job that needs a GPU type of which its queue, unlike of others, has no share."""
    if types is not None and types.typed:
        wanted = types.narrowed(wanted, share)
        if any(share[column] <= 0 for column in wanted if column in types.typed):
            return None
    ranks = [(column > PODS, amount / share[column], column) for column, amount in wanted.items() if share[column] > 0]
    return max(ranks)[2] if ranks else None


def total_of(requests: Iterable[Request]) -> dict[int, float]:
    """Return the sum of some requests by column, without the number of pods."""
    total: dict[int, float] = {}
    for request in requests:
        for column, amount in request.items:
            if amount > 0 and column != PODS:
                total[column] = total.get(column, 0.0) + amount
    return total
