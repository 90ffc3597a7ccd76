"""`Outline`, which describes the gang of a workload, and helpers that read typed values from a workload's JSON."""

from dataclasses import dataclass, field
from typing import Any

from vcsched.kube.objects.workload import Role

Obj = dict[str, Any]

MOST = 2**31 - 1


class FieldError(ValueError):
    """Raised when a field of a workload has a value from which no gang can be derived."""


@dataclass(slots=True)
class PodSet:
    """The pods that a workload creates from one template.

    `count` is their number, and `minimum` is how many of them the gang needs; None means all. For the other fields, see
    `Role`.
    """

    name: str
    count: int
    template: Obj
    minimum: int | None = None
    is_deferred: bool = False
    later: int | None = None
    after: tuple[str, ...] = ()
    replica_size: int = 1
    exclusive: str = ""
    finished: int = 0
    most_pending: int = 0

    @property
    def least(self) -> int:
        return self.count if self.minimum is None else min(self.minimum, self.count)

    def role(self) -> Role:
        """Return this pod set as a `Role`, the form that the scheduler stores. The pod template is left out."""
        return Role(
            name=self.name,
            minimum=min(MOST, self.least),
            is_deferred=self.is_deferred,
            later=self.later,
            after=self.after,
            replica_size=max(1, self.replica_size),
            exclusive=self.exclusive,
            finished=min(MOST, self.finished),
            most_pending=self.most_pending,
        )


@dataclass(slots=True)
class Outline:
    """A description of a workload's gang and pods, as the function for the workload's kind (`Source.rule`) returns it.

    - `minimum`: the gang's minimum. The default is the sum of the minimums of `pod_sets`.
    - `gangs`: how many equal gangs the workload has, such as the replicas of a LeaderWorkerSet.
    - `annotations`: fields of the workload, such as its queue, translated into the annotations that mean the same.
    - `fields`: further keyword arguments for `Workload`.
    - `read`: the paths of the workload's scheduling fields that vcsched honours. The module `unread` warns about any
      other scheduling fields.
    """

    pod_sets: list[PodSet] = field(default_factory=list)
    minimum: int | None = None
    gangs: int = 1
    priority_class: str = ""
    annotations: dict[str, str] = field(default_factory=dict)
    fields: Obj = field(default_factory=dict)
    read: tuple[str, ...] = ()


def at(value: Any, path: str) -> Any:
    """Return the value at a dotted path, or None."""
    for name in path.split("."):
        if not isinstance(value, dict):
            return None
        value = value.get(name)
    return value


def count(obj: Any, path: str, default: int) -> int:
    """Return the whole number at a dotted path, or `default` if the field is absent. Raises `FieldError` for any other
    value.
    """
    value = at(obj, path)
    if value is None:
        return default
    if type(value) is not int or not 0 <= value <= MOST:
        raise FieldError(f"{path} is {value!r:.60}; it must be a whole number, 0 or more")
    return value


def text(obj: Any, path: str) -> str:
    """Return the string at a dotted path, or "" if there is none."""
    value = at(obj, path)
    return value if isinstance(value, str) else ""


def mapping(obj: Any, path: str) -> Obj:
    """Return the map at a dotted path, or an empty map if there is none."""
    value = at(obj, path)
    return value if isinstance(value, dict) else {}


def items(obj: Any, path: str) -> list[Obj]:
    """Return the maps in the list at a dotted path, skipping other items."""
    value = at(obj, path)
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []


def number_in(value: Any) -> int | None:
    """Return the whole number that an annotation or label spells, or None."""
    is_number = isinstance(value, str) and value.isascii() and value.isdecimal() and len(value) <= 10
    return int(value) if is_number and int(value) <= MOST else None


def variable_of(job: Obj, name: str) -> str | None:
    """Return the value of a variable in a Job's pod template: "" if Kubernetes fills it in, None if it is absent."""
    found = (each for container in items(job, "spec.template.spec.containers") for each in items(container, "env"))
    return next((text(each, "value").replace("$$", "$") for each in found if each.get("name") == name), None)
