"""API discovery: which groups, versions and kinds the simulator serves, in the plain and the aggregated form.

The OpenAPI documents have schemas only for the project's CRDs, for `kubectl explain`. For all kinds they declare that
the server supports `fieldValidation`, so that kubectl does not try to validate objects itself.
"""

from collections.abc import Iterable
from functools import lru_cache
from itertools import groupby
from typing import Any

from vcsched.simulator.storage.definitions import definitions
from vcsched.simulator.storage.resources import CORE_VERBS, RESOURCES, Resource
from vcsched.simulator.storage.store import Obj

_JSON = "application/json"
_AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
_PROTOBUF = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
_NO_SCHEMAS = b"\x0a\x032.0"
"""An OpenAPI 2 document in protobuf that has only its version, so that kubectl accepts every kind as valid."""
_REVIEWS = {
    "selfsubjectaccessreviews": "SelfSubjectAccessReview",
    "selfsubjectrulesreviews": "SelfSubjectRulesReview",
}
_AUTHORIZATION = ("authorization.k8s.io", "v1")
VERSION = {
    "major": "1",
    "minor": "34",
    "gitVersion": "v1.34.0+simulator",
    "gitCommit": "",
    "gitTreeState": "clean",
    "buildDate": "2026-01-01T00:00:00Z",
    "goVersion": "",
    "compiler": "",
    "platform": "python",
}


def document(path: str, accept: str, custom: tuple[Resource, ...] = ()) -> tuple[Any, str] | None:
    """Return the discovery, health or OpenAPI document at a path, as (document, content type), or None.

    A document is a JSON value, or else text or bytes that are to be sent unchanged. `custom` has the kinds of the CRDs
    that users have created.
    """
    if path in ("/healthz", "/livez", "/readyz"):
        return "ok", "text/plain"
    if path in ("/api", "/apis") and "as=APIGroupDiscoveryList" in accept and "v=v2;" in accept:
        return _aggregated(custom, core=path == "/api"), _AGGREGATED
    if path == "/openapi/v2" and "proto-openapi" in accept:
        return _NO_SCHEMAS, _PROTOBUF
    found = _documents(custom).get(path)
    return None if found is None else (found, _JSON)


