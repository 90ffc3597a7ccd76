"""The PodGroup and the pods of a vcjob, as Volcano's controller builds them (spec 08 §5.1, §5.2, 09 §6)."""

import json
from collections.abc import Callable, Iterable
from graphlib import TopologicalSorter

from vcsched.controllers import kinds, min_runtime, quota
from vcsched.controllers.cluster import decode, encode
from vcsched.controllers.job.plugins import plugins_of
from vcsched.controllers.job.plugins.base import Plugin
from vcsched.controllers.job.spec import Job, Task
from vcsched.controllers.objects import Obj, annotations_of, at, labels_of, owned_meta, picked, without_empty
from vcsched.kube import keys
from vcsched.kube.workloads import task_stages
from vcsched.model.amounts.gpu_types import is_gpu

SYNCED_FIELDS = ("minMember", "minResources", "minTaskMember", "subGroupPolicy", "priorityClassName")
"""The fields of the PodGroup's spec that follow changes of the job."""

_LONGEST_GPU_NODES = 8192  # characters; all annotations of an object share one limit
_NOT_INHERITED = (keys.LAST_APPLIED, keys.TASK_STAGES)
_OF_CONTAINERS = ("name", "resources", "ports", "restartPolicy")  # what placement depends on
_COPIED_LABELS = (keys.PREEMPTABLE, keys.COOLDOWN_TIME)
_COPIED_ANNOTATIONS = (*_COPIED_LABELS, keys.REVOCABLE_ZONE, keys.JDB_MIN_AVAILABLE, keys.JDB_MAX_UNAVAILABLE)


def group_name(job: Job) -> str:
    return f"{job.name}-{job.uid}"


def pod_group(job: Job, priority_of: Callable[[str], int]) -> Obj:
    """Return the PodGroup of a job. `priority_of` gives the value of a PriorityClass by name."""
    annotations = {name: text for name, text in annotations_of(job.obj).items() if name not in _NOT_INHERITED}
    annotations |= min_runtime.inherited(job.obj) | _gpu_nodes(job) | _stages(job)
    for task in job.spec.tasks:  # fairshare orders the job before it has pods
        annotations |= without_empty(picked(labels_of(task.template) | annotations_of(task.template), [keys.USER]))
    meta = owned_meta(kinds.JOB, job.obj, group_name(job)) | {"labels": labels_of(job.obj), "annotations": annotations}
    spec = {
        "minTaskMember": {task.name: task.min_available for task in job.spec.tasks},
        "minResources": quota.quantities(_min_resources(job, priority_of)),
        "queue": job.spec.queue,
        "priorityClassName": job.spec.priority_class_name,
        "networkTopology": job.spec.network_topology,
        "subGroupPolicy": [policy for task in job.spec.tasks if (policy := _sub_group_policy(task))],
    }
    return {"metadata": meta, "spec": {"minMember": job.spec.min_available, **without_empty(spec)}}


def annotation_changes(group: Obj, owner: Obj) -> Obj:
    """Return the merge patch that copies a vcjob's annotations to its PodGroup.

    Only annotations that may change while the job runs are copied.
    """
    stated = picked(annotations_of(owner), [keys.SAFE_TO_FORCE_DELETE, keys.KEEP_BROKEN_GANG])
    changed = {name: text for name, text in stated.items() if annotations_of(group).get(name) != text}
    changed |= at(min_runtime.changes(group, owner), "metadata", "annotations") or {}
    return {"metadata": {"annotations": changed}} if changed else {}


def pod(job: Job, task: Task, index: int, group: str, status: Obj, plugins: Iterable[Plugin]) -> Obj:
    """Return one pod of a job."""
    template = decode(encode(task.template))  # a deep copy
    identity = {
        keys.TASK_SPEC: task.name,
        keys.TASK_INDEX: str(index),
        keys.JOB_NAME: job.name,
        keys.JOB_QUEUE_NAME: job.spec.queue.rpartition("/")[2],  # a label cannot hold namespace/<name>
    }
    labels = labels_of(template) | identity | picked(labels_of(job.obj), _COPIED_LABELS)
    labels[keys.JOB_NAMESPACE] = job.namespace
    if (partition := task.partition_of(index)) is not None:
        labels[keys.PARTITION_ID] = str(partition)
    annotations = picked(annotations_of(job.obj), [keys.SAFE_TO_FORCE_DELETE])  # a lost pod can outlast its PodGroup
    annotations |= annotations_of(template) | identity | picked(annotations_of(job.obj), _COPIED_ANNOTATIONS)
    annotations |= {
        keys.GROUP_NAME: group,
        keys.JOB_VERSION: str(status.get("version", 0)),
        keys.JOB_RETRY_COUNT: str(status.get("retryCount", 0)),
        keys.TEMPLATE_UID: f"{job.name}-{task.name}",
    }
    annotations.pop(keys.OUT_OF_SYNC, None)  # from a template that was copied from a pod; it would be deleted forever
    if task.topology_policy:
        annotations[keys.NUMA_TOPOLOGY_POLICY] = task.topology_policy
    spec = template["spec"]
    spec["schedulerName"] = spec.get("schedulerName") or job.spec.scheduler_name
    if job.spec.priority_class_name and not spec.get("priorityClassName"):
        spec["priorityClassName"] = job.spec.priority_class_name
    _mount_volumes(job, spec)
    meta = owned_meta(kinds.JOB, job.obj, job.pod_name(task.name, index))
    built = {"metadata": meta | {"labels": labels, "annotations": annotations}, "spec": spec}
    for plugin in plugins:
        plugin.change_pod(built, task, index)
    return built


