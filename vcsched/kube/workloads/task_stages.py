"""Encodes and decodes the PodGroup annotation `vcsched.io/task-stages`.

In it, the vcjob controller tells the scheduler which tasks of a vcjob get their pods later, because of `dependsOn`. The
annotation is on the PodGroup so that it reaches the scheduler together with the gang's minimum. A vcjob without
`dependsOn` has no such annotation.
"""

from typing import Annotated, Any

import msgspec
from msgspec.structs import replace

from vcsched.kube.objects.base import Wire
from vcsched.kube.objects.workload import Role
from vcsched.kube.workloads.admission import traits_of
from vcsched.kube.workloads.outline import MOST

_LONGEST = 65_536  # bytes; all annotations of an object share one limit


class TaskStage(Wire, frozen=True, kw_only=True, omit_defaults=True):
    """One task of a vcjob, in the PodGroup annotation `vcsched.io/task-stages`.

    - `minimum`: how many of the task's pods belong to the gang.
    - `is_late`: the task's pods are created only after those of other tasks.
    - `pod`: the manifest of the task's first pod.
    """

    name: str
    minimum: Annotated[int, msgspec.Meta(ge=0, le=MOST)] = 0
    is_late: bool = False
    partition_size: int = 0
    pod: dict[str, Any] | None = None


def encode(tasks: list[TaskStage]) -> str:
    """Return the value of the task stages annotation.

    The pod manifests are left out if they would make the value too long.
    """
    raw = msgspec.json.encode(tasks, order="deterministic")
    return (raw if len(raw) <= _LONGEST else msgspec.json.encode([replace(each, pod=None) for each in tasks])).decode()


def roles_in(annotation: str) -> tuple[Role, ...]:
    """Return a `Role` for each vcjob task in a value of `vcsched.io/task-stages`. Raises `msgspec.DecodeError`."""
    return tuple(
        Role(
            name=task.name,
            minimum=task.minimum,
            is_deferred=task.is_late,
            replica_size=max(1, task.partition_size),
            template=msgspec.json.encode(task.pod).decode() if task.is_late and task.pod else "",
            flaw=f"the templates of its tasks exceed {_LONGEST >> 10} KiB" if task.is_late and not task.pod else "",
            traits=traits_of(task.pod or {}),
        )
        for task in msgspec.json.decode(annotation, type=list[TaskStage])
    )
