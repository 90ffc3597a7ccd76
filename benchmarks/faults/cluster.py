"""A stand-in for Kubernetes in virtual time: the node controller, the Job controller, kubelets and their programs."""

from collections.abc import Callable
from dataclasses import dataclass, field
from heapq import heappop, heappush
from itertools import count
from typing import Any

from msgspec.structs import asdict

from benchmarks.faults import objects
from benchmarks.faults.inputs import HOUR_S, Arrival, Outage
from benchmarks.faults.objects import changed, stamp, with_condition
from vcsched.kube.link import Bind, Deleted, Evict, Outbound, PodStatus, Upsert
from vcsched.kube.objects import Pod, PodGroup, Workload, key_of

NOT_READY_S = 50  # --node-monitor-grace-period
GRACE_S = 30
FIRST_BACK_OFF_S, LONGEST_BACK_OFF_S = 10, 600
CHECKPOINT_S = HOUR_S


@dataclass(eq=False)
class Job:
    """`ranks` has the latest pod of each index. The job makes progress while all of them are `working`."""

    arrival: Arrival
    workload: Workload
    group: PodGroup
    template: Pod
    left_s: int
    ranks: dict[int, Rank] = field(default_factory=dict)
    failed: list[Rank] = field(default_factory=list)  # replaced, but not deleted
    pending: set[Rank] = field(default_factory=set)
    working: set[Rank] = field(default_factory=set)
    running_since: int | None = None


@dataclass(eq=False)
class Rank:
    """A pod, after `failures` others of its index."""

    job: Job
    index: int
    failures: int
    pod: Pod
    unready_since: int | None = None