def _mount_volumes(job: Job, spec: Obj) -> None:
    mounted = set()
    for position, volume in enumerate(job.spec.volumes):
        claim = job.claim_name(position)
        if claim in mounted:
            continue
        mounted.add(claim)
        name = f"{job.name.replace('.', '-')[:50]}-{job.suffix(position)}"
        spec.setdefault("volumes", []).append({"name": name, "persistentVolumeClaim": {"claimName": claim}})
        for container in spec["containers"]:
            container.setdefault("volumeMounts", []).append({"name": name, "mountPath": volume.mount_path})


def _gpu_nodes(job: Job) -> dict[str, str]:
    """Return a PodGroup annotation with the node selector, node affinity and tolerations of a vcjob's GPU pods.

    Return an empty dict if those pods have no such constraints, or differ in them.
    """
    stated = []
    for spec in [task.pod_spec for task in job.spec.tasks if any(map(is_gpu, quota.pod_usage(task.pod_spec)))]:
        affinity = picked(spec.get("affinity") or {}, ["nodeAffinity"])
        stated.append(without_empty({**picked(spec, ["nodeSelector", "tolerations"]), "affinity": affinity}))
    is_known = any(stated) and all(each == stated[0] for each in stated)
    return {keys.GPU_NODES: text} if is_known and len(text := json.dumps(stated[0])) <= _LONGEST_GPU_NODES else {}


def _stages(job: Job) -> dict[str, str]:
    """Return the PodGroup annotation that describes the pods which a vcjob creates later, because of `dependsOn`.

    The scheduler makes placeholders from it. Return an empty dict if the gang's minimum includes no such pod.
    """
    graph = {task.name: task.prerequisites for task in job.spec.tasks}
    if not any(graph.values()):
        return {}
    tasks = [job.tasks[name] for name in TopologicalSorter(graph).static_order()]
    sized = list(zip(tasks, job.gang_sizes(tasks), strict=True))
    if not any(size and task.prerequisites for task, size in sized):
        return {}
    plugins = plugins_of(job)
    stages = [
        task_stages.TaskStage(
            name=task.name,
            minimum=size,
            is_late=bool(task.prerequisites),
            partition_size=task.partition_policy.partition_size if task.partition_policy else 0,
            pod=_for_placement(pod(job, task, 0, group_name(job), {}, plugins)),
        )
        for task, size in sized
        if task.replicas
    ]
    return {keys.TASK_STAGES: task_stages.encode(stages)}


def _for_placement(built: Obj) -> Obj:
    """Reduce a pod to what the scheduler needs to place it.

    Commands and environment variables are dropped, since they may be long or confidential.
    """
    spec = built["spec"]
    for name in ("initContainers", "containers"):
        spec[name] = [picked(container, _OF_CONTAINERS) for container in spec.get(name, ())]
    spec["volumes"] = [volume for volume in spec.get("volumes", ()) if "persistentVolumeClaim" in volume]
    return {"metadata": picked(built["metadata"], ["labels", "annotations"]), "spec": spec}


def _min_resources(job: Job, priority_of: Callable[[str], int]) -> quota.Amounts:
    tasks = sorted(job.spec.tasks, key=lambda task: -priority_of(at(task.pod_spec, "priorityClassName") or ""))
    counts = job.gang_sizes(tasks)
    return quota.total((count, quota.pod_usage(task.pod_spec)) for count, task in zip(counts, tasks, strict=True))


def _sub_group_policy(task: Task) -> Obj | None:
    if task.partition_policy is None:
        return None
    return {
        "name": task.name,
        "subGroupSize": task.partition_policy.partition_size,
        "minSubGroups": task.partition_policy.min_partitions,
        "labelSelector": {"matchLabels": {keys.TASK_SPEC: task.name}},
        "matchLabelKeys": [keys.PARTITION_ID],
        **without_empty({"networkTopology": task.partition_policy.network_topology}),
    }
