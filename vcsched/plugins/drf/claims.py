"""Reclaim in a queue hierarchy: a queue below its *part* takes resources from queues above their parts.

A queue's part is its fair share of the cluster (see `parts`). The queue's jobs fill the part in order of priority, the
highest first. Only the jobs that do not fit the part can be victims.

If a job of higher priority were evicted instead, it would then preempt other jobs of its own queue, perhaps a large
gang. The queue could fall so far below its part that it reclaims from a third queue.
"""

from collections.abc import Sequence
from math import inf
from typing import TYPE_CHECKING, Any, override

from vcsched.columns.space import PODS
from vcsched.columns.table import cells
from vcsched.framework.plugin import Ledger, Op
from vcsched.framework.rule_points import Spares, VictimPolicyTraits
from vcsched.model.amounts.algebra import tolerance
from vcsched.shares.contested_types import ContestedTypes
from vcsched.shares.surplus import Surplus

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.plugins.drf.parts import Parts


class Claims(Ledger):
    """The reclaim rules of the `drf` plugin in a queue hierarchy, for one session.

    It caches which priorities each queue can lose. It is a ledger so that a placement or eviction drops the entry of
    the pod's queue.
    """

    def __init__(self, ssn: Session, parts: Parts) -> None:
        self._parts = parts
        self._held_by_job = ssn.job_table.cells.charged
        held, due = ssn.queue_table.cells.charged, [cells(column) for column in parts.due]
        least = [tolerance(name) for name in ssn.space.names]
        self._terms: list[tuple[memoryview[float], memoryview[float], float]] = list(zip(held, due, least, strict=True))
        self._surplus = Surplus(
            held,
            self._terms,
            due,
            (),
            lambda queue: queue.is_open(),
            asked_for=True,
            rivals=ContestedTypes(ssn),
            contested=parts.contested,
        )
        self._by_priority: dict[int, list[tuple[int, list[int]]]] = {}  # row of a queue -> rows of its jobs
        self._highest: dict[int, list[float]] = {}  # queue row -> result of `_beyond` for each column

    @property
    def traits(self) -> VictimPolicyTraits:
        """The properties of this plugin's vote on victims, which let the victim search skip work."""
        surplus = self._surplus
        spares = Spares(surplus.could_spare, self._parts.due, surplus.under_limit, surplus.is_open, self.most)
        return VictimPolicyTraits.of_shares(spares, surplus.takes_back)

    def may_reclaim(self, queue: Queue, tasks: Sequence[Task]) -> bool:
        """Return whether a queue may reclaim for these tasks.

        The queue must stay within its fair share with the tasks. Also, some queue must hold more than its fair share of
        a resource that the tasks request.
        """
        return self._parts.any_queue_exceeds(tasks) and self._surplus.may_reclaim(queue, tasks)

    def victims(self, reclaimer: Task, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        """Return the candidates that the reclaimer may evict, and the plugin's vote.

        A queue's jobs fill its fair share in order of priority. A candidate qualifies if its job is beyond that share.
        """
        return self._surplus.victims(reclaimer, [task for task in candidates if self._is_beyond(task)])

    def most(self, queue: Queue, request: Request) -> float:
        """Return the highest job priority that a queue can lose to reclaim, or minus infinity if it can lose no job.

        The queue's jobs fill its fair share in order of priority, and the jobs beyond the share can be lost. Only the
        resources in `request` are checked.
        """
        highest = self._highest.get(queue.row)
        if highest is None:
            highest = self._highest[queue.row] = [self._beyond(queue, column) for column in range(len(self._terms))]
        most = -inf
        for column, amount in request.items:
            if amount > 0:
                most = max(most, highest[column])
        return most

    # ------------------------------------------------------------------ statements

    @override
    def apply(self, op: Op, again: Any = None) -> None:
        if op.task.job is not None and op.task.job.queue is not None:
            self._highest.pop(op.task.job.queue.row, None)

    @override
    def undo(self, op: Op, token: Any) -> None:
        self.apply(op)

    # ------------------------------------------------------------------ computing

    def _is_beyond(self, task: Task) -> bool:
        job = task.job
        return job is not None and job.queue is not None and job.priority <= self.most(job.queue, task.request)

    def _beyond(self, queue: Queue, column: int) -> float:
        """Return the highest job priority that a queue can lose because it exceeds its share of one resource.

        That is the highest p such that the jobs of priority p or more together exceed the share. Return minus infinity
        if the queue is within its share.
        """
        held, due, least = self._terms[column]
        beyond = held[queue.row] - due[queue.row]
        highest = -inf
        if column == PODS or beyond < least:
            return highest
        by_job, below = self._held_by_job[column], 0.0
        for priority, rows in self._jobs_of(queue):
            if beyond - below < least:
                break
            highest = float(priority)
            below += sum([by_job[row] for row in rows])
        return highest

    def _jobs_of(self, queue: Queue) -> list[tuple[int, list[int]]]:
        """Return the rows of a queue's jobs, grouped by priority, with the lowest priority first."""
        found = self._by_priority.get(queue.row)
        if found is None:
            rows: dict[int, list[int]] = {}
            for job in queue.jobs.values():
                rows.setdefault(job.priority, []).append(job.row)
            found = self._by_priority[queue.row] = sorted(rows.items())
        return found
