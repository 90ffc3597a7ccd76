"""Queries the API server's version and the scheduler's RBAC permissions, once at startup.

Missing permissions are logged, so that an administrator learns of them early. The writer also uses the result to avoid
patches that are known to be forbidden.
"""

import asyncio
from collections.abc import Iterable
from contextlib import aclosing
from typing import NamedTuple, override

import msgspec

from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import (
    KINDS,
    Object,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PodGroup,
    Queue,
    ResourceClaim,
)
from vcsched.kube.objects.kinds import OPTIONAL

_REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
_WATCH_S = 10.0
_REVIEWS_AT_ONCE = 16  # each needs a connection, whose TLS handshake costs as much as ten requests


class Right(NamedTuple):
    """A verb on a resource; `resource` may name a subresource ("pods/binding")."""

    verb: str
    group: str
    resource: str

    @override
    def __str__(self) -> str:
        return f"{self.verb} {self.resource}" + (f" ({self.group})" if self.group else "")


PATCH_POD = Right("patch", "", "pods/status")
PATCH_PODGROUP = Right("patch", KINDS[PodGroup].group, KINDS[PodGroup].plural)
PATCH_QUEUE = Right("patch", KINDS[Queue].group, "queues/status")
_GET_PODGROUP = PATCH_PODGROUP._replace(verb="get")


class Gaps(NamedTuple):
    """The RBAC permissions that the scheduler lacks.

    - `missing`: the permissions without which something fails, as text.
    - `avoidable`: the permissions for which the scheduler has a permitted alternative.
    """

    missing: list[str]
    avoidable: list[Right]


class _Version(msgspec.Struct, rename="camel"):
    git_version: str = ""


class _Answer(msgspec.Struct):
    allowed: bool = False


class _Review(msgspec.Struct):
    status: _Answer = msgspec.field(default_factory=_Answer)


async def server_version(client: Client) -> str:
    """Return the API server's version, such as "v1.36.1". Raises `ApiError` if the server cannot be reached or refuses
    access.
    """
    return msgspec.json.decode(await client.get("/version"), type=_Version).git_version


async def review(client: Client, kinds: Iterable[type[Object]]) -> Gaps:
    """Return the RBAC permissions that the scheduler needs for these kinds and lacks. If the access reviews fail, none
    are reported.
    """
    kinds = tuple(kind for kind in kinds if kind not in OPTIONAL)
    rights = [Right(verb, KINDS[k].group, KINDS[k].plural) for k in kinds for verb in ("list", "watch")]
    if ResourceClaim in kinds:
        claims = KINDS[ResourceClaim]
        rights += [Right(verb, claims.group, claims.plural) for verb in ("get", "patch", "create")]
        rights.append(Right("update", claims.group, f"{claims.plural}/status"))
    rights += [Right("update", "", KINDS[k].plural) for k in kinds if k in (PersistentVolume, PersistentVolumeClaim)]
    pods, queues = KINDS[Pod], KINDS[Queue]
    rights += [
        Right("get", "", pods.plural),
        Right("delete", "", pods.plural),
        Right("create", "", "pods/binding"),
        Right("create", "", "events"),
        Right("patch", "", "events"),
        Right("get", queues.group, queues.plural),
        Right("create", queues.group, queues.plural),
    ]
    instead = {patch: patch._replace(verb="update") for patch in (PATCH_POD, PATCH_PODGROUP, PATCH_QUEUE)}
    instead[_GET_PODGROUP] = _GET_PODGROUP._replace(verb="list")
    asked = list(dict.fromkeys([*rights, *instead, *instead.values()]))
    allowed: dict[Right, bool] = {}
    try:
        for at in range(0, len(asked), _REVIEWS_AT_ONCE):
            some = asked[at : at + _REVIEWS_AT_ONCE]
            allowed.update(zip(some, await asyncio.gather(*(may(client, r) for r in some)), strict=True))
    except ApiError:
        return Gaps([], [])
    denied = {right: other for right, other in instead.items() if not allowed[right]}
    missing = [str(right) for right in rights if not allowed[right]]
    missing += [f"{right.verb} or {other}" for right, other in denied.items() if not allowed[other]]
    return Gaps(missing, [right for right, other in denied.items() if allowed[other]])


async def unwatchable(client: Client, kinds: Iterable[type[Object]]) -> list[str]:
    """Try to list and watch each kind, and return an error message for each kind where that fails."""
    failures = []
    for kind in kinds:
        resource = KINDS[kind]
        try:
            listed = msgspec.json.decode(await client.get(resource.path(), {"limit": "1"}))
            params = {"watch": "true", "resourceVersion": listed["metadata"]["resourceVersion"], "timeoutSeconds": "1"}
            async with aclosing(client.lines(resource.path(), params, _WATCH_S, _WATCH_S)) as batches:
                await anext(batches)
        except ApiError as error:
            failures.append(f"{resource.plural} cannot be watched: {error}")
    return failures


async def may(client: Client, right: Right) -> bool:
    """Return whether the scheduler has an RBAC permission in all namespaces. Raises `ApiError`."""
    resource, _, sub = right.resource.partition("/")
    attributes = {"verb": right.verb, "group": right.group, "resource": resource, "subresource": sub}
    body = msgspec.json.encode(
        {
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "spec": {"resourceAttributes": attributes},
        }
    )
    return msgspec.json.decode(await client.create(_REVIEWS, body), type=_Review).status.allowed
