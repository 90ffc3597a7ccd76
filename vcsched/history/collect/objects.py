"""Pod and vcjob types with extra fields that only the history reads, such as containers' exit codes."""

from datetime import datetime
from typing import Any

from vcsched.kube.objects import VolcanoJob, pod
from vcsched.kube.objects.base import Wire, part
from vcsched.kube.objects.workload import Summary
from vcsched.kube.workloads.status import vcjob
from vcsched.kube.workloads.summary import summary_of


class Terminated(Wire, frozen=True, kw_only=True):
    """The state of a terminated container.

    Its message may be a part of the container's log, so only those who may read logs get it.
    """

    exit_code: int = 0
    reason: str = ""
    message: str = ""
    finished_at: datetime | None = None


class Waiting(Wire, frozen=True, kw_only=True):
    reason: str = ""


class Running(Wire, frozen=True, kw_only=True):
    started_at: datetime | None = None


class ContainerState(Wire, frozen=True, kw_only=True):
    running: Running | None = None
    waiting: Waiting = part(Waiting)
    terminated: Terminated | None = None


class ContainerStatus(pod.ContainerStatus, frozen=True, kw_only=True):
    image: str = ""
    state: ContainerState = part(ContainerState)
    last_state: ContainerState = part(ContainerState)


class PodStatus(pod.PodStatus, frozen=True, kw_only=True):
    reason: str = ""
    container_statuses: tuple[ContainerStatus, ...] = ()
    init_container_statuses: tuple[ContainerStatus, ...] = ()


class PodSpec(pod.PodSpec, frozen=True, kw_only=True):
    restart_policy: str = ""


class DetailedPod(pod.Pod, frozen=True, kw_only=True):
    spec: PodSpec = part(PodSpec)
    status: PodStatus = part(PodStatus)

    def condition(self, kind: str, status: str = "True") -> pod.PodCondition | None:
        """Return the condition of a type, if it has this status."""
        return next((each for each in self.status.conditions if (each.type, each.status) == (kind, status)), None)


class Vcjob(VolcanoJob, frozen=True, kw_only=True):
    """A vcjob with its full status. It is not a `Workload`, the type for objects from which gangs are derived."""

    status: dict[str, Any] | None = None  # type: ignore[assignment]

    @property
    def summary(self) -> Summary:
        """The vcjob's state, in the form that `Workload.summary` has."""
        obj = {"metadata": {"annotations": self.metadata.annotations}, "status": self.status}
        return summary_of(obj, vcjob(obj), "", [])


def seconds(time: datetime | None, otherwise: float) -> float:
    """Return a time in Unix seconds, or `otherwise` if it is None."""
    return otherwise if time is None else time.timestamp()
