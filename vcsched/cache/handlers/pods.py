"""Handlers that apply added, changed and deleted pods to the cluster state, as tasks (spec 02 §10.1, 01 §2).

A pod becomes a task if it has one of our scheduler names, or if it is on a node. After we send a bind or an eviction,
the watch may still deliver older versions of the pod. These do not undo the task's new status.
"""

from collections.abc import Hashable, Iterable
from contextlib import suppress
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.cache.forms import UnreadPod
from vcsched.cache.gangs.unread_annotations import names_topology, report
from vcsched.cache.policy import tell_policies
from vcsched.kube.keys import POD_SCHEDULED, REASON_UNSCHEDULABLE
from vcsched.kube.workloads.references import controllers_of, job_id
from vcsched.model import limits, podflags
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.amounts.requests import resize_is_infeasible
from vcsched.model.rules.volumes.uses import has_limited_volumes
from vcsched.model.status import BINDING, BOUND, FAILED, PENDING, RELEASING, RUNNING, SUCCEEDED, TERMINATED, status_of
from vcsched.model.task import Nomination, Task
from vcsched.model.work import has_other_terms
from vcsched.model.work_kinds import INTERACTIVE, UNKNOWN, driver_uid, is_spare_pod, work_kind_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.objects import Pod
    from vcsched.model.node import Node


def _status(cache: SchedulerCache, pod: Pod) -> int:
    """Return the task status for a pod.

    A pod that was deleted while it ran counts as failed, even if it exited with 0. The exception is a pod that its Job
    counts as a success.
    """
    status = status_of(pod)
    was_stopped = status == SUCCEEDED and podflags.was_stopped(pod)
    return FAILED if was_stopped and cache.successors.are_awaited else status


def _is_stray(cache: SchedulerCache, pod: Pod) -> bool:
    """Return whether a pod is *stray*: it was created with a `nodeName` that no known node has.

    Any user can write that field, so the node may never have existed. A pod that a scheduler has bound, or a kubelet
    has accepted, is never stray. That holds even if its node is later deleted or does not match --node-selector.
    """
    name, status = pod.spec.node_name, pod.status
    if not name or status.phase != "Pending" or name in cache.cluster_state.nodes_by_name:
        return False
    is_bound = any(each.type == POD_SCHEDULED and each.status == "True" for each in status.conditions)
    return status.start_time is None and not is_bound


def node_came_or_went(cache: SchedulerCache, tasks: Iterable[Task]) -> None:
    """Reinsert those `tasks` that became stray, or stopped being stray, because their node was deleted or added.

    A stray pod was created with a `nodeName` that no known node has, and is charged nothing.
    """
    for task in list(tasks):
        if task.is_stray != _is_stray(cache, task.pod):
            rejoin(cache, task)


def upsert(cache: SchedulerCache, pod: Pod) -> str:
    """Apply an added or changed pod, and return why it is invalid, or ""."""
    uid = pod.metadata.uid
    known = cache.cluster_state.tasks.get(uid)
    ours = pod.spec.scheduler_name in cache.options.scheduler_names
    if not ours:
        _follow_nomination(cache, pod)
    if not ours and not pod.spec.node_name:
        if known is not None:
            remove(cache, known)
        return ""
    if known is None:
        known = build(cache, pod, ours)
        status = _status(cache, pod)
        insert(cache, known, status)
        cache.groups.history.arrived(known)
        _read_executors_again(cache, known)
        if not ours:
            cache.evictor.overtaken.arrived(known, cache.steady())
        if status == PENDING:
            arrived = cache.cluster_state.arrived
            arrived[known.created] = arrived.get(known.created, 0) + 1
    else:
        was_binding = known.status == BINDING
        _update(cache, known, pod, ours)
        if was_binding and known.job is not None and cache.successors.follows_gangs:
            known.job.note_if_whole()  # it may lose a pod before the next session
    if ours and not pod.spec.node_name and names_topology(pod.metadata.annotations) and known.job is not None:
        member = cache.derived.member(pod) if known.job.derived is not None else None
        report(cache, known.job, pod, " ".join([each.note for each in member.chain]) if member is not None else "")
    return known.flaw


def _follow_nomination(cache: SchedulerCache, pod: Pod) -> None:
    """Record the nominated node of another scheduler's pending pod, or that it has none."""
    nominations, name = cache.cluster_state.foreign_nominations, pod.status.nominated_node_name
    before = nominations.pop(pod.metadata.uid, None)
    if name and status_of(pod) == PENDING:
        since = before.since if before is not None and before.node_name == name else cache.steady()
        with suppress(QuantityError):
            nominations[pod.metadata.uid] = Nomination(name, pod.spec.priority or 0, cache.forms.request(pod), since)


