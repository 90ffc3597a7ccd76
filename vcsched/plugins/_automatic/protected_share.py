"""Limits the pods that are protected from eviction to their queue's own share, if the queue has a protection limit.

A pod that an annotation or a priority class protects starts only if all such pods of its queue then fit the own share.
The protected pods can still come to exceed the share: a protection may be added to a running pod, or the share may
shrink. The pods beyond the share are then *exposed*: they keep running, but other queues may reclaim them.

A PodDisruptionBudget never delays the start of a pod. But it protects pods only within the part of the share that the
other protections do not use. For budgets, the share is computed as if all nodes were in service.

What is then left of the share *shelters* notebooks, which means that it protects them from reclaim. This also applies
in a queue without a protection limit.

No state has to survive a restart, because all of it follows from the API objects. The share also limits the CPUs and
memory on GPU nodes and in pools of nodes; see `own_pools`.
"""

from functools import partial
from math import inf
from typing import TYPE_CHECKING, Any, Final, override

import numpy as np

from vcsched.columns.change_log import Cursor
from vcsched.columns.space import MEMORY
from vcsched.framework.orders import placement_order
from vcsched.framework.plugin import Ask, Nodes, Plugin
from vcsched.framework.rule_points import Limit
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.amounts.resources import human
from vcsched.model.podflags import is_ready
from vcsched.model.protection import SYSTEM_NAMESPACE, protected_units, stated_protection
from vcsched.model.queue import Queue
from vcsched.model.status import PENDING
from vcsched.model.task import Task
from vcsched.model.waiting import messages
from vcsched.model.waiting.blocked import RetryHint
from vcsched.model.work import protection_limit_s
from vcsched.model.work_kinds import INTERACTIVE
from vcsched.plugins._automatic.own_pools import Pools, gpu_columns
from vcsched.plugins._automatic.protected_accounts import (
    Account,
    Accounts,
    Amounts,
    Key,
    Share,
    Units,
    add_amounts,
    beside,
    column_of,
    own_shares_of,
    placed_among,
)
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.search.nodes import OneNode
from vcsched.shares.borrowing import heeds_groups
from vcsched.shares.crowding import has_devices
from vcsched.shares.type_filter import choices, has_types, refuse_types

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.waiting.notes import Why
    from vcsched.queues.demand import Needs

OVER_TYPE_SHARE: Final = (
    "node(s) with {name}, of which protected pods may use only the queue's own share (remove the protection to borrow)"
)
OVER_NODE_SHARE: Final = (
    "node(s) with {name}, of whose CPUs and memory protected pods may use only the queue's own share "
    "(remove the protection to borrow)"
)
_TOGETHER: Final = 10_000.0  # points; `fragmentation` gives 1,000 for a device


