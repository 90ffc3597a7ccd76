"""The manifests of the week's objects."""

from copy import deepcopy

from tests.system.week.cluster.api import VOLCANO
from tests.system.week.objects import AFTER, AUTO_RESUME, GPU, MODEL, PROTECTION_LIMIT, RACK, VCJOB, ZONE

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_INDEX = "batch.kubernetes.io/job-completion-index"


def namespace(name, queue=""):
    annotations = {"scheduling.volcano.sh/queue-name": queue} if queue else {}
    return api_object("v1", "Namespace", {"name": name, "annotations": annotations})


def queue(name, weight, limits_protections):
    meta = {"name": name, "annotations": {"vcsched.io/protection-limit": "1h"} if limits_protections else {}}
    return api_object(VOLCANO, "Queue", meta, spec={"weight": weight, "allowedNamespaces": [name]})


def tree_queue(name, parent, deserved, guarantee=None, capability=None, limits_protections=True):
    """Return a Queue for `capacity`. Each amount maps GPU types to numbers, where the type "" means all GPUs."""
    meta = {"name": name, "annotations": {PROTECTION_LIMIT: "1h"} if limits_protections else {}}
    spec = {"parent": parent, "deserved": _gpu_amounts(deserved)}
    spec |= {"guarantee": {"resource": _gpu_amounts(guarantee)}} if guarantee else {}
    spec |= {"capability": _gpu_amounts(capability)} if capability else {}
    return api_object(VOLCANO, "Queue", meta, spec=spec)


def _gpu_amounts(by_type):
    return {f"{GPU}:{model}" if model else GPU: str(count) for model, count in by_type.items()}


def quota(team, gpus):
    hard = {f"requests.{GPU}": str(gpus)}
    return api_object("v1", "ResourceQuota", {"name": "gpus", "namespace": team}, spec={"hard": hard})


def disruption_budget(name, team, labels, **spec):
    spec["selector"] = {"matchLabels": labels}
    return api_object("policy/v1", "PodDisruptionBudget", {"name": name, "namespace": team}, spec=spec)


def priority_class(name, value):
    return api_object("scheduling.k8s.io/v1", "PriorityClass", {"name": name}, value=value)


def definition(api_version, kind, scope):
    """Return a CustomResourceDefinition without a schema."""
    (group, version), plural = api_version.split("/"), f"{kind.lower()}s"
    versions = [{"name": version, "served": True}]
    spec = {"group": group, "scope": scope, "names": {"kind": kind, "plural": plural}, "versions": versions}
    return api_object("apiextensions.k8s.io/v1", "CustomResourceDefinition", {"name": f"{plural}.{group}"}, spec=spec)


def node(name, model="", rack="rack-0", gpus=8, cpu=96, memory_gi=1024, taint="", zone=""):
    """Return a node. Only one with a `model` has GPUs, and their taint."""
    labels = _non_empty({"kubernetes.io/hostname": name, RACK: rack, MODEL: model, ZONE: zone})
    size = {"cpu": str(cpu), "memory": f"{memory_gi}Gi", "pods": "110"} | ({GPU: str(gpus)} if model else {})
    taints = [{"key": key, "effect": "NoSchedule"} for key in (model and GPU, taint) if key]
    status = {"allocatable": size, "capacity": size, "conditions": [{"type": "Ready", "status": "True"}]}
    return api_object("v1", "Node", {"name": name, "labels": labels}, spec={"taints": taints}, status=status)


def daemon_pod(node_name):
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "agent", "uid": "agent", "controller": True}
    meta = {"name": f"agent-{node_name}", "namespace": "kube-system", "ownerReferences": [owner]}
    container = {"name": "main", "image": "agent", "resources": {"requests": {"cpu": "1", "memory": "2Gi"}}}
    return api_object("v1", "Pod", meta, spec={"nodeName": node_name, "containers": [container]})


def indexed_job(job):
    pods = job.size * (len(job.tasks) or 1)
    spec = {
        "completionMode": "Indexed",
        "completions": pods,
        "parallelism": pods,
        "backoffLimit": 6 * job.size,
        "podReplacementPolicy": "Failed" if job.failure_policy else "TerminatingOrFailed",
        "template": pod_template(job),
    }
    if job.failure_policy:
        rule = {"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget", "status": "True"}]}
        spec["podFailurePolicy"] = {"rules": [rule]}
    meta = {"name": job.array or job.name, "namespace": job.team}
    if job.is_deferred:
        spec["suspend"] = True
        meta |= {"labels": {AUTO_RESUME: "true"}, "annotations": _non_empty({AFTER: job.after})}
    return api_object("batch/v1", "Job", meta, spec=spec)


def vcjob(job):
    """Return a vcjob that restarts all its pods when one is lost."""
    spec = {
        "schedulerName": "volcano",
        "queue": job.team,
        "priorityClassName": job.priority,
        "minAvailable": job.size,
        "maxRetry": 100,
        "policies": [{"events": ["PodFailed", "PodEvicted"], "action": "RestartJob"}],
        "tasks": [{"name": "worker", "replicas": job.size, "template": pod_template(job)}],
    }
    return api_object(VCJOB, "Job", {"name": job.name, "namespace": job.team}, spec=spec)


def job_pod(owner, index):
    template, name, uid = deepcopy(owner["spec"]["template"]), owner["metadata"]["name"], owner["metadata"]["uid"]
    meta = {
        "generateName": f"{name}-{index}-",
        "namespace": owner["metadata"]["namespace"],
        "labels": template["metadata"]["labels"] | {_INDEX: str(index)},
        "annotations": template["metadata"]["annotations"] | {_INDEX: str(index)},
        "ownerReferences": [{"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": uid, "controller": True}],
    }
    return api_object("v1", "Pod", meta, spec=template["spec"])


def pod_template(job):
    annotations = {
        "scheduling.volcano.sh/group-min-member": (job.annotated or job.array) and str(job.size),
        "volcano.sh/running-estimate": job.estimate_s and f"{job.estimate_s}s",
        "vcsched.io/topology-required": job.topology,
        "vcsched.io/safe-to-force-delete": job.force_delete and "true",
        "volcano.sh/preemptable": job.is_protected and "false",
        "vcsched.io/min-runtime": job.min_runtime_s and f"{job.min_runtime_s}s",
    }
    limits = {GPU: str(job.gpus)} if job.gpus else {}
    resources = {"requests": {"cpu": str(job.cpu), "memory": f"{job.memory_gi}Gi"} | limits, "limits": limits}
    spec = {
        "schedulerName": "volcano",
        "restartPolicy": "Never",
        "priorityClassName": job.priority,
        "nodeSelector": _non_empty({MODEL: job.model, ZONE: job.zone}),
        "tolerations": [{"key": GPU, "operator": "Exists"}] if job.gpus and job.tolerates else [],
        "containers": [{"name": "main", "image": "work", "resources": resources}],
    }
    if choices := [(ZONE, list(job.zones))] if job.zones else [(MODEL, [model]) for model in job.models]:
        terms = [{"matchExpressions": [{"key": key, "operator": "In", "values": values}]} for key, values in choices]
        spec["affinity"] = {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": terms}}}
    if job.tolerates_all:
        spec["tolerations"] = [{"operator": "Exists"}]
    return {"metadata": {"annotations": _non_empty(annotations) | job.annotations}, "spec": spec}


def _non_empty(texts):
    return {key: text for key, text in texts.items() if text}


def api_object(api_version, kind, metadata, **fields):
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}
