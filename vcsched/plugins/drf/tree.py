"""Dominant shares in a queue hierarchy (spec 05 §6.2).

A job is *saturated* if it can get no more: it has its full request of some resource, or holds a resource that is used
up. A tree node is saturated if all jobs below it are.

A tree node's amounts are the sum over its children. Saturated children count in full. Unsaturated children are first
scaled down to the smallest share among them. The root's share is never needed.

The queue table has the sums of the queues, so only jobs that hold some but not all of their request are read one by one
(see `lacking`). A placement or eviction marks its job as changed. The tree nodes above that job are recomputed when
queues are next compared.

Amounts are whole numbers until they are scaled, and scaled amounts are added in a fixed order. So rounding errors do
not depend on earlier placements, and equal shares compare as exactly equal.
"""

from collections.abc import Sequence
from operator import attrgetter
from typing import TYPE_CHECKING, override

import numpy as np

from vcsched.columns.journal import SumLedger
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.amounts.gpu_types import is_typed
from vcsched.plugins.drf.hierarchy import Hierarchy
from vcsched.plugins.drf.lacking import Lacking
from vcsched.shares.totals import usable_total

if TYPE_CHECKING:
    from vcsched.columns.table import Cells, FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

type Trial = Sequence[tuple[Task, float]]
"""Tasks that are assumed to be placed (1) or evicted (-1)."""

_row = attrgetter("row")