def access_review(asked: Obj) -> Obj:
    """Answer an access review or a rules review. The simulator allows everything."""
    if asked.get("kind") == "SelfSubjectRulesReview":
        every = {"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}
        paths = {"verbs": ["*"], "nonResourceURLs": ["*"]}
        status: Obj = {"resourceRules": [every], "nonResourceRules": [paths], "incomplete": False}
    else:
        status = {"allowed": True, "reason": "the simulator allows everything"}
    return {**asked, "status": status}


@lru_cache(maxsize=4)
def _documents(custom: tuple[Resource, ...]) -> dict[str, Obj]:
    groups = _groups(custom)
    made: dict[str, Obj] = {
        "/": {"paths": ["/api", "/apis", "/healthz", "/openapi/v2", "/openapi/v3", "/version"]},
        "/version": VERSION,
        "/api": {"kind": "APIVersions", "versions": ["v1"], "serverAddressByClientCIDRs": []},
        "/apis": {
            "kind": "APIGroupList",
            "apiVersion": "v1",
            "groups": [_group(name, groups) for name in dict.fromkeys(group for group, _ in groups) if name],
        },
        "/openapi/v2": {"swagger": "2.0", "info": {"title": "simulator", "version": "1"}, "paths": {}},
    }
    index = {}
    for (group, version), resources in groups.items():
        api = f"apis/{group}/{version}" if group else f"api/{version}"
        made[f"/{api}"] = {
            "kind": "APIResourceList",
            "apiVersion": "v1",
            "groupVersion": f"{group}/{version}" if group else version,
            "resources": _resources(group, resources),
        }
        if group:
            made[f"/apis/{group}"] = {"kind": "APIGroup", "apiVersion": "v1", **_group(group, groups)}
        index[api] = {"serverRelativeURL": f"/openapi/v3/{api}"}
        made[f"/openapi/v3/{api}"] = _openapi(api, resources)
    made["/openapi/v3"] = {"paths": index}
    return made


def _groups(custom: tuple[Resource, ...]) -> dict[tuple[str, str], list[Resource]]:
    ordered = sorted((*RESOURCES, *custom), key=lambda each: (each.group, each.version))
    found = {key: list(each) for key, each in groupby(ordered, lambda each: (each.group, each.version))}
    return found | {_AUTHORIZATION: []}


def _group(name: str, served: Iterable[tuple[str, str]]) -> Obj:
    entries = [{"groupVersion": f"{name}/{version}", "version": version} for group, version in served if group == name]
    return {"name": name, "versions": entries, "preferredVersion": entries[0]}


def _resources(group: str, resources: list[Resource]) -> list[Obj]:
    made: list[Obj] = []
    for each in resources:
        main: Obj = {
            "name": each.plural,
            "singularName": each.singular,
            "namespaced": each.namespaced,
            "kind": each.kind,
            "verbs": list(each.verbs),
        }
        if each.short:
            main["shortNames"] = list(each.short)
        if each.categories:
            main["categories"] = list(each.categories)
        made.append(main)
        for name, kind in _subresources(each):
            sub = {"singularName": "", "namespaced": each.namespaced, "verbs": _verbs(name)}
            made.append({"name": f"{each.plural}/{name}", "kind": kind, **_api_of(kind), **sub})
    if group == _AUTHORIZATION[0]:
        for plural, kind in _REVIEWS.items():
            review = {"name": plural, "singularName": kind.lower(), "namespaced": False, "kind": kind}
            made.append({**review, "verbs": ["create"]})
    return made


def _subresources(resource: Resource) -> list[tuple[str, str]]:
    return [*resource.others, *([("status", resource.kind)] if resource.status else ())]


def _verbs(subresource: str) -> list[str]:
    return ["create"] if subresource in ("binding", "eviction") else ["get", "patch", "update"]


def _api_of(kind: str) -> dict[str, str]:
    """Return the API group and version of a subresource's kind, such as `autoscaling/v1` for Scale.

    The result is empty if they are those of the parent resource.
    """
    groups = {"Scale": ("autoscaling", "v1"), "Eviction": ("policy", "v1")}
    return dict(zip(("group", "version"), groups[kind], strict=True)) if kind in groups else {}


@lru_cache(maxsize=4)
def _aggregated(custom: tuple[Resource, ...], *, core: bool) -> Obj:
    items: dict[str, Obj] = {}
    for (group, version), resources in _groups(custom).items():
        if bool(group) == core:
            continue
        entries = [_discovered(each) for each in resources]
        if (group, version) == _AUTHORIZATION:
            entries = [
                {
                    "resource": plural,
                    "responseKind": {"group": group, "version": version, "kind": kind},
                    "scope": "Cluster",
                    "singularResource": kind.lower(),
                    "verbs": ["create"],
                }
                for plural, kind in _REVIEWS.items()
            ]
        meta = {"name": group} if group else {}
        item = items.setdefault(group, {"metadata": meta, "versions": []})
        item["versions"].append({"version": version, "resources": entries, "freshness": "Current"})
    return {
        "kind": "APIGroupDiscoveryList",
        "apiVersion": "apidiscovery.k8s.io/v2",
        "metadata": {},
        "items": list(items.values()),
    }


def _discovered(each: Resource) -> Obj:
    made: Obj = {
        "resource": each.plural,
        "responseKind": {"group": each.group, "version": each.version, "kind": each.kind},
        "scope": "Namespaced" if each.namespaced else "Cluster",
        "singularResource": each.singular,
        "verbs": list(CORE_VERBS),
    }
    if each.short:
        made["shortNames"] = list(each.short)
    if each.categories:
        made["categories"] = list(each.categories)
    subresources = []
    for name, kind in _subresources(each):
        api = {"group": each.group, "version": each.version} | _api_of(kind)
        subresources.append({"subresource": name, "responseKind": {**api, "kind": kind}, "verbs": _verbs(name)})
    if subresources:
        made["subresources"] = subresources
    return made


def _openapi(api: str, resources: list[Resource]) -> Obj:
    """Return a minimal OpenAPI 3 document: the CRD schemas, and the PATCH operations with the `fieldValidation`
    parameter that kubectl looks for.
    """
    parameter = {"name": "fieldValidation", "in": "query", "schema": {"type": "string"}}
    paths = {}
    for each in resources:
        home = "/namespaces/{namespace}" if each.namespaced else ""
        kind = {"group": each.group, "version": each.version, "kind": each.kind}
        operation = {
            "parameters": [parameter],
            "responses": {},
            "x-kubernetes-group-version-kind": kind,
        }
        paths[f"/{api}{home}/{each.plural}/{{name}}"] = {"patch": operation}
    info = {"title": "simulator", "version": "1"}
    return {"openapi": "3.0.0", "info": info, "paths": paths, "components": {"schemas": _schemas(resources)}}


def _schemas(resources: list[Resource]) -> Obj:
    """Return the schemas of the CRDs in the API groups of `resources`, by OpenAPI name."""
    made = {}
    groups = {each.group for each in resources}
    for spec in (each["spec"] for each in definitions() if each["spec"]["group"] in groups):
        for version in spec["versions"]:
            kind = {"group": spec["group"], "version": version["name"], "kind": spec["names"]["kind"]}
            name = ".".join([*reversed(spec["group"].split(".")), version["name"], spec["names"]["kind"]])
            made[name] = {**version["schema"]["openAPIV3Schema"], "x-kubernetes-group-version-kind": [kind]}
    return made
