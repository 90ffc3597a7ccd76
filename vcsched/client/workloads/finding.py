"""Finds the workloads that commands name, and changes them with the user's own rights."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple, override

from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error, NotFoundError, UsageError
from vcsched.client.names import checked_name
from vcsched.client.workloads import deferral, kueue_workloads, pod_groups
from vcsched.client.workloads.targets import SHORT_NAMES, kind_of, suggested_kind
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Pod, Resource
from vcsched.kube.workloads import deferred, kinds, status
from vcsched.kube.workloads.discovery import served
from vcsched.kube.workloads.outline import Obj, at, items, mapping, number_in

VCJOB = kinds.VCJOB
COMMAND = Resource("bus.volcano.sh", "v1alpha1", "commands", True, "Command")
_SOURCES = {each.name: each for each in (*kinds.SOURCES, VCJOB) if each.family == kinds.OWNERS}
POD = kinds.Source("pod", "Pod", "", ("v1",), "pods")
PLAIN = (POD, kinds.Source("deployment", "Deployment", "apps", ("v1",), "deployments"), *kinds.REPLICATED)
"""The built-in kinds that are not jobs, such as Pod and Deployment. They are found only if the user gives the kind."""
_SERVICES = ("cronjob", "rayservice", "leaderworkerset", "revision", "podgang", "notebook", "workspace", "devworkspace")
"""The kinds of workload that are not batch jobs. A command changes them only if the user names the kind."""
_ENDS = {status.COMPLETED: "completed", status.FAILED: "failed", status.CANCELLED: "been cancelled"}


class Found(NamedTuple):
    """A workload in the cluster, or one `replica` of a LeaderWorkerSet."""

    source: kinds.Source
    resource: Resource
    obj: Any
    replica: int | None = None

    @property
    def path(self) -> str:
        return self.resource.path(self.obj["metadata"]["namespace"], self.obj["metadata"]["name"])

    @override
    def __str__(self) -> str:
        return f"{self.source.name}/{self.obj['metadata']['name']}" + (
            "" if self.replica is None else f"-{self.replica}"
        )


def controller_of(obj: Obj) -> tuple[str, str] | None:
    """Return the kind and the name of an object's controller."""
    for owner in items(obj, "metadata.ownerReferences"):
        if owner.get("controller"):
            return kind_of(f"{owner['kind']}.{owner['apiVersion']}") or owner["kind"].lower(), owner["name"]
    return None


def end_of(found: Found) -> str:
    """Return how a workload has ended, in words that follow "it has"; "" if it has not."""
    return _ENDS.get(found.source.status_of(found.obj).state, "")


def is_replacement(source: kinds.Source, obj: Obj) -> bool:
    """Return whether `vcsched update` created the job `obj` to replace an earlier job of the same name.

    Which job it replaces is not checked, because a job may have been replaced several times.
    """
    carrier = obj if source is VCJOB else mapping(obj, "spec.template")
    return keys.REPLACED_JOB in mapping(carrier, "metadata.annotations")


Change = Callable[[Cluster, Found, dict[str, str]], None]
"""A function that changes one workload. Its last argument has query parameters for its requests, such as `dryRun`."""


def named(words: Sequence[str], selector: str) -> tuple[str, list[tuple[str, str]]]:
    """Parse the arguments that name workloads.

    Return two values: the kind that applies to all names, and a (kind, name) pair for each name. The kind "" means any
    kind.
    """
    is_name = len(words) == 1 and not selector and words[0] in SHORT_NAMES
    kind = kind_of(words[0]) if words and "/" not in words[0] and not is_name else ""
    names = []
    for word in words[bool(kind) :]:
        own, slash, name = word.rpartition("/")
        names.append(
            ((kind_of(own) or checked_name(own.lower(), "kind")) if slash else kind, checked_name(name, "name"))
        )
    if kind and not names and kind not in _SOURCES:
        raise UsageError(f"give the name of the {kind}; to select by labels, use kubectl")
    if others := sorted({own for own, _ in names} & {"queue", "node"}):
        raise UsageError(f"a {others[0]} is no job; use kubectl")
    return kind, names


