"""One gang's reservation: resources on its planned nodes, and the part of its queue's share that it needs.

Other pods may use what the gang does not need. On a node, that is the idle resources plus those of the pods that are
expected to end in time, minus the gang's part. In the queue, it is the share that remains once those pods have ended
and the gang runs.
"""

from __future__ import annotations

from collections.abc import Callable
from math import inf
from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.lengths import never_ends
from vcsched.model.status import RELEASING
from vcsched.model.task import Request
from vcsched.model.waiting.hold import Hold
from vcsched.plugins.reservation.exclusion import Exclusions
from vcsched.plugins.reservation.placements import conflict_kinds
from vcsched.plugins.reservation.trial import total_request

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.plan import Plan


PURPOSE = "which has a reservation"

KnownEnd = Callable[["Task", float], "float | None"]
"""Returns when a running pod, or one that starts at the given time, is known to end; None if that is unknown."""

Category = tuple[int, bool, bool]
"""What the budget tells apart: the priority, and whether the job is a gang and a borrower."""


class ActiveReservation:
    """The reservation of one gang. `tasks` are those that it needs to start. Older reservations have a lower `number`.

    `spare` has, for each node and resource column, what other pods may use in addition to the idle amount; it is
    negative where idle resources are reserved. `missing` is what the gang needs of its queue's share beyond what the
    ending pods release. `checked_at` is the monotonic time of the last trial, and `is_suspect` says that a node has
    changed since in a way that may rule the gang out. `is_gang` says which budget it uses, and `lends` whether its
    nodes take guests. `conflict_kinds` are those of its pods together.
    """

    def __init__(
        self, ssn: Session, job: Job, tasks: Sequence[Task], plan: Plan, known_end: KnownEnd, number: int
    ) -> None:
        self.job = job
        self.number = number
        self.queue = job.queue
        self._known_end = known_end
        self.uid = job.uid
        self.plan = plan
        self._wanted = total_request(tasks)
        self.requests = list({task.request: None for task in tasks})
        self.conflict_kinds = frozenset[str]().union(*[conflict_kinds(task) for task in tasks])
        self.exclusions = Exclusions(ssn, plan)
        self.checked_at = ssn.steady
        self.is_suspect = False
        self._basis: list[object] | None = None  # the node objects and the uids of their pods that never end
        self.was_free = plan.is_free()  # when the nodes were chosen
        self.is_gang = True
        self.is_borrower = False
        self.borrower = inf  # the row of its queue if it yields to owners
        self.lends = False
        self.refresh(ssn)

    def refresh(self, ssn: Session) -> bool:
        """Recompute `rows`, `spare`, `missing` and `is_suspect`. Returns False if one of the nodes is gone."""
        nodes = [ssn.nodes.get(name) for name in self.plan.parts]
        self.priority = self.job.priority
        self.rows = [node.row for node in nodes if node is not None]
        if len(self.rows) < len(nodes):
            return False
        self.spare: list[list[float]] = []  # of each node, by column, beside what is idle
        self.missing = dict(self._wanted)
        basis: list[object] = []
        for node, part in zip(nodes, self.plan.parts.values(), strict=True):
            assert node is not None
            spare = [0.0] * ssn.space.width
            self.spare.append(spare)
            for column, amount in part.amounts.items():
                spare[column] -= amount
            basis += [node.obj, node.health.is_set_aside]
            basis += [task.uid for task in node.tasks.values() if never_ends(task)]
            for task in self.leaving_from(node, ssn.now):
                own = task.job is not None and task.job.queue is self.job.queue
                for column, amount in task.request.items:
                    spare[column] += amount
                    if own and column in self.missing:
                        self.missing[column] -= amount
        if self._basis is not None and basis != self._basis:
            self.is_suspect = True
        self._basis = basis
        return True

    def hold(self) -> Hold:
        """Return the reservation as an entry of the list of holds."""
        amounts = np.maximum(-np.array(self.spare), 0.0) if self.rows else None
        return Hold(self.job, PURPOSE, self.plan.at, tuple(self.rows), amounts, float(self.priority), self.plan.at)

    def category(self) -> Category:
        return self.priority, self.is_gang, self.is_borrower

    def leaving_from(self, node: Node, now: float) -> list[Task]:
        """Return the pods of a reserved node that are expected to have ended when the gang starts."""
        planned = self.plan.parts[node.name].leaving
        ending = [task for task in node.tasks.values() if not never_ends(task)]
        if self.was_free:  # the gang starts as soon as these are gone, and recalls no further guest
            return [task for task in ending if task.status == RELEASING]
        return [task for task in ending if task.uid in planned or self.sees_end_of(task, now)]

    def sees_end_of(self, task: Task, now: float) -> bool:
        """Return whether a pod that runs, or starts now, is known to end before the gang is expected to start."""
        end = self._known_end(task, now)
        return end is not None and end <= self.plan.at


def with_all(request: Request, kept: Sequence[ActiveReservation]) -> Request:
    """Return a request increased by what these reservations miss of their queue's share.

    Only resources that the request asks for are increased, so a pod without GPUs never waits for a gang that lacks only
    GPUs.
    """
    asked = [
        (column, amount + max(0.0, sum([each.missing.get(column, 0.0) for each in kept])) if amount > 0 else amount)
        for column, amount in request.items
    ]
    return Request(tuple(asked), {}, False, 0.0, 0.0)
