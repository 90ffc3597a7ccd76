"""The spec of a vcjob: its defaults, and its typed form (spec 09 §1, §8)."""

# ruff: noqa: RUF012 (msgspec copies the empty dict of a field for each object)

import hashlib
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Annotated, Any, TypedDict

import msgspec

from vcsched.controllers.objects import Obj, at, depth_of, name_of, namespace_of, uid_of
from vcsched.kube.nesting import without_nulls
from vcsched.kube.objects.base import Wire

DEFAULT_MAX_RETRY = 3
MOST_PODS = 150_000  # what a Kubernetes cluster holds
DEEPEST = 64  # less than `nesting.KEPT_LEVELS`, so that a spec that was pruned is never used or written back
_IMPLIED_PLUGINS = {"tensorflow": ("svc",), "pytorch": ("svc",), "ray": ("svc",), "mpi": ("svc", "ssh")}

Count = Annotated[int, msgspec.Meta(ge=0)]


class Policy(Wire, frozen=True, kw_only=True):
    action: str = ""
    event: str = ""
    events: tuple[str, ...] = ()
    exit_code: int | None = None
    timeout: str = ""

    @property
    def all_events(self) -> tuple[str, ...]:
        return tuple(dict.fromkeys((*self.events, self.event) if self.event else self.events))


class DependsOn(Wire, frozen=True, kw_only=True):
    name: tuple[str, ...] = ()
    iteration: str = "all"


class Partitions(Wire, frozen=True, kw_only=True):
    total_partitions: Count = 0
    partition_size: Count = 0
    min_partitions: Count = 0
    network_topology: dict[str, Any] | None = None


class Task(Wire, frozen=True, kw_only=True):
    name: str = ""
    replicas: Count = 0
    min_available: Count = 0
    max_retry: int = DEFAULT_MAX_RETRY
    template: dict[str, Any] = {}
    policies: tuple[Policy, ...] = ()
    topology_policy: str = ""
    depends_on: DependsOn | None = None
    partition_policy: Partitions | None = None

    @property
    def pod_spec(self) -> Obj:
        return self.template.get("spec") or {}

    @property
    def containers(self) -> list[Obj]:
        """The containers of the template, with its init containers."""
        return [*self.pod_spec.get("initContainers", ()), *self.pod_spec.get("containers", ())]

    @property
    def prerequisites(self) -> tuple[str, ...]:
        """The tasks that `dependsOn` names."""
        return self.depends_on.name if self.depends_on else ()

    def may_start(self, is_ready: Mapping[str, bool]) -> bool:
        """Whether `dependsOn` is met, given which tasks are ready."""
        if self.depends_on is None or not self.depends_on.name:
            return True
        met = (is_ready[name] for name in self.depends_on.name)
        return any(met) if self.depends_on.iteration == "any" else all(met)

    def partition_of(self, index: int) -> int | None:
        size = self.partition_policy.partition_size if self.partition_policy else 0
        return index // size if size else None


class Volume(Wire, frozen=True, kw_only=True):
    mount_path: str = ""
    volume_claim_name: str = ""
    volume_claim: dict[str, Any] | None = None


class JobSpec(Wire, frozen=True, kw_only=True):
    scheduler_name: str = ""
    queue: str = ""
    min_available: Count = 0
    min_success: Count | None = None
    max_retry: Count = DEFAULT_MAX_RETRY
    priority_class_name: str = ""
    network_topology: dict[str, Any] | None = None
    volumes: tuple[Volume, ...] = ()
    plugins: dict[str, tuple[str, ...]] = {}
    policies: tuple[Policy, ...] = ()
    tasks: tuple[Task, ...] = ()