def delete(cache: SchedulerCache, key: str, uid: str) -> None:
    """Remove a deleted pod. It is looked up by uid, so a newer pod of the same name is not affected."""
    cache.cluster_state.foreign_nominations.pop(uid, None)
    known = cache.cluster_state.tasks.get(uid)
    if known is not None:
        if known.status == SUCCEEDED:
            cache.groups.history.collected(known)
        remove(cache, known)
        if known.status != SUCCEEDED:
            cache.successors.lost(known)
        _read_executors_again(cache, known)


def _update(cache: SchedulerCache, task: Task, pod: Pod, ours: bool) -> None:
    if pod.metadata.deletion_timestamp is not None and cache.successors.are_awaited:
        pod = _still_stopped(task.pod, pod)
    old, status = task.pod, _status(cache, pod)
    if ours and status in TERMINATED and task.status not in TERMINATED:
        _note_end(cache, task, pod)
    unconfirmed = _is_unconfirmed(task, pod, status)
    if unconfirmed:
        status = task.status
    terminating = (pod.metadata.deletion_timestamp is None) != (old.metadata.deletion_timestamp is None)
    same_labels = pod.metadata.labels == old.metadata.labels
    is_outdated = bool(task.flaw) or task.is_stray != _is_stray(cache, pod)
    if is_outdated or not (
        _same_spec(cache, old, pod) and same_labels and _same_flags(old, pod) and _same_reports(old, pod)
    ):
        fresh = build(cache, pod, ours)
        if not (same_labels and _reads_alike(task, fresh)):
            _reinsert(cache, task, fresh, status, unconfirmed=unconfirmed)
            return
        if task.job is not None and task.job.derived is not None:
            cache.derived.changed(task.job, pod)
        task.match_version = -1  # its owner determines against which pods it is spread
        if status == PENDING and task.job is not None:
            cache.accounting.touch(task.job)  # a new run time may let it use reserved nodes
    if task.job is not None and has_other_terms(old.metadata.annotations, pod.metadata.annotations):
        cache.accounting.touch(task.job)
    elif task.job is not None and cache.cluster_state.budgets and podflags.is_ready(old) != podflags.is_ready(pod):
        cache.accounting.touch(task.job)  # a queue's share covers the ready pods of a disruption budget first
    task.show(pod)
    _mark_flaw(cache, task)
    if terminating:
        cache.cluster_state.counters.terminating(task)
    if not unconfirmed and (status != task.status or task.assumed or task.node_name != pod.spec.node_name):
        _unpark(cache, task)
        task.node_name = pod.spec.node_name
        _move(cache, task, status)
    elif task.held and (pod.spec.node_name != old.spec.node_name or not _same_flags(old, pod)):
        for kind in task.held:
            kind.observed(task)


def _still_stopped(old: Pod, new: Pod) -> Pod:
    """Return the latest version `new` of a deleted pod, with two fields restored from its previous version `old`.

    The scheduler needs these fields to tell how the pod ended, and Kubernetes clears them:

    - The deletion grace period, which the kubelet sets to 0 once the containers have ended. Without it, a pod that was
      stopped would seem to have ended by itself.
    - The finalizers, if the pod's Job counts the pod as a success. The Job's tracking finalizer is the only evidence of
      that.
    """
    if podflags.is_counted_success(old):
        return replace(new, metadata=replace(new.metadata, finalizers=old.metadata.finalizers))
    if new.metadata.deletion_grace_period_seconds or old.metadata.deletion_timestamp is None:
        return new
    if status_of(old) in TERMINATED and not podflags.was_stopped(old):
        return new
    grace_s = old.metadata.deletion_grace_period_seconds or 1
    return replace(new, metadata=replace(new.metadata, deletion_grace_period_seconds=grace_s))


def _is_unconfirmed(task: Task, pod: Pod, status: int) -> bool:
    """Return whether our bind or eviction of a task is not yet visible in this version of its pod."""
    if not task.assumed:
        return False
    return (status == PENDING and not pod.spec.node_name) or (task.status == RELEASING and status in (BOUND, RUNNING))


