"""A sub-job: a sub-group of a job's tasks with a minimum of its own (spec 01 §4).

A job without `subGroupPolicy` has a single sub-job, the *default* sub-job, which has the job's key and the job's
minimum. In other jobs, the tasks that match no policy belong to the default sub-job.
"""

from typing import TYPE_CHECKING

from vcsched.model import readiness
from vcsched.model.status import STATUSES

if TYPE_CHECKING:
    from vcsched.kube.objects import NetworkTopology
    from vcsched.model.job import Job
    from vcsched.model.task import Task


class SubJob:
    """A sub-group of a gang. `tasks` is by uid and `counts` by status. `policy` is "" for the default sub-job.
    `collected` is how many of the succeeded pods in `counts` have been deleted.
    """

    __slots__ = (
        "allocated_hypernode", "collected", "counts", "job", "key", "match_index",
        "min_available", "nominated_hypernode", "policy", "tasks", "topology",
    )  # fmt: skip

    def __init__(
        self,
        job: Job,
        key: str,
        policy: str,
        min_available: int,
        match_index: int,
        topology: NetworkTopology | None,
    ) -> None:
        self.job = job
        self.key = key
        self.policy = policy
        self.min_available = min_available
        self.match_index = match_index
        self.topology = topology
        self.tasks: dict[str, Task] = {}
        self.counts = [0] * (STATUSES + 1)
        self.collected = 0
        self.allocated_hypernode = ""
        self.nominated_hypernode = ""

    @property
    def priority(self) -> int:
        """The highest priority of its tasks, at least 0 (spec 01 §4)."""
        return max(0, max((t.priority for t in self.tasks.values()), default=0))

    def is_ready(self) -> bool:
        return self._counted() >= self.min_available

    def is_pipelined(self) -> bool:
        return self._counted() + readiness.waiting(self.counts) >= self.min_available

    def missing_pods(self) -> int:
        """Return how many more pods have to be placed or pipelined for the minimum."""
        return self.min_available - self._counted() - readiness.waiting(self.counts)

    def _counted(self) -> int:
        """Return how many pods count towards the sub-group's minimum.

        After a scheduler restart, succeeded pods that were deleted are known only as a number, without their
        sub-groups. If this sub-group has fewer pods than its minimum, the missing pods are assumed to be among them.
        """
        counted, restored = readiness.counted(self.counts), self.job.restored
        if restored and self.policy:
            counted += min(restored, max(0, self.min_available - readiness.valid(self.counts)))
        return counted
