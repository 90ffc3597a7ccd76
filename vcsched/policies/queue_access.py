"""Enforces `spec.allowedNamespaces` of Queues for jobs. Volcano reads that field only for NamespaceQueues (spec 12).

A team that has a queue may use only that queue, and those whose lists name its namespace. So queues without a list,
such as `default`, are open to everybody but teams.

Users can edit every field that names a queue, so `Job.named_queue` is only a request. This module either grants the
request, or sets `Job.denial` to the reason for denying it. Sessions start no pod of a denied job.

- A denied job that has not started is taken out of its queue, so no action or plugin sees it.
- A denied job that has started stays in the queue in which its pods started. It is charged there, and can be reclaimed.

The queue in which a pod started is recorded in a pod condition, which users can neither create nor change. After a
scheduler restart, this record tells two cases apart: a running job was edited to name a forbidden queue, or the queue
in which it started no longer allows its namespace. The history also attributes usage by this record.

Jobs are checked when a session begins, so the order of events does not matter. While no Queue restricts its namespaces
and no team has a queue, nothing is checked or written.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, override

from vcsched.cache.policy import Policy
from vcsched.cache.writes.status_writer import reference_of
from vcsched.kube.keys import REASON_QUEUE_DENIED
from vcsched.kube.link import Event
from vcsched.kube.printable import printable
from vcsched.model import podflags
from vcsched.model.namespace_queues import queue_name
from vcsched.model.queue import ROOT, with_named_parents
from vcsched.model.queue_lists import Lists, exclusion, is_restricted, lists_of, queue_of_team
from vcsched.model.status import TERMINATED

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.conf.configuration import Configuration
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task


class QueueAccess(Policy):
    """Enforces the `allowedNamespaces` of Queues.

    It sets `Job.denial` on a job that may not use its queue, and chooses the queue that the job's started pods count
    against. What it reads from the Queues is cached until `ClusterState.global_version` changes.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._is_enforced = True
        self._version = -1
        self._restrictions: dict[str, Lists] = {}  # of all queues, or empty while nothing is restricted
        self._teams: dict[str, str] = {}  # the queue of each team that has one, by namespace
        self._obstacles: dict[str, str] = {}
        self._queues: set[str] = set()  # those of the last session

    @override
    def configure(self, configuration: Configuration) -> None:
        """Turn the enforcement of `allowedNamespaces` on or off.

        Jobs that were taken out of their queue are marked as changed. If the new configuration lets such a job return
        to its queue, the newly loaded plugins then see it.
        """
        self._is_enforced, self._version = not configuration.compatibility.ignores_allowed_namespaces, -1
        state = self._cache.cluster_state
        for name in self._restrictions:
            state.touched.update(state.jobs_without_queue.get(name, {}))

    @override
    def begin_session(self) -> None:
        """Check queue access for the changed jobs, or for all jobs if the queues' restrictions have changed."""
        state = self._cache.cluster_state
        jobs = state.touched if self._restrictions else {}
        if self._version != state.global_version:
            self._version = state.global_version
            teams = self._queues_of_teams() if self._is_enforced else {}
            has_lists = self._is_enforced and any(is_restricted(queue.obj) for queue in state.queues.values())
            restrictions = _restrictions(state.queues) if teams or has_lists else {}
            obstacles = _obstacles(state.queues, self._cache.namespace_queues.has_tree) if restrictions else {}
            if restrictions and not self._restrictions:
                self._accept_started()
            if (restrictions, teams, obstacles) != (self._restrictions, self._teams, self._obstacles):
                jobs = state.jobs
            self._restrictions, self._teams, self._obstacles = restrictions, teams, obstacles
            self._queues = set(state.queues)
        for job in list(jobs.values()):
            with state.object_faults.isolate(job):
                self._judge(job)

    def _queues_of_teams(self) -> dict[str, str]:
        granted = self._cache.options.team_namespaces
        return {
            name: queue_name(queue, name)
            for name, namespace in self._state.namespaces.items()
            if (queue := queue_of_team(namespace.metadata, granted))
        }

    def _accept_started(self) -> None:
        """Record the current queue on every started pod, when the first `allowedNamespaces` list appears.

        Until then every queue was allowed, so these pods need no check.
        """
        for job in self._cache.cluster_state.attached.values():
            if job.queue_name in self._queues:
                with self._cache.cluster_state.object_faults.isolate(job):
                    for task in self._started(job):
                        task.queue_name = job.queue_name

    def _started(self, job: Job) -> list[Task]:
        """Return a job's pods that are on nodes. If there are none, return the job's pods that ran on a node and have
        ended.
        """
        if job.is_all_pending():
            return []
        tasks = [task for task in job.tasks.values() if task.node_name and not task.is_placeholder]
        running = [task for task in tasks if task.status not in TERMINATED]
        if job.named_queue:
            return running or tasks
        options = self._cache.options  # the missing PodGroup may be that of another shard or scheduler
        return [] if options.shard else [t for t in running if t.pod.spec.scheduler_name in options.scheduler_names]

    def _judge(self, job: Job) -> None:
        started = self._started(job) if self._restrictions else []
        recorded = {task.queue_name or podflags.charged_queue(task.pod) or "" for task in started}
        excluded = self._exclusion(job.named_queue, job.namespace)
        denial = excluded or (self._obstacle(job.named_queue, recorded) if started else "")
        queue = self._queue_of_denied(job, recorded) if denial else job.named_queue
        if started and queue != job.named_queue:
            denial += f"; its started pods count against {f'queue {queue}' if queue else 'no queue'}"
            if job.named_queue and denial != job.denial and started[0].status not in TERMINATED:
                self._cache.outbox.send(Event(reference_of(job), "Warning", REASON_QUEUE_DENIED, printable(denial)))
        if denial or job.denial:
            job.denial = denial
            self._cache.groups.place_in_queue(job, queue or job.named_queue, is_kept_out=not queue)
            if denial and not started and job.phase != "Completed":
                self._cache.accounting.set_phase(job, "Pending")
                job.whole_with = 0
            self._cache.accounting.touch(job)
        self._record(started, queue, is_excluded=bool(excluded))

    def _exclusion(self, queue: str, namespace: str) -> str:
        """Return why `allowedNamespaces` keeps a namespace out of a queue, or "" if it does not."""
        lists = self._restrictions.get(queue)
        return "" if lists is None else exclusion(namespace, queue, lists, self._teams.get(namespace, ""))

    def _obstacle(self, queue: str, recorded: set[str]) -> str:
        """Return why a job's started pods cannot be charged to `queue`, or "" if they can.

        `recorded` has the queue names that are recorded on these pods.
        """
        if not queue:
            return "it has no PodGroup"
        if self._can_be_charged(queue) and recorded <= {queue, ""}:  # no move
            return ""
        obstacle = self._obstacles.get(queue, "does not exist")
        return f"queue {queue} {obstacle}; use another queue" if obstacle else ""

    def _can_be_charged(self, name: str) -> bool:
        """Return whether pods can be charged to the queue with this name.

        The queue must exist. A NamespaceQueue that is not ready qualifies only if it has a parent, whose limits then
        apply to the pods.
        """
        queue = self._cache.cluster_state.queues.get(name)
        return queue is not None and (not queue.fault or bool(queue.obj.spec.parent))

    def _queue_of_denied(self, job: Job, recorded: set[str]) -> str:
        """Return the queue that the started pods of a denied job count against, or "" if there is none.

        `recorded` has the queue names that are recorded on these pods. If all pods name the same queue, they stay
        there, even if that queue now excludes their namespace. Otherwise the result is the first of the recorded queues
        and the default queues that allows the namespace. So a new pod cannot get into a forbidden queue by joining a
        job that runs there.
        """
        if not recorded:
            return ""
        names = sorted(recorded)
        if len(names) == 1 and self._can_be_charged(names[0]):
            return names[0]
        names.append(queue_name(self._cache.groups.default_queue(job.namespace), job.namespace))
        names.append(self._cache.options.default_queue)
        return next(
            (name for name in names if self._can_be_charged(name) and not self._exclusion(name, job.namespace)), ""
        )

    def _record(self, started: list[Task], queue: str, *, is_excluded: bool) -> None:
        """Record on a job's `started` pods that they count against `queue`.

        The record is a pod condition, which is written once the pod's bind is confirmed. Pods that have ended are
        normally left alone. But if the job's queue excludes its namespace (`is_excluded`), an ended pod without the
        condition gets one. The history would otherwise attribute that pod to the forbidden queue.
        """
        options = self._cache.options
        for task in started:
            task.queue_name, pod = queue, task.pod
            if options.is_silent or not pod.spec.node_name:
                continue
            is_due = task.status not in TERMINATED or (is_excluded and podflags.charged_queue(pod) is None)
            if is_due and pod.spec.scheduler_name in options.scheduler_names:
                self._cache.status_writer.charged_queue(task)


def _obstacles(queues: Mapping[str, Queue], has_tree: bool) -> dict[str, str]:
    """Return, by queue name, why a started job may not move into that queue; "" if it may."""
    parents = {ROOT, *[queue.obj.spec.parent for queue in queues.values() if has_tree]}
    found: dict[str, str] = {}
    for name, queue in queues.items():
        if queue.fault:
            found[name] = f"is not ready: {queue.fault}"
        elif not queue.is_open():
            found[name] = "is not open"
        else:
            found[name] = "is not a leaf queue" if name in parents else ""
    return found


def _restrictions(queues: Mapping[str, Queue]) -> dict[str, Lists]:
    """Return the `allowedNamespaces` lists that apply to each queue, by the queue's name."""
    return {name: lists_of([each.obj for each in with_named_parents(queue, queues)]) for name, queue in queues.items()}
