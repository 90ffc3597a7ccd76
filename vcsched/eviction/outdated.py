"""Of which nodes it is no longer known who could go from them, as pods, queues and what these deserve change.

Under proportion queues deserve something else in nearly each session, but for few of them that changes which pods they
give. So only the nodes of these are looked at again.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from vcsched.eviction.shares import Kinds
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class Outdated:
    """`rows` are those where something may have been added to what could go; who forgets them takes them out."""

    def __init__(self, kinds: Kinds) -> None:
        self._kinds = kinds
        self.rows: set[int] = set()
        self._changed: dict[Queue, None] = {}  # queues that hold something else than when they were judged

    def clear(self) -> None:
        """Nothing is known that could be outdated."""
        self.rows.clear()
        self._changed.clear()

    def nodes_of(self, tasks: Iterable[Task]) -> None:
        """These pods may be something else now."""
        self.rows.update([task.node.row for task in tasks if task.node is not None])

    def jobs(self, jobs: Iterable[Job]) -> None:
        """The same of all pods of these jobs."""
        for job in jobs:
            self.nodes_of(job.tasks.values())

    def queue(self, queue: Queue) -> None:
        """What a queue holds has changed."""
        self._changed[queue] = None

    def judge(self, asking: Queue | None) -> None:
        """Nothing is known of all nodes of queues that have changed and give more than before. The one that asks takes
        nothing from itself, so it waits until another one does."""
        for queue in [queue for queue in self._changed if queue is not asking]:
            del self._changed[queue]
            if self._kinds.changed(queue):
                self.jobs(queue.jobs.values())

    def shares(self, ssn: Session, freed: Iterable[int]) -> None:
        """Any queue may deserve something else now. What is kept is as if it had just been found, so nodes that offer
        less are outdated, too: those that pods have left (`freed`), and those of queues that give less."""
        self._changed.clear()
        self.rows.update(freed)
        self.jobs(chain(ssn.cluster_state.earlier[0].values(), ssn.cluster_state.touched.values()))
        for queue in ssn.queues.values():
            if not self._kinds.stay(queue):
                self.jobs(queue.jobs.values())
