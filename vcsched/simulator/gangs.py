"""The gangs of a World: their roles, and the spec of their PodGroup."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal, Unpack

from vcsched.simulator import fragments
from vcsched.simulator.fragments import Amount, Obj, PodOptions


@dataclass(frozen=True, slots=True)
class Gang:
    """The result of `World.gang`: the PodGroup and its pods. These are the World's own objects, not copies."""

    group: Obj
    pods: list[Obj]


@dataclass(frozen=True, slots=True)
class Role:
    """A role in a gang, with its number of pods and with pod options that override the gang's."""

    pods: int
    min_member: int | None = None  # minTaskMember of the role; None: not written
    options: PodOptions = field(default_factory=PodOptions)


def role(pods: int, *, min_member: int | None = None, **options: Unpack[PodOptions]) -> Role:
    """Describe a role for `World.gang`, as in `roles={"ps": role(1, cpu=2), "worker": role(8, min_member=6)}`."""
    return Role(pods, min_member, options)


def group_spec(
    members: Sequence[PodOptions],
    min_member: int | None,
    min_resources: Literal["auto"] | Mapping[str, Amount] | None,
    roles: Mapping[str, int | Role],
) -> Obj:
    """Return the `spec` of a PodGroup. `members` has the options of each of its pods.

    `World.gang` describes the other arguments.
    """
    least = len(members) if min_member is None else min_member
    spec: Obj = {"minMember": least}
    minima = {name: part.min_member for name, part in roles.items() if isinstance(part, Role)}
    if any(value is not None for value in minima.values()):
        spec["minTaskMember"] = {name: value for name, value in minima.items() if value is not None}
    if min_resources == "auto":
        spec["minResources"] = fragments.total(
            fragments.amounts(pod.get("cpu"), pod.get("memory"), pod.get("requests"))
            for pod in members[: max(least, 0)]
        )
    elif min_resources is not None:
        spec["minResources"] = fragments.amounts(requests=min_resources)
    return spec