def listed_jobs(
    cluster: Cluster, versions: dict[kinds.Source, str], kind: str, namespace: str, query: dict[str, str]
) -> Iterator[Found]:
    """Yield the workloads that match a list query, such as a label selector.

    A workload whose owner also matches is left out, such as the Job of a JobSet. If `kind` is "", search all kinds of
    job that the user may list.
    """
    found = []
    for source, version in versions.items():
        if source.name == kind or (not kind and source.name not in _SERVICES):
            resource = source.resource(version)
            try:
                listed = cluster.request("GET", resource.path(namespace), query=query)
            except ApiError as error:
                if kind or error.status not in (403, 404) or source is kinds.JOB:
                    raise
                continue
            found += [Found(source, resource, obj) for obj in items(listed, "items")]
    uids = {each.obj["metadata"]["uid"] for each in found}
    for each in found:
        if not any(owner.get("uid") in uids for owner in items(each.obj, "metadata.ownerReferences")):
            yield each


def served_kinds(cluster: Cluster) -> dict[kinds.Source, str]:
    """Return the kinds of jobs that a cluster has, with their versions."""
    return cluster.run(served(cluster.client.get, _SOURCES.values()))


def find_one(cluster: Cluster, versions: dict[kinds.Source, str], kind: str, namespace: str, name: str) -> Found:
    """Return the job that `vcsched jobs` lists under this name.

    `kind` may be "". Raises `Error` or `ApiError`.
    """
    if not kind or kind in _SOURCES:
        found = list(listed_jobs(cluster, versions, kind, namespace, {"fieldSelector": f"metadata.name={name}"}))
    elif any(kind == each.name for each in (*PLAIN, *pod_groups.POD_GROUPS)):
        found = _plain(cluster, kind, namespace, name)
    else:
        return _owner_of_pods(cluster, kind, namespace, name)
    stem, _, index = name.rpartition("-")
    if not found and kind == kinds.LEADER_WORKER_SET.name and (replica := number_in(index)) is not None:
        sets = listed_jobs(cluster, versions, kind, namespace, {"fieldSelector": f"metadata.name={stem}"})
        found = [each._replace(replica=replica) for each in sets if replica < (at(each.obj, "spec.replicas") or 0)]
    if not found:
        raise NotFoundError(f"there is no {kind or 'job'} {name} in namespace {namespace}; see `vcsched jobs -A`")
    if found[1:]:
        raise Error(f"{name} is ambiguous; write {' or '.join(map(str, found))}")
    return found[0]


def _plain(cluster: Cluster, kind: str, namespace: str, name: str) -> list[Found]:
    """Find a Pod, Deployment, PodGroup or similar object by kind and name. Return a list with at most one match.

    For the kind "pod", the name may also be that of a group of pods that share a Kueue or Spark label.
    """
    versions = {each: "v1" for each in PLAIN if each.name == kind}
    for source, version in (versions or cluster.run(served(cluster.client.get, pod_groups.POD_GROUPS))).items():
        if obj := cluster.find(source.resource(version).path(namespace, name)):
            return [Found(source, source.resource(version), obj)]
    pods = items(cluster.request("GET", KINDS[Pod].path(namespace)), "items") if kind == POD.name else []
    for source in pod_groups.LABELLED:
        if any(pod_groups.group_name(source, pod) == name for pod in pods):
            return [Found(source, KINDS[Pod], {"metadata": {"namespace": namespace, "name": name, "uid": name}})]
    return []


