"""The pod fields that the controllers decode, and functions that tell from those fields why a pod has ended."""

from typing import NamedTuple

from vcsched.controllers.objects import seconds
from vcsched.kube import keys
from vcsched.kube.objects.base import OwnerReference, Wire, part

DISRUPTED, REJECTED, TIME_LIMIT, OUT_OF_MEMORY = "Disrupted", "Rejected", "DeadlineExceeded", "OutOfMemory"
BLAMELESS = (DISRUPTED, REJECTED)

_REJECTIONS = ("UnexpectedAdmissionError", "TopologyAffinityError", "NodeAffinity", "OutOf")
_FLAWS_OF_THE_POD = ("SysctlForbidden", "AppArmor", "SMTAlignmentError", "PodOSNotSupported")
_BAD_REQUEST = "maximum request size for shared resources"  # NVIDIA's device plugin, about time-sliced GPUs
_AFTER_A_REBOOT = ("Unknown", "ContainerStatusUnknown")


class _Meta(Wire, frozen=True, kw_only=True):
    name: str = ""
    namespace: str = ""
    uid: str = ""
    resource_version: str = ""
    creation_timestamp: str | None = None
    deletion_timestamp: str | None = None
    deletion_grace_period_seconds: int | None = None
    labels: dict[str, str] | None = None
    annotations: dict[str, str] | None = None
    finalizers: tuple[str, ...] = ()
    owner_references: tuple[OwnerReference, ...] = ()


class _Terminated(Wire, frozen=True, kw_only=True):
    exit_code: int = 0
    reason: str = ""
    finished_at: str | None = None


class _Waiting(Wire, frozen=True, kw_only=True):
    reason: str = ""


class _State(Wire, frozen=True, kw_only=True):
    terminated: _Terminated | None = None
    waiting: _Waiting | None = None


class _Requests(Wire, frozen=True, kw_only=True):
    memory: str | float = ""


class _Resources(Wire, frozen=True, kw_only=True):
    requests: _Requests = part(_Requests)


class _ContainerSpec(Wire, frozen=True, kw_only=True):
    name: str = ""
    restart_policy: str = ""
    resources: _Resources = part(_Resources)


class _Container(Wire, frozen=True, kw_only=True):
    name: str = ""
    ready: bool = False
    restart_count: int = 0
    state: _State = part(_State)
    last_state: _State = part(_State)


class _Spec(Wire, frozen=True, kw_only=True):
    scheduler_name: str = ""
    node_name: str = ""
    restart_policy: str = ""
    active_deadline_seconds: int | None = None
    containers: tuple[_ContainerSpec, ...] = ()
    init_containers: tuple[_ContainerSpec, ...] = ()


class _Condition(Wire, frozen=True, kw_only=True):
    type: str = ""
    status: str = ""
    reason: str = ""
    message: str = ""
    last_transition_time: str | None = None


class _Status(Wire, frozen=True, kw_only=True):
    phase: str = ""
    reason: str = ""
    message: str = ""
    start_time: str | None = None
    conditions: tuple[_Condition, ...] = ()
    container_statuses: tuple[_Container, ...] = ()
    init_container_statuses: tuple[_Container, ...] = ()


class WatchedPod(Wire, frozen=True, kw_only=True):
    metadata: _Meta = part(_Meta)
    spec: _Spec = part(_Spec)
    status: _Status = part(_Status)

    @property
    def ends(self) -> list[_Terminated]:
        return [each.state.terminated for each in self.status.container_statuses if each.state.terminated]

    @property
    def finished_s(self) -> float:
        return max((seconds(end.finished_at) for end in self.ends), default=0.0)

    def condition(self, kind: str) -> _Condition:
        """Return the condition of a type, or an empty one."""
        return next((each for each in self.status.conditions if each.type == kind), _Condition())


class Crash(NamedTuple):
    """A container that has exited with an error.

    `is_fatal` is true if it is the pod's main container, the first in the spec, and will not be restarted.
    """

    exit_code: int
    at_s: float
    is_fatal: bool


def crashes_of(pod: WatchedPod) -> tuple[Crash, ...]:
    """Return the crashes of a pod's containers, in the order of its spec.

    Sidecars are left out, because they are killed whenever a pod ends.
    """
    spec, ends = pod.spec, {}
    for each in (*pod.status.init_container_statuses, *pod.status.container_statuses):
        backs_off = each.state.waiting is not None and each.state.waiting.reason == "CrashLoopBackOff"
        end = (each.last_state if backs_off else each.state).terminated
        if end and end.exit_code and (pod.status.phase == "Failed" or end.reason not in _AFTER_A_REBOOT):
            ends[each.name] = end
    inits = [each for each in spec.init_containers if each.name in ends and each.restart_policy != "Always"]
    return tuple(
        Crash(
            ends[each.name].exit_code,
            seconds(ends[each.name].finished_at),
            each is spec.containers[0] and spec.restart_policy == "Never" and not each.restart_policy,
        )
        for each in inits or spec.containers  # those behind a failed init container never ran
        if each.name in ends
    )


def cause_of(pod: WatchedPod) -> str:
    """Return why a pod has failed or is being ended: `TIME_LIMIT`, `OUT_OF_MEMORY`, `DISRUPTED` or `REJECTED`.

    Return "" if no cause outside its own program is known.
    """
    status, reasons = pod.status, {end.reason for end in pod.ends}
    if status.reason == TIME_LIMIT:
        return TIME_LIMIT
    if _has_exhausted_memory(pod):
        return OUT_OF_MEMORY
    if pod.condition(keys.DISRUPTION_TARGET).status == "True":
        return DISRUPTED
    if status.phase != "Failed" or status.reason in _FLAWS_OF_THE_POD or _BAD_REQUEST in status.message:
        return ""
    if status.message.startswith("Pod was rejected") or status.reason.startswith(_REJECTIONS):
        return REJECTED
    if "OOMKilled" in reasons:
        return OUT_OF_MEMORY
    # Containers that never ran, behind a failed init container or in a deleted pod, can have these reasons too.
    inits = (each.state.terminated for each in status.init_container_statuses)
    is_explained = status.reason or pod.metadata.deletion_timestamp or any(end and end.exit_code for end in inits)
    return "" if is_explained or reasons.isdisjoint(_AFTER_A_REBOOT) else DISRUPTED


def _has_exhausted_memory(pod: WatchedPod) -> bool:
    """Whether the kubelet has evicted a pod for using more memory than the pod requested.

    Only the status message shows this.
    """
    message = pod.status.message
    if "low on resource: memory" not in message:
        return False
    return "has larger consumption" in message or not any(
        each.resources.requests.memory for each in pod.spec.containers
    )