def _reads_alike(task: Task, fresh: Task) -> bool:
    """Return whether the tasks `task` and `fresh` are equal, apart from status and node.

    `fresh` was built from a newer version of the same pod.
    """
    return (
        fresh.form is task.form.as_asked()
        and (fresh.job_key, fresh.job_id) == (task.job_key, task.job_id)
        and fresh.pod.spec.volumes == task.pod.spec.volumes
        and fresh.pod.spec.resource_claims == task.pod.spec.resource_claims
        and fresh.pod.status.resource_claim_statuses == task.pod.status.resource_claim_statuses
        and (fresh.priority, fresh.role, fresh.gates, fresh.flaw, fresh.preemptable, fresh.work_kind)
        == (task.priority, task.role, task.gates, task.flaw, task.preemptable, task.work_kind)
    )


READ = (
    "best_effort", "flaw", "form", "gated", "gates", "is_stray", "job_id", "job_key", "preemptable", "priority",
    "request", "role", "work_kind",
)  # fmt: skip
"""The task fields that are computed from the pod alone.

Status and node are left out, since they may reflect a bind or eviction that the pod does not show yet.
"""


def _reinsert(cache: SchedulerCache, task: Task, fresh: Task, status: int, *, unconfirmed: bool) -> None:
    """Remove a task from the cluster state, copy the fields of `fresh` into it, and insert it again with `status`.

    `fresh` was newly built from the same pod. `task` stays the same object, because writes in flight refer to it. Pass
    `unconfirmed` to keep a bind or eviction that the pod does not show yet.
    """
    job = task.job
    remove(cache, task, dropping=False)
    task.show(fresh.pod)
    for field in READ:
        setattr(task, field, getattr(fresh, field))
    _forget_group(task)
    if not unconfirmed:
        _forget_bind(cache, task)
        task.node_name, task.assumed, task.write = fresh.node_name, False, 0
    insert(cache, task, status)
    if job is not None and job is not task.job:
        cache.groups.drop_if_empty(job)
    _read_executors_again(cache, task)


def _read_executors_again(cache: SchedulerCache, driver: Task) -> None:
    """Let the Spark executors of a pod that has come, changed or gone follow its kind of work."""
    if executors := cache.cluster_state.executors.get(driver.uid):
        read_again(cache, executors.values())


def _driver_work(cache: SchedulerCache, pod: Pod) -> str:
    """Return the kind of work of a Spark executor's driver. An executor counts as no driver, since owners may form a
    cycle.
    """
    driver = cache.cluster_state.tasks.get(driver_uid(pod.metadata))
    if driver is None or driver.namespace != pod.metadata.namespace or driver_uid(driver.pod.metadata):
        return UNKNOWN
    return driver.work_kind


def _forget_group(task: Task) -> None:
    """Unlink a task from its job.

    This is a function of its own because mypyc would otherwise assume that `task.job` stays None in the caller.
    """
    task.job, task.subjob, task.tallies, task.match_version, task.attempt = None, None, (), -1, None


def _same_spec(cache: SchedulerCache, old: Pod, new: Pod) -> bool:
    """Return whether two versions of a pod have equal specs, apart from `nodeName`.

    A changed `nodeName` does count as a difference if plugins add their own values to forms, since they may read it.
    """
    if new.spec.node_name == old.spec.node_name:
        return new.spec == old.spec
    return not cache.forms.shape_keys and new.spec == replace(old.spec, node_name=new.spec.node_name)


def _same_flags(old: Pod, new: Pod) -> bool:
    a, b = old.metadata, new.metadata
    return a.annotations == b.annotations and a.owner_references == b.owner_references


def _same_reports(old: Pod, new: Pod) -> bool:
    """Return whether two versions of a pod agree in the status fields from which its request is computed."""
    a, b = old.status, new.status
    return (
        a.container_statuses == b.container_statuses
        and a.init_container_statuses == b.init_container_statuses
        and a.resource_claim_statuses == b.resource_claim_statuses
        and a.extra_node_allocatable_resources == b.extra_node_allocatable_resources
        and (a.resources, a.allocated_resources) == (b.resources, b.allocated_resources)
        and (a.conditions == b.conditions or resize_is_infeasible(old) == resize_is_infeasible(new))
    )


def _move(cache: SchedulerCache, task: Task, status: int) -> None:
    """Apply a task's new status or node, or the watch's confirmation of a bind or eviction that we have sent."""
    task.assumed = False
    task.attempt = None
    task.write = 0
    _forget_bind(cache, task)
    _unpark(cache, task)
    node = _node(cache, task, status)
    cache.accounting.place(task, status, node)
    if status == RELEASING:
        _note_termination(cache, task)
    if task.job is not None:
        cache.accounting.touch(task.job)
        if task.job.derived is not None or task.job.stages is not None:
            cache.derived.left(task.job)
        if status in (FAILED, RELEASING):
            cache.successors.lost(task)
        elif status == SUCCEEDED:
            task.job.failures, task.job.has_crashed = (), False
    for kind in task.held:
        kind.observed(task)


