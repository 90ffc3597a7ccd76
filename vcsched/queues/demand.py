"""Computes what a job demands of its queue: which of its pods it needs next, and the resources that they request.

Before admission a job demands its `minResources`, because its pods may not exist yet. Afterwards it demands the pending
pods that it lacks for its minimum.

Amounts are keyed by resource name or by resource column. A GPU that must be of a certain type appears under two keys,
such as `nvidia.com/gpu` and `nvidia.com/gpu:h100`.
"""

from copy import copy
from dataclasses import dataclass, field
from itertools import islice
from typing import TYPE_CHECKING

from vcsched.columns.space import PODS
from vcsched.kube import keys
from vcsched.model import readiness
from vcsched.model.amounts.algebra import add_into
from vcsched.model.amounts.gpu_types import split_name
from vcsched.model.amounts.resources import costliest_first
from vcsched.model.status import PIPELINED
from vcsched.model.task import Request

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from vcsched.columns.space import Space
    from vcsched.model.amounts.type_columns import TypeColumns
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


@dataclass(slots=True)
class Needs:
    """The resources that a job needs in order to start or, once it runs, for one more pod.

    - `who`: what messages call the pods in question, such as "this gang".
    - `amounts`: the resources, by name.
    - `types`: the job's GPUs once more, under the names of the GPU types to which the job is confined.
    - `pods`: the number of pods.
    """

    who: str
    amounts: dict[str, float]
    types: dict[str, float] = field(default_factory=dict)
    pods: int = 0

    def limited(self) -> dict[str, float]:
        """Return the amounts, the GPU types and `pods` in one dictionary by name, to check against queue limits."""
        return {**self.amounts, **self.types, keys.PODS: float(self.pods)}

    def share_name(self, resource: str) -> str:
        """Return the resource name under which the job's need for `resource` is compared with its queue's share.

        If all of the job's GPUs must be of one type, the name includes that type, as in `nvidia.com/gpu:h100`.
        Otherwise the result is `resource` itself.
        """
        whole = [name for name, amount in self.types.items() if amount == self.amounts.get(resource)]
        return min([name for name in whole if split_name(name)[0] == resource], key=len, default=resource)


def _unplaced(job: Job) -> int:
    return max(1, job.min_available - readiness.ready(job.counts) - readiness.waiting(job.counts))


def needed_tasks(job: Job) -> list[Task]:
    """Return the pending pods that a job needs to reach its own minimum and the minimum of each role.

    For a job that has reached them, return one pending pod. Pods with scheduling gates are chosen last.
    """
    missing = _unplaced(job)
    if missing >= len(job.pending) or not (job.gated_count or job.role_minimum):
        return list(islice(job.pending.values(), missing))
    needed, others = job.needed_by_roles(sorted(job.pending.values(), key=lambda task: task.gated))
    return needed + others[: max(0, missing - len(needed))]


def next_tasks(job: Job) -> list[Task]:
    """Return as many pending pods as a job lacks for its minimum, but at least one.

    This is a cheaper variant of `needed_tasks` that ignores roles and scheduling gates.
    """
    return list(islice(job.pending.values(), max(1, job.missing_pods())))


def tasks_to_start(job: Job) -> list[Task]:
    """Return the pending tasks for which a gang needs resources to start. A gang that has started needs none."""
    waiting = [task for task in job.pending.values() if not task.best_effort and not task.gated]
    needed, others = job.needed_by_roles(waiting)
    more = job.min_available - readiness.counted(job.counts) - len(needed)
    return needed + others[: max(0, more)]


def minimum_of(job: Job) -> dict[str, float]:
    """Return a job's `minResources`, with further entries for the GPU types to which the job is confined."""
    return (job.min_resources or {}) | (job.min_types or {})


def needs_of(job: Job) -> Needs:
    """Return what a job needs: `minResources` before admission, otherwise the requests of its `needed_tasks`."""
    who = "one more pod" if job.has_started() else "this gang" if job.min_available > 1 else "this pod"
    if job.pending_phase and job.min_resources:
        minimum = {name: amount for name, amount in job.min_resources.items() if name != keys.PODS}
        return Needs(who, minimum, job.min_types or {}, job.min_available)
    types: dict[str, float] = {}
    amounts: dict[str, float] = {}
    requests: dict[Request, int] = {}
    for task in needed_tasks(job):
        requests[task.request] = requests.get(task.request, 0) + 1
    for request, pods in requests.items():
        for name, amount in request.by_name.items():
            if amount and name != keys.PODS:
                amounts[name] = amounts.get(name, 0.0) + amount * pods
        if request.types is not None:
            add_into(types, {name: amount * pods for name, amount in request.types.amounts.items()})
    return Needs(who, amounts, types, _unplaced(job))


