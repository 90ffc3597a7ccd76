"""Gives a *turn* to a borrowing job that has waited for `starving-after`: a period in which it can get started.

Without a turn, queues within their own shares would take the job's reserved nodes as the nodes are drained. These
queues would also reclaim from the job as soon as it started. During a turn, these queues must respect the job's
reservation, and the job's pods are bound with a minimum run time.

The longer a job has waited, the longer its turn, so eventually a turn lasts long enough to drain the nodes. After a
turn, the job's queue must pause before it gets another. The pause bounds what one queue can cost the other queues,
whatever it submits.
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
"""The length of a turn as a fraction of the job's wait. A queue also spends at most this fraction of time in turns."""
SHORTEST_S: Final = 7200.0
RUNTIME: Final = "1h"
"""The minimum run time that a job gets if it starts in its turn and states none itself."""


class BorrowerWindows:
    """Tracks turns: the periods in which a borrowing job that has waited too long is protected from other queues.

    Turns, and the pauses between a queue's turns, survive a configuration reload. After a restart, each queue can have
    a new turn at once.
    """

    _ssn: Session

    def __init__(self, starving_s: float) -> None:
        self._starving_s = starving_s
        self._until: dict[str, float] = {}  # by job uid
        # By queue name and `Rank.is_gang`, so that a backlog of single pods does not use up the turns of gangs.
        self._next_at: dict[tuple[str, bool], float] = {}

    def take_over(self, earlier: BorrowerWindows) -> None:
        """Continue the turns, and the pauses between them, of `earlier`, the instance of the previous configuration."""
        self._until, self._next_at = earlier._until, earlier._next_at

    def begin(self, ssn: Session) -> bool:
        """Start a session, and return whether the turn of some job has run out."""
        self._ssn, count = ssn, len(self._until)
        self._next_at = {key: at for key, at in self._next_at.items() if at > ssn.now}
        self._until = {uid: at for uid, at in self._until.items() if at > ssn.now}
        for at in self._until.values():
            ssn.wake_at(at)
        return len(self._until) < count

    def is_of(self, job: Job) -> bool:
        """Return whether a job has a turn now, so that other queues must respect its reservation."""
        return job.uid in self._until

    def offer(self, active: ActiveReservation) -> None:
        """Begin a turn for the borrowing job that has the reservation `active`, if the job qualifies.

        The main conditions are:

        - The job's queue is not pausing after an earlier turn.
        - None of the pods that the job waits for is known to outlast the turn.
        - A pending pod of the job has itself waited for `starving-after`. So a job that was just evicted gets no turn.
        """
        ssn, key = self._ssn, (active.rank.queue, active.rank.is_gang)
        if key in self._next_at or not protection_limit_s(active.queue, ssn.queues):
            return
        are_pods_new = all(task.created > ssn.now - self._starving_s for task in active.job.pending.values())
        if are_pods_new or self._would_shield_borrowed_pods(active):
            return
        length_s = max(SHORTEST_S, FRACTION * (ssn.now - active.job.created))
        if active.last_known_end(ssn.now) < ssn.now + length_s:
            self._until[active.uid], self._next_at[key] = ssn.now + length_s, ssn.now + length_s / FRACTION

    def _would_shield_borrowed_pods(self, active: ActiveReservation) -> bool:
        """Return whether the pods that the job's own queue runs on the reserved nodes exceed that queue's own share.

        The job then gets no turn, because a turn would keep other queues from reclaiming these pods. The reservation
        drains the nodes even without a turn.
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
        """End the turn of a job that no longer waits, if it has one."""
        self._until.pop(active.uid, None)

    def annotations(self, task: Task) -> dict[str, str] | None:
        """Return the minimum run time annotation for a pod that is bound during its job's turn, or None.

        Only the pods up to the job's minimum get the annotation, and only if they have no minimum run time already.
        """
        if (job := task.job) is None or not self.is_of(job) or min_runtime_s(task, self._ssn.queues):
            return None
        bound = readiness.holding(job.counts) - job.counts[ALLOCATED]
        return {MIN_RUNTIME: RUNTIME} if bound < max(1, job.min_available) else None
