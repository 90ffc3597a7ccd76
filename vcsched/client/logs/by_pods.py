"""Finds a job through the labels and owner references of its pods.

This is the fallback if the user may not read the job's own object, or gives a name that matches no object.
"""

import re
from collections import defaultdict
from collections.abc import Iterator

from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error
from vcsched.client.workloads.finding import POD, Found, controller_of
from vcsched.client.workloads.pod_groups import GROUPS, group_name
from vcsched.kube import keys
from vcsched.kube.objects import KINDS, Pod
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.outline import Obj, items, mapping, text

BY_PODS = "pods"
"""The value of `Found.source.family` for a job that was found through its pods, without its own object."""
NAME_LABELS = {
    "job": keys.BATCH_JOB_NAME,
    "vcjob": keys.JOB_NAME,
    "jobset": keys.JOBSET_NAME,
    "trainjob": keys.JOBSET_NAME,
    "mpijob": keys.KUBEFLOW_JOB_NAME,
}
_MADE_BY = {
    "replicaset": ("deployment", r"(.+)-\w+"),
    "raycluster": ("rayjob", r"(.+?)(?:-raycluster)?-\w{5}"),
    "job": ("rayjob", r"(.+)"),
}
"""How to guess a pod's top-level owner from the name of the pod's controller, as a Deployment from its ReplicaSet.

Maps the controller's kind to the owner's kind, and to a pattern that extracts the owner's name.
"""


def jobs_of(pod: Obj) -> Iterator[tuple[str, str | None]]:
    """Yield the kind and name of each job that a pod may belong to, the pod's controller first.

    The name is None for a kind whose label the pod lacks.
    """
    labels = mapping(pod, "metadata.labels")
    kind, name = controller_of(pod) or (POD.name, pod["metadata"]["name"])
    yield kind, name
    if kind in _MADE_BY and (match := re.fullmatch(_MADE_BY[kind][1], name)):
        yield _MADE_BY[kind][0], match[1]
    yield from ((each, labels.get(key)) for each, key in NAME_LABELS.items())
    yield from ((each.name, labels.get(key)) for key, each in kinds.BY_LABEL.items())
    yield from ((each.name, group_name(each, pod)) for each in GROUPS)
    if keys.LWS_NAME in labels:
        yield kinds.LEADER_WORKER_SET.name, f"{labels[keys.LWS_NAME]}-{labels.get(keys.LWS_GROUP_INDEX)}"


def owner_uid(pod: Obj, kind: str, name: str) -> str:
    """Return the uid of a pod's controller if that has this kind and name, and otherwise ""."""
    owners = items(pod, "metadata.ownerReferences") if controller_of(pod) == (kind, name) else []
    return next((text(each, "uid") for each in owners if each.get("controller")), "")


def find_by_pods(cluster: Cluster, kind: str, namespace: str, name: str) -> Found | None:
    """Find a job by name through its pods, or return None.

    If the name matches several kinds, such as a RayJob and its Job, return the job whose pods include those of all
    other matches. Raises `Error` if no match includes all.
    """
    members: dict[str, set[str]] = defaultdict(set)
    pods = items(cluster.request("GET", KINDS[Pod].path(namespace)), "items")
    for pod in pods:
        for own_kind, own_name in jobs_of(pod):
            if own_name == name and kind in ("", own_kind):
                members[own_kind].add(pod["metadata"]["name"])
    if not members:
        return None
    kind = max(members, key=lambda each: len(members[each]))
    if any(names - members[kind] for names in members.values()):
        raise Error(f"{name} is ambiguous; write {' or '.join(f'{each}/{name}' for each in members)}")
    newest = sorted(pods, key=lambda pod: text(pod, "metadata.creationTimestamp"), reverse=True)
    uid = next(filter(None, (owner_uid(pod, kind, name) for pod in newest)), "")  # earlier jobs may have left pods
    meta = {"namespace": namespace, "name": name, "uid": uid}
    return Found(POD._replace(name=kind, family=BY_PODS), KINDS[Pod], {"metadata": meta})
