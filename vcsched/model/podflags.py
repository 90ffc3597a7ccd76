"""What the annotations, labels, gates and names of pods and PodGroups mean.

No function here raises an error, since a typing error in one pod's annotation must not stop other pods. Each function
says how it treats an invalid value. Functions named `group_…` read a PodGroup, and the others read a pod. Spec 01 §2.1,
§2.5, §3.2, spec 03 §11, spec 08 §1.2.
"""

from typing import Final

from vcsched.kube.generated_groups import generated_name
from vcsched.kube.keys import (
    CHARGED_TO,
    DISRUPTION_TARGET,
    EVICTED_FOR,
    GROUP_MIN_MEMBER,
    GROUP_NAME,
    JOB_TRACKING,
    OWN_FAILURE,
    POD_READY,
    PREEMPTABLE,
    REASON_PREEMPTION,
    REVOCABLE_ZONE,
    SLA_WAITING_TIME,
    SLA_WAITING_TIME_SHORT,
    STOPPED,
    TASK_PRIORITY,
    TASK_SPEC,
)
from vcsched.kube.objects import Object, ObjectMeta, Pod
from vcsched.kube.workloads.interruptions import was_interrupted
from vcsched.model.gotext import parse_bool, parse_duration, parse_int

DEFAULT_PRIORITY = 1

RELEASE: Final = "gang"
"""The name recorded as the evicting action when a gang evicts its own pods to release their nodes."""
PEER_DISRUPTED: Final = "PeerDisrupted"
GANG_RESTARTED: Final = "GangRestarted"

# ---------------------------------------------------------------- membership


def job_key(pod: Pod) -> str:
    """Return the "namespace/name" of the PodGroup a pod names, or ""."""
    group = pod.metadata.annotations.get(GROUP_NAME)
    return f"{pod.metadata.namespace}/{group}" if group else ""


def stop_reason(pod: Pod) -> str:
    """Return why a rule of the pod's queue, such as a time limit, is stopping the pod; "" if no rule is.

    The result is the reason of the pod's condition `STOPPED`.
    """
    for each in pod.status.conditions:
        if each.type == STOPPED and each.status == "True":
            return each.reason
    return ""


def charged_queue(pod: Pod) -> str | None:
    """Return the name of the queue that a pod counts against, as a scheduler has recorded it on the pod.

    Return "" if the record says "no queue", and None if there is no record.
    """
    return next((each.message for each in pod.status.conditions if each.type == CHARGED_TO), None)


def bare_group_name(pod: Pod) -> str:
    """Return the generated group name for a pod that names no PodGroup. Pods with one controller get the same name."""
    return generated_name(_controller(pod) or pod.metadata.uid)


def bare_group_minimum(pod: Pod) -> int:
    """Return the gang size from the annotation of a pod that has no PodGroup (spec 08 §1.3).

    Return 1 if the pod has no controller, or no valid annotation.
    """
    text = pod.metadata.annotations.get(GROUP_MIN_MEMBER)
    said = parse_int(text, 32) if text and _controller(pod) else None
    return 1 if said is None or said < 0 else said


def bare_group_flaw(pod: Pod) -> str:
    """Return why the gang size annotation of a pod without a PodGroup is invalid, or "".

    Such a pod must be held back. Its user wants a gang, so a typing error must not let the pods start one by one.
    """
    text = pod.metadata.annotations.get(GROUP_MIN_MEMBER)
    if not text or not _controller(pod):
        return ""
    said = parse_int(text, 32)
    if said is not None and said >= 0:
        return ""
    return f'annotation {GROUP_MIN_MEMBER} is "{text}"; write a whole number of pods, 0 or more'


def _controller(pod: Pod) -> str:
    """Return the UID of the pod's controlling owner, or ""."""
    return next((owner.uid for owner in pod.metadata.owner_references if owner.controller), "")


def role(pod: Pod) -> str:
    """Return the role of a pod in its gang, such as `worker`, or ""."""
    meta = pod.metadata
    return meta.annotations.get(TASK_SPEC) or meta.labels.get(TASK_SPEC) or ""


def name_index(name: str) -> int | None:
    """Return the index of a pod in its role: the number at the end of `llama-worker-7`; None for other names."""
    parts = name.split("-")
    return parse_int(parts[-1]) if len(parts) >= 3 else None


# ---------------------------------------------------------------- priority and eviction


def task_priority(pod: Pod) -> int:
    """Return a pod's priority within its job: the task priority annotation if it is a 32-bit integer, or else
    `spec.priority`, or else 1.
    """
    text = pod.metadata.annotations.get(TASK_PRIORITY)
    said = parse_int(text, 32) if text else None
    if said is not None:
        return said
    return DEFAULT_PRIORITY if pod.spec.priority is None else pod.spec.priority


