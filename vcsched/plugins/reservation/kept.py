"""One gang's reservation: resources on the gang's planned nodes, and the part of the queue's share that the gang needs.

Other pods may use what the gang does not need:

- On a node: the idle resources, plus the resources of pods that are expected to end in time, minus what the gang needs
  there.
- In the queue: the share that remains once these pods have ended and the gang runs.

For a gang within its queue's own share, the rule on nodes is stricter. Only pods with known end times count as ending
in time, because a guess about which pod ends next may be wrong.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.lengths import never_ends
from vcsched.model.status import RELEASING
from vcsched.model.task import Request
from vcsched.model.waiting.hold import Hold
from vcsched.plugins.reservation.exclusion import Exclusions
from vcsched.plugins.reservation.placements import conflict_kinds
from vcsched.plugins.reservation.queue_time import is_charged
from vcsched.plugins.reservation.rank import Rank
from vcsched.queues.demand import request_of, total_of, total_with_pods
from vcsched.queues.limits import counts_against

if TYPE_CHECKING:
    from collections.abc import Container, Sequence

    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.plan import Plan


PURPOSE = "which has a reservation"
IN_TURN = "which has a reservation (a turn beyond its share, after a long wait)"

KnownEnds = Callable[["list[Task]", float], "dict[Task, float]"]
"""A function that returns the known end of each pod, assuming that a pending pod starts at the given time."""


class ActiveReservation:
    """The reservation of one gang: its nodes, and the part of its queue's limits that the gang needs.

    - `plan`: the reserved nodes, and the gang's expected start.
    - `number`: a serial number, which is lower for older reservations.
    - `wanted`: what the gang needs of its queue's limits, by resource column.
    - `conflict_kinds`: the ways in which the gang's pods can conflict with other pods, such as over host ports.
    - `lends`: whether guests may run on the reserved nodes until the gang can start.
    - `spare`: for each node and resource column, what other pods may use in addition to the idle amount. The value is
      negative where idle resources are reserved.
    - `leaving`: the pods that are expected to end before the gang starts.
    - `earliest`: the time by which a borrowing pod of another queue must end, if it is to use reserved resources. For a
      gang within its queue's own share, guessed end times are ignored here, because the pods may end much sooner.
    - `checked_at`: the steady time of the last dry run that confirmed the plan.
    - `is_suspect`: whether a node has changed since that dry run in a way that may keep the gang from starting.
    - `passed`: the keys of the jobs that lost these nodes to a job of their own queue. These jobs may not displace this
      reservation from another queue, because the jobs could then displace each other in a cycle.
    """

    def __init__(
        self, ssn: Session, job: Job, tasks: Sequence[Task], plan: Plan, known_ends: KnownEnds, number: int, rank: Rank
    ) -> None:
        self.job = job
        self.number = number
        self.queue = job.queue
        self._known_ends = known_ends
        self.uid = job.uid
        self.plan = plan
        self.rank = rank
        self.wanted = total_of([task.request for task in tasks])
        self.request = plan.total() or total_with_pods(tasks)  # with the number of pods, and the GPU types of its nodes
        self.requests = list({task.request: None for task in tasks})
        self.conflict_kinds = frozenset[str]().union(*[conflict_kinds(task) for task in tasks])
        self.exclusions = Exclusions(ssn, plan)
        self.checked_at = ssn.steady
        self.is_suspect = False
        self._basis: list[object] | None = None  # the node objects and the uids of their pods that never end
        self.was_free = plan.is_free()  # when the nodes were chosen
        self.lends = False
        self.passed: set[str] = set()
        self.refresh(ssn)

    def refresh(self, ssn: Session) -> bool:
        """Recompute what the reservation withholds on its nodes, from their current pods.

        This sets `rows`, `spare`, `leaving`, `earliest` and `is_suspect`. Return False if one of the nodes is gone.
        """
        nodes = [ssn.nodes[name] for name in self.plan.parts if name in ssn.nodes]
        self.rows = [node.row for node in nodes]
        if len(nodes) < len(self.plan.parts):
            return False
        self.spare: list[list[float]] = []  # of each node, by column, beside what is idle
        leaving = list(self.plan.ending_in_queue)
        basis: list[object] = []
        for node, part in zip(nodes, self.plan.parts.values(), strict=True):
            spare = [0.0] * ssn.space.width
            self.spare.append(spare)
            for column, amount in part.amounts.items():
                spare[column] -= amount
            basis += [node.obj, node.health.is_set_aside]
            basis += [task.uid for task in node.tasks.values() if never_ends(task)]
            for task in self.leaving_from(node, ssn.now):
                is_known = task.status == RELEASING or self.sees_end_of(task, ssn.now)
                if is_known or not self.plan.ending_in_queue:
                    leaving.append(task)
                for column, amount in task.request.items if is_known or not self.rank.is_owed else ():
                    spare[column] += amount
            for column in part.amounts if self.rank.is_owed else ():
                spare[column] = max(spare[column], -max(0.0, ssn.node_table.cells.idle[column][node.row]))
        self.leaving, self.earliest = leaving, self.plan.at
        if self.rank.is_owed:
            self.earliest = min(self.plan.at, self.last_known_end(ssn.now))
        if self._basis is not None and basis != self._basis:
            self.is_suspect = True
        self._basis = basis
        return True

    def last_known_end(self, now: float) -> float:
        """Return the latest known end time among the pods that the gang waits for; 0 if none is known."""
        return max(self._known_ends(self.plan.awaited(), now).values(), default=0.0)

    def passers_in(self, plan: Plan) -> list[Job]:
        """Return the jobs that overtook this gang, and that the new `plan` now has to wait for.

        Such a job is in the gang's queue, and took a reserved node because of its higher priority.
        """
        parts, in_time = self.plan.parts, set(self.leaving)
        late = [task for task in plan.awaited() if task.node_name in parts and task not in in_time]
        jobs = [task.job for task in late if task.uid not in parts[task.node_name].leaving]
        return [job for job in jobs if job is not None and job.queue is self.queue and job.priority > self.priority]

    def hold(self) -> Hold:
        """Return the reservation as a `Hold`, a record of withheld resources that explains why other jobs wait."""
        amounts = np.maximum(-np.array(self.spare), 0.0)
        purpose = IN_TURN if self.rank.has_turn else PURPOSE
        at, rows = self.plan.at, tuple(self.rows)
        return Hold(self.job, purpose, at, rows, amounts, float(self.priority), at, self.rank.is_firm, not rows)

    @property
    def priority(self) -> int:
        return self.rank.priority

    def leaving_from(self, node: Node, now: float) -> list[Task]:
        """Return the pods of a reserved node that are expected to have ended when the gang starts."""
        planned = self.plan.parts[node.name].leaving
        tasks = list(node.tasks.values())
        if self.was_free:  # the gang starts as soon as these are gone, and recalls no further guest
            return [task for task in tasks if task.status == RELEASING and not never_ends(task)]
        in_time = {task for task, end in self._known_ends(tasks, now).items() if end <= self.plan.at}
        return [task for task in tasks if (task.uid in planned or task in in_time) and not never_ends(task)]

    def sees_end_of(self, task: Task, now: float) -> bool:
        """Return whether a pod is known to end before the gang is expected to start.

        A pod that does not run yet is assumed to start now.
        """
        end = self._known_ends([task], now).get(task)
        return end is not None and end <= self.plan.at


def precedence(kept: ActiveReservation) -> tuple[int, int]:
    """Return the sort key of a reservation within its queue: the highest priority first, then the oldest."""
    return -kept.job.priority, kept.number


def missing_in(ssn: Session, queues: Container[str], reservations: Sequence[ActiveReservation]) -> dict[int, float]:
    """Return how much of a queue limit must stay unused now, so that each of these reservations can start on time.

    The result is by resource column. What running pods will free before a reservation's start is subtracted from its
    needs. `queues` is the limit: a `Capability`, or the names of the queues that it covers.
    """
    missing: dict[int, float] = {}
    balance: dict[int, float] = {}
    counted: set[Task] = set()
    for kept in sorted(reservations, key=lambda each: each.plan.at):
        for task in kept.leaving:
            if task not in counted and counts_against(queues, task.job) and is_charged(ssn, task):
                counted.add(task)
                for column, amount in task.request.items:
                    balance[column] = balance.get(column, 0.0) - amount
        for column, amount in kept.request.items():
            balance[column] = balance.get(column, 0.0) + amount
            missing[column] = max(missing.get(column, 0.0), balance[column])
    return missing


def increased(request: Request, missing: dict[int, float]) -> Request:
    """Return a pod's request plus `missing`, the amounts that reservations need of its queue's limit.

    Only the resources that the pod requests are increased. So a pod without GPUs never waits for a gang that lacks only
    GPUs.
    """
    return request_of({c: amount + missing.get(c, 0.0) if amount > 0 else amount for c, amount in request.items})
