"""Confines the protected pods of a Queue with a protection limit to the queue's own share.

A pod that asks for a protection starts only if the queue's protected pods then fit that share. They can still come to
exceed it: a protection may be added to a running pod, and a share may shrink. The pods beyond it are then *exposed*:
they keep running, but other queues may reclaim them. A disruption budget delays no start, and covers its pods with what
the other protections leave of the share. Nothing is stored, because all of this follows from the objects.
"""

from __future__ import annotations

from functools import partial
from math import inf
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from vcsched.columns.change_log import Cursor
from vcsched.columns.space import PODS
from vcsched.framework.orders import placement_order
from vcsched.framework.plugin import EVICT, UNSCHEDULABLE, Ask, Ledger, Nodes, Op, Plugin
from vcsched.framework.queues.borrowing import reclaims, total_of
from vcsched.framework.queues.type_filter import choices
from vcsched.framework.rule_points import Limit
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.amounts.resources import human
from vcsched.model.protection import SYSTEM_NAMESPACE, protected_units, stated_protection
from vcsched.model.queue import ROOT, Queue
from vcsched.model.status import PENDING
from vcsched.model.task import Task
from vcsched.model.waiting import messages
from vcsched.model.waiting.blocked import RetryHint
from vcsched.model.work import protection_limit_s

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.reporting.needs import Needs
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.waiting.notes import Why

OVER_TYPE_SHARE: Final = (
    "node(s) with {name}, of which protected pods may use only the queue's own share (remove the protection to borrow)"
)


class _Units(NamedTuple):
    """The `protected_units` of a job, and since when one of them is known to have a node."""

    queue: Queue
    stated: list[list[Task]]
    budgeted: list[list[Task]]
    since: float


class _Account:
    """The protected jobs of one queue. `tasks` are the pods under a stated protection, and `held` is what those with a
    node request. It is computed again when one of the jobs, or `share`, changes."""

    def __init__(self) -> None:
        self.jobs: dict[Job, _Units] = {}
        self.tasks: set[Task] = set()
        self.share: list[float] = []  # by column, with the tolerance; empty while the account is outdated
        self.held: dict[int, float] = {}
        self.has_pending = False

    def exceeded(self, held: dict[int, float], wanted: dict[int, float]) -> int | None:
        """Return the column of a resource whose share does not cover both amounts, a device if possible."""
        over = [column for column, amount in wanted.items() if held.get(column, 0.0) + amount > self.share[column]]
        return max(over) if over else None


class _Accounts(Ledger):
    """The accounts by queue. Their sums follow the operations of a session."""

    def __init__(self) -> None:
        self.of: dict[Queue, _Account] = {}
        self._moved: set[_Account] = set()

    def charged_for(self, task: Task) -> _Account | None:
        """Return the account in which a pod counts, if there is one."""
        account = None if task.job is None or task.job.queue is None else self.of.get(task.job.queue)
        return account if account is not None and task in account.tasks else None

    def apply(self, op: Op, again: Any = None) -> None:
        self.count(op.task, -1.0 if op.kind == EVICT else 1.0)

    def undo(self, op: Op, token: Any) -> None:
        self.count(op.task, 1.0 if op.kind == EVICT else -1.0)

    def count(self, task: Any, sign: float) -> None:
        if (account := self.charged_for(task)) is not None:
            self._moved.add(account)
            _add(account.held, _total([task]), sign)

    def reset(self) -> None:
        for account in self._moved:
            account.held = _total(_placed(account.tasks))
        self._moved.clear()