def build(cache: SchedulerCache, pod: Pod, ours: bool) -> Task:
    """Build a task from a pod. `ours` says whether the pod has one of this scheduler's names.

    If the pod cannot be scheduled, `Task.flaw` gives the reason. The main cases are:

    - Its request is invalid. The pod then requests only 1 of the resource `pods`, so it still occupies its node if it
      runs.
    - A plugin raises an error when it reads the pod.
    - A list in its spec is beyond the size limit.
    - A policy holds the pod back.
    """
    flaw, read = "", pod
    if not pod.spec.node_name and (excess := limits.pod_excess(pod)):
        flaw, read = f"{excess}; the pod is not scheduled", limits.without_constraints(pod)
    try:
        request = cache.forms.request(pod)
        if request.best_effort and (read.spec.resource_claims or has_limited_volumes(read)):
            request = cache.forms.with_claims(request)
    except QuantityError as error:
        flaw = f"resource requests: {error}; the pod is not scheduled until it is recreated"
        request = cache.forms.nothing_asked()
    if is_stray := _is_stray(cache, pod):
        request = cache.forms.uncharged
    extra: tuple[Hashable, ...] = ()
    if cache.forms.shape_keys:
        try:
            extra = cache.forms.extra(read)
        except UnreadPod as error:
            if not pod.spec.node_name:  # a bound pod needs no plugin to find a node
                flaw = flaw or f"{error}; the pod waits until the plugins are reloaded"
    job_key = podflags.job_key(pod)
    member = cache.derived.member(pod) if ours and cache.options.gangs_from else None
    if member is not None:
        job_key = member.key
        flaw = flaw or podflags.bare_group_flaw(pod)
    elif not job_key and ours and cache.options.bare_pods:
        job_key = f"{pod.metadata.namespace}/{podflags.bare_group_name(pod)}"
        flaw = flaw or podflags.bare_group_flaw(pod)
    flaw = flaw or cache.groups.pod_queues.hold_reason(pod, job_key)
    for hold_reason in cache.hold_reasons:
        flaw = flaw or hold_reason(pod)
    task = Task(pod, request, cache.forms.form(read, request, extra))
    task.is_stray = is_stray
    task.priority = podflags.task_priority(pod)
    task.preemptable = podflags.preemptable(pod)
    owners = controllers_of(pod.metadata, cache.derived.workloads.by_uid)
    task.work_kind = work_kind_of(pod.metadata, owners, _driver_work(cache, pod))
    task.job_id = job_id(pod.metadata, owners)
    task.role = podflags.role(pod) if member is None else member.role
    task.gates = podflags.gates(pod)
    task.flaw = flaw if ours else ""
    task.gated = bool(task.gates or task.flaw)
    task.index = podflags.name_index(pod.metadata.name)
    task.job_key = job_key
    return task


def _mark_flaw(cache: SchedulerCache, task: Task) -> None:
    """If a pending pod is invalid, write the reason into its `PodScheduled` condition."""
    if task.flaw and task.status == PENDING:
        cache.status_writer.mark(task, REASON_UNSCHEDULABLE, task.flaw)


def insert(cache: SchedulerCache, task: Task, status: int) -> None:
    """Bring a task into the cluster state."""
    cluster_state = cache.cluster_state
    cluster_state.tasks[task.uid] = task
    _count_kind(cache, task, 1)
    if driver := driver_uid(task.pod.metadata):
        cluster_state.executors.setdefault(driver, {})[task.uid] = task
    if task.job_key:
        job = cache.groups.job(task.job_key)
        if cache.options.gangs_from or job.stages is not None:
            cache.derived.joined(job, task)
        cache.groups.make_bare(job, task)
        cache.groups.join(task, job)
    node = _node(cache, task, status)
    task.request = cluster_state.gpu_types.request_of(task, task.request.without_types(), node)
    cache.accounting.add_task(task, status, node)
    cluster_state.held.join(task)
    if status == RELEASING:
        _note_termination(cache, task)
    _mark_flaw(cache, task)


