"""The pod that an operator makes of a template. `plan` and the placeholders of later stages both come from here."""

from __future__ import annotations

from typing import TYPE_CHECKING

from vcsched.kube import keys
from vcsched.kube.workloads import kinds, owners
from vcsched.kube.workloads.outline import Obj, items, mapping

if TYPE_CHECKING:
    from vcsched.kube.objects.workload import Role

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_EQUAL_PRIORITY: Obj = {"namespaceSelector": {}, "matchLabelKeys": [keys.JOBSET_PRIORITY]}


def pod_of(source: kinds.Source, owner: str, gang: str, role: Role, template: Obj, number: int) -> Obj:
    """Return metadata and spec of a role's pod, with what its operator adds. `gang` is the index of the replica, for an
    owner with several gangs. The result shares values with the template."""
    replica, index = divmod(number, role.replica_size)
    labels = {source.role_label: role.name, source.label: owner}
    annotations, spec = {}, mapping(template, "spec")
    if source is kinds.JOB_SET:
        job = f"{owner}-{role.name}-{replica}"
        labels |= {keys.JOBSET_NAME: owner, keys.JOBSET_JOB_INDEX: str(replica), keys.COMPLETION_INDEX: str(index)}
        labels |= {"job-name": job, keys.BATCH_JOB_NAME: job}
        if role.exclusive:
            annotations[keys.JOBSET_EXCLUSIVE] = role.exclusive
        if role.exclusive and not index:
            labels[keys.JOBSET_JOB_KEY] = job
            spec = _apart(spec, role.exclusive, keys.JOBSET_JOB_KEY, job, _EQUAL_PRIORITY)
    elif source is kinds.LEADER_WORKER_SET:
        is_leader = role.name == owners.LEADER
        labels |= {keys.LWS_GROUP_INDEX: gang, keys.LWS_WORKER_INDEX: str(0 if is_leader else number + 1)}
        if role.exclusive:
            annotations[keys.LWS_EXCLUSIVE] = role.exclusive
        if role.exclusive and is_leader:
            labels[keys.LWS_GROUP_KEY] = group = f"{owner}-{gang}"
            spec = _apart(spec, role.exclusive, keys.LWS_GROUP_KEY, group, {})
    elif source.rule is owners.ray_cluster and role.replica_size > 1:
        labels[keys.RAY_REPLICA] = f"{role.name}-{replica}"
    elif source.rule is owners.kubeflow_job:
        labels[keys.KUBEFLOW_JOB_NAME] = owner
        if role.name == owners.RENDEZVOUS:
            labels |= {source.role_label: owners.WORKER, keys.KUBEFLOW_REPLICA_INDEX: "0"}
    labels.pop("", None)
    meta = {
        "labels": mapping(template, "metadata.labels") | labels,
        "annotations": mapping(template, "metadata.annotations") | annotations,
    }
    return {"metadata": meta, "spec": spec}


def _apart(spec: Obj, level: str, label: str, own: str, scope: Obj) -> Obj:
    """Return the spec of a leader with exclusive placement, which shares no domain with pods of other groups."""
    others = [{"key": label, "operator": "Exists"}, {"key": label, "operator": "NotIn", "values": [own]}]
    term = {"topologyKey": level, "labelSelector": {"matchExpressions": others}, **scope}
    given = mapping(spec, "affinity.podAntiAffinity")
    apart = given | {_REQUIRED: [*items(given, _REQUIRED), term]}
    return spec | {"affinity": mapping(spec, "affinity") | {"podAntiAffinity": apart}}
