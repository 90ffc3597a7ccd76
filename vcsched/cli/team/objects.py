"""Builds the API objects of a team. What exists already is kept, so that `team add` can be repeated."""

from typing import NamedTuple

from vcsched.cli.queue.teams import MEMBER_LABELS, NAMESPACE, OWN_NAME, ROLE_BINDING
from vcsched.kube import keys
from vcsched.kube.objects import KINDS, Queue, ResourceQuota
from vcsched.kube.objects.kinds import Resource
from vcsched.kube.workloads.outline import Obj, at, items, mapping

QUEUE, QUOTA = KINDS[Queue], KINDS[ResourceQuota]
PROTECTION_LIMIT = "1h"
POD_SECURITY = "baseline"
MOST_OBJECTS = 50_000
"""How many objects of each kind a team may have. It keeps a runaway script from filling etcd."""
_COUNTED = ("pods", "services", "count/jobs.batch", "count/jobs.batch.volcano.sh")


class Wanted(NamedTuple):
    """The fields that a team needs in one object, and the object's present version, if it exists."""

    resource: Resource
    obj: Obj
    existing: Obj | None


def _wanted(resource: Resource, existing: Obj | None, meta: Obj, **fields: object) -> Wanted:
    obj = {"apiVersion": resource.api_version, "kind": resource.kind, "metadata": meta, **fields}
    return Wanted(resource, obj, existing)


def pod_security_of(namespace: Obj | None) -> str:
    """Return the Pod Security level that a Namespace enforces, or "" if it states none."""
    return str(mapping(namespace, "metadata.labels").get(keys.POD_SECURITY_LEVEL, ""))


def namespace(
    name: str, queue_name: str, pod_security: str | None, defaults: str | None, existing: Obj | None
) -> Wanted:
    """Return the team's Namespace. `defaults` is the text of those for `submit`, or None to keep the present ones."""
    labels = {keys.TEAM: name, keys.POD_SECURITY_LEVEL: pod_security or pod_security_of(existing) or POD_SECURITY}
    annotations = {keys.QUEUE_NAME: queue_name} | ({} if defaults is None else {keys.SUBMIT_DEFAULTS: defaults})
    return _wanted(NAMESPACE, existing, {"name": name, "labels": labels, "annotations": annotations})


def queue(name: str, team: str, weight: int | None, parent: str, existing: Obj | None) -> Wanted:
    """Return the team's Queue. A list that allows all namespaces is replaced."""
    allowed = [each for each in at(existing, "spec.allowedNamespaces") or () if each != "*"]
    spec = {
        "weight": weight or at(existing, "spec.weight") or 1,
        "allowedNamespaces": [*dict.fromkeys([*allowed, team])],
    }
    if parent := parent or at(existing, "spec.parent"):
        spec["parent"] = parent
    limit = mapping(existing, "metadata.annotations").get(keys.PROTECTION_LIMIT, PROTECTION_LIMIT)
    return _wanted(QUEUE, existing, {"name": name, "annotations": {keys.PROTECTION_LIMIT: limit}}, spec=spec)


def subjects(groups: tuple[str, ...], users: tuple[str, ...]) -> list[Obj]:
    named = [("Group", name) for name in groups] + [("User", name) for name in users]
    return [{"apiGroup": ROLE_BINDING.group, "kind": kind, "name": name} for kind, name in dict.fromkeys(named)]


def binding(team: str, role: str, members: list[Obj], existing: Obj | None) -> Wanted:
    """Return the RoleBinding that has `members` in addition to its present ones."""
    present = items(existing, "subjects")
    return _wanted(
        ROLE_BINDING,
        existing,
        {"name": OWN_NAME, "namespace": team, "labels": MEMBER_LABELS},
        roleRef={"apiGroup": ROLE_BINDING.group, "kind": "ClusterRole", "name": role},
        subjects=present + [each for each in members if each not in present],
    )


def quota(team: str, existing: Obj | None) -> Wanted:
    hard = mapping(existing, "spec.hard") or dict.fromkeys(_COUNTED, f"{MOST_OBJECTS // 1000}k")
    return _wanted(QUOTA, existing, {"name": OWN_NAME, "namespace": team}, spec={"hard": hard})
