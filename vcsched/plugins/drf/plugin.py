"""drf: orders jobs by their dominant shares, and preempts to make those shares more equal (spec 05 §6).

With `enableHierarchy` the plugin also orders queues, by their shares in the hierarchy that their annotations describe.
`pods` counts as a resource like any other here, so a job of many small pods has a large share.

`reclaim` compares each queue with a fixed fair share (see `parts`), and does not use the queue order. That has two
reasons. In the order, a tree node is ranked by its child with the smallest share, so it may come first however much its
other children hold. And a queue that has just lost a pod would move to the front, and take a pod back.
"""

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING, override

from vcsched.columns.live import LiveQueue
from vcsched.columns.space import PODS
from vcsched.framework.plugin import PERMIT, Plugin, compare
from vcsched.framework.rule_points import VictimPolicyTraits
from vcsched.plugins.drf.claims import Claims
from vcsched.plugins.drf.parts import Parts
from vcsched.plugins.drf.queue_order import HierarchyQueue
from vcsched.plugins.drf.share import Amounts, Shares
from vcsched.plugins.drf.tree import ShareTree

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

SHARE_DELTA = 1e-6
"""Shares that differ by no more than this count as equal when victims are chosen."""

TRAITS = VictimPolicyTraits(counts_gone=True, judges_each=True, judges_alike=True)


class Drf(Plugin):
    name = "drf"

    _shares: Shares

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._tree = ShareTree()
        self._parts = Parts()
        self._changes = 0  # of the cluster state, when blocked jobs were last unblocked

    @override
    def open(self, ssn: Session) -> None:
        ssn.usable.refresh()
        self._shares = Shares(ssn.space, ssn.usable.in_service, ssn.job_table.cells.charged)
        ssn.job_order.add(self, self.smaller_share_first, key=self._shares.of, lasts=True)
        self._pods_of = ssn.job_table.cells.charged[PODS]
        self._leaves_some = ssn.eviction_policy.protects
        could_lose = self.could_lose if self._leaves_some else None
        ssn.preemptable.add(self, self.richer, TRAITS._replace(could_lose=could_lose))
        if ssn.configuration.is_hierarchical(self.name):
            self._tree.begin(ssn)
            ssn.ledgers.add(self, self._tree)
            self._order_queues(ssn)
            if ssn.compat.later_queues_lose:
                ssn.reclaimable.add(self, self.of_later_queues, TRAITS._replace(weighs_queues=True))
            elif ssn.configuration.reclaims:
                self._parts.begin(ssn, self._tree.hierarchy)
                claims = Claims(ssn, self._parts)
                ssn.ledgers.add(self, claims)
                ssn.preemptive.add(self, claims.may_reclaim)
                ssn.reclaimable.add(self, claims.victims, claims.traits)

    def _order_queues(self, ssn: Session) -> None:
        tree = self._tree
        if not ssn.compat.inner_shares_stand:
            ssn.queue_order.add(self, tree.compare, waiting=partial(HierarchyQueue, tree))
            return
        ssn.queue_order.add(self, tree.compare, waiting=partial(LiveQueue, tree.is_before))
        # In Volcano's single heap, a failed turn can change the order of other queues, so no job may skip its turn.
        if self._changes != ssn.cluster.changes:
            self._changes = ssn.cluster.changes
            for job in [job for _, line in ssn.blocked_jobs.lines() for job in line if not job.pending_phase]:
                ssn.blocked_jobs.lift(job)

    @override
    def close(self, ssn: Session) -> None:
        self._parts.smallest.end(ssn)
        for job in ssn.touched.values():
            if job.attached:
                with ssn.isolate(job):
                    ssn.metrics.jobs.set_share(job.key, self._shares.of(job))

    def smaller_share_first(self, a: Job, b: Job) -> int:
        """Compare two jobs so that the one with the smaller dominant share comes first."""
        share = self._shares.of
        return compare(share(a), share(b))

    def richer(self, preemptor: Task, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        """Return the candidates that the preemptor may evict, and PERMIT.

        A candidate is allowed if its job, without the candidate, keeps at least the dominant share that the preemptor's
        job would get. Every candidate is subtracted from its job's share, whether it is allowed or not. So later
        candidates of the same job see a smaller share.

        A job's last pod is never a victim. This differs from Volcano, which does evict the last pod in a large cluster,
        because the share of one pod is then too small to tell from 0.
        """
        job = preemptor.job
        if job is None or not job.attached:
            return (), PERMIT
        shares = self._shares
        wanted = shares.amounts(job)
        shares.change(wanted, preemptor, 1.0)
        mine = shares.of_amounts(wanted)
        left: dict[str, Amounts] = {}
        victims = []
        for task in candidates:
            victim = task.job
            if victim is None or not victim.attached:
                continue
            if victim.key not in left:
                left[victim.key] = shares.amounts(victim)
            rest = left[victim.key]
            shares.change(rest, task, -1.0)
            its = shares.of_amounts(rest)
            if mine - its <= SHARE_DELTA and (its > 0 or not self._leaves_some):
                victims.append(task)
        return victims, PERMIT

    def could_lose(self, job: Job) -> bool:
        """Return whether a job could lose a pod to preemption, which requires that it holds more than one."""
        return self._pods_of[job.row] > 1

    def of_later_queues(self, reclaimer: Task, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        """Return the candidates that the reclaimer may evict under Volcano's rule, and PERMIT.

        A candidate is allowed if the reclaimer's queue would still come before the candidate's queue in the queue
        order, after the reclaimer has replaced the candidate. Each candidate is considered alone.
        """
        job = reclaimer.job
        if job is None or job.queue is None:
            return (), PERMIT
        verdicts: dict[tuple[int, int], bool] = {}
        victims = []
        for task in candidates:
            victim = task.job
            if victim is None or victim.queue is None or victim.queue is job.queue:
                continue
            alike = (victim.row, id(task.request))
            if alike not in verdicts:
                trial = (reclaimer, 1.0), (task, -1.0)
                verdicts[alike] = self._tree.compare_after(job.queue, victim.queue, trial) < 0
            if verdicts[alike]:
                victims.append(task)
        return victims, PERMIT
