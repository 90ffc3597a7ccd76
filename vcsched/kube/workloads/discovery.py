"""Finds out which kinds of `SOURCES` a cluster serves, and in which version."""

from collections.abc import Awaitable, Callable, Iterable

import msgspec

from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.kinds import Source


class _Named(msgspec.Struct):
    name: str = ""


class _Resource(_Named):
    kind: str = ""


class _Resources(msgspec.Struct):
    resources: list[_Resource] | None = None


class _Version(msgspec.Struct):
    version: str = ""


class _Group(_Named):
    versions: list[_Version] | None = None


class _Groups(msgspec.Struct):
    groups: list[_Group] | None = None


async def served(get: Callable[[str], Awaitable[bytes]], sources: Iterable[Source]) -> dict[Source, str]:
    """Use API discovery to find which workload kinds among `sources` the cluster serves.

    Return the most preferred served version of each. `get` sends a GET request for a path; an API group that the
    cluster lacks costs no request. Raises `ApiError`.
    """
    plurals: dict[tuple[str, str], dict[str, str]] = {}
    found: dict[Source, str] = {}
    try:
        groups = msgspec.json.decode(await get("/apis"), type=_Groups).groups or ()
        there = {(group.name, each.version) for group in groups for each in group.versions or ()}
        for source in sources:
            for version in source.versions:
                if (api := (source.group, version)) in there and api not in plurals:
                    listed = msgspec.json.decode(await get(f"/apis/{source.group}/{version}"), type=_Resources)
                    plurals[api] = {each.name: each.kind for each in listed.resources or ()}
                if plurals.get(api, {}).get(source.plural) in ("", source.kind):
                    found[source] = version
                    break
    except msgspec.DecodeError as error:
        raise ApiError(0, "Unreadable", f"discovery: {error}") from error
    return found
