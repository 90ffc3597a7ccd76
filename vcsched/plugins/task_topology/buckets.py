"""Buckets: the groups of a job's pods that should each share one node (spec 07 §2.3)."""

from collections import Counter
from typing import TYPE_CHECKING

from vcsched.kube.keys import CPU, MEMORY
from vcsched.model.amounts.resources import scale

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.plugins.task_topology.affinities import Affinities


class Bucket:
    """A group of one job's pods that should share a node.

    `waiting` has the pods that have no node yet. `on_node` has the number of placed pods, by node row.
    """

    def __init__(self, number: int) -> None:
        self.number = number
        self.roles: Counter[str] = Counter()
        self.waiting: dict[Task, None] = {}
        self.on_node: Counter[int] = Counter()
        self.weight = 0.0  # of the pods that waited when the bucket was filled


class Buckets:
    """A job's pods, divided into groups (buckets) that should each share a node, for one session.

    `roles_on` counts the job's pods by node row and role.
    """

    def __init__(self, job: Job, affinities: Affinities, *, counts_running: bool) -> None:
        self.affinities = affinities
        self.of: dict[Task, Bucket] = {}
        self.roles_on: dict[int, Counter[str]] = {}
        buckets: list[Bucket] = []
        members = [task for task in job.tasks.values() if task.role in affinities.strength]
        of_node: dict[str, Bucket] = {}
        for task in sorted((task for task in members if task.node_name), key=lambda task: task.node_name):
            if task.node is None and counts_running:
                continue  # it has finished
            if task.node_name not in of_node:
                buckets.append(of_node.setdefault(task.node_name, Bucket(len(buckets))))
            self._add(task, of_node[task.node_name])
            if task.node is not None:
                self.of[task].on_node[task.node.row] += 1
                if counts_running:
                    self.roles_on.setdefault(task.node.row, Counter())[task.role] += 1
        waiting = [task for task in members if not task.node_name]
        for task in sorted(waiting, key=lambda task: (affinities.rank(task.role), task.name)):
            best = max(buckets, key=lambda bucket: (self._affinity(task, bucket), -bucket.weight), default=None)
            if best is None or self._affinity(task, best) < 0:
                best = Bucket(len(buckets))
                buckets.append(best)
            self._add(task, best)
            best.waiting[task] = None
            best.weight += _weight(task)
        self.largest = max((bucket.roles.total() for bucket in buckets), default=0)

    def move(self, task: Task, row: int, sign: int) -> None:
        """Count a pod as placed on a node (`sign` 1), or undo that (-1)."""
        if task.role:
            self.roles_on.setdefault(row, Counter())[task.role] += sign
        if (bucket := self.of.get(task)) is not None:
            bucket.on_node[row] += sign
            if sign > 0:
                bucket.waiting.pop(task, None)
            else:
                bucket.waiting[task] = None

    def _add(self, task: Task, bucket: Bucket) -> None:
        self.of[task] = bucket
        bucket.roles[task.role] += 1

    def _affinity(self, task: Task, bucket: Bucket) -> int:
        return self.affinities.attraction(task.role, bucket.roles) - self.affinities.repulsion(task.role, bucket.roles)


def _weight(task: Task) -> float:
    """Return a pod's size as one number: the sum of its milli-CPUs, MiB, and thousandths of other resources."""
    units = {CPU: 1.0, MEMORY: 2.0**-20}
    return sum(amount * units.get(name, scale(name)) for name, amount in task.request.by_name.items())
