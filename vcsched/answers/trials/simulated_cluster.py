"""Stands in for the API server and the controllers in a forked copy of the scheduler.

The writes of a simulated session take effect at once. Bound pods stay on their nodes. Evicted pods are gone before the
next session, and those with an owner are replaced by pending pods.
"""

from collections import Counter
from collections.abc import Container, Iterable
from datetime import UTC, datetime
from math import inf
from typing import TYPE_CHECKING

from msgspec.structs import replace

from vcsched.actions.placement.nominations import has_nomination
from vcsched.answers.questions.names import shown
from vcsched.answers.trials.autoscaler import SimulatedAutoscaler
from vcsched.framework.blocked_jobs import BlockedJobs
from vcsched.framework.search_budget import SearchBudget
from vcsched.kube.link import Bind, Deleted, Evict, Upsert, Wrote
from vcsched.kube.objects import Pod
from vcsched.kube.objects.pod import PodStatus
from vcsched.metrics.metrics import Metrics
from vcsched.model.job_names import called
from vcsched.model.status import STATUSES
from vcsched.policies.autoscaler.autoscaler import Autoscaler

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.kube.link import Inbound
    from vcsched.kube.objects import Object
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.scheduler import Scheduler

_MAX_SCALE_UP_SESSIONS = 8  # in one call of `session`


