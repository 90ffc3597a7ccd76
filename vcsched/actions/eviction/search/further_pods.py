"""The pending pods that arrays and elastic jobs have above their minimum.

`reclaim` evicts for these pods until the queue reaches its share.
"""

from collections import deque
from typing import TYPE_CHECKING, Final

from vcsched.framework.orders import waiting_tasks
from vcsched.model.status import PENDING

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

PODS_PER_TURN: Final = 64
"""The most pods above its minimum for which a job evicts before the next job is tried.

The victims of all these pods are checked together for unnecessary evictions, which can take quadratic time.
"""

_SORTED_PER_STEP: Final = 4  # pods, for a step of `framework.search_budget`


def may_grow(ssn: Session, job: Job) -> bool:
    """Return whether pods may be evicted for a job's pending pods above its minimum.

    Every plugin except `gang` must consider the job starving. `gang` is ignored, because it says no for any job that
    has its minimum.
    """
    voters = ssn.job_starving.registered
    return bool(job.placeable and voters) and all(each.function(job) for each in voters if each.plugin != "gang")


def has_parts(ssn: Session, job: Job) -> bool:
    """Return whether a job has sub-groups or a topology, so that only the gang placer can tell if its pods fit."""
    return bool(job.policies) or ssn.topology.layout(job) is not None


class FurtherPods:
    """The pending pods above a job's minimum for which a victim search is still worthwhile, in task order.

    An instance lasts for one run of an action, so that a large array is sorted once.
    """

    def __init__(self, ssn: Session, job: Job) -> None:
        self._tasks = deque([task for task in waiting_tasks(ssn, job) if not task.best_effort])
        self._has_parts = has_parts(ssn, job)
        ssn.search_budget.other_steps += len(self._tasks) // _SORTED_PER_STEP

    def candidates(self) -> list[Task]:
        """Return the pending pods to evict for next.

        That is a single pod, unless the job has sub-groups or a topology. Then it is all pods, among which the gang
        placer chooses.
        """
        if self._has_parts:
            return [task for task in self._tasks if task.status == PENDING]
        while self._tasks and self._tasks[0].status != PENDING:
            self._tasks.popleft()
        return [self._tasks[0]] if self._tasks else []

    def give_up(self, failed: list[Task]) -> None:
        """Stop searching for these pods, and for all pending pods of the same form."""
        forms = {task.form for task in failed}
        self._tasks = deque([task for task in self._tasks if task.form not in forms])
