"""Tracks what a queue's pods use in each node group, for the queues that have limits by group (spec 06 §5.2)."""

from collections import defaultdict
from collections.abc import Collection
from typing import TYPE_CHECKING, override

from vcsched.columns.change_log import Cursor
from vcsched.columns.journal import SumLedger
from vcsched.kube.keys import NODE_GROUP
from vcsched.model.status import HOLDING

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

Sums = defaultdict[tuple[str, str, str], float]
"""(queue, group, resource) -> amount."""


class GroupUsage(SumLedger):
    """What the queues with node group limits use in each group.

    At the start of each session, the jobs that have changed are recounted. As a ledger, it then follows the session's
    placements and evictions.
    """

    def __init__(self, queues: Collection[str]) -> None:
        self._queues = queues
        self._cursor: Cursor[Job] = Cursor()
        self._of_job: dict[Job, Sums] = {}
        self._at_open: Sums = defaultdict(float)
        self._in_session: Sums = defaultdict(float)

    def begin(self, ssn: Session) -> None:
        """Recount the jobs that have changed since the last session."""
        changed = self._cursor.take(ssn.cluster.job_log)
        if changed is None:
            self._of_job.clear()
            self._at_open.clear()
            changed = [job for name in self._queues for job in ssn.queues[name].jobs.values()]
        for job in changed:
            with ssn.isolate(job):
                sums: Sums = defaultdict(float)  # summed up first, so that an error frees nothing
                for task in job.tasks.values() if job.queue is not None and job.queue.name in self._queues else ():
                    if task.status in HOLDING:
                        self._add(sums, task, 1.0)
                for key, amount in self._of_job.pop(job, Sums()).items():
                    self._at_open[key] -= amount
                if sums:
                    self._of_job[job] = sums
                    for key, amount in sums.items():
                        self._at_open[key] += amount

    def used(self, queue: str, group: str, resource: str) -> float:
        """Return what a queue's pods request of a resource on the nodes of a group."""
        key = queue, group, resource
        return self._at_open.get(key, 0.0) + self._in_session.get(key, 0.0)

    @override
    def count(self, task: Task, sign: float) -> None:
        self._add(self._in_session, task, sign)

    @override
    def reset(self) -> None:
        self._in_session.clear()

    def _add(self, sums: Sums, task: Task, sign: float) -> None:
        queue = task.job.queue_name if task.job is not None else ""
        if queue in self._queues and task.node is not None and (group := task.node.labels.get(NODE_GROUP)) is not None:
            for name, amount in task.request.by_name.items():
                sums[queue, group, name] += sign * amount