class SimulatedCluster:
    """Runs simulated sessions and applies their writes.

    Use it only in a `Branch`, because it permanently disconnects the cache from the API server.
    """

    def __init__(self, cache: SchedulerCache, scheduler: Scheduler, hidden: Container[str] = ()) -> None:
        self.cache = cache
        self.hidden = hidden  # namespaces whose jobs the caller may not see
        self.scheduler = scheduler
        self.evicted: Counter[str] = Counter()  # pods by job
        self.victims: list[Task] = []
        self._autoscaler: SimulatedAutoscaler | None = None
        self._binds: list[Bind] = []  # of the pods that have not started
        self._only_job: Job | None = None
        # Replaced objects stay referenced: freeing them would write to, and so copy, most pages of the fork.
        self._replaced: list[object] = [self, cache.link, cache.on_events, scheduler.metrics, scheduler.blocked_jobs]
        self._link = cache.detach()
        scheduler.metrics = Metrics()  # another thread may have held a lock of the old metrics at the fork

    def turn_of(self, job: Job) -> None:
        """Restrict all further sessions to this job, and to pending jobs that have a nominated node."""
        cluster_state = self.cache.cluster_state
        self._only_job = job
        self._replaced += [
            cluster_state.placeable,
            cluster_state.best_effort,
            cluster_state.waiting_admission,
            cluster_state.untried,
        ]
        self._keep_others_waiting()

    def simulate_autoscaler(self) -> None:
        """From now on, add the nodes that jobs ask for, if the cluster has an autoscaler."""
        if self.cache.part(Autoscaler).is_on:
            self._autoscaler = SimulatedAutoscaler(self.cache)
            self.scheduler.actions.append(self._autoscaler)

    def expects_nodes(self) -> bool:
        """Return whether the simulated autoscaler has work to do."""
        return self._autoscaler is not None and self._autoscaler.is_busy()

    def has_bought_nodes(self) -> bool:
        return self._autoscaler is not None and self._autoscaler.has_bought

    def apply_events(self, news: Iterable[Inbound]) -> None:
        """Apply watch events and the results of writes to the cache."""
        for message in news:
            self._link.put(message)
        self.cache.drain()
        if self._only_job is not None:
            self._keep_others_waiting()

    def evict(self, tasks: Iterable[Task]) -> None:
        """Remove pods from their nodes, as a drain does. Placeholders are no pods, and stay."""
        self.apply_events([each for task in tasks if not task.is_placeholder for each in self._eviction_events(task)])

    def session(self) -> None:
        """Run a session and apply its writes. Repeat that while the simulated autoscaler adds nodes."""
        for _ in range(_MAX_SCALE_UP_SESSIONS):
            self._session()
            if self._autoscaler is None or not self._autoscaler.is_busy():
                return
            self.apply_events(upserts(self._autoscaler.objects))

    def _session(self) -> None:
        self.scheduler.search_budget = SearchBudget(inf)  # an answer must not depend on which job has the budget
        self.scheduler.run_once()
        self.cache.apply_in_simulation()
        news: list[Inbound] = []
        for message in self._link.take():
            if type(message) is Evict:
                news += self._eviction_events(self.cache.cluster_state.tasks[message.uid])
            elif type(message) is Bind:
                self._binds.append(message)
            if number := getattr(message, "no", 0):
                news.append(Wrote(number, True, 200))
        self.apply_events(news)

    def bound_nodes(self) -> set[str]:
        """Return the names of the nodes that have received a pod since the last call of `start_bound_pods`."""
        return {bind.node for bind in self._binds}

    def start_bound_pods(self) -> list[Task]:
        """Mark the pods that were bound since the last call as Running, as their kubelets would, and return them.

        Until this is called, a bound pod has no start time and cannot be evicted, and its job counts as admitted but
        not as running.
        """
        tasks, now = self.cache.cluster_state.tasks, datetime.fromtimestamp(self.cache.clock(), UTC)
        binds, self._binds = [bind for bind in self._binds if bind.uid in tasks], []
        later = self.cache.placeholders.apply_in_simulation()
        binds += [Bind(no=0, namespace=t.namespace, name=t.name, uid=t.uid, node=t.node_name) for t in later]
        if binds:
            self.apply_events(upserts([running(tasks[bind.uid].pod, bind, now) for bind in binds]))
        started = [tasks[bind.uid] for bind in binds]
        for task in started:
            if task.job is not None and task.job.has_started():
                self.cache.accounting.set_phase(task.job, "Running")  # it may end before the next session
        return started

    def _keep_others_waiting(self) -> None:
        cluster_state, first = self.cache.cluster_state, self._only_job
        assert first is not None
        # A job with a nominated node is tried in every session, so it is among the untried ones.
        placeable = {
            job.key: job for job in cluster_state.untried if job.key in cluster_state.placeable and has_nomination(job)
        }
        if first.placeable:
            placeable[first.key] = first
        cluster_state.placeable = placeable
        cluster_state.best_effort = {first.key: first} if first.counts[STATUSES] else {}
        cluster_state.waiting_admission = {first.key: first} if first.pending_phase else {}
        cluster_state.untried = dict.fromkeys((first, *placeable.values()))
        self.scheduler.blocked_jobs = BlockedJobs(cluster_state)  # these jobs are not blocked; no others are checked

    def _eviction_events(self, task: Task) -> list[Inbound]:
        self.evicted[shown(called(task.job) if task.job is not None else task.key, self.hidden)] += 1
        self.victims.append(task)
        key, pod = task.key, task.pod
        news: list[Inbound] = [Deleted(Pod, key, task.uid)]
        if pod.metadata.owner_references:
            news.append(Upsert(made_anew(pod)))
        return news


def running(pod: Pod, bind: Bind, now: datetime) -> Pod:
    """Return a copy of a pod that is bound as `bind` says and has started at `now`."""
    meta = pod.metadata
    if bind.annotations:
        meta = replace(meta, annotations=meta.annotations | bind.annotations)
    status = replace(pod.status, phase="Running", start_time=now)
    return replace(pod, metadata=meta, spec=replace(pod.spec, node_name=bind.node), status=status)


def made_anew(pod: Pod) -> Pod:
    """Return the pending pod that an owner would create to replace this one."""
    meta = replace(pod.metadata, uid=f"{pod.metadata.uid}'", deletion_timestamp=None)
    return replace(pod, metadata=meta, spec=replace(pod.spec, node_name=""), status=PodStatus(phase="Pending"))


def upserts(objects: Iterable[Object]) -> list[Inbound]:
    """Return watch events that create or update these objects."""
    return [Upsert(obj) for obj in objects]