class Cluster:
    """`news` has the watch events to deliver. `nodes` has each node's pods that have not ended, and `broken` the time
    at which a gang was interrupted, until it is whole again."""

    def __init__(self, nodes: range, outages: list[Outage], arrivals: list[Arrival], *, opts_in: bool) -> None:
        self.now = 0
        self.timers: list[tuple[int, int, Callable[..., None], tuple[Any, ...]]] = []
        self.nodes: dict[str, list[Rank]] = {f"node-{number}": [] for number in nodes}
        self.down: set[str] = set()
        self.news: list[Upsert | Deleted] = [Upsert(objects.queue())]
        self.news += [Upsert(objects.node(name, objects.CREATED_S, is_ready=True)) for name in self.nodes]
        self.stopped: set[Job] = set()  # the jobs that make no progress
        self.broken: dict[Job, int] = {}
        self.disrupted_at = objects.CREATED_S  # the last time that a pod became unreachable or was deleted
        self.recoveries_s: list[int] = []
        self.small_interruptions = self.working_gpus = 0
        self._opts_in, self._numbers = opts_in, count()
        self._ranks: dict[str, Rank] = {}  # by UID, until they end
        for outage in outages:
            self._at(outage.down_s, self._fail, f"node-{outage.node}", outage.up_s)
        for number, arrival in enumerate(arrivals):
            self._at(arrival.at_s, self._submit, f"job-{number}", arrival)

    def advance(self, to_s: int) -> None:
        self.now = to_s
        while self.timers and self.timers[0][0] <= to_s:
            _, _, function, arguments = heappop(self.timers)
            function(*arguments)

    def apply(self, write: Outbound) -> None:
        """Carry out a write of the scheduler, if it is about a pod."""
        if not isinstance(write, Bind | Evict | PodStatus) or (rank := self._ranks.get(write.uid)) is None:
            return
        if isinstance(write, Bind):
            self._bind(rank, write.node)
            return
        for condition in write.conditions:
            rank.pod = with_condition(rank.pod, self.now, **asdict(condition))
        if isinstance(write, Evict):
            self._delete(rank, 0 if getattr(write, "lost_node", "") else GRACE_S)

    def _at(self, at_s: int, function: Callable[..., None], *arguments: Any) -> None:
        heappush(self.timers, (at_s, next(self._numbers), function, arguments))

    def _update(self, rank: Rank, pod: Pod) -> None:
        rank.pod = changed(pod, "metadata", resource_version=str(next(self._numbers)))
        self.news.append(Upsert(rank.pod))

    def _remove(self, obj: Pod | PodGroup | Workload) -> None:
        self.news.append(Deleted(type(obj), key_of(obj), obj.metadata.uid))

    # ------------------------------------------------------------------ nodes

    def _fail(self, node: str, up_s: int) -> None:
        self.down.add(node)
        for rank in self.nodes[node]:
            self._stop(rank)
        if (noticed_s := self.now + NOT_READY_S) < up_s:
            self._at(noticed_s, self._mark_unreachable, node)
        if noticed_s + objects.TOLERATION_S < up_s:
            self._at(noticed_s + objects.TOLERATION_S, self._evict_by_taint, node)
        self._at(up_s, self._reboot, node)

    def _mark_unreachable(self, node: str) -> None:
        self.news.append(Upsert(objects.node(node, self.now, is_ready=False)))
        for rank in self.nodes[node]:
            rank.unready_since = self.disrupted_at = self.now
            self._update(rank, with_condition(rank.pod, self.now, type="Ready", status="False"))

    def _evict_by_taint(self, node: str) -> None:
        for rank in self.nodes[node]:
            reason = "DeletionByTaintManager"
            rank.pod = with_condition(rank.pod, self.now, type="DisruptionTarget", status="True", reason=reason)
            self._delete(rank, GRACE_S)

    def _reboot(self, node: str) -> None:
        self.down.remove(node)
        self.news.append(Upsert(objects.node(node, self.now, is_ready=True)))
        for rank in list(self.nodes[node]):
            self._mark_failed(rank)

    # ------------------------------------------------------------------ pods

    def _bind(self, rank: Rank, node: str) -> None:
        job, pod = rank.job, changed(rank.pod, "spec", node_name=node)
        job.pending.remove(rank)
        self.nodes[node].append(rank)
        if node not in self.down:
            pod = changed(pod, "status", phase="Running", start_time=stamp(self.now), conditions=())
            job.working.add(rank)
        self._update(rank, pod)
        if len(job.working) == job.arrival.pods:
            self._start(job)

    def _delete(self, rank: Rank, grace_s: int) -> None:
        if grace_s and rank.pod.metadata.deletion_timestamp:
            return
        self.disrupted_at, end = self.now, stamp(self.now + grace_s)
        self._update(rank, changed(rank.pod, "metadata", deletion_timestamp=end, deletion_grace_period_seconds=grace_s))
        self._stop(rank)
        if grace_s:
            self._at(self.now + grace_s, self._kill, rank)
        else:
            self._mark_failed(rank)

    def _kill(self, rank: Rank) -> None:
        if rank.pod.spec.node_name not in self.down and rank.pod.metadata.uid in self._ranks:
            self._mark_failed(rank)

    def _end(self, rank: Rank, phase: str) -> None:
        del self._ranks[rank.pod.metadata.uid]
        self.nodes[rank.pod.spec.node_name].remove(rank)
        self._update(rank, changed(rank.pod, "status", phase=phase))

    # ------------------------------------------------------------------ the Job controller

    def _submit(self, name: str, arrival: Arrival) -> None:
        job = Job(arrival, *objects.job(name, arrival, opts_in=self._opts_in), left_s=arrival.work_s)
        self.stopped.add(job)
        self.news += [Upsert(job.workload), Upsert(job.group)]
        for index in range(arrival.pods):
            self._create(job, index, 0)

    def _create(self, job: Job, index: int, failures: int) -> None:
        name = f"{job.workload.metadata.uid}-{index}-{failures}"
        pod = changed(job.template, "metadata", name=name, uid=name, creation_timestamp=stamp(self.now))
        rank = job.ranks[index] = self._ranks[name] = Rank(job, index, failures, pod)
        job.pending.add(rank)
        self._update(rank, pod)

    def _mark_failed(self, rank: Rank) -> None:
        """The back-off of an index runs from the end of its containers, or else from when the pod became unready."""
        self._end(rank, "Failed")
        since = (rank.pod.spec.node_name in self.down and rank.unready_since) or self.now
        back_off_s = min(LONGEST_BACK_OFF_S, FIRST_BACK_OFF_S * 2**rank.failures)
        self._at(max(self.now + 1, since + back_off_s), self._replace, rank)

    def _replace(self, rank: Rank) -> None:
        """A finalizer keeps a deleted pod until it is replaced."""
        self._create(rank.job, rank.index, rank.failures + 1)
        if rank.pod.metadata.deletion_timestamp:
            self._remove(rank.pod)
        else:
            rank.job.failed.append(rank)

    # ------------------------------------------------------------------ programs

    def _start(self, job: Job) -> None:
        job.running_since = self.now
        self.stopped.remove(job)
        self.working_gpus += job.arrival.pods * job.arrival.gpus
        if job in self.broken:
            self.recoveries_s.append(self.now - self.broken.pop(job))
        self._at(self.now + job.left_s, self._complete, job, self.now)

    def _stop(self, rank: Rank) -> None:
        """The other ranks wait, and go on from the last checkpoint."""
        job = rank.job
        job.working.discard(rank)
        if job.running_since is None:
            return
        job.left_s -= (self.now - job.running_since) // CHECKPOINT_S * CHECKPOINT_S
        job.running_since = None
        self.stopped.add(job)
        self.working_gpus -= job.arrival.pods * job.arrival.gpus
        if job.arrival.pods > 1:
            self.broken[job] = self.now
        else:
            self.small_interruptions += 1

    def _complete(self, job: Job, started_s: int) -> None:
        if job.running_since != started_s:
            return
        self.working_gpus -= job.arrival.pods * job.arrival.gpus
        for rank in job.ranks.values():
            self._end(rank, "Succeeded")
        for obj in (job.workload, *(rank.pod for rank in (*job.ranks.values(), *job.failed)), job.group):
            self._remove(obj)
