"""Creates jobs and their sub-jobs, fills them from PodGroups, and attaches them to queues (spec 01 §3-4, 02 §10.6).

A job exists as long as it has a pod or a PodGroup. Its minimum, priority and queue depend on several objects: the
PodGroup, a PriorityClass, the Queue and the pods. This module updates the job when one of these objects changes.
"""

from collections.abc import Callable
from sys import intern
from typing import TYPE_CHECKING

from vcsched.cache.gangs.succeeded_pods import History
from vcsched.cache.queues.pod_queues import PodQueues
from vcsched.kube.generated_groups import SCALED_OWNERS
from vcsched.kube.keys import GROUP_NAME, QUEUE_NAME
from vcsched.kube.workloads.queues import queue_of
from vcsched.model import podflags
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import MOST, QuantityError
from vcsched.model.job import Job
from vcsched.model.namespace_queues import queue_name
from vcsched.model.status import PENDING, STATUSES, SUCCEEDED
from vcsched.model.subgroups import assignment
from vcsched.model.subjob import SubJob

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.sums.accounting import Accounting
    from vcsched.columns.space import Space
    from vcsched.kube.objects import ObjectMeta, PodGroup
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class Groups:
    """Keeps jobs, their sub-jobs and their queue membership in step with PodGroups, queues and priority classes."""

    def __init__(
        self, cluster_state: ClusterState, accounting: Accounting, default_queue: str, gone: list[Job]
    ) -> None:
        self._cluster_state = cluster_state
        self._accounting = accounting
        self._default_queue = default_queue
        self.history = History(accounting)
        self.pod_queues = PodQueues(cluster_state)
        self.namespace_queues: dict[str, str] = {}  # the default queue of namespaces that name one
        self.stopped_owners: dict[str, str] = {}  # namespaces by uid; the `minResources` of their groups do not count
        self.on_drop: Callable[[Job], None] | None = None
        self.on_gone: Callable[[Job], None] | None = None
        self.on_group_gone: Callable[[Job], None] | None = None
        self._gone = gone  # jobs that were deleted, for metrics and others that keep data about jobs

    # -- life of a job

    def job(self, key: str) -> Job:
        """Return the job with this key, and create it if there is none."""
        job = self._cluster_state.jobs.get(key)
        if job is None:
            job = self._cluster_state.jobs[key] = Job(key, self._cluster_state.job_table.new_row())
        return job

    def drop_if_empty(self, job: Job) -> None:
        """Forget a job that has neither PodGroup nor pods."""
        if job.tasks or (job.obj is not None and job.derived is None):
            return
        if self.on_drop is not None:
            if self._cluster_state.jobs.get(job.key) is not job:  # a generated PodGroup that was set aside
                return
            self.on_drop(job)
        if self.on_group_gone is not None:
            self.on_group_gone(job)
        self.history.park(job)
        self._accounting.detach(job)
        self._forget_waiting(job)
        cluster_state = self._cluster_state
        job.obj = None
        cluster_state.forget(job)
        cluster_state.job_table.free(job.row)
        self._gone.append(job)
        if self.on_gone is not None:
            self.on_gone(job)

    def apply(self, obj: PodGroup) -> Job:
        """Create or update the job of a PodGroup."""
        job = self.job(f"{obj.metadata.namespace}/{obj.metadata.name}")
        meta, spec = obj.metadata, obj.spec
        first = job.obj is None
        policies_changed = first or spec.sub_group_policy != job.policies or spec.network_topology != job.topology
        if first:
            job.verdict = None  # only its pods have been told why it waits
        job.obj = obj
        job.bare = False
        job.uid = meta.uid
        stamp = meta.creation_timestamp.timestamp() if meta.creation_timestamp else 0.0
        job.created = max(job.released, job.requeued, job.queued_since or stamp)
        minimum_changed = job.stated_minimum != spec.min_member
        _state_minimum(job, max(0, spec.min_member))
        job.role_minimum = {role: max(0, minimum) for role, minimum in spec.min_task_member.items()}
        job.topology = spec.network_topology
        job.policies = spec.sub_group_policy
        job.priority_class = spec.priority_class_name
        self._cluster_state.priorities.set(job, self._cluster_state.job_priority(job.priority_class))
        job.preemptable = podflags.group_preemptable(meta)
        job.waiting_time = podflags.group_waiting_time_s(meta)
        self._set_minimum(job)
        if policies_changed or minimum_changed:
            self.rebuild_subjobs(job)
        if not job.status_write and job.derived is None:
            job.phase = intern(obj.status.phase)  # interned, because phases are compared often
        queue = job.queue
        self.name_queue(job, spec.queue or self._default_queue)
        if job.queue is queue:  # otherwise attaching the job has done this
            self._accounting.index(job)
            self._accounting.touch(job)
        return job

    def remove(self, job: Job) -> None:
        """Handle the deletion of a PodGroup. The job stays as long as it has pods."""
        if self.on_group_gone is not None:
            self.on_group_gone(job)
        job.queued_since = job.requeued = 0.0
        self._accounting.detach(job)
        self._forget_waiting(job)
        self._accounting.forget_collected(job)
        job.obj = None
        job.forget_sent()  # a new PodGroup of the same name has a status of its own
        job.partially_bound, job.whole_with = False, 0
        job.uid, job.phase, job.priority_class, job.denial, job.named_queue = "", "", "", "", ""
        self._cluster_state.priorities.set(job, 0)
        _state_minimum(job, 0)
        job.min_resources, job.waiting_time, job.preemptable = None, None, False
        job.role_minimum, job.policies, job.topology = {}, (), None
        self._cluster_state.job_table.minimum[:, job.row] = 0.0
        self.rebuild_subjobs(job)
        for task in job.tasks.values():
            self.make_bare(job, task)
        self.drop_if_empty(job)

    def make_bare(self, job: Job, task: Task) -> None:
        """Set a job's minimum, priority and queue from `task`, a pod that joins the job and has no PodGroup.

        Such a job exists only in the cache, and is admitted at once. It follows its newest pod, since the owner's
        template may have changed. Nothing happens if the job has a PodGroup or is a derived gang, or if the pod names a
        PodGroup.
        """
        meta = task.pod.metadata
        if job.obj is not None or job.derived is not None or meta.annotations.get(GROUP_NAME):
            return
        minimum, priority_class = podflags.bare_group_minimum(task.pod), task.pod.spec.priority_class_name
        if not job.bare:
            job.bare = True
            _state_minimum(job, minimum)
            job.created = task.created
            job.priority_class = priority_class
            self._cluster_state.priorities.set(job, self._cluster_state.job_priority(priority_class))
            self.rebuild_subjobs(job)
            self.name_queue(job, queue_of([meta.annotations.get(QUEUE_NAME)], (), self.default_queue(job.namespace)))
        elif (minimum, priority_class) != (job.stated_minimum, job.priority_class) and all(
            task.created >= other.created for other in job.tasks.values()
        ):
            _state_minimum(job, minimum)
            job.priority_class = priority_class
            self._cluster_state.priorities.set(job, self._cluster_state.job_priority(priority_class))
            self.rebuild_subjobs(job)
            self._accounting.index(job)
            self._accounting.touch(job)
        named = meta.annotations.get(QUEUE_NAME)
        if named and queue_name(named, job.namespace) != job.named_queue and _decides_queue(job, task):
            self.pod_queues.moved[job] = None
            self.name_queue(job, named)

    def lower_minimum(self, job: Job, most: int, *, is_superseded: bool) -> None:
        """Cap a job's minimum at `most` pods during a rolling update, and scale its `minResources` down in proportion.

        A `most` of 0 removes the cap. `is_superseded` marks an old revision without running pods, whose `minResources`
        do not count at all.
        """
        if (most, is_superseded) != (job.lowered_minimum, job.is_superseded):
            job.lowered_minimum, job.is_superseded = most, is_superseded
            _state_minimum(job, job.stated_minimum)
            job.whole_with = min(job.whole_with, job.min_available)
            if job.obj is not None:
                self._set_minimum(job)
            self.rebuild_subjobs(job)
            self._accounting.index(job)
            self._accounting.touch(job)

    def set_stopped(self, owner: ObjectMeta, jobs: list[Job | None], *, is_stopped: bool) -> None:
        """Record whether the `owner` of these jobs is suspended or has ended.

        The jobs of such an owner reserve no resources in their queue.
        """
        if is_stopped:
            self.stopped_owners[owner.uid] = owner.namespace
        else:
            self.stopped_owners.pop(owner.uid, None)
        for job in jobs:
            if job is not None and job.obj is not None:
                self._set_minimum(job)
                self._accounting.index(job)
                self._accounting.touch(job)

    # -- queue

    def default_queue(self, namespace: str) -> str:
        """Return the queue of a namespace's pods that have no PodGroup and name no queue."""
        return self.namespace_queues.get(namespace) or self._default_queue

    def name_queue(self, job: Job, reference: str) -> None:
        """Record which queue a job asks for, and put the job into that queue.

        `reference` is the name as the user wrote it. A job that was already denied access to that queue is not moved.
        Access to a newly named queue is checked by `QueueAccess` before the next session.
        """
        name = queue_name(reference, job.namespace)
        if name != job.named_queue and job.pending:
            self.pod_queues.moved[job] = None
        if name != job.named_queue or not job.denial:
            job.named_queue = name
            self.place_in_queue(job, name)
            if job.denial:  # it may name the queue that it is in
                self._accounting.touch(job)

    def place_in_queue(self, job: Job, name: str, *, is_kept_out: bool = False) -> None:
        """Attach a job to the queue `name`, so that the job takes part in scheduling.

        The job is left without a queue if the queue does not exist, if the job waits for other jobs, or if
        `is_kept_out` is set. It is then listed in `jobs_without_queue`, unless it still lacks its PodGroup.
        """
        self._forget_waiting(job)
        job.queue_name = name
        queue = None if is_kept_out or job.awaited is not None else self._cluster_state.queues.get(name)
        if job.queue is not queue or queue is None:
            self._accounting.detach(job)
            if queue is not None:
                self._accounting.attach(job, queue)
        if queue is None:
            if job.named_queue:
                self._cluster_state.jobs_without_queue.setdefault(name, {})[job.key] = job
            self._cluster_state.touched[job.key] = job

    def queue_came(self, queue: Queue) -> None:
        for job in self._cluster_state.jobs_without_queue.pop(queue.name, {}).values():
            with self._cluster_state.object_faults.isolate(job):
                self.place_in_queue(job, queue.name)

    def queue_gone(self, queue: Queue) -> None:
        for job in list(queue.jobs.values()):
            self.place_in_queue(job, queue.name)

    def _forget_waiting(self, job: Job) -> None:
        waiting = self._cluster_state.jobs_without_queue.get(job.queue_name)
        if waiting is not None:
            waiting.pop(job.key, None)
            if not waiting:
                del self._cluster_state.jobs_without_queue[job.queue_name]

    # -- priority

    def priorities_changed(self) -> None:
        """Update the priorities of all jobs after a PriorityClass has changed."""
        for job in self._cluster_state.jobs.values():
            with self._cluster_state.object_faults.isolate(job):
                priority = self._cluster_state.job_priority(job.priority_class)
                if priority != job.priority and (job.obj is not None or job.bare):
                    self._cluster_state.priorities.set(job, priority)
                    self._accounting.touch(job)

    # -- sub-jobs and tasks

    def join(self, task: Task, job: Job) -> None:
        """Link a task to its job and sub-job. The caller must then add or move the task in the accounting."""
        task.job = job
        self._join_subjob(task, job)

    def _join_subjob(self, task: Task, job: Job) -> None:
        policy, key, index = assignment(job.key, job.policies, task.pod.metadata.labels)
        sub = job.subjobs.get(key)
        if sub is None:
            sub = job.subjobs[key] = self._new_subjob(job, policy, key, index)
        role = job.role_counts.get(task.role)
        if role is None:
            role = job.role_counts[task.role] = [0] * (STATUSES + 1)
        task.subjob = sub
        task.tallies = (job.counts, sub.counts, role)

    def _new_subjob(self, job: Job, policy: str, key: str, index: int) -> SubJob:
        if policy:
            rule = next(p for p in job.policies if p.name == policy)
            return SubJob(job, key, policy, rule.sub_group_size or 1, index, rule.network_topology)
        return SubJob(job, key, "", 1 if job.policies else job.min_available, index, job.topology)

    def rebuild_subjobs(self, job: Job) -> None:
        """Divide a job's tasks into sub-jobs again, after its minimum or its `subGroupPolicy` has changed.

        The job's resource sums stay the same.
        """
        earlier, job.subjobs = job.subjobs, {}
        job.role_counts = {}
        for old in earlier.values():
            if old.collected and any(policy.name == old.policy for policy in job.policies):
                sub = job.subjobs[old.key] = self._new_subjob(job, old.policy, old.key, old.match_index)
                sub.collected = sub.counts[SUCCEEDED] = old.collected
        for role in job.collected.values():
            job.role_counts.setdefault(role, [0] * (STATUSES + 1))[SUCCEEDED] += 1
        for task in job.tasks.values():
            self._join_subjob(task, job)
            best_effort = task.best_effort and task.status == PENDING
            for tally in task.tallies[1:]:
                tally[task.status] += 1
                tally[STATUSES] += best_effort
            assert task.subjob is not None
            task.subjob.tasks[task.uid] = task

    def _set_minimum(self, job: Job) -> None:
        """Copy `spec.minResources` into the job table. An unreadable list counts as empty."""
        assert job.obj is not None
        stopped, owners = self.stopped_owners, job.obj.metadata.owner_references
        is_stopped = bool(stopped) and any(stopped.get(each.uid) == job.namespace for each in owners)
        minimum = {} if job.is_superseded or is_stopped else minimum_of(job.obj, self._cluster_state.space)[0]
        if job.min_available < job.stated_minimum:
            minimum = {name: amount * job.min_available // job.stated_minimum for name, amount in minimum.items()}
        table, index = self._cluster_state.job_table, self._cluster_state.space.index
        if job.min_resources:
            table.minimum[:, job.row] = 0.0
        for name, amount in minimum.items():
            table.cells.minimum[index[name]][job.row] = amount
        job.min_resources = minimum if job.obj.spec.min_resources is not None else None


def _decides_queue(job: Job, task: Task) -> bool:
    """Return whether a pod that joins a job without a PodGroup sets the job's queue, by its queue annotation.

    The job's first pod does. If the owner is a ReplicaSet or StatefulSet, the newest pod does too.
    """
    is_scaled = any(each.controller and each.kind in SCALED_OWNERS for each in task.pod.metadata.owner_references)
    return all(is_scaled and task.created >= other.created for other in job.tasks.values())


def _state_minimum(job: Job, minimum: int) -> None:
    job.stated_minimum = minimum
    job.min_available = min(minimum, job.lowered_minimum or minimum)


def minimum_of(obj: PodGroup, space: Space) -> tuple[resources.Amounts, str]:
    """Return a PodGroup's `spec.minResources` as (amounts, error message).

    If the field is invalid, the amounts are empty; otherwise the message is "". Amounts that are too large to be
    counted exactly are capped.
    """
    if not obj.spec.min_resources:
        return {}, ""
    try:
        asked = resources.amounts(obj.spec.min_resources)
        if unread := space.ask(asked):
            return {}, f"spec.minResources: {unread}; ignored until changed"
        if any(not -MOST <= amount <= MOST for amount in asked.values()):
            asked = {name: max(-MOST, min(MOST, amount)) for name, amount in asked.items()}
        return asked, ""
    except QuantityError as error:
        return {}, f"spec.minResources: {error}; ignored until changed"
