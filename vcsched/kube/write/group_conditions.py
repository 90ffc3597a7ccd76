"""Writes conditions on a PodGroup of `scheduling.k8s.io` (spec 10 §5).

A merge patch replaces the whole list, so the group is read first, and its resourceVersion guards the patch.
"""

import msgspec

from vcsched.kube.http.client import MERGE_PATCH, Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.link import GroupConditions
from vcsched.kube.printable import printable
from vcsched.kube.workloads.kinds import POD_GROUP
from vcsched.kube.workloads.outline import items
from vcsched.kube.write.bodies import now_text


async def write(client: Client, message: GroupConditions, timeout_s: float) -> None:
    """Make one attempt to set conditions on a Kubernetes PodGroup. A condition that is already True is not changed.
    Raises `ApiError`.
    """
    path = POD_GROUP.resource(message.api_version.rpartition("/")[2]).path(message.namespace, message.name)
    group = msgspec.json.decode(await client.get(path, timeout_s=timeout_s))
    meta = group["metadata"]
    if meta.get("uid") != message.uid:
        raise ApiError(404, "NotFound", f"PodGroup {message.namespace}/{message.name} was replaced by a namesake")
    before = items(group, "status.conditions")
    conditions = {each.get("type"): each for each in before}
    for wanted in message.conditions:
        old = conditions.get(wanted.type, {})
        if old.get("status") != "True":
            conditions[wanted.type] = {
                "type": wanted.type,
                "status": wanted.status,
                "reason": wanted.reason,
                "message": printable(wanted.message),
                "lastTransitionTime": old.get("lastTransitionTime")
                if old.get("status") == wanted.status
                else now_text(),
                "observedGeneration": meta.get("generation", 0),
            }
    if (after := list(conditions.values())) != before:
        patch = {"metadata": {"resourceVersion": meta["resourceVersion"]}, "status": {"conditions": after}}
        await client.patch(f"{path}/status", msgspec.json.encode(patch), MERGE_PATCH, timeout_s)
