"""The interfaces through which actions and plugins use reservations and autoscaling.

Each class here is a default that does nothing. The plugin for the feature sets `Session.reservations` or
`Session.scale_ups` to an instance of its own subclass in `open`. `queues.shares` defines a third interface of this
kind, for `Session.queue_shares`.
"""

from typing import TYPE_CHECKING, ClassVar, Final

import numpy as np

if TYPE_CHECKING:
    from collections.abc import Container, Iterable

    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask


class Reservations:
    """The interface to the nodes, and the parts of queue limits, that are reserved for waiting jobs.

    This default has none.
    """

    exist: ClassVar[bool] = False

    def __init__(self) -> None:
        self.moved_jobs: set[Job | None] = set()
        """The jobs whose pipelined pods a victim search is moving to other nodes, to avoid an eviction.

        Meanwhile, a check of a single node ignores the reservations of these jobs.
        """

    def reserved_for_others(self, ask: Ask, rows: IntArray) -> BoolArray:
        """Return, for each node in `rows`, whether another job's reservation keeps the pod off it.

        Evicting pods from such a node would not help.
        """
        return np.zeros(len(rows), dtype=np.bool_)

    def unreserved(self, ask: Ask, rows: IntArray) -> IntArray:
        """Return the rows that are not `reserved_for_others`."""
        return rows[~self.reserved_for_others(ask, rows)] if self.exist else rows

    def leave_room_for(self, queue: Queue, task: Task) -> bool:
        """Return whether a queue's share has room for a pod, besides what is reserved there for other jobs."""
        return True

    def reserved_in(self, queues: Container[str], task: Task) -> tuple[dict[int, float], str]:
        """Return how much is reserved in these `queues` for jobs other than the task's own.

        The result is the amounts by resource column, and the key of the first job for which they are reserved.
        """
        return {}, ""

    def end_used(self) -> None:
        """End the reservations of the jobs that have started. Call it before a search for victims."""


class NodeScaling:
    """The interface to jobs' requests for nodes from an autoscaler. This default requests none."""

    is_on: ClassVar[bool] = False

    def may_evict(self, job: Job) -> bool:
        """Return whether a job may evict pods. A job that can expect new nodes waits for those instead."""
        return True

    def could_grow_for(self, job: Job) -> bool:
        """Return whether the autoscaler may buy nodes for a job."""
        return False

    def has_order(self, job: Job) -> bool:
        """Return whether the autoscaler is adding nodes for a job, or is likely to."""
        return False

    def note_reservation(self, job: Job, awaited: Iterable[Task]) -> None:
        """Record that a job has a reservation that waits for the `awaited` pods to end."""

    def judge(self, job: Job) -> None:
        """Decide whether a job that has changed should request nodes from the autoscaler.

        Call this when the session closes.
        """


NO_SCALING: Final = NodeScaling()