@dataclass(slots=True)
class Job:
    """A vcjob with its defaults applied. `obj` is the object as the API server has it."""

    obj: Obj
    spec: JobSpec
    tasks: dict[str, Task] = field(init=False)
    replicas: int = field(init=False)

    def __post_init__(self) -> None:
        self.tasks = {task.name: task for task in self.spec.tasks}
        self.replicas = sum(task.replicas for task in self.spec.tasks)

    @property
    def name(self) -> str:
        return name_of(self.obj)

    @property
    def namespace(self) -> str:
        return namespace_of(self.obj)

    @property
    def uid(self) -> str:
        return uid_of(self.obj)

    @property
    def has_task_minima(self) -> bool:
        """Whether each task's `minAvailable` is enforced.

        That is so only if the job's `minAvailable` is at least the sum of the tasks' values.
        """
        return self.spec.min_available >= sum(task.min_available for task in self.spec.tasks)

    def lacks_minimum(self, failed: Counter[str]) -> bool:
        """Return whether the job is below its minimum if its failed pods are not counted.

        `failed` has the number of failed pods by task.
        """
        return self.replicas - failed.total() < self.spec.min_available or (
            self.has_task_minima
            and any(task.replicas - failed[task.name] < task.min_available for task in self.spec.tasks)
        )

    def pod_name(self, task: str, index: int) -> str:
        return f"{self.name}-{task}-{index}"

    def expects(self, task: str, index: int) -> bool:
        """Whether the spec has a pod of this task and index."""
        return task in self.tasks and 0 <= index < self.tasks[task].replicas

    def gang_sizes(self, tasks: Sequence[Task]) -> list[int]:
        """Return how many pods of each of `tasks` make up the job's `minAvailable`.

        If the tasks' minimums are enforced, each task first contributes its own minimum. The remaining pods come from
        the earliest tasks.
        """
        sizes = [task.min_available for task in tasks] if self.has_task_minima else [0] * len(tasks)
        lacking = self.spec.min_available - sum(sizes)
        for position, task in enumerate(tasks):
            more = min(task.replicas - sizes[position], lacking)
            sizes[position] += more
            lacking -= more
        return sizes

    def suffix(self, position: int) -> str:
        """Return a 12-character suffix for the generated names of the volume `spec.volumes[position]` and its claim.

        It is a hash of the vcjob's UID and the position, so every reconciliation computes the same names.
        """
        return hashlib.sha256(f"{self.uid}/{position}".encode()).hexdigest()[:12]

    def claim_name(self, position: int) -> str:
        return self.spec.volumes[position].volume_claim_name or f"{self.name}-pvc-{self.suffix(position)}"


def read_job(obj: Obj, scheduler_name: str) -> Job:
    """Read a vcjob. Raises `ValueError`, which names the field, if a value has the wrong type."""
    return Job(obj, _convert(with_defaults(obj.get("spec") or {}, scheduler_name), JobSpec))


def with_defaults(given: Obj, scheduler_name: str) -> Obj:
    """Return a copy of a job spec with the defaults of Volcano's admission webhook. Raises `ValueError`."""
    if depth_of(given) > DEEPEST:
        raise ValueError(f"spec is nested too deeply; a job can have {DEEPEST} levels at most")
    spec: Obj = without_nulls(given)
    if isinstance(given.get("plugins"), dict):
        spec["plugins"] = {name: flags or [] for name, flags in given["plugins"].items()}
    typed = _convert(spec, JobSpec)
    _convert(spec, _Templates)
    for position, task in enumerate(spec.get("tasks", ())):
        partitions = typed.tasks[position].partition_policy or Partitions()
        task["name"] = task.get("name") or f"default{position}"
        task["maxRetry"] = task.get("maxRetry") or DEFAULT_MAX_RETRY
        task.setdefault(
            "minAvailable", partitions.min_partitions * partitions.partition_size or task.get("replicas", 0)
        )
        if at(task, "template", "spec", "hostNetwork") and not task["template"]["spec"].get("dnsPolicy"):
            task["template"]["spec"]["dnsPolicy"] = "ClusterFirstWithHostNet"
    spec["queue"] = typed.queue or "default"
    spec["schedulerName"] = typed.scheduler_name or scheduler_name
    spec["maxRetry"] = typed.max_retry or DEFAULT_MAX_RETRY
    if least := typed.min_available or sum(task["minAvailable"] for task in spec.get("tasks", ())):
        spec["minAvailable"] = least
    for name in typed.plugins:
        for implied in _IMPLIED_PLUGINS.get(name, ()):
            spec["plugins"].setdefault(implied, [])
    return spec


def _convert(spec: Obj, kind: Any) -> JobSpec:
    try:
        converted: JobSpec = msgspec.convert(spec, kind)
    except msgspec.ValidationError as error:
        text, _, place = str(error).replace("`", "").partition(" - at ")
        raise ValueError(f"spec{place.partition('$')[2]}: {text[:1].lower()}{text[1:]}") from None
    return converted


# The parts of a pod template that the controller reads or extends. The CRD has no schema for them.

_Quantities = dict[str, str | int | float]


class _Resources(TypedDict, total=False):
    requests: _Quantities
    limits: _Quantities


class _Container(TypedDict, total=False):
    name: str
    env: list[dict[str, Any]]
    ports: list[dict[str, Any]]
    volumeMounts: list[dict[str, Any]]
    resources: _Resources


class _PodSpec(TypedDict, total=False):
    containers: list[_Container]
    initContainers: list[_Container]
    volumes: list[dict[str, Any]]
    hostname: str
    subdomain: str
    priorityClassName: str
    overhead: _Quantities
    resources: _Resources


class _Meta(TypedDict, total=False):
    labels: dict[str, str]
    annotations: dict[str, str]


class _Template(TypedDict, total=False):
    metadata: _Meta
    spec: _PodSpec


class _Task(TypedDict, total=False):
    template: _Template


class _Templates(TypedDict, total=False):
    tasks: list[_Task]
