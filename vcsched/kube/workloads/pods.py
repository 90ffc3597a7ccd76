"""Predicts the pod that an operator will create from a template. Both `plan` and placeholders use this prediction."""

from hashlib import sha1
from typing import TYPE_CHECKING

from vcsched.kube import keys
from vcsched.kube.workloads import kinds, owners
from vcsched.kube.workloads.outline import Obj, items, mapping, number_in

if TYPE_CHECKING:
    from vcsched.kube.objects.workload import Role

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_EQUAL_PRIORITY: Obj = {"namespaceSelector": {}, "matchLabelKeys": [keys.JOBSET_PRIORITY]}


def pod_of(source: kinds.Source, namespace: str, owner: str, gang: str, role: Role, template: Obj, number: int) -> Obj:
    """Return the metadata and spec of one pod of a workload, including what the workload's operator adds to `template`.

    - `owner`: the workload's name.
    - `gang`: the index of the pod's gang, for a workload with several gangs such as a LeaderWorkerSet.
    - `number`: the pod's index in `role`.

    The result shares nested values with `template`.
    """
    pod = _Pod(template)
    pod.labels |= {name: value for name, value in ((source.role_label, role.name), (source.label, owner)) if name}
    if source is kinds.JOB_SET:
        _of_job_set(pod, namespace, owner, role, number)
    elif source is kinds.VCJOB:
        pod.labels[keys.TASK_INDEX] = pod.annotations[keys.TASK_INDEX] = str(number)
        if keys.PARTITION_ID in pod.labels:
            pod.labels[keys.PARTITION_ID] = str(number // role.replica_size)
    elif source is kinds.LEADER_WORKER_SET:
        pod.labels[keys.LWS_GROUP_INDEX] = gang
        _of_leader_worker_set(pod, f"{owner}-{gang}", role, 0 if role.name == owners.LEADER else number + 1)
    elif source.rule is owners.ray_cluster and role.replica_size > 1:
        pod.labels[keys.RAY_REPLICA] = f"{role.name}-{number // role.replica_size}"
    elif source.rule is owners.kubeflow_job:
        pod.labels[keys.KUBEFLOW_JOB_NAME] = owner
        if role.name == owners.RENDEZVOUS:
            pod.labels |= {source.role_label: owners.WORKER, keys.KUBEFLOW_REPLICA_INDEX: "0"}
    return {"metadata": {"labels": pod.labels, "annotations": pod.annotations}, "spec": pod.spec}


class _Pod:
    def __init__(self, template: Obj) -> None:
        self.labels = dict(mapping(template, "metadata.labels"))
        self.annotations = dict(mapping(template, "metadata.annotations"))
        self.spec = dict(mapping(template, "spec"))

    def keep_apart(self, level: str, label: str, own: str, **scope: object) -> None:
        """Give the pod the label `label=own`, and keep it out of domains with pods that have another value of that
        label.

        This adds a required anti-affinity term with the topology key `level`. `scope` has further fields for the term.
        """
        self.labels[label] = own
        others = [{"key": label, "operator": "Exists"}, {"key": label, "operator": "NotIn", "values": [own]}]
        term = {"topologyKey": level, "labelSelector": {"matchExpressions": others}, **scope}
        given = mapping(self.spec, "affinity.podAntiAffinity")
        apart = given | {_REQUIRED: [*items(given, _REQUIRED), term]}
        self.spec["affinity"] = mapping(self.spec, "affinity") | {"podAntiAffinity": apart}


def _of_job_set(pod: _Pod, namespace: str, owner: str, role: Role, number: int) -> None:
    replica, index = divmod(number, role.replica_size)
    job = f"{owner}-{role.name}-{replica}"
    pod.labels |= {keys.JOBSET_NAME: owner, keys.JOBSET_JOB_INDEX: str(replica), keys.COMPLETION_INDEX: str(index)}
    pod.labels |= {"job-name": job, keys.BATCH_JOB_NAME: job}
    if keys.JOBSET_NODE_SELECTOR in pod.annotations:
        toleration = {"key": keys.JOBSET_NO_SCHEDULE, "operator": "Exists", "effect": "NoSchedule"}
        pod.spec["tolerations"] = [*items(pod.spec, "tolerations"), toleration]
        pod.spec["nodeSelector"] = mapping(pod.spec, "nodeSelector") | {
            keys.JOBSET_NAMESPACED_JOB: f"{namespace}_{job}"
        }
    if role.exclusive:
        pod.annotations[keys.JOBSET_EXCLUSIVE] = role.exclusive
        if not index:
            pod.keep_apart(role.exclusive, keys.JOBSET_JOB_KEY, job, **_EQUAL_PRIORITY)


def _of_leader_worker_set(pod: _Pod, leader: str, role: Role, index: int) -> None:
    given = pod.annotations
    pod.labels[keys.LWS_WORKER_INDEX] = str(index)
    if role.exclusive:
        given[keys.LWS_EXCLUSIVE] = role.exclusive
        if not index:
            pod.keep_apart(role.exclusive, keys.LWS_GROUP_KEY, leader)
    each = number_in(given.get(keys.LWS_SUBGROUP_SIZE))
    if each and (index or given.get(keys.LWS_SUBGROUP_POLICY) != "LeaderExcluded"):
        is_leader_extra = (number_in(given.get(keys.LWS_SIZE)) or 0) % each == 1
        pod.labels[keys.LWS_SUBGROUP_INDEX] = subgroup = str(max(0, index - is_leader_extra) // each)
        if level := given.get(keys.LWS_SUBGROUP_EXCLUSIVE):
            # The operator's own key, since existing pods repel all others.
            key = sha1(f"{leader}/{subgroup}".encode(), usedforsecurity=False).hexdigest()
            pod.keep_apart(level, keys.LWS_SUBGROUP_KEY, key)
