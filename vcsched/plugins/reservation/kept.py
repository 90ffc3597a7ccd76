"""What is kept for one gang: nodes, and as much of its queue's share as it needs.

Others may have what the gang does not need there. Of a node that is what is idle now, and what the pods that are
to leave will give back, less the gang's part; of the queue's share it is what is left when the pods that must
leave for the gang are gone and the gang runs.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from vcsched.model.task import Request
from vcsched.plugins.reservation.plan import SOONEST_S

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.plan import Plan


KnownEnd = Callable[["Task", float], "float | None"]
"""When a pod will be over that runs, or would start now; None if that is not known."""


class Kept:
    """One reservation. `tasks` are those that the gang still needs to start; earlier ones have a lower `number`."""

    def __init__(
        self, ssn: Session, job: Job, tasks: Sequence[Task], plan: Plan, known_end: KnownEnd, number: int
    ) -> None:
        self.job = job
        self.number = number
        self.queue = job.queue
        self._known_end = known_end
        self.uid = job.uid
        self.plan = plan
        self._wanted: dict[int, float] = {}
        for task in tasks:
            for column, amount in task.request.items:
                self._wanted[column] = self._wanted.get(column, 0.0) + amount
        self.was_free = plan.at - ssn.now <= SOONEST_S  # all nodes, when they were chosen
        self.refresh(ssn)

    def refresh(self, ssn: Session) -> bool:
        """Bring it up to date with the cluster; False if one of its nodes is gone."""
        nodes = [ssn.nodes.get(name) for name in self.plan.parts]
        self.priority = self.job.priority
        self.rows = [node.row for node in nodes if node is not None]
        if len(self.rows) < len(nodes):
            return False
        self.spare: list[list[float]] = []  # of each node, by column, beside what is idle
        self.missing = dict(self._wanted)
        for node, part in zip(nodes, self.plan.parts.values(), strict=True):
            assert node is not None
            spare = [0.0] * ssn.space.width
            self.spare.append(spare)
            for column, amount in part.amounts.items():
                spare[column] -= amount
            for task in node.tasks.values():
                if task.uid not in part.leaving and not self.sees_end_of(task, ssn.now):
                    continue
                own = task.job is not None and task.job.queue is self.job.queue
                for column, amount in task.request.items:
                    spare[column] += amount
                    if own and column in self.missing:
                        self.missing[column] -= amount
        return True

    def sees_end_of(self, task: Task, now: float) -> bool:
        """Whether a pod is known to be over when the gang starts, if it starts now or runs already."""
        end = self._known_end(task, now)
        return end is not None and end <= self.plan.at


def with_all(request: Request, kept: Sequence[Kept]) -> Request:
    """What a task asks for, and what these gangs still lack of the same in their queue's share. A pod without GPUs is
    not in the way of a gang that lacks only those."""
    asked = [
        (column, amount + max(0.0, sum([each.missing.get(column, 0.0) for each in kept])) if amount > 0 else amount)
        for column, amount in request.items
    ]
    return Request(tuple(asked), {}, False, 0.0, 0.0)
