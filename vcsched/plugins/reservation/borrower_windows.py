"""Gives a starving borrower a protected time window, called its *turn*, in which the job can start.

Without a turn, busy queues within their own shares would take the job's nodes as the nodes are drained. These queues
would also evict the job as soon as it started. During a turn, these queues must respect the job's reservation, and the
job's pods are bound with a minimum run time.

The longer a job has waited, the longer its turn, so eventually a turn outlasts any drain. After a turn, the job's queue
must pause before it gets another. The pause bounds what one queue can cost the other queues, whatever it submits.
"""

from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import MIN_RUNTIME
from vcsched.model import readiness
from vcsched.model.status import ALLOCATED
from vcsched.model.work import min_runtime_s, protection_limit_s
from vcsched.queues.demand import main_resource, total_of

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.kept import ActiveReservation

FRACTION: Final = 1 / 6
"""The length of a turn as a fraction of the job's wait. It is the same fraction of the time between two turns."""
SHORTEST_S: Final = 7200.0
RUNTIME: Final = "1h"
"""The minimum run time that a job gets if it starts in its turn and states none itself."""


class BorrowerWindows:
    """The time windows (turns) in which starving jobs that borrow are protected from other queues.

    They survive a configuration reload. After a restart, each queue can have a new turn at once.
    """

    _ssn: Session

    def __init__(self, starving_s: float) -> None:
        self._starving_s = starving_s
        self._until: dict[str, float] = {}  # by job uid
        # By queue name and `Rank.is_gang`, so that a backlog of single pods does not use up the turns of gangs.
        self._next_at: dict[tuple[str, bool], float] = {}

    def take_over(self, earlier: BorrowerWindows) -> None:
        """Continue the protected time windows of the previous configuration, and the pauses between them."""
        self._until, self._next_at = earlier._until, earlier._next_at

    def begin(self, ssn: Session) -> bool:
        """Start a session, and return whether the protected time window of some job has run out."""
        self._ssn, count = ssn, len(self._until)
        self._next_at = {key: at for key, at in self._next_at.items() if at > ssn.now}
        self._until = {uid: at for uid, at in self._until.items() if at > ssn.now}
        for at in self._until.values():
            ssn.wake_at(at)
        return len(self._until) < count

    def is_of(self, job: Job) -> bool:
        """Return whether a job's protected time window (its turn) is open now.

        During the window, other queues must respect the job's reservation.
        """
        return job.uid in self._until

    def offer(self, active: ActiveReservation) -> None:
        """Begin a protected time window (a turn) for a starving borrower, if the job qualifies.

        The main conditions are:

        - The job's queue is not pausing after an earlier turn.
        - Each pod that the job waits for, and whose end time is known, ends within the window.
        - The job's pods have waited long too, so that no turn follows right after an eviction.
        """
        ssn, key = self._ssn, (active.rank.queue, active.rank.is_gang)
        if key in self._next_at or not protection_limit_s(active.queue, ssn.queues):
            return
        are_pods_new = all(task.created > ssn.now - self._starving_s for task in active.job.pending.values())
        if are_pods_new or self._shields(active):
            return
        length_s = max(SHORTEST_S, FRACTION * (ssn.now - active.job.created))
        if active.last_known_end(ssn.now) < ssn.now + length_s:
            self._until[active.uid], self._next_at[key] = ssn.now + length_s, ssn.now + length_s / FRACTION

    def _shields(self, active: ActiveReservation) -> bool:
        """Return whether the job's queue runs more than its own share on the reserved nodes.

        A protected window for the job would then keep other queues from reclaiming the pods on these nodes. The
        reservation drains these nodes even without a window.
        """
        ssn, queue = self._ssn, active.queue
        if queue is None or not ssn.queue_shares.exist:
            return False
        own: list[float] = ssn.queue_shares.own()[:, queue.row].tolist()
        tasks = [task for name in active.plan.parts for task in active.leaving_from(ssn.nodes[name], ssn.now)]
        held = total_of([task.request for task in tasks if task.job is not None and task.job.queue is queue])
        main = main_resource(active.wanted, own, ssn.type_columns)
        return main is not None and held.get(main, 0.0) > own[main]

    def end(self, active: ActiveReservation) -> None:
        """Close the protected time window of a job that no longer waits, if the job has a window."""
        self._until.pop(active.uid, None)

    def annotations(self, task: Task) -> dict[str, str] | None:
        """Return the minimum run time annotation for a pod that is bound during its job's protected window, or None.

        Only the pods up to the job's minimum get the annotation.
        """
        if (job := task.job) is None or not self.is_of(job) or min_runtime_s(task, self._ssn.queues):
            return None
        bound = readiness.holding(job.counts) - job.counts[ALLOCATED]
        return {MIN_RUNTIME: RUNTIME} if bound < max(1, job.min_available) else None
