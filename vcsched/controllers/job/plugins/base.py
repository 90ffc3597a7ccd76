"""What job plugins have in common: flags, host names, and changes to a pod."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import ClassVar

from vcsched.controllers.job.spec import Job, Task
from vcsched.controllers.objects import Obj
from vcsched.kube.objects.kinds import Resource
from vcsched.model.gotext import parse_bool, parse_int

Value = str | int | bool

DATA_BYTES = 1 << 20  # what the API server allows in a ConfigMap or a Secret
ENTRY_BYTES = 64  # about the JSON around the names and values of one variable or mount


@dataclass(frozen=True, slots=True)
class Companion:
    """An object that a job plugin needs in addition to the pods, such as a Service.

    - `data`: is updated when the job's replicas change.
    - `generate`: returns further data. It is called only once, when the object is created.
    """

    resource: Resource
    name: str
    body: Obj = field(default_factory=dict)
    data: dict[str, str] = field(default_factory=dict)
    generate: Callable[[], dict[str, str]] | None = None


class Flags:
    """The arguments of a plugin, in Go's syntax: `--name=value`, `--name value`, or `--name` for true.

    `choices` has the valid values of the flags that take only some texts. `ignored` describes the arguments that could
    not be used. It gives flag names but no values, because a value may be a secret key.
    """

    def __init__(
        self, defaults: Mapping[str, Value], choices: Mapping[str, tuple[str, ...]], arguments: Iterable[str]
    ) -> None:
        self.ignored: list[str] = []
        self._values = dict(defaults)
        words = iter(arguments)
        for word in words:
            name, has_value, text = word.lstrip("-").partition("=")
            default = defaults.get(name) if word.startswith("-") else None
            if default is None:
                self.ignored.append(f"unknown flag {name[:30]!r} is ignored")
                continue
            value: Value | None
            if isinstance(default, bool):
                value = parse_bool(text) if has_value else True
            else:
                text = text if has_value else next(words, "")
                value = parse_int(text, 32) if isinstance(default, int) else text
                if isinstance(value, int) and name.lower().endswith("port") and not 0 < value < 2**16:
                    value = None
            if value is None or (name in choices and value not in choices[name]):
                self.ignored.append(f"flag {name!r} has an invalid value; the default {default} is used")
            else:
                self._values[name] = value

    def text(self, name: str) -> str:
        return str(self._values[name])

    def names(self, name: str) -> list[str]:
        """Return the distinct items of a flag's comma-separated list, in their order."""
        return list(dict.fromkeys(filter(None, map(str.strip, self.text(name).split(",")))))

    def number(self, name: str) -> int:
        return int(self._values[name])

    def is_on(self, name: str) -> bool:
        return bool(self._values[name])


class Plugin:
    """The base class of the plugins in a vcjob's `spec.plugins`. A new instance is built whenever the spec changes."""

    name: ClassVar[str]
    defaults: ClassVar[Mapping[str, Value]] = {}
    choices: ClassVar[Mapping[str, tuple[str, ...]]] = {}

    def __init__(self, job: Job) -> None:
        self.job = job
        self.flags = Flags(self.defaults, self.choices, job.spec.plugins[self.name])

    def flaw(self) -> str:
        """Return why the job cannot run with this plugin, or ""."""
        return ""

    def warnings(self) -> list[str]:
        """Return what is probably wrong with the plugin's flags, although the job can run."""
        return self.flags.ignored

    def companions(self) -> list[Companion]:
        """Return the objects, such as a Service or a Secret, that must exist before the vcjob's pods are created."""
        return []

    def change_pod(self, pod: Obj, task: Task, index: int) -> None:
        """Add the plugin's variables, volumes and ports to a pod that is about to be created, in place."""
        raise NotImplementedError

    def data_bytes(self) -> int:
        """Return the size in bytes of the host lists in `companions`, without building the lists."""
        return 0

    def container_bytes(self, task: Task) -> int:
        """Estimate how many bytes `change_pod` adds to a container, without building the container."""
        return 2 * ENTRY_BYTES

    def role(self, flag: str) -> Task | None:
        """Return the task that a flag such as `master` names."""
        return self.job.tasks.get(self.flags.text(flag))

    def missing_role(self, flag: str) -> str:
        name = self.flags.text(flag)
        return "" if self.role(flag) else f"the {flag} task {name!r} is not found; add it, or name it with --{flag}"

    def host(self, task: Task, index: int) -> str:
        """Return the DNS name of a pod."""
        hostname = task.pod_spec.get("hostname") or self.job.pod_name(task.name, index)
        return f"{hostname}.{task.pod_spec.get('subdomain') or self.job.name}"

    def hosts(self, task: Task | None) -> list[str]:
        """Return the DNS names of a task's pods. A task that sets `hostname` has only one name."""
        if task is None or self.all_hosts_bytes > DATA_BYTES:  # an invalid job is still cleaned up
            return []
        return [self.host(task, index) for index in range(host_count(task))]

    def hosts_bytes(self, task: Task | None) -> int:
        """Return the length of `hosts(task)` with one separator after each name, without building it."""
        if task is None:
            return 0
        count = host_count(task)
        further_digits = sum(count - 10**power for power in range(1, len(str(count))))
        return count * (len(self.host(task, 0)) + 1) + further_digits

    @cached_property
    def all_hosts_bytes(self) -> int:
        return sum(map(self.hosts_bytes, self.job.spec.tasks))


def host_count(task: Task) -> int:
    return min(task.replicas, 1) if task.pod_spec.get("hostname") else task.replicas


def all_containers(pod: Obj) -> list[Obj]:
    return [*pod["spec"]["containers"], *pod["spec"].get("initContainers", ())]


def add_env(containers: Iterable[Obj], values: Mapping[str, object]) -> None:
    for container in containers:
        container.setdefault("env", []).extend({"name": name, "value": str(value)} for name, value in values.items())


def add_volume(pod: Obj, volume: Obj, mount: Obj) -> None:
    """Mount a volume in all containers and init containers."""
    pod["spec"].setdefault("volumes", []).append(volume)
    for container in all_containers(pod):
        container.setdefault("volumeMounts", []).append({"name": volume["name"], **mount})


def open_port(containers: list[Obj], name: str, port: int) -> None:
    """Declare a port on the first container, unless some container already declares that port.

    With `hostNetwork`, the API server refuses a duplicate.
    """
    declared = [one for container in containers for one in container.get("ports", ())]
    if not any(one.get("containerPort") == port or one.get("name") == name for one in declared):
        containers[0].setdefault("ports", []).append({"name": name, "containerPort": port})