def remove(cache: SchedulerCache, task: Task, *, dropping: bool = True) -> None:
    """Remove a task from the cluster state. Pass `dropping=False` if it will be inserted again at once."""
    cluster_state, node = cache.cluster_state, task.node
    cache.accounting.remove_task(task)
    del cluster_state.tasks[task.uid]
    _count_kind(cache, task, -1)
    if driver := driver_uid(task.pod.metadata):
        _discard(cluster_state.executors, driver, task)
    if task.held:
        cluster_state.held.leave(task, node, for_good=dropping)
    _unpark(cache, task)
    if task.job is not None and (task.job.derived is not None or task.job.stages is not None):
        cache.derived.left(task.job)
    if dropping:
        _forget_bind(cache, task)
        if task.job is not None:
            cache.groups.drop_if_empty(task.job)


def _count_kind(cache: SchedulerCache, task: Task, sign: int) -> None:
    if task.work_kind == INTERACTIVE:
        cache.cluster_state.interactive_pods += sign
    elif is_spare_pod(task):
        cache.cluster_state.spare_pods += sign


def _unpark(cache: SchedulerCache, task: Task) -> None:
    """Remove a task from `tasks_without_node`, the index of tasks whose node is unknown."""
    _discard(cache.cluster_state.tasks_without_node, task.node_name, task)


def _discard(index: dict[str, dict[str, Task]], key: str, task: Task) -> None:
    tasks = index.get(key)
    if tasks is not None:
        tasks.pop(task.uid, None)
        if not tasks:
            del index[key]


def _forget_bind(cache: SchedulerCache, task: Task) -> None:
    """Cancel a task's bind if it still waits for volumes or devices, and release those chosen for the task."""
    if cache.binder.held_binds or task.is_placeholder:
        cache.binder.held_binds.forget(task)


def _node(cache: SchedulerCache, task: Task, status: int) -> Node | None:
    """Return the node that a task occupies; None if it has none or has finished.

    A task whose node is unknown is also added to `tasks_without_node` (spec 02 §10.1).
    """
    name = task.node_name
    if not name or status in TERMINATED:
        return None
    node = cache.cluster_state.nodes_by_name.get(name)
    if node is None:
        cache.cluster_state.tasks_without_node.setdefault(name, {})[task.uid] = task
    return node


def read_again(cache: SchedulerCache, tasks: Iterable[Task]) -> None:
    """Rebuild tasks from their unchanged pods, because something else that goes into a task has changed.

    Examples are the resources that nodes offer, the plugins, a policy's `hold_reason`, and whether pods without a
    PodGroup are scheduled.
    """
    for task in list(tasks):
        with cache.cluster_state.object_faults.isolate_pod(task):
            _read_again(cache, task)


def _read_again(cache: SchedulerCache, task: Task) -> None:
    fresh = build(cache, task.pod, ours=task.pod.spec.scheduler_name in cache.options.scheduler_names)
    is_same = fresh.form is task.form.as_asked()
    read = fresh.flaw, fresh.job_key, fresh.job_id, fresh.role, fresh.work_kind
    if read != (task.flaw, task.job_key, task.job_id, task.role, task.work_kind):
        _reinsert(cache, task, fresh, task.status, unconfirmed=task.assumed)
        cache.record_flaw("Pod", task.key, task.flaw)
    elif not is_same and (task.held or cache.cluster_state.held.of(fresh)):
        _reinsert(cache, task, fresh, task.status, unconfirmed=task.assumed)
    elif not is_same:
        task.form, task.match_version = fresh.form, -1


def rejoin(cache: SchedulerCache, task: Task) -> None:
    """Remove a task and insert it again, after objects that it uses, such as its claims, have changed."""
    fresh = build(cache, task.pod, ours=task.pod.spec.scheduler_name in cache.options.scheduler_names)
    _reinsert(cache, task, fresh, task.status, unconfirmed=task.assumed)


def revert(cache: SchedulerCache, task: Task) -> None:
    """Undo an unconfirmed bind or eviction: reset a task's status and node to what its pod shows."""
    if task.uid in cache.cluster_state.tasks:
        _unpark(cache, task)
        task.node_name = task.pod.spec.node_name
        _move(cache, task, _status(cache, task.pod))


def _note_end(cache: SchedulerCache, task: Task, pod: Pod) -> None:
    with cache.cluster_state.object_faults.isolate_pod(task):
        tell_policies(cache.policies, lambda each: each.pod_ended(task, pod))


def _note_termination(cache: SchedulerCache, task: Task) -> None:
    with cache.cluster_state.object_faults.isolate_pod(task):
        tell_policies(cache.policies, lambda each: each.pod_terminates(task))