class ProtectedShare(Plugin):
    """The scheduler puts this after the configured plugins while it `is_needed`."""

    name = "protected-share"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._queues: set[Queue] = set()  # with a protection limit, as of `_version`
        self._version = -1
        self._cursor: Cursor[Job] = Cursor()
        self._basis: object = None  # what `_units` depend on besides their jobs
        self._units: dict[Job, _Units] = {}
        self._accounts = _Accounts()
        self._exposed: dict[Job, list[Task]] = {}
        self._by_group = False
        self._names: list[str] = []

    def is_needed(self, state: ClusterState) -> bool:
        """Return whether a queue has a protection limit, or had one in the last session."""
        if self._version != state.global_version:
            self._version = state.global_version
            self._queues = {queue for queue in state.queues.values() if protection_limit_s(queue, state.queues) < inf}
        return bool(self._queues or self._units)

    def open(self, ssn: Session) -> None:
        self._by_group, self._names = heeds_groups(ssn), list(ssn.space.names)
        self._follow_jobs(ssn)
        accounts = self._accounts.of
        for queue, share in _own_shares(ssn, list(accounts)).items():
            if accounts[queue].share != share:
                accounts[queue].share = share
                self._settle(ssn, accounts[queue])
        if any(account.has_pending for account in accounts.values()):
            ssn.allocatable.add(self, self.fits, why=self.why_not, hint=self.hint, alike=self.counts, under=self.under)
            ssn.limited.add(self, self.limited)
            ssn.ledgers.add(self, self._accounts)
            if ssn.type_columns.typed:
                full = partial(self._full_types, ssn)
                ssn.predicate.add(self, vector=partial(self._refuse_types, ssn), reads="job", version=full)
                ssn.limited_by_node.append(lambda task: bool(full(ssn.search.ask(task))))

    # ------------------------------------------------------------------ which pods are protected

    def _protection(self, task: Task) -> str:
        return stated_protection(task, by_group=self._by_group)

    def _follow_jobs(self, ssn: Session) -> None:
        queues = self._queues if ssn.own_shares is not None else set()
        budgets = None if ssn.has_budget is None else {k: obj.spec.selector for k, obj in ssn.cluster.budgets.items()}
        changed, basis = self._cursor.take(ssn.cluster_state.job_log), (queues, self._by_group, budgets)
        if changed is None or basis != self._basis:
            changed, self._basis = [*self._units, *[job for queue in queues for job in queue.jobs.values()]], basis
        accounts = self._accounts.of
        for job in changed:
            if (old := self._units.pop(job, None)) is not None:
                del accounts[old.queue].jobs[job]
                accounts[old.queue].share = []
                if not accounts[old.queue].jobs:
                    del accounts[old.queue]
            if job.queue in queues and (new := self._read(ssn, job, inf if old is None else old.since)) is not None:
                account = accounts.setdefault(new.queue, _Account())
                account.jobs[job] = self._units[job] = new
                account.share = []
            elif old is not None:
                self._expose(ssn, job, [])

    def _read(self, ssn: Session, job: Job, since: float) -> _Units | None:
        if job.queue is None or job.namespace == SYSTEM_NAMESPACE:
            return None
        stated: list[list[Task]] = []
        if any(self._protection(task) for task in job.tasks.values()):
            stated = protected_units(job, self._protection, placement_order(ssn, job, list(job.pending.values())))
        budgeted = [] if ssn.has_budget is None else protected_units(job, ssn.has_budget)
        if not stated and not budgeted:
            return None
        runs = any(_placed(unit) for unit in stated or budgeted)
        return _Units(job.queue, stated, budgeted, min(since, ssn.steady) if runs else inf)

    # ------------------------------------------------------------------ running pods beyond the share

    def _settle(self, ssn: Session, account: _Account) -> None:
        """Give the share to the jobs that have been protected longest, and expose the pods that it does not cover."""
        units = account.jobs
        account.tasks = {task for each in units.values() for unit in each.stated for task in unit}
        placed = _placed(account.tasks)
        account.held, account.has_pending = _total(placed), len(placed) < len(account.tasks)
        jobs = sorted(units, key=lambda job: (units[job].since, job.created, job.key))
        ordered = [(job, unit) for job in jobs for unit in units[job].stated]
        ordered += [(job, [t for t in unit if t not in account.tasks]) for job in jobs for unit in units[job].budgeted]
        covered: dict[int, float] = {}
        exposed: dict[Job, list[Task]] = {}
        for job, unit in ordered:
            wanted = _total(_placed(unit))
            if job in exposed or account.exceeded(covered, wanted) is not None:
                exposed.setdefault(job, []).extend(_placed(unit))
            else:
                _add(covered, wanted, 1.0)
        for job in jobs:
            self._expose(ssn, job, exposed.get(job, []))

    def _expose(self, ssn: Session, job: Job, tasks: list[Task]) -> None:
        """Make these the exposed pods of a job, and warn it if it had none."""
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
        if tasks and not before and reclaims(ssn):
            protection = self._protection(tasks[0]) or "a PodDisruptionBudget"
            cause = f"the protected pods of queue {job.queue_name} exceed its own share"
            effect = f"other queues may reclaim pods of this job despite {protection}"
            ssn.event(job, "Warning", "ProtectionSuspended", f"{cause}, so {effect}")

    # ------------------------------------------------------------------ pending pods beyond the share

    def counts(self, task: Task) -> bool:
        """Return whether a pod takes from the share for protected pods. Any pod may complete a gang's minimum."""
        job = task.job
        if job is None or job not in self._units or not self._units[job].stated:
            return False
        return self._accounts.charged_for(task) is not None or (job.min_available > 1 and job.missing_pods() > 0)

    def _limiting(self, task: Task) -> _Account | None:
        """Return the account that a pod must fit to start. A gang that runs may replace lost pods."""
        job = task.job
        if job is None or not self.counts(task) or (job.partially_bound and not job.is_whole()):
            return None
        return self._accounts.of[self._units[job].queue]

    def _refusing(self, task: Task) -> int | None:
        """Return the column of a resource that keeps a pod from starting."""
        account = self._limiting(task)
        return None if account is None else account.exceeded(account.held, _total([task]))

    def _full_types(self, ssn: Session, ask: Ask) -> tuple[str, ...]:
        """Return the GPU types among a pod's choices on which it would be exposed. A trial assumes the end of pods, so
        there only its own job counts."""
        account, found = self._limiting(ask.task), []
        if account is None or ask.job is None:
            return ()
        for column, amount in choices(ssn, ask.task).items():
            held = ssn.job_table.charged[column, ask.job.row] if ssn.open_trials else account.held.get(column, 0.0)
            if held + amount > account.share[column]:
                found.append(self._names[column])
        return tuple(found)

    def _refuse_types(self, ssn: Session, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        for name in self._full_types(ssn, ask):
            verdict.fail(nodes.alloc[name] > 0, OVER_TYPE_SHARE.format(name=name), UNSCHEDULABLE)

    def fits(self, queue: Queue, task: Task) -> bool:
        """Return whether a pod is unprotected, or fits its queue's own share beside the other protected pods."""
        return self._refusing(task) is None

    def under(self, queue: Queue, task: Task) -> list[Limit]:
        """Return the limit that refuses a pod, which no other queue's pods count against."""
        column = self._refusing(task)
        return [] if column is None else [Limit({queue}, {column})]

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        """Return what must be left of the share before a refused pod is tried again."""
        if (column := self._refusing(task)) is None:
            return None
        return RetryHint(partial(self._left, queue, column), _total([task])[column], (self.name, queue.row, column))

    def _left(self, queue: Queue, column: int) -> float:
        account = self._accounts.of.get(queue)
        return inf if account is None else account.share[column] - account.held.get(column, 0.0)

    def why_not(self, queue: Queue, task: Task) -> Why | str:
        """Explain the refusal of a pod."""
        return (None if task.job is None else self.limited(task.job, None)) or ""

    def limited(self, job: Job, needs: Needs | None) -> Why | None:
        """Return why the next protected pods of a job would not start even on free nodes, or None."""
        if (units := self._units.get(job)) is None or job.partially_bound:
            return None
        unit: list[Task] = next((unit for unit in units.stated if len(_placed(unit)) < len(unit)), [])
        account, wanted = self._accounts.of[units.queue], _total([task for task in unit if task.status == PENDING])
        if (column := account.exceeded(account.held, wanted)) is None:
            return None
        name = self._names[column]
        return messages.OVER_PROTECTED_SHARE(
            protection=self._protection(unit[0]),
            queue=job.queue_name,
            resource=name,
            share=human(name, round(account.share[column] - tolerance(name))),
            used=human(name, account.held.get(column, 0.0)),
            needs=human(name, wanted[column]),
        )


def heeds_groups(ssn: Session) -> bool:
    """Return whether the configured reclaim spares a PodGroup that is not preemptable."""
    conf = ssn.configuration
    return "gangreclaim" in conf.actions or conf.arguments_of("reclaim").bool("wholeGangs", False)


def _own_shares(ssn: Session, queues: list[Queue]) -> dict[Queue, list[float]]:
    """Return the own shares of some queues by column. A resource that no queue owns is unlimited, and so are the CPUs
    and memory of a queue that owns only devices, because they come with the node."""
    if not queues or ssn.own_shares is None:
        return {}
    own = ssn.own_shares()
    is_owned = own[:, [queue.row for queue in ssn.queues.values() if queue.name != ROOT]].sum(axis=1).tolist()
    shares, types = {}, ssn.type_columns
    for queue in queues:
        amounts: list[float] = own[:, queue.row].tolist()
        first = PODS if any(amounts[PODS + 1 :]) else 0
        shares[queue] = [
            amount + tolerance(ssn.space.names[column]) if amount or (is_owned[column] and column >= first) else inf
            for column, amount in enumerate(amounts)
        ]
        for column, (base, _) in types.typed.items():
            if not types.has_types(amounts, base):  # its share of the resource is of any type
                shares[queue][column] = inf
    return shares


def _placed(tasks: Iterable[Task]) -> list[Task]:
    return [task for task in tasks if task.status != PENDING]


def _total(tasks: list[Task]) -> dict[int, float]:
    return total_of([task.request for task in tasks])


def _add(total: dict[int, float], amounts: dict[int, float], sign: float) -> None:
    for column, amount in amounts.items():
        total[column] = total.get(column, 0.0) + sign * amount
