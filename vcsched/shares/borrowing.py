"""Whether a job would borrow, that is, take its queue beyond its share."""

from typing import TYPE_CHECKING

from vcsched.model.amounts.algebra import tolerance
from vcsched.model.queue import with_named_parents
from vcsched.queues.demand import main_resource, next_amounts

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue


def borrows(ssn: Session, job: Job) -> bool:
    """Return whether borrowing is enabled and a job's next admission or pods would exceed its queue's share."""
    shares = ssn.queue_shares
    return shares.allow_borrowing and job.queue is not None and shares.exceeds(job.queue, next_amounts(ssn.space, job))


def is_own(ssn: Session, queue: Queue, wanted: dict[int, float], *, are_held: bool = False) -> bool:
    """Return whether a queue would stay within its own share if it also held `wanted`.

    Only the main resource of `wanted` is checked (see `main_resource`). Set `are_held` if the queue's usage includes
    `wanted` already. The result is True if no plugin computes shares.
    """
    if not ssn.queue_shares.exist:
        return True
    own = ssn.queue_shares.own()[:, queue.row].tolist()
    main = main_resource(wanted, own, ssn.type_columns)
    if main is None:
        return False
    held = ssn.queue_table.cells.charged[main][queue.row] + (0.0 if are_held else wanted[main])
    return bool(held - own[main] < tolerance(ssn.space.names[main]))


def heeds_groups(ssn: Session) -> bool:
    """Return whether reclaim, as it is configured, spares the pods of a PodGroup that is marked as not preemptable."""
    conf = ssn.configuration
    return "gangreclaim" in conf.actions or conf.arguments_of("reclaim").bool("wholeGangs", False)


def note_borrowed(ssn: Session, borrower: Queue) -> None:
    """Record that a queue has just borrowed, so that queues take turns at borrowing.

    The queue and each of its ancestors then come last among the queues with which they tie in the queue order.
    """
    for queue in with_named_parents(borrower, ssn.queues):
        queue.borrowed_at = ssn.cluster_state.changes
