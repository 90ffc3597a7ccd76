"""The task-topology plugin class, which orders pods and scores nodes (spec 07 §2.4-2.6).

Both follow the job's *buckets*: the groups of its pods that should each share one node.
"""

from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.framework.plugin import EVICT, Ledger, Op, Plugin
from vcsched.kube.keys import REASON_INVALID
from vcsched.model.amounts.algebra import tolerance
from vcsched.plugins.task_topology.affinities import ANNOTATIONS, Affinities
from vcsched.plugins.task_topology.buckets import Buckets

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.plugin import Ask, Nodes
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

_BESIDE_FRAGMENTATION = 100_000  # points for each pod; that plugin gives 1,000 for a device, 10,000 for a shared one


class JobBuckets(Ledger):
    """The buckets (groups of pods that should share a node) of each job, built on first use in a session.

    As a ledger, it updates them with each placement.
    """

    def __init__(self, ssn: Session, jobs: dict[Job, Affinities]) -> None:
        self._jobs, self._is_exact = jobs, not ssn.compat.volcano_topology
        self._built: dict[Job, Buckets] = {}

    def of(self, task: Task) -> Buckets | None:
        """Return which pods of a task's job should share nodes, or None if the job states no affinities."""
        job = task.job
        if job is None or job not in self._jobs:
            return None
        if job not in self._built:
            self._built[job] = Buckets(job, self._jobs[job], counts_running=self._is_exact)
        return self._built[job]

    @override
    def apply(self, op: Op, again: Any = None) -> Buckets | None:
        buckets = self.of(op.task) if op.kind != EVICT else None
        if buckets is not None:
            buckets.move(op.task, op.node.row, 1)
        return buckets

    @override
    def undo(self, op: Op, token: Buckets | None) -> None:
        if token is not None and self._is_exact:
            token.move(op.task, op.node.row, -1)


class TaskTopology(Plugin):
    """Places the roles of a job on the same nodes, or on different ones.

    It tracks the affinities of the jobs that have pending pods. Without such a job it registers nothing.
    """

    name = "task-topology"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self.weight = args.int("task-topology.weight", 1, about="Factor of the score.")
        self._jobs: dict[Job, Affinities] = {}
        self._flaws: dict[Job, str] = {}  # the invalid annotations that were already reported

    @override
    def open(self, ssn: Session) -> None:
        for job in ssn.cluster.departed.values():
            self._jobs.pop(job, None)
            self._flaws.pop(job, None)
        for job in ssn.touched.values():
            with ssn.isolate(job):
                self._read(ssn, job)
        if self._jobs:
            self._buckets = JobBuckets(ssn, self._jobs)
            self._scores = ssn.node_order.scores  # later plugins still add theirs
            ssn.ledgers.add(self, self._buckets)
            ssn.task_order.add(self, self.compare)
            ssn.node_order.add(self, vector=self.score, reads="candidates")

    def _read(self, ssn: Session, job: Job) -> None:
        self._jobs.pop(job, None)
        if (
            job.obj is None
            or not job.attached
            or not job.pending
            or ANNOTATIONS.isdisjoint(job.obj.metadata.annotations)
        ):
            return
        try:
            self._jobs[job] = Affinities(job.obj.metadata.annotations, {task.role for task in job.tasks.values()})
        except ValueError as error:
            if len(job.tasks) >= job.min_available and self._flaws.get(job) != str(error):
                self._flaws[job] = str(error)
                ssn.event(job, "Warning", REASON_INVALID, f"{error}; the job is placed without task topology")

    def compare(self, a: Task, b: Task) -> int:
        """Compare two pods of one job, so that pods which should share a node are placed one after another.

        The group with the most unplaced pods comes first. Within a group, pods are ordered by role.
        """
        buckets = self._buckets.of(a)
        if buckets is None or a.job is not b.job:
            return 0
        one, other = buckets.of.get(a), buckets.of.get(b)
        if one is None or other is None:
            return int(one is None) - int(other is None)
        first = -len(one.waiting), one.number, buckets.affinities.rank(a.role)
        second = -len(other.waiting), other.number, buckets.affinities.rank(b.role)
        return int(first > second) - int(first < second)

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by how many of the pods that should share a node with this pod are on it or would fit it.

        Each pod on the node that has an anti-affinity with this pod's role counts as minus one.
        """
        task, buckets = ask.task, self._buckets.of(ask.task)
        bucket = buckets.of.get(task) if buckets is not None else None
        if buckets is None or bucket is None:
            return np.zeros(nodes.k)
        by_row = np.zeros(nodes.table.n)
        for row, count in bucket.on_node.items():
            by_row[row] += count
        for row, roles in buckets.roles_on.items():
            by_row[row] -= buckets.affinities.repulsion(task.role, roles)
        pods = [task, *reversed([other for other in bucket.waiting if other is not task])]
        fitting = np.full(nodes.k, len(pods))
        for name in {name for request in {pod.request for pod in pods} for name in request.by_name}:
            asked = np.cumsum([pod.request.get(name) for pod in pods])
            free = np.maximum(nodes.idle[name] + nodes.releasing[name], 0.0)
            fitting = np.minimum(fitting, np.searchsorted(asked, free + tolerance(name)))
        pods_there = by_row[nodes.rows] + fitting - (task not in bucket.waiting)
        if any(each.plugin == "fragmentation" for each in self._scores):
            return np.where(fitting > 0, pods_there * self.weight * _BESIDE_FRAGMENTATION, 0.0)
        return np.where(fitting > 0, pods_there * self.weight * 100 / buckets.largest, 0.0)