def amounts_to_start(space: Space, job: Job) -> dict[int, float]:
    """Return the requests of a job's `tasks_to_start`, or its `minResources` while those pods do not exist."""
    if len(job.pending) >= job.missing_pods() or not job.pending_phase:
        return total_of([task.request for task in tasks_to_start(job)])
    return _admitted_amounts(space, job)


def next_amounts(space: Space, job: Job) -> dict[int, float]:
    """Return the resources that a job would next add to its queue's usage, by resource column.

    - Before admission: the job's `minResources`.
    - After admission: the requests of the pods that the job lacks for its minimum.
    - Once the job has its minimum: the request of one more pod.
    """
    if job.pending_phase:
        return _admitted_amounts(space, job)
    tasks = needed_tasks(job) if job.missing_pods() > 0 else next_tasks(job)
    return total_of([task.request for task in tasks])


def _admitted_amounts(space: Space, job: Job) -> dict[int, float]:
    """Return a job's `minResources` and their GPU types by resource column, without the number of pods."""
    return {column: amount for column, amount in by_column(space, minimum_of(job)).items() if column != PODS}


def still_needed(task: Task) -> dict[int, float]:
    """Return the summed requests of a pod and of the other pods that its gang lacks for its minimum, by column.

    Return {} if the pod is pipelined already.
    """
    if task.job is None or task.status == PIPELINED:
        return {}
    others = [each.request for each in next_tasks(task.job) if each is not task]
    return total_of([task.request, *others][: max(1, task.job.missing_pods())])


def by_column(space: Space, amounts: Mapping[str, float]) -> dict[int, float]:
    """Return the positive amounts by resource column. A resource without a column is left out."""
    index = space.index
    return {index[name]: amount for name, amount in amounts.items() if amount > 0 and name in index}


def total_of(requests: Iterable[Request]) -> dict[int, float]:
    """Return the sum of some requests by column, without the number of pods."""
    total: dict[int, float] = {}
    for request in requests:
        for column, amount in request.items:
            if amount > 0 and column != PODS:
                total[column] = total.get(column, 0.0) + amount
    return total


def total_with_pods(tasks: Iterable[Task]) -> dict[int, float]:
    """Return the sum of the tasks' requests by column, including the number of pods."""
    total: dict[int, float] = {}
    for task in tasks:
        for column, amount in task.request.items:
            total[column] = total.get(column, 0.0) + amount
    return total


def total_by_name(requests: Iterable[Request]) -> dict[str, float]:
    """Return the sum of some requests by name, with the number of pods and the GPU types."""
    total: dict[str, float] = {}
    for request in requests:
        add_into(total, request.with_type_names())
    return total


def main_resource(wanted: dict[int, float], share: Sequence[float], types: TypeColumns | None = None) -> int | None:
    """Return the column of a job's main resource: the one resource by which the job is compared with its queue's share.

    `wanted` is what the job requests, and `share` is what its queue deserves, both by column. Only the resources of
    which the queue has a share are candidates. A device wins over CPUs and memory, because a GPU job's CPUs come with
    the node. Otherwise the resource of which the job wants the largest fraction of the share wins.

    Return None if the queue has no share of any wanted resource. With `types`, also return None if the job needs a GPU
    type of which the queue has no share.
    """
    if types is not None and types.typed:
        wanted = types.narrowed(wanted, share)
        if any(share[column] <= 0 for column in wanted if column in types.typed):
            return None
    ranks = [(column > PODS, amount / share[column], column) for column, amount in wanted.items() if share[column] > 0]
    return max(ranks)[2] if ranks else None


def costliest_resource(task: Task) -> str:
    """Return the name of the most expensive resource that a pod requests, for which an autoscaler would add a node."""
    return next(iter(costliest_first(task.request.by_name)), keys.PODS)


def request_of(amounts: Mapping[int, float]) -> Request:
    """Return a `Request` with only these amounts by column, for checking them against queue limits."""
    return Request(tuple(amounts.items()), {}, False, 0.0, 0.0)


def ask_with[T](request: Request, question: Callable[[Queue, Task], T], queue: Queue, task: Task) -> T:
    """Call `question(queue, task)` with the task's request temporarily replaced by `request`, and return the result.

    The task itself is passed because plugins may tell tasks apart by identity.
    """
    own, task.request = task.request, request
    try:
        return question(queue, task)
    finally:
        task.request = own


def stand_in(task: Task, request: Request) -> Task:
    """Return a copy of a task with another request, for checks that may modify or keep the task."""
    other = copy(task)
    other.request = request
    return other
