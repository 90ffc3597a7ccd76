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
    """Return whether a queue stays within its own share of the main resource if it gets `wanted`.

    The own share is what it would deserve if all queues were busy. `are_held` means that its usage already includes
    `wanted`. The result is True if there are no shares.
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
    """Return whether the configured reclaim spares a PodGroup that is not preemptable."""
    conf = ssn.configuration
    return "gangreclaim" in conf.actions or conf.arguments_of("reclaim").bool("wholeGangs", False)


def end_turn(ssn: Session, borrower: Queue) -> None:
    """Move a queue that has just borrowed, and its ancestors, behind the queues that otherwise rank equal to them."""
    for queue in with_named_parents(borrower, ssn.queues):
        queue.borrowed_at = ssn.cluster_state.changes
