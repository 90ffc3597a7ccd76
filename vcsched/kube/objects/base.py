"""The base classes of all structs that are decoded from the API, object metadata, and label selectors.

A struct declares only the fields that the scheduler reads, and the decoder skips all others. Structs are frozen,
because the session thread may share one with the watch code, which compares it with the next version to tell a real
change from a heartbeat. Use `msgspec.structs.replace` to get a changed copy.

Field names are the API's names in snake_case, with two abbreviations: `required` and `preferred` stand for
`requiredDuringSchedulingIgnoredDuringExecution` and `preferred…`.
"""

from datetime import datetime
from typing import Any

import msgspec

Quantity = str | int | float
"""A Kubernetes quantity as written; `model.amounts.quantity` reads it."""

Quantities = dict[str, Quantity]
"""Resource name -> quantity as written."""

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


class Wire(msgspec.Struct, frozen=True, rename="camel", kw_only=True, gc=False):
    """The base class of structs that are decoded from the API server's JSON. They are frozen, and use camelCase in
    JSON.
    """


def part[S](kind: type[S]) -> S:
    """Declare a field for a nested struct that is never null. If the field is missing in JSON, it gets an empty
    struct.
    """
    made: Any = msgspec.field(default_factory=kind)
    return made  # type: ignore[no-any-return]


class OwnerReference(Wire, frozen=True, kw_only=True):
    api_version: str = ""
    kind: str = ""
    name: str = ""
    uid: str = ""
    controller: bool = False


class Meta(Wire, frozen=True, kw_only=True):
    """The metadata fields that the scheduler uses for every kind of object."""

    name: str = ""
    namespace: str = ""
    uid: str = ""
    resource_version: str = ""
    deletion_timestamp: datetime | None = None


class ObjectMeta(Meta, frozen=True, kw_only=True):
    creation_timestamp: datetime | None = None
    deletion_grace_period_seconds: int | None = None
    generation: int = 0
    labels: dict[str, str] = {}
    annotations: dict[str, str] = {}
    owner_references: tuple[OwnerReference, ...] = ()
    finalizers: tuple[str, ...] = ()


class Object(Wire, frozen=True, kw_only=True):
    """A top-level API object."""

    metadata: ObjectMeta = part(ObjectMeta)


class LabelSelectorRequirement(Wire, frozen=True, kw_only=True):
    key: str = ""
    operator: str = ""
    values: tuple[str, ...] = ()


class LabelSelector(Wire, frozen=True, kw_only=True):
    match_labels: dict[str, str] = {}
    match_expressions: tuple[LabelSelectorRequirement, ...] = ()
