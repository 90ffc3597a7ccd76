"""Finds why a job could not start even if all other jobs had ended. `submit` refuses such a job.

Taints, cordons and affinities are not checked, so a job that passes may still wait for ever. Node sizes are not checked
if an autoscaler may add other nodes.
"""

from collections import Counter
from typing import TYPE_CHECKING

from vcsched.answers.questions.autoscaling import MOST_VALUES
from vcsched.kube.keys import TOPOLOGY_REQUIRED
from vcsched.model.amounts.resources import human
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.reasons import closed

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.queues.limits import Capability
    from vcsched.scheduler import Scheduler


def never(scheduler: Scheduler, job: Job) -> str:
    """Return why a job could not start even in an empty cluster, or "" if no such reason is found.

    The job's size is compared with queue limits and nodes only if all its pods are pending and identical.
    """
    if job.awaited is not None and job.queue_name in scheduler.cache.cluster_state.queues:
        return job.denial
    if job.denial or job.queue is None:
        return job.denial or f"queue {job.queue_name} does not exist"
    if not job.queue.is_open():
        return closed(job.queue).sentence
    if fault := scheduler.cache.cluster_state.limits.tree().fault_of(job.queue):
        return fault
    task = next(iter(job.pending.values()), None)
    if task is None or len(job.pending) < len(job.tasks):
        return ""
    kind = task.request, task.pod.spec.node_selector
    if any((each.request, each.pod.spec.node_selector) != kind for each in job.pending.values()):
        return ""
    state, pods = scheduler.cache.cluster_state, max(job.min_available, 1)
    for capability in state.limits.over(job):
        owner = capability.title(job.queue_name)
        for name, amount in task.request.with_type_names().items():
            limit = capability.most[state.space.index[name]]
            if limit < (needed := amount * pods):
                return f"queue {owner} may use {name} {human(name, limit)}; the job needs {human(name, needed)}"
        if not scheduler.cache.part(Autoscaler).is_on and (over := _over_all_types(state, capability, task, pods)):
            return f"queue {owner} may use {over}"
    return "" if scheduler.cache.part(Autoscaler).is_on else _lack_of_nodes(state, task, pods)


def _over_all_types(state: ClusterState, capability: Capability, task: Task, pods: int) -> str:
    """Check whether a queue's limits by GPU type, taken together, allow `pods` copies of `task`.

    Return "" if they do. Otherwise return a text with the limits and with what the job needs.
    """
    names, scope = state.space.names, () if task.request.types is None else task.request.types.scope
    for base, types in state.gpu_types.columns.of_base.items():
        limits = {names[column]: capability.most[column] for column in types.intersection(scope)}
        each = task.request.get(names[base])
        if limits and each and sum([min(limit, pods * each) // each for limit in limits.values()]) < pods:
            allowed = ", ".join(f"{name} {human(name, limits[name])}" for name in sorted(limits))
            return f"{allowed}; the job needs {pods} x {human(names[base], each)}"
    return ""


def _lack_of_nodes(state: ClusterState, task: Task, pods: int) -> str:
    nodes, selector = list(state.nodes_by_name.values()), task.pod.spec.node_selector
    rack = task.pod.metadata.annotations.get(TOPOLOGY_REQUIRED, "")
    for key, value in selector.items():
        values = sorted({node.labels[key] for node in nodes if key in node.labels})
        if not (nodes := [node for node in nodes if node.labels.get(key) == value]):
            others = f"; the values of {key} are {', '.join(values[:MOST_VALUES])}" if values else ""
            return f"no node matches {','.join(map('='.join, selector.items()))}{others}"
    which = "selected node" if selector else "node"
    if not (nodes := [node for node in nodes if not rack or rack in node.labels]):
        return f"no {which} has the label {rack}" if rack else "there is no node"
    rows, fitting = [node.row for node in nodes], [pods] * len(nodes)
    for name, amount in task.request.by_name.items():
        offered = state.nodes.alloc[state.space.index[name], rows].tolist()
        if amount > (most := max(offered)):
            return f"each pod needs {name} {human(name, amount)}; the largest {which} has {human(name, most)}"
        if amount:
            fitting = [min(count, int(has // amount)) for count, has in zip(fitting, offered, strict=True)]
    by_rack: Counter[str] = Counter()
    for node, count in zip(nodes, fitting, strict=True):
        by_rack[node.labels.get(rack, "")] += count
    if (held := max(by_rack.values())) >= pods:
        return ""
    return f"the {which}s{f' of one {rack}' if rack else ''} hold at most {held:,} of its {pods:,} pods"


def largest_node(state: ClusterState, job: Job) -> dict[str, float]:
    """Return the most that one selected node offers of each resource of which a job's pod needs more than that."""
    if (task := next(iter(job.pending.values()), None)) is None:
        return {}
    selector = task.pod.spec.node_selector.items()
    rows = [node.row for node in state.nodes_by_name.values() if selector <= node.labels.items()]
    most = {name: state.nodes.alloc[state.space.index[name], rows].max(initial=0.0) for name in task.request.by_name}
    return {name: float(most[name]) / 1000 for name, amount in task.request.by_name.items() if amount > most[name] > 0}