def _owner_of_pods(cluster: Cluster, kind: str, namespace: str, name: str) -> Found:
    """Find a workload of a kind that the command does not know, through the owner reference of one of its pods.

    Such kinds come from `--workload-kinds`, for example. Raises `UsageError` unless the object is a custom
    resource that controls a pod, so that a command cannot change arbitrary objects.
    """
    for pod in items(cluster.request("GET", KINDS[Pod].path(namespace)), "items"):
        for owner in items(pod, "metadata.ownerReferences"):
            group, _, version = owner["apiVersion"].rpartition("/")
            is_custom = "." in group  # unlike a DaemonSet
            if not (is_custom and owner.get("controller")) or (owner["kind"].lower(), owner["name"]) != (kind, name):
                continue
            api = f"/apis/{checked_name(group, 'group')}/{checked_name(version, 'version')}"
            for each in items(cluster.find(api), "resources"):
                if each.get("kind") == owner["kind"] and "/" not in each["name"]:
                    source = kinds.Source(kind, owner["kind"], group, (version,), each["name"])
                    resource = source.resource(version)
                    return Found(source, resource, cluster.request("GET", resource.path(namespace, name)))
    raise UsageError(f"{kind}/{name} is no job with pods in namespace {namespace}{suggested_kind(kind)}")


def send_command(cluster: Cluster, action: str, resource: Resource, obj: Any, query: dict[str, str]) -> Any:
    """Ask the controller of a vcjob or Queue for an action, and return the Command."""
    meta = obj["metadata"]
    target = {"apiVersion": resource.api_version, "kind": resource.kind, "name": meta["name"], "uid": meta["uid"]}
    own = {"generateName": f"{meta['name'][:40]}-{action.lower()}-", "ownerReferences": [target]}
    command = {"apiVersion": COMMAND.api_version, "kind": COMMAND.kind, "metadata": own, "action": action}
    return cluster.request("POST", COMMAND.path(meta.get("namespace", "default")), command | {"target": target}, query)


def set_suspended(cluster: Cluster, found: Found, query: dict[str, str], *, value: bool) -> None:
    """Suspend or resume a workload. Its controller then deletes or creates the pods."""
    resumes_aborted = not value and found.source.status_of(found.obj).is_aborted
    if not resumes_aborted and (end := end_of(found)):
        advice = "there is nothing to suspend" if value else "it cannot be resumed; submit a new job"
        raise Error(f"it has already {end}, so {advice}")
    if found.source is VCJOB:
        if value or resumes_aborted:
            send_command(cluster, "AbortJob" if value else "ResumeJob", found.resource, found.obj, query)
        return
    if not found.source.suspend:
        raise Error(f"a {found.source.kind} cannot be suspended; scale it down or cancel it")
    if value and (refusal := _why_not_suspended(found)):
        raise Error(refusal)
    if resumes_aborted:  # Kueue may keep it suspended for long, and it must not count as failed meanwhile
        cluster.request("PATCH", found.path, {"metadata": {"annotations": {keys.STOP_NOTE: None}}}, query)
    if kueue_workloads.set_active(cluster, found.obj, query, value=not value):
        return
    if found.source is kinds.JOB and deferred.is_deferred(found.obj):
        deferral.set_suspended(cluster, found.obj, query, value=value)
        return
    patch: Any = value
    for name in reversed(found.source.suspend.split(".")):
        patch = {name: patch}
    patched = cluster.request("PATCH", found.path, patch, query)
    if bool(at(patched, found.source.suspend)) != value:
        raise Error(f"its operator does not know {found.source.suspend}; upgrade that")


def _why_not_suspended(found: Found) -> str:
    """Return why an operator would reject or undo the suspension of a workload, or ""."""
    for owner in items(found.obj, "metadata.ownerReferences"):
        if owner.get("controller") and owner["kind"] in ("JobSet", "TrainJob", "MPIJob"):
            return f"it is controlled by {owner['kind'].lower()}/{owner['name']}; suspend that"
    if found.source.kind == "RayJob":
        if at(found.obj, "spec.clusterSelector"):
            return "KubeRay cannot suspend a RayJob with spec.clusterSelector; cancel it"
        if not at(found.obj, "spec.shutdownAfterJobFinishes"):
            return "KubeRay suspends a RayJob only with spec.shutdownAfterJobFinishes: true; set that, or cancel it"
    return ""