class ShareTree(SumLedger):
    """The dominant share of each node of a queue hierarchy.

    The tree is kept across the sessions of one configuration, so that only changes are recomputed.
    """

    lasting = True
    hierarchy: Hierarchy
    share: list[float]
    saturated: list[bool]
    _lacking: Lacking

    def __init__(self) -> None:
        self._said: list[tuple[Queue, dict[str, str]]] = []  # the queues and their annotations
        self._total: FloatArray = np.zeros(0)
        self._least: list[float] = []  # by column: less counts as nothing
        self._columns: list[int] = []  # those of which the cluster has something; amounts of nodes are in this order
        self._totals: list[float] = []
        self._scarce: list[bool] = []  # by column: whether it is used up, or the cluster has none
        self._changed: dict[str, Job] = {}
        self._stale: set[int] = set()  # nodes whose queues or jobs changed
        self._is_current = False
        self._trial: Trial = ()

    # ------------------------------------------------------------------ sessions

    def begin(self, ssn: Session) -> None:
        """Apply the changes since the last session. Call it when a session opens."""
        self._faults = ssn.cluster.object_faults
        self._held: Cells = ssn.job_table.cells.charged
        self._asked: Cells = ssn.job_table.cells.total
        self._of_queues: Cells = ssn.queue_table.cells.charged
        self._used: list[float] = ssn.queue_table.charged[:, : ssn.queue_table.n].sum(axis=1).tolist()
        said = [(queue, queue.obj.metadata.annotations) for queue in ssn.queues.values()]
        self._usable: list[float] = usable_total(ssn).tolist()
        if said != self._said or not np.array_equal(ssn.usable.in_service, self._total):
            self._said, self._total = said, ssn.usable.in_service
            self._measure(ssn)
            self._build(ssn)
        else:
            for key in ssn.cluster.departed:
                self._stale.add(self._lacking.drop(key))
            self._changed.update(ssn.touched)
            self._stale.update([self.hierarchy.node_of(queue) for queue in ssn.cluster.touched_queues.values()])
        self._is_current = False

    def _measure(self, ssn: Session) -> None:
        self._least = [np.inf if is_typed(name) else tolerance(name) for name in ssn.space.names]
        amounts: list[float] = self._total.tolist()
        self._columns = [column for column, least in enumerate(self._least) if amounts[column] >= least]
        self._totals = [amounts[column] for column in self._columns]

    def _build(self, ssn: Session) -> None:
        self.hierarchy = Hierarchy(ssn.queues.values())
        count = len(self.hierarchy.parent)
        self._lacking = Lacking(count)
        self._alloc: list[list[float]] = [[] for _ in range(count)]
        self.share = [0.0] * count
        self.saturated = [False] * count
        self._stale = set(range(count))
        self._changed = dict(ssn.jobs)

    # ------------------------------------------------------------------ statements

    @override
    def count(self, task: Task, sign: float) -> None:
        job = task.job
        if job is None or job.queue is None:
            return
        self._changed[job.key] = job
        self._is_current = False
        for column, amount in task.request.items:
            self._used[column] += sign * amount

    # ------------------------------------------------------------------ questions

    def compare(self, a: Queue, b: Queue) -> int:
        """Compare two queues along their hierarchy paths. The result is negative if `a` comes first.

        Where the paths differ, a tree node with a job that could still get more resources comes first. Next, the tree
        node with the smaller ratio of share to weight does. On a tie, the next level down decides.
        """
        if not self._is_current:
            self.refresh()
        weight, paths, shares, saturated = self.hierarchy.weight, self.hierarchy.paths, self.share, self.saturated
        for mine, other in zip(paths[a.name], paths[b.name], strict=False):
            if mine != other:
                if saturated[mine] != saturated[other]:
                    return 1 if saturated[mine] else -1
                share, rival = shares[mine] / weight[mine], shares[other] / weight[other]
                if share != rival:
                    return 1 if share > rival else -1
        return 0

    def is_before(self, a: Queue, b: Queue) -> bool:
        """Return whether queue a comes before b: by `compare`, then by age and name."""
        answer = self.compare(a, b)
        return answer < 0 if answer else (a.created, a.name) < (b.created, b.name)

    def compare_after(self, a: Queue, b: Queue, trial: Trial) -> int:
        """Compare two queues like `compare`, as if the tasks in `trial` were placed (1) or evicted (-1)."""
        self._try(trial, 1.0)
        self._trial = trial
        try:
            return self.compare(a, b)
        finally:
            self._trial = ()
            self._try(trial, -1.0)

    def _try(self, trial: Trial, sign: float) -> None:
        for task, placed in trial:
            self.count(task, sign * placed)

    # ------------------------------------------------------------------ computing

    def refresh(self) -> None:
        """Recompute the shares of the tree nodes above the jobs and queues that have changed."""
        self._is_current = True
        for key, job in self._changed.items():
            with self._faults.isolate(job):
                self._look_at(key, job)
        self._changed = {}
        scarce = [True] * len(self._least)
        for column in self._columns:
            scarce[column] = self._used[column] >= self._usable[column]
        if scarce != self._scarce:
            self._scarce = scarce
            self._stale.update([node for node, jobs in enumerate(self._lacking.partial) if jobs])
        for node in self._stale_with_ancestors():
            self._combine(node)
        self._stale = set()

    def _stale_with_ancestors(self) -> list[int]:
        """Return the tree nodes that have changed and their ancestors except the root, with children before parents."""
        parent = self.hierarchy.parent
        found: set[int] = set()
        for node in self._stale:
            while node > 0 and node not in found:
                found.add(node)
                node = parent[node]
        return sorted(found, reverse=True)

    def _look_at(self, key: str, job: Job) -> None:
        """Update whether a changed job is listed as lacking resources, and mark its tree node for recomputation.

        The job is not listed in `_lacking` in two cases:

        - The job has its full request of some resource.
        - The job holds a resource that the cluster does not have.
        """
        self._stale.add(self._lacking.drop(key))
        if job.queue is None:
            return
        node = self.hierarchy.node_of(job.queue)
        self._stale.add(node)
        row, held = job.row, self._held_by(job)
        for column, amount in enumerate(held):
            if amount >= self._least[column]:
                asked = self._asked[column][row]
                if asked != 0 and (amount >= asked or column not in self._columns):
                    return
        self._lacking.put(node, job, holds=any(held[column] != 0 for column in self._columns))

    def _held_by(self, job: Job) -> list[float]:
        """Return what a job holds, by resource column, after the changes that `compare_after` is assuming."""
        row = job.row
        held = [cells[row] for cells in self._held]
        for task, placed in self._trial:
            if task.job is job:
                for column, amount in task.request.items:
                    held[column] += placed * amount
        return held

    def _held_by_queues(self, node: int) -> list[float]:
        """Return what a tree node's own queues hold of each resource that the cluster has."""
        held = [0.0] * len(self._columns)
        for queue in self.hierarchy.queues[node]:
            row = queue.row
            for place, column in enumerate(self._columns):
                held[place] += self._of_queues[column][row]
            for task, placed in self._trial:
                if task.job is not None and task.job.queue is queue:
                    for column, amount in task.request.items:
                        if column in self._columns:
                            held[self._columns.index(column)] += placed * amount
        return held

    def _combine(self, node: int) -> None:
        """Recompute a tree node's amounts and share, and whether any job below it could still get more resources."""
        alloc = self._held_by_queues(node)
        hungry = self._unsaturated_jobs(node)
        is_full = not hungry and not self._lacking.idle[node]
        least = min([1.0, *[share for share, _ in hungry]]) if hungry else 1.0
        below = self.hierarchy.children[node]
        for kid in below:
            if not self.saturated[kid]:
                is_full = False
                if 0 != self.share[kid] < least:
                    least = self.share[kid]
        for _, held in hungry:
            for place, amount in enumerate(held):
                alloc[place] -= amount
        for place in range(len(alloc)):
            amount = alloc[place]
            for share, held in hungry:
                amount += held[place] * (least / share)
            for kid in below:
                if (share := self.share[kid]) != 0:
                    amount += self._alloc[kid][place] * (1.0 if self.saturated[kid] else least / share)
            alloc[place] = amount
        self._alloc[node] = alloc
        self.share[node] = self._dominant(alloc)
        self.saturated[node] = is_full

    def _unsaturated_jobs(self, node: int) -> list[tuple[float, list[float]]]:
        """Return (dominant share, held amounts) for each job of a tree node that is partly placed and could get more.

        A job cannot get more if it holds a resource that is used up.
        """
        found: list[tuple[float, list[float]]] = []
        jobs = self._lacking.partial[node]
        for job in sorted(jobs.values(), key=_row) if len(jobs) > 1 else jobs.values():
            row, held = job.row, self._held_by(job)
            for column, amount in enumerate(held):
                if self._scarce[column] and amount >= self._least[column] and self._asked[column][row] != 0:
                    break
            else:
                amounts = [held[column] for column in self._columns]
                found.append((self._dominant(amounts), amounts))
        return found

    def _dominant(self, amounts: list[float]) -> float:
        """Return the largest fraction of the cluster that these amounts make up in any resource."""
        most = 0.0
        for amount, total in zip(amounts, self._totals, strict=True):
            part = amount / total
            if part > most:
                most = part
        return most
