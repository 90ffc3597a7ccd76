"""Status writes, and an API server that forbids them."""

import json
from typing import Any

from tests.kube.fake import Raw
from tests.kube.stage import Stage
from vcsched.kube.link import Condition, PodGroupStatus
from vcsched.kube.objects import PodGroup, decode

UNSCHEDULABLE = Condition("PodScheduled", "False", "Unschedulable", "0/3 nodes are available")
RBAC = 'podgroups.scheduling.volcano.sh "g" is forbidden: User "s" cannot patch resource'


def group(**status: Any) -> Raw:
    return {
        "metadata": {"name": "g", "namespace": "ns", "uid": "u", "labels": {"theirs": "kept"}},
        "spec": {"minMember": 2, "unread": {"kept": True}},
        "status": status,
    }


def pg_status(no: int, version: str = "", annotations: dict[str, str] | None = None, **status: Any) -> Any:
    said = tuple(condition["type"] for condition in status.get("conditions", ()))
    return PodGroupStatus(no, "ns", "g", "u", version, as_group(group(**status)).status, annotations, said)


def forbid(s: Stage, *verbs: str) -> None:
    for verb in verbs:
        for path in ("/podgroups/g$", "/pods/[^/]*/status", "/queues/q/status"):
            s.server.fail(verb, path, 403, times=1000, message=RBAC)


def to_bytes(raw: Raw) -> bytes:
    return json.dumps(raw).encode()


def as_group(raw: Raw) -> PodGroup:
    return decode(PodGroup, to_bytes(raw))
