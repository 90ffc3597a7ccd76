"""What a waiting job needs in order to start, or to grow."""

from __future__ import annotations

from dataclasses import dataclass, field
from itertools import islice
from typing import TYPE_CHECKING

from vcsched.kube.keys import PODS
from vcsched.model import readiness
from vcsched.model.amounts.algebra import add_into
from vcsched.model.amounts.gpu_types import split_name
from vcsched.model.status import SUCCEEDED

if TYPE_CHECKING:
    from collections.abc import Mapping

    from vcsched.columns.space import Space
    from vcsched.model.job import Job
    from vcsched.model.task import Request, Task


@dataclass(slots=True)
class Needs:
    """The resources that a job needs. `who` is the subject for sentences, such as "this gang". `types`
    has its GPUs once more, by the types to which it is confined."""

    who: str
    amounts: dict[str, float]
    types: dict[str, float] = field(default_factory=dict)
    pods: int = 0

    def limited(self) -> dict[str, float]:
        """Return all amounts that a queue can limit."""
        return {**self.amounts, **self.types, PODS: float(self.pods)}

    def share_name(self, resource: str) -> str:
        """Return the name under which the job's share of a resource is judged: that with the fewest GPU types."""
        whole = [name for name, amount in self.types.items() if amount == self.amounts.get(resource)]
        return min([name for name in whole if split_name(name)[0] == resource], key=len, default=resource)


def by_column(space: Space, amounts: Mapping[str, float]) -> dict[int, float]:
    """Return the positive amounts by resource column. A resource without a column is left out."""
    index = space.index
    return {index[name]: amount for name, amount in amounts.items() if amount > 0 and name in index}


def needed_tasks(job: Job) -> list[Task]:
    """Return the pending pods that a job lacks for its minima, or else one more. Gated pods are taken last."""
    missing = max(1, job.min_available - readiness.ready(job.counts))
    if missing >= len(job.pending) or not (job.gated_count or job.role_minimum):
        return list(islice(job.pending.values(), missing))
    needed, others = job.needed_by_roles(sorted(job.pending.values(), key=lambda task: task.gated))
    return needed + others[: max(0, missing - len(needed))]


def needs_of(job: Job) -> Needs:
    """Return what a job needs: `minResources` before admission, otherwise the requests of its `needed_tasks`."""
    who = "one more pod" if job.has_started() else "this gang" if job.min_available > 1 else "this pod"
    if job.pending_phase and job.min_resources:
        minimum = {name: amount for name, amount in job.min_resources.items() if name != PODS}
        return Needs(who, minimum, job.min_types or {}, job.min_available)
    types: dict[str, float] = {}
    amounts: dict[str, float] = {}
    requests: dict[Request, int] = {}
    for task in needed_tasks(job):
        requests[task.request] = requests.get(task.request, 0) + 1
    for request, pods in requests.items():
        for name, amount in request.by_name.items():
            if amount and name != PODS:
                amounts[name] = amounts.get(name, 0.0) + amount * pods
        if request.types is not None:
            add_into(types, {name: amount * pods for name, amount in request.types.amounts.items()})
    placed = readiness.holding(job.counts) + readiness.waiting(job.counts) + job.counts[SUCCEEDED]
    return Needs(who, amounts, types, max(1, job.min_available - placed))
