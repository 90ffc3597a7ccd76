"""What may be said about a gang in a World: its roles, and the PodGroup that follows from them."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal, Unpack

from vcsched.simulator import fragments
from vcsched.simulator.fragments import Amount, Obj, PodOptions


@dataclass(frozen=True, slots=True)
class Gang:
    """What `World.gang` made: the PodGroup and its pods, the World's own objects, not copies."""

    group: Obj
    pods: list[Obj]


@dataclass(frozen=True, slots=True)
class Role:
    """A part of a gang with its own size and its own pod options, which are laid over the gang's."""

    pods: int
    min_member: int | None = None  # minTaskMember of the role; None: not written
    options: PodOptions = field(default_factory=PodOptions)


def role(pods: int, *, min_member: int | None = None, **options: Unpack[PodOptions]) -> Role:
    """`world.gang("tf", roles={"ps": role(1, cpu=2), "worker": role(8, cpu=4, min_member=6)})`."""
    return Role(pods, min_member, options)


def group_spec(
    members: Sequence[PodOptions],
    min_member: int | None,
    min_resources: Literal["auto"] | Mapping[str, Amount] | None,
    roles: Mapping[str, int | Role],
) -> Obj:
    """`spec` of the PodGroup of these pods, as `World.gang` explains it."""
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
