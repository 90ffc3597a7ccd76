"""`Outline`, the description of a gang that the rule of a workload kind returns, and helpers for checked access to a
workload's JSON.
"""

from dataclasses import dataclass, field
from typing import Any

from vcsched.kube.objects.workload import Role

Obj = dict[str, Any]

MOST = 2**31 - 1


class FieldError(ValueError):
    """Raised when a field of a workload has a value from which no gang can be derived."""


@dataclass(slots=True)
class PodSet:
    """The pods of one template. `minimum` defaults to all of them; for the other fields see `Role`."""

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
        """Return what the scheduler keeps of the pod set, without a template."""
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
    """The gang and the pod sets that the rule of a workload kind has derived from an object.

    - `minimum`: the gang's minimum. The default is the sum over the pod sets.
    - `gangs`: how many such gangs the object has.
    - `annotations`: annotations that mean the same as fields of the object.
    - `fields`: values for further fields of `Workload`.
    - `read`: the paths of the scheduling requirements that the rule honours. The module `unread` reports any other
      requirements.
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