class ProtectedShare(Plugin):
    """Limits the pods that are protected from eviction to their queue's own share.

    This plugin runs after the configured plugins, while `is_needed` returns True.

    Each queue's share, with its fraction of the pools, is cached until nodes, queues or own shares change.
    """

    name = "protected-share"
    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._queues: set[Queue] = set()  # with a protection limit, as of `_version`
        self._version = -1
        self._shelters = False
        self._cursor: Cursor[Job] = Cursor()
        self._basis: object = None  # what `_units` depend on besides their jobs
        self._units: dict[Job, Units] = {}
        self._accounts = Accounts()
        self._exposed: dict[Job, list[Task]] = {}
        self._pools = Pools()
        self._shares: dict[Queue, Share] = {}
        self._given: dict[Queue, Share] = {}
        self._shares_basis: object = None
        self._by_group = False
        self._names: list[str] = []

    def is_needed(self, state: ClusterState, *, reclaims: bool) -> bool:
        """Return whether a queue has a protection limit or notebooks to protect, or had either in the last session."""
        self._shelters = reclaims and state.interactive_pods > 0
        if self._version != state.global_version:
            self._version = state.global_version
            self._queues = set()
            for queue in state.queues.values():
                with state.object_faults.isolate(queue):
                    if protection_limit_s(queue, state.queues) < inf:
                        self._queues.add(queue)
        return bool(self._queues or self._units or self._shelters)

    @override
    def open(self, ssn: Session) -> None:
        self._ssn, self._by_group, self._names = ssn, heeds_groups(ssn), list(ssn.space.names)
        self._follow_jobs(ssn)
        if not (accounts := self._accounts.of):
            return
        self._follow_shares(ssn)
        if any(account.has_pending for account in accounts.values()):
            ssn.allocatable.add(self, self.fits, why=self.why_not, hint=self.hint, alike=self.alike, under=self.under)
            ssn.limited.add(self, self.limited)
            ssn.ledgers.add(self, self._accounts)
            if ssn.configuration.reclaims:
                ssn.node_order.add(self, vector=self.score, reads="job", version=self._protected_rows)
            if ssn.type_columns.typed:
                refuse_types(self, ssn, OVER_TYPE_SHARE, self._full_types, has_types)
            if any(key < 0 and most < inf for each in accounts.values() for key, most in each.share.amounts.items()):
                refuse_types(self, ssn, OVER_NODE_SHARE, self._crowded_types)

    # ------------------------------------------------------------------ which pods are protected

    def _protection(self, task: Task) -> str:
        return stated_protection(task, by_group=self._by_group)

    def _follow_jobs(self, ssn: Session) -> None:
        queues = self._queues if ssn.queue_shares.exist else set()
        budgets = {k: obj.spec.selector for k, obj in ssn.cluster.budgets.items()} if ssn.has_budget else None
        shelters = self._shelters and ssn.queue_shares.exist
        changed, basis = self._cursor.take(ssn.cluster_state.job_log), (queues, self._by_group, budgets, shelters)
        if changed is None or basis != self._basis:
            jobs = [job for queue in (ssn.queues.values() if shelters else queues) for job in queue.jobs.values()]
            changed, self._basis = [*self._units, *jobs], basis
        accounts = self._accounts.of
        for job in changed:
            with ssn.isolate(job):
                if (old := self._units.pop(job, None)) is not None:
                    del accounts[old.queue].jobs[job]
                    accounts[old.queue].basis = None
                    if not accounts[old.queue].jobs:
                        del accounts[old.queue]
                is_read = job.queue in queues or (shelters and job.work_kind == INTERACTIVE)
                new = self._read(ssn, job, inf if old is None else old.since) if is_read else None
                if old is not None and (new is None or new.interactive != old.interactive):
                    _shelter(ssn, job, old.interactive, is_sheltered=False)
                if new is not None:
                    account = accounts.setdefault(new.queue, Account())
                    account.jobs[job] = self._units[job] = new
                    account.basis = None
                elif old is not None:
                    self._expose(ssn, job, [])
                    _hold_back(ssn, job, is_over=False)

    def _read(self, ssn: Session, job: Job, since: float) -> Units | None:
        if job.queue is None or job.namespace == SYSTEM_NAMESPACE:
            return None
        stated: list[list[Task]] = []
        is_limited = job.queue in self._queues
        if is_limited and any(self._protection(task) for task in job.tasks.values()):
            stated = protected_units(job, self._protection, placement_order(ssn, job, list(job.pending.values())))
        budgeted = protected_units(job, ssn.has_budget) if is_limited and ssn.has_budget else []
        is_session = self._shelters and job.work_kind == INTERACTIVE and not (stated or budgeted)
        interactive = protected_units(job, bool) if is_session else []
        if not (units := stated or budgeted or interactive):
            return None
        since = min(since, ssn.steady) if any(placed_among(unit) for unit in units) else inf
        return Units(job.queue, stated, budgeted, interactive, since, has_devices(ssn, job))

    # ------------------------------------------------------------------ running pods beyond the share

    def _follow_shares(self, ssn: Session) -> None:
        own, accounts = ssn.queue_shares.own(), self._accounts.of
        self._accounts.gpus = {column: ssn.node_table.cells.alloc[column] for column in gpu_columns(ssn)}
        given = own if not ssn.has_budget or not self._queues else ssn.queue_shares.given()
        basis = own.tobytes(), given.tobytes(), ssn.usable.pools(), self._version, list(accounts)
        if basis != self._shares_basis:
            self._shares_basis, self._shares = basis, own_shares_of(ssn, own, list(accounts))
            self._given = self._shares if basis[0] == basis[1] else own_shares_of(ssn, given, list(accounts))
        in_pools = {units.queue for units in self._units.values() if not units.has_devices}
        if in_pools:
            self._pools.begin(ssn)
        for queue, account in accounts.items():
            account.share, account.given = self._shares[queue], self._given[queue]
            pools = (self._pools.version, self._version) if queue in in_pools else None
            if account.basis != (now := (account.share, account.given, pools, ssn.cluster_state.epoch)):
                account.basis = now
                self._settle(ssn, account)

    def _settle(self, ssn: Session, account: Account) -> None:
        """Decide which protected pods of a queue fit the queue's own share, and let other queues reclaim the rest.

        The jobs that have been protected for the longest time get the share first.
        """
        units = account.jobs
        account.tasks = {task for each in units.values() for unit in each.stated for task in unit}
        in_pools = [job for job in units if not units[job].has_devices]
        account.pools = {task: self._pools.of(job, task) for job in in_pools for task in job.tasks.values()}
        account.has_pending = any(task.status == PENDING for task in account.tasks)
        self._accounts.recount(account)
        jobs = sorted(units, key=lambda job: (units[job].since, job.created, job.key))
        ordered = [(job, unit, account.share) for job in jobs for unit in units[job].stated]
        for job, unit in _budgeted(jobs, units):
            ordered.append((job, [task for task in unit if task not in account.tasks], account.given))
        covered: Amounts = {}
        exposed: dict[Job, list[Task]] = {}
        for job, unit, share in ordered:
            wanted = self._accounts.held_by(account, placed_among(unit))
            if job in exposed or share.exceeded(covered, wanted) is not None:
                exposed.setdefault(job, []).extend(placed_among(unit))
            else:
                add_amounts(covered, wanted, 1.0)
        for job in jobs:
            with ssn.isolate(job):
                for unit in units[job].interactive:
                    wanted = self._accounts.held_by(account, unit)
                    if fits := account.share.exceeded(covered, wanted) is None:
                        add_amounts(covered, wanted, 1.0)
                    _shelter(ssn, job, [unit], is_sheltered=fits)
                self._expose(ssn, job, exposed.get(job, []))
                _hold_back(ssn, job, is_over=bool(job.pending) and self._obstacle(job, account, {}) is not None)

    def _expose(self, ssn: Session, job: Job, tasks: list[Task]) -> None:
        """Make exactly these `tasks` of a job reclaimable despite their protection.

        Send a warning event if the job had no such pods before.
        """
        before = self._exposed.pop(job, [])
        for task in before:
            task.is_exposed = False
        for task in tasks:
            task.is_exposed = True
        if tasks:
            self._exposed[job] = tasks
        if tasks != before and job.attached:
            ssn.reconsider(job)
            ssn.committed()
        if tasks and not before and ssn.configuration.reclaims:
            protection = self._protection(tasks[0]) or "a PodDisruptionBudget"
            cause = f"the protected pods of queue {job.queue_name} exceed its own share"
            effect = f"other queues may reclaim pods of this job despite {protection}"
            ssn.event(job, "Warning", "ProtectionSuspended", f"{cause}, so {effect}")

    # ------------------------------------------------------------------ pending pods beyond the share

    def counts(self, task: Task) -> bool:
        """Return whether a pod must fit the share that its queue has for pods that are protected from eviction.

        That is so if an annotation or a priority class protects the pod. While a gang with such a pod is below its
        minimum, it is so for all pods of the gang.
        """
        job = task.job
        if job is None or job not in self._units or not self._units[job].stated:
            return False
        return self._accounts.charged_for(task) is not None or (job.min_available > 1 and job.missing_pods() > 0)

    def alike(self, task: Task) -> Hashable:
        """Return a key that is equal for pods which `fits` treats alike: their node pools, or None if unprotected."""
        if task.job is None or not self.counts(task):
            return None
        return tuple(self._accounts.of[self._units[task.job].queue].pools.get(task, []))

    def _limiting(self, task: Task) -> Account | None:
        """Return the account of the queue whose own share a protected pod must fit in order to start, or None.

        The result is None for these pods, which the share does not limit:

        - an unprotected pod;
        - a pod that completes a partially bound gang;
        - a pod for which an autoscaler adds nodes.
        """
        job = task.job
        if job is None or not self.counts(task) or (job.partially_bound and not job.is_whole()):
            return None
        return None if self._ssn.part(Autoscaler).adds_nodes_for(task) else self._accounts.of[self._units[job].queue]

    def _refusing(self, task: Task) -> Amounts:
        """Return the amounts of a pod's request that do not fit its queue's share for protected pods; {} if all fit.

        The result usually has one entry, for a resource or a node pool. If the pod accepts several GPU types and none
        of them fits, it has an entry for each type.
        """
        if (account := self._limiting(task)) is None:
            return {}
        wanted, types = account.wanted([task]), choices(self._ssn, task)
        if (key := account.share.exceeded(account.held, wanted)) is not None:
            return {key: wanted[key]}
        full: Amounts = {each: amount for each, amount in types.items() if amount > account.left(each)}
        return full if len(full) == len(types) else {}

    def _full_types(self, ask: Ask) -> tuple[str, ...]:
        """Return the GPU types that a pod accepts, but for which the share for protected pods has too little left."""
        types = choices(self._ssn, ask.task) if self.counts(ask.task) else {}
        return tuple([self._names[each] for each, amount in types.items() if self._exceeds(ask, each, each, amount)])

    def _crowded_types(self, ask: Ask) -> tuple[str, ...]:
        """Return the GPU types on whose nodes a pod would exceed the share of CPUs or memory for protected pods."""
        if ask.task.node is not None or not self.counts(ask.task):
            return ()
        wanted = [(column, amount) for column, amount in ask.task.request.items[: MEMORY + 1] if amount]
        full = [t for t in self._accounts.gpus if any(self._exceeds(ask, beside(t, c), c, n) for c, n in wanted)]
        return tuple([self._names[gpu_type] for gpu_type in full])

    def _exceeds(self, ask: Ask, key: int, column: int, amount: float) -> bool:
        """Return whether a pod that takes `amount` of a resource would exceed its queue's share for protected pods.

        `column` is the resource. `key` is the entry of the share to check: that column, or a key from `beside`. A dry
        run assumes that the pods of other jobs have ended, so there only the usage of the pod's own job counts.
        """
        if (account := self._limiting(ask.task)) is None or ask.job is None:
            return False
        held = account.held.get(key, 0.0)
        if self._ssn.open_dry_runs:
            held = min(held, self._ssn.job_table.cells.charged[column][ask.job.row])
        return held + amount > account.share.most(key)

    def fits(self, queue: Queue, task: Task) -> bool:
        """Return whether a pod is unprotected, or fits its queue's own share beside the other protected pods."""
        return not self._refusing(task)

    def under(self, queue: Queue, task: Task) -> list[Limit]:
        """Return the `Limit` that a protected pod would exceed, in a list that is empty if the pod fits.

        The limit names only the pod's own queue, because evicting pods of other queues would not help.
        """
        return [Limit({queue}, {column_of(key) for key in refusing})] if (refusing := self._refusing(task)) else []

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        """Return a hint to retry a refused pod once enough of the share is free, or None if the pod fits."""
        if not (refusing := self._refusing(task)):
            return None
        columns = tuple(refusing)
        return RetryHint(partial(self._left, queue, columns), min(refusing.values()), (self.name, queue.row, columns))

    def _left(self, queue: Queue, columns: tuple[Key, ...]) -> float:
        account = self._accounts.of.get(queue)
        return inf if account is None else max([account.left(column) for column in columns])

    def why_not(self, queue: Queue, task: Task) -> Why | str:
        return (None if task.job is None else self.limited(task.job, None)) or ""

    def limited(self, job: Job, needs: Needs | None) -> Why | None:
        """Return the reason if a job's next protected pods would exceed its queue's own share, otherwise None."""
        if (units := self._units.get(job)) is None:
            return None
        account = self._accounts.of[units.queue]
        return self._obstacle(job, account, account.held)

    def _obstacle(self, job: Job, account: Account, held: Amounts) -> Why | None:
        unit: list[Task] = next((unit for unit in account.jobs[job].stated if len(placed_among(unit)) < len(unit)), [])
        pending = [task for task in unit if task.status == PENDING]
        if not pending or job.partially_bound or any(map(self._ssn.part(Autoscaler).adds_nodes_for, pending)):
            return None
        wanted = account.wanted(pending)
        if (key := account.share.exceeded(held, wanted)) is None:
            return self._over_all_types(job, account, held, pending, self._protection(unit[0]))
        name = self._names[column_of(key)]
        return messages.OVER_PROTECTED_SHARE(
            protection=self._protection(unit[0]),
            queue=job.queue_name,
            resource=name if isinstance(key, int) else f"{name} on the nodes that it can use",
            share=human(name, round(account.share.most(key) - (tolerance(name) if isinstance(key, int) else 0.0))),
            used=human(name, held.get(key, 0.0)),
            needs=human(name, wanted[key]),
        )

    def _over_all_types(
        self, job: Job, account: Account, held: Amounts, pending: list[Task], protection: str
    ) -> Why | None:
        """Return the reason if a job's protected pods do not fit the queue's shares of all the GPU types they accept.

        Return None if the `pending` pods fit. `held` is what the queue's protected pods hold already, and `protection`
        names the pods' protection for the message.
        """
        for request, task in {task.request: task for task in pending}.items():
            types, pods = choices(self._ssn, task), sum([each.request is request for each in pending])
            free = {column: max(account.share.most(column) - held.get(column, 0.0), 0.0) for column in types}
            fitting = [min(free[c], pods * n) // n if n else pods for c, n in types.items()]
            if types and sum(fitting) < pods:
                left = {self._names[column]: round(free[column]) for column in types}
                return messages.OVER_PROTECTED_TYPES(
                    protection=protection,
                    queue=job.queue_name,
                    resource="each GPU type",
                    left=", ".join([f"{name} {human(name, left[name])}" for name in sorted(left)]),
                    pods=pods,
                    needs=human(min(left), max(types.values())),
                )
        return None

    # ------------------------------------------------------------------ packing

    def _protected_rows(self, ask: Ask) -> frozenset[int]:
        """Return the rows of the nodes that run protected pods, which `score` prefers for another protected GPU pod.

        The set is empty if `ask` is for any other pod.
        """
        if not self.counts(ask.task) or not any(is_gpu(name) for name in ask.task.request.by_name):
            return frozenset()
        return frozenset([row for each in self._accounts.of.values() for row, pods in each.on_node.items() if pods > 0])

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Pack protected GPU pods onto the nodes that run protected pods already.

        Reclaim cannot empty such nodes, so there should be few of them.
        """
        rows = self._protected_rows(ask)
        if isinstance(nodes, OneNode):
            return _TOGETHER if nodes.row in rows else 0.0
        points = np.zeros(self._ssn.node_table.n)
        points[list(rows)] = _TOGETHER
        return points[nodes.rows]


def _budgeted(jobs: list[Job], units: dict[Job, Units]) -> list[tuple[Job, list[Task]]]:
    """Return the groups of pods that disruption budgets protect, in the order in which they get the queue's share.

    Groups whose pods are ready come first, because evicting unready pods disrupts nothing. Jobs that run mainly on the
    same node are listed next to each other. So the groups that get no share tend to fill whole nodes, which reclaim can
    then empty.
    """
    groups: dict[str, list[Job]] = {}
    for job in jobs:
        if units[job].budgeted:
            groups.setdefault(units[job].budgeted[0][0].node_name, []).append(job)
    found = [(job, unit) for group in groups.values() for job in group for unit in units[job].budgeted]
    return sorted(found, key=lambda each: not all(is_ready(task.pod) for task in each[1]))


def _shelter(ssn: Session, job: Job, units: list[list[Task]], *, is_sheltered: bool) -> None:
    """Mark the notebook pods in `units` as protected from reclaim, or as no longer protected.

    If that changes any pod, victim searches that have failed are tried again.
    """
    changed = [task for unit in units for task in unit if task.is_sheltered != is_sheltered]
    for task in changed:
        task.is_sheltered = is_sheltered
    if changed and job.attached:
        ssn.reconsider(job)
        ssn.committed()


def _hold_back(ssn: Session, job: Job, *, is_over: bool) -> None:
    """Record whether a job's protected pods are, by themselves, too large for the queue's own share.

    The requests of such a job do not count as demand of the queue.
    """
    if job.is_over_protected_share != is_over:
        job.is_over_protected_share = is_over
        if is_over:
            ssn.demand_dropped(job)
        if job.attached:
            ssn.reconsider(job)
            ssn.committed()