def preemptable(pod: Pod) -> bool:
    """Return whether a pod may be evicted, according to its `preemptable` annotation or else its label. The default is
    True, and an unreadable value means False.
    """
    return _preemptable(pod.metadata, True)


def group_preemptable(meta: ObjectMeta) -> bool:
    """Return whether a PodGroup's annotation, or else its label, marks it as preemptable. The default is False."""
    return _preemptable(meta, False)


def is_gang_victim(group: Object | None) -> bool:
    """Return whether the actions that evict whole gangs may evict the pods of a PodGroup.

    The PodGroup's `preemptable` annotation decides, or else its label. The default is True.
    """
    return group is None or _preemptable(group.metadata, True)


def revocable_zone(meta: ObjectMeta) -> str:
    """Return `*` if a pod or PodGroup may use revocable nodes, and otherwise "". Only annotations count, not labels."""
    said = meta.annotations.get(REVOCABLE_ZONE)
    if said is not None:
        return "*" if said == "*" else ""
    return "*" if parse_bool(meta.annotations.get(PREEMPTABLE, "")) else ""


def _preemptable(meta: ObjectMeta, default: bool) -> bool:
    said = meta.annotations.get(PREEMPTABLE, meta.labels.get(PREEMPTABLE))
    return default if said is None else parse_bool(said) is True


def disruption(pod: Pod) -> str:
    """Return the reason of a pod's first DisruptionTarget condition, if that condition is True; otherwise ""."""
    said = next((c for c in pod.status.conditions if c.type == DISRUPTION_TARGET), None)
    return said.reason if said is not None and said.status == "True" else ""


def is_ready(pod: Pod) -> bool:
    """Return whether the pod's condition `Ready` is true."""
    return any(each.type == POD_READY and each.status == "True" for each in pod.status.conditions)


def is_disrupted(pod: Pod) -> bool:
    """Return whether a pod ends because of a disruption.

    The disruption may have hit the pod itself, or another pod of its gang. The retry controller records the second case
    on the pod.
    """
    follows = any(c.type == OWN_FAILURE and c.reason in (PEER_DISRUPTED, GANG_RESTARTED) for c in pod.status.conditions)
    return follows or bool(disruption(pod))


def makes_way(pod: Pod) -> bool:
    """Return whether a scheduler evicts the pod to make room for others."""
    return disruption(pod) == REASON_PREEMPTION


def is_released(pod: Pod) -> bool:
    """Return whether the pod is being evicted in a release: its gang is broken, and gives its nodes up for other
    jobs.
    """
    return any(each.type == EVICTED_FOR and each.reason == RELEASE for each in pod.status.conditions)


def is_counted_success(pod: Pod) -> bool:
    """Return whether a pod has succeeded while its Job still tracks the pod.

    Kubernetes then counts the pod as a success and does not replace it, even if the pod was evicted.
    """
    return pod.status.phase == "Succeeded" and JOB_TRACKING in pod.metadata.finalizers


def was_stopped(pod: Pod) -> bool:
    """Return whether a pod was deleted while it ran.

    Return False if the pod has succeeded and its Job still counts it as a success (`is_counted_success`).
    """
    return pod.metadata.deletion_timestamp is not None and was_interrupted(pod) and not is_counted_success(pod)


def ends_in_s(pod: Pod, now: float) -> float:
    """Return how many seconds of its grace period a terminating pod has left; 0 if none are left or the pod is not
    terminating.
    """
    at = pod.metadata.deletion_timestamp
    return max(0.0, at.timestamp() - now) if at is not None else 0.0


# ---------------------------------------------------------------- waiting


def group_waiting_time_s(meta: ObjectMeta) -> float | None:
    """Return how many seconds a PodGroup may wait according to its SLA annotation; None without a valid value above
    0.
    """
    for key in (SLA_WAITING_TIME, SLA_WAITING_TIME_SHORT):
        text = meta.annotations.get(key)
        seconds = parse_duration(text) if text else None
        if seconds is not None and seconds > 0:
            return seconds
    return None


def gates(pod: Pod) -> tuple[str, ...]:
    """Return the names of the gates that keep a pod from being scheduled."""
    asked = pod.spec.scheduling_gates
    return tuple([gate.name for gate in asked]) if asked else ()


def is_daemon(pod: Pod) -> bool:
    """Return whether a pod belongs to a DaemonSet or is a static pod."""
    return any(owner.kind in ("DaemonSet", "Node") for owner in pod.metadata.owner_references)
