"""Deletes jobs of any kind, with their pods."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import cache, partial

from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error
from vcsched.client.explain.words import listed
from vcsched.client.logs.progress import Progress
from vcsched.client.notes import say
from vcsched.client.submit import runner
from vcsched.client.submit.creation import user_of
from vcsched.client.workloads.finding import PLAIN, POD, Change, Found, controller_of, end_of, find_one, served_kinds
from vcsched.client.workloads.pod_groups import GROUPS, LABELLED, group_name
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Pod
from vcsched.kube.workloads.outline import at, items, text

_MAY_STILL_WRITE = (
    "had a pod on a node that was not ready. Until that node is back or turned off, the pod may go on writing"
)
_OTHER_PATHS = "give a new job other paths for its checkpoints and logs"


def cancellation(reason: str = "") -> Change:
    """Return the function that deletes a job for `change_all`.

    The returned function asks for the user's name, and for the events of each namespace, only once.
    """
    return partial(_delete, cache(_hit_by_outages), cache(partial(_notes, reason)))


def _notes(reason: str, cluster: Cluster) -> dict[str, str]:
    """Return the annotations that say who cancels a job, and why."""
    return {
        key: value for key, value in {keys.CANCELLED_BY: user_of(cluster), keys.CANCEL_REASON: reason}.items() if value
    }


def _annotate(cluster: Cluster, found: Found, annotations: Mapping[str, str | None]) -> None:
    """Set annotations on an object, or with None remove them. A user who may not patch it can still delete it."""
    with suppress(ApiError):
        cluster.request(
            "PATCH", found.path, {"metadata": {"uid": found.obj["metadata"]["uid"], "annotations": annotations}}
        )


def _hit_by_outages(cluster: Cluster, namespace: str) -> set[str]:
    """Return the uids of the workloads with a recent event about a node that was down.

    Events are used because users may not read nodes.
    """
    query = {"fieldSelector": f"reason={keys.REASON_NODE_NOT_READY}"}
    try:
        events = cluster.request("GET", f"/api/v1/namespaces/{namespace}/events", query=query)
    except ApiError:  # the user may have no right to list events
        return set()
    return {text(event, "involvedObject.uid") for event in items(events, "items")}


def _delete(
    hit_by_outages: Callable[[Cluster, str], set[str]],
    notes_of: Callable[[Cluster], dict[str, str]],
    cluster: Cluster,
    found: Found,
    query: dict[str, str],
) -> None:
    if found.replica is not None:
        _remove_replica(cluster, found, query)
        return
    objects = _objects_of(cluster, found)
    notes = {} if query or end_of(found) else notes_of(cluster)
    for each in objects:
        if notes:
            _annotate(cluster, each, notes)
        # Without a policy, the API server leaves the pods of a Job running. With a body, it ignores the query.
        options = {"propagationPolicy": "Background", "preconditions": {"uid": each.obj["metadata"]["uid"]}}
        try:
            cluster.request("DELETE", each.path, options | ({"dryRun": ["All"]} if query else {}), query)
        except ApiError as error:
            if error.status != 404:  # it may have gone with an earlier one
                if notes:
                    _annotate(cluster, each, dict.fromkeys(notes))
                raise
    deleted = "would be deleted" if query else "was deleted"
    job = Progress(cluster.client, found)
    keeps_output = job.place_of_output is not None
    if end := end_of(found):
        say(f"{found} had already {end}, and {deleted}" + ("" if keeps_output else " with its logs"))
    if keeps_output:
        say(f"{found}: {job.kept_output()}")
    if others := [str(each) for each in objects if each is not found]:
        say(f"{found} {deleted} together with {listed(others[::-1], 10)}")  # controllers first
    if hit_by_outages(cluster, job.namespace) & {each.obj["metadata"]["uid"] for each in objects}:
        say(f"Warning: {found} {_MAY_STILL_WRITE}{_against_two_writers(found)}")


def _against_two_writers(found: Found) -> str:
    """Return advice on how to keep a new job from writing the same files as a surviving pod of the cancelled job.

    A job from `submit` can stop such an old pod (see `runner.fence`), if both jobs have the same name.
    """
    if not runner.is_fenced(found.obj):
        return f", so {_OTHER_PATHS}"
    how = f"with --name {found.obj['metadata']['name']} and the same volumes"
    return f". Submit again {how}, so that the fence stops it; or {_OTHER_PATHS}"


def _objects_of(cluster: Cluster, found: Found) -> list[Found]:
    """Return what must be deleted so that the pods of a job end and are not created again."""
    if found.source not in (*PLAIN, *GROUPS):
        return [found]
    namespace, name = found.obj["metadata"]["namespace"], found.obj["metadata"]["name"]
    if owner := controller_of(found.obj):
        if owner[0] == "deployment":
            whole = find_one(cluster, {}, owner[0], namespace, owner[1])
            replicas = at(found.obj, "spec.replicas")
            if replicas and replicas >= (at(whole.obj, "status.replicas") or 0):  # no other ReplicaSet has pods
                return [whole]
        raise Error(f"it is a part of {'/'.join(owner)}; cancel that")
    if found.source in PLAIN:
        return [found]
    pods = items(cluster.request("GET", KINDS[Pod].path(namespace)), "items")
    members = [pod for pod in pods if group_name(found.source, pod) == name]
    owners = {owner for pod in members if (owner := controller_of(pod)) and owner[0] not in ("pod", "podgroup")}
    if shared := owners & {controller_of(pod) for pod in pods if group_name(found.source, pod) != name}:
        raise Error(f"it is a part of {'/'.join(min(shared))}; cancel that")
    objects = [Found(POD, KINDS[Pod], pod) for pod in members if controller_of(pod) not in owners]
    versions = served_kinds(cluster) if owners else {}
    for kind, own in sorted(owners):
        objects += _objects_of(cluster, find_one(cluster, versions, kind, namespace, own))
    return objects if found.source in LABELLED else [*objects, found]


def _remove_replica(cluster: Cluster, found: Found, query: dict[str, str]) -> None:
    """Cancel one replica of a LeaderWorkerSet by scaling it down.

    Only the last replica can go, as the operator would recreate any other.
    """
    whole, last = found._replace(replica=None), found.obj["spec"]["replicas"] - 1
    if found.replica != last:
        raise Error(f"only the last replica can go; cancel {whole}-{last}, or {whole} for all of them")
    unchanged = {"resourceVersion": found.obj["metadata"]["resourceVersion"]}
    cluster.request("PATCH", found.path, {"metadata": unchanged, "spec": {"replicas": last}}, query)
