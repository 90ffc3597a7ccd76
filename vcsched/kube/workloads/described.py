"""Kinds of owners that an administrator describes in `--workload-kinds` (docs/scheduling/gangs.md#other-kinds)."""

from typing import Annotated

import msgspec
import yaml

from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.outline import MOST, FieldError, Obj, Outline, PodSet, at, count, items, mapping, text

Path = Annotated[str, msgspec.Meta(pattern=r"^[\w-]+(\.[\w-]+)*$")]
Number = Annotated[int, msgspec.Meta(ge=0, le=MOST)] | Path


class RoleDescription(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The description of a role in `--workload-kinds`. It says where an object of the kind states the role's pods.

    `replicas` and `minimum` are numbers or dotted paths into the object, and `template` is such a path. `later` means
    that the operator creates the role's pods only after other pods run.

    If `each` is set, it is the path of a list or map, and there is one role for every entry. The other paths are then
    relative to the entry. For a list, `name` is a path too.
    """

    replicas: Number
    name: str = ""
    each: Path | None = None
    minimum: Number | None = None
    template: Path | None = None
    later: bool = False

    def pod_sets(self, obj: Obj) -> list[PodSet]:
        """Return a `PodSet` for each role that this description finds in the object `obj`. Raises `FieldError`."""
        if self.each is None:
            return [self._pod_set(self.name, obj)]
        listed = {text(entry, self.name or "name"): entry for entry in items(obj, self.each)}
        return [self._pod_set(name, entry) for name, entry in (listed or mapping(obj, self.each)).items()]

    def _pod_set(self, name: str, obj: Obj) -> PodSet:
        if isinstance(self.replicas, str) and at(obj, self.replicas) is None:
            raise FieldError(f"{self.replicas} is missing; set it, or have --workload-kinds corrected")
        if self.later and not mapping(obj, f"{self.template}.spec"):
            raise FieldError(f"{self.template} of role {name} is no pod template; have --workload-kinds corrected")
        replicas = count(obj, self.replicas, 0) if isinstance(self.replicas, str) else self.replicas
        minimum = count(obj, self.minimum, replicas) if isinstance(self.minimum, str) else self.minimum
        return PodSet(name, replicas, mapping(obj, self.template or ""), minimum, is_deferred=self.later)


class KindDescription(msgspec.Struct, frozen=True, forbid_unknown_fields=True, rename="camel"):
    """The description of a kind in `--workload-kinds`.

    An instance is callable, and serves as the kind's `Source.rule`: given an object, it returns the `Outline` of its
    gang.
    """

    api_version: Annotated[str, msgspec.Meta(pattern=r"^[a-z0-9][a-z0-9.-]*/[a-z0-9]+$")]
    kind: Annotated[str, msgspec.Meta(pattern=r"^[A-Za-z0-9]+$")]
    plural: Annotated[str, msgspec.Meta(pattern=r"^[a-z0-9-]+$")]
    roles: Annotated[tuple[RoleDescription, ...], msgspec.Meta(min_length=1)]
    role_label: str = ""
    owner_label: str = ""

    def __post_init__(self) -> None:
        names = [role.name for role in self.roles if role.each is None]
        if not all(names) or len(set(names)) < len(names):
            raise ValueError("each role needs a name of its own")
        if all(role.later for role in self.roles):
            raise ValueError("all roles are `later`; one has to come first")
        if any(role.later and not (role.template and self.role_label) for role in self.roles):
            raise ValueError("a role that is `later` needs a `template`, and its kind a `roleLabel`")

    def __call__(self, obj: Obj) -> Outline:
        absent = [role.each for role in self.roles if role.each and at(obj, role.each) is None]
        note = f"it has no {absent[0]}, which --workload-kinds names; those roles have no pods" if absent else ""
        return Outline([pods for role in self.roles for pods in role.pod_sets(obj)], fields={"note": note})


def sources_in(given: str) -> list[kinds.Source]:
    """Parse the YAML of `--workload-kinds`, and return a `Source` for each kind that it describes.

    Raises `ValueError`, whose message names the field and what is wrong with it.
    """
    try:
        described = msgspec.convert(yaml.safe_load(given) or [], list[KindDescription])
    except (yaml.YAMLError, msgspec.ValidationError, RecursionError) as error:
        raise ValueError(" ".join(str(error).split())) from None
    sources: list[kinds.Source] = []
    for each in described:
        group, _, version = each.api_version.partition("/")
        known = (*kinds.SOURCES, *kinds.REPLICATED, *sources)
        if any((source.group, source.kind) == (group, each.kind) for source in known):
            raise ValueError(f"{each.kind} of {group} is already known; remove it")
        if each.owner_label and any(source.label == each.owner_label for source in known):
            raise ValueError(f"{each.kind}: ownerLabel {each.owner_label} names another kind; choose another label")
        name = f"{each.kind.lower()}.{group}"
        sources.append(
            kinds.Source(name, each.kind, group, (version,), each.plural, each, each.owner_label, each.role_label)
        )
    return sources


def register(given: str) -> list[kinds.Source]:
    """Parse the YAML of `--workload-kinds`, add its kinds to the lookup tables in `kinds`, and return them.

    Call this before any object is decoded.
    """
    sources = sources_in(given)
    for source in sources:
        kinds.add(source)
    return sources
