"""The API objects of the cluster, decoded as the scheduler receives them. Keys are spelled out for older releases."""

from datetime import UTC, datetime
from typing import Any

import msgspec
from msgspec.structs import replace

from benchmarks.faults.inputs import DAY_S, NODE_GPUS, Arrival
from vcsched.kube.objects import Node, Pod, PodCondition, PodGroup, Queue, Workload, decode
from vcsched.kube.workloads import kinds

START_S = 1_800_000_000
CREATED_S = -30 * DAY_S  # of the nodes
TOLERATION_S = 300
_UNREACHABLE = "node.kubernetes.io/unreachable"


def stamp(at_s: int) -> datetime:
    return datetime.fromtimestamp(START_S + at_s, UTC)


def queue() -> Queue:
    return _decoded(Queue, metadata=_meta("default", CREATED_S), spec={"weight": 1}, status={"state": "Open"})


def node(name: str, since_s: int, *, is_ready: bool) -> Node:
    size = _resources(NODE_GPUS) | {"pods": "110"}
    ready = {"type": "Ready", "status": "True" if is_ready else "Unknown", "lastTransitionTime": stamp(since_s)}
    effects = () if is_ready else ("NoSchedule", "NoExecute")
    spec = {"taints": [{"key": _UNREACHABLE, "effect": each, "timeAdded": stamp(since_s)} for each in effects]}
    status = {"allocatable": size, "capacity": size, "conditions": [ready]}
    return _decoded(Node, metadata=_meta(name, CREATED_S), spec=spec, status=status)


def job(name: str, arrival: Arrival, *, opts_in: bool) -> tuple[Workload, PodGroup, Pod]:
    """Return an Indexed Job that ignores disruptions, the PodGroup that the controller adds, and a pod to copy."""
    annotations = {"scheduling.volcano.sh/group-min-member": str(arrival.pods)}
    if opts_in:
        annotations["vcsched.io/safe-to-force-delete"] = "true"
    tolerated_s = 60 if opts_in else TOLERATION_S  # as `submit` states it
    toleration = {"key": _UNREACHABLE, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": tolerated_s}
    pod = {
        "schedulerName": "volcano",
        "restartPolicy": "Never",
        "tolerations": [toleration],
        "containers": [{"name": "main", "resources": {"requests": _resources(arrival.gpus)}}],
    }
    rule = {"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget", "status": "True"}]}
    spec = {
        "completionMode": "Indexed",
        "completions": arrival.pods,
        "parallelism": arrival.pods,
        "backoffLimitPerIndex": 3,
        "podFailurePolicy": {"rules": [rule]},
        "podReplacementPolicy": "Failed",
        "template": {"metadata": {"annotations": annotations}, "spec": pod},
    }
    kind, meta = {"apiVersion": "batch/v1", "kind": "Job"}, _meta(name, arrival.at_s) | {"namespace": "default"}
    owned = meta | _meta(f"podgroup-{name}", arrival.at_s)
    owned["ownerReferences"] = [kind | {"name": name, "uid": name, "controller": True}]
    group = {"minMember": arrival.pods, "minResources": _resources(arrival.pods * arrival.gpus), "queue": "default"}
    member = owned | {"annotations": annotations | {"scheduling.k8s.io/group-name": owned["name"]}}
    return (
        kinds.read(kinds.JOB, "batch/v1", msgspec.json.encode(kind | {"metadata": meta, "spec": spec})),
        _decoded(PodGroup, metadata=owned, spec=group, status={"phase": "Pending"}),
        _decoded(Pod, metadata=member, spec=pod, status={"phase": "Pending"}),
    )


def changed(pod: Pod, part: str, **fields: Any) -> Pod:
    """Return a pod with other fields in its metadata, spec or status."""
    return replace(pod, **{part: replace(getattr(pod, part), **fields)})


def with_condition(pod: Pod, at_s: int, **fields: str) -> Pod:
    new = PodCondition(last_transition_time=stamp(at_s), **fields)
    return changed(pod, "status", conditions=(*(each for each in pod.status.conditions if each.type != new.type), new))


def _resources(gpus: int) -> dict[str, str]:
    return {"cpu": str(12 * gpus), "memory": f"{120 * gpus}Gi", "nvidia.com/gpu": str(gpus)}


def _meta(name: str, created_s: int) -> dict[str, Any]:
    return {"name": name, "uid": name, "creationTimestamp": stamp(created_s)}


def _decoded(kind: type, **fields: Any) -> Any:
    return decode(kind, msgspec.json.encode(fields))
