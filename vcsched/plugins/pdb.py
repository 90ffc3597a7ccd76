"""pdb: keeps evictions within the PodDisruptionBudgets of the pods (spec 05 §12).

All evictions of a session count against a budget together. Evictions of earlier sessions count too, until the budget's
status shows them. Pods without a budget may always be evicted. For `shuffle`, the plugin only filters the victims that
other plugins have named.

With `pdbStrict`:

- Each vote on victims may use the whole budget, whatever earlier evictions have used.
- Pods without labels are never evicted.
- An empty selector matches no pod.
- The plugin offers `shuffle` every pod that a budget allows to be evicted.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import islice
from math import ceil
from typing import TYPE_CHECKING, Any, NamedTuple, override

from vcsched.actions.eviction.victims.candidates import add_protection
from vcsched.framework.plugin import EVICT, PERMIT, Ledger, Op, Plugin
from vcsched.kube.objects import PodDisruptionBudget
from vcsched.model import readiness
from vcsched.model.protection import is_waived
from vcsched.model.rules.selectors import EVERYBODY, LabelRule, compile_label_selector
from vcsched.queues.demand import needs_of

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

FORGOTTEN_S = 120.0
"""If the status of a budget has not shown an eviction after this time, the eviction is assumed to have failed."""


class Budget(NamedTuple):
    """A PodDisruptionBudget with its compiled selector."""

    key: str
    obj: PodDisruptionBudget
    rule: LabelRule

    def covers(self, task: Task) -> bool:
        """Return whether evicting the pod would use up some of this budget.

        A pod that the budget's `status.disruptedPods` already lists does not.
        """
        return task.name not in self.obj.status.disrupted_pods and self.rule.matches(task.pod.metadata.labels)


class Spent:
    """The evictions that have used a PodDisruptionBudget since its status last changed."""

    __slots__ = ("at", "count", "obj")

    def __init__(self, obj: PodDisruptionBudget) -> None:
        self.obj = obj
        self.count = 0
        self.at = 0.0


class Budgets(Ledger):
    """The cluster's PodDisruptionBudgets, and how much of each the scheduler has used. It is kept across sessions."""

    lasting = True

    def __init__(self) -> None:
        self._rules: dict[str, tuple[Any, LabelRule]] = {}  # key -> (selector, its rule)
        self._spent: dict[str, Spent] = {}
        self._by_namespace: dict[str, list[Budget]] | None = {}
        self._exposed: dict[Queue, Counter[str]] = {}  # pods by budget, in this session
        self._evicted: Counter[str] = Counter()  # victims by budget, in this session

    def begin(self, ssn: Session) -> None:
        """Start a session. The budgets are read when they are first needed."""
        self._all = ssn.cluster.budgets
        self._now, self._ignores_empty = ssn.steady, ssn.compat.pdb_strict
        self._by_namespace, self._exposed, self._evicted = None, {}, Counter()

    def of(self, task: Task) -> list[Budget]:
        """Return the budgets that an eviction of the task would use."""
        if self._by_namespace is None:
            self._by_namespace = self._read()
        return [budget for budget in self._by_namespace.get(task.namespace, ()) if budget.covers(task)]

    def left(self, budget: Budget) -> int:
        """Return how many more evictions the budget allows."""
        allowed = budget.obj.status.disruptions_allowed
        spent = self._spent.get(budget.key)
        return allowed if spent is None or not self._counts(spent, budget) else allowed - spent.count

    def exposed(self, budget: Budget, queue: Queue) -> int:
        """Return how many more pods of `queue` may be reclaimed in spite of the budget that covers them.

        A budget does not protect the pods that are beyond their queue's own share (`Task.is_exposed`). These pods are
        counted once per session, and the session's victims are subtracted.
        """
        if queue not in self._exposed:
            tasks = [task for job in queue.jobs.values() for task in job.tasks.values() if task.is_exposed]
            self._exposed[queue] = Counter([each.key for task in tasks for each in self.of(task)])
        return self._exposed[queue][budget.key] - self._evicted[budget.key]

    @override
    def apply(self, op: Op, again: Any = None) -> list[str]:
        """Count an eviction against the victim's budgets, and return their keys for `undo`."""
        taken = []
        for budget in self.of(op.task) if op.kind == EVICT else ():
            spent = self._spent.get(budget.key)
            if spent is None or not self._counts(spent, budget):
                spent = self._spent[budget.key] = Spent(budget.obj)
            spent.count += 1
            spent.at = self._now
            self._evicted[budget.key] += 1
            taken.append(budget.key)
        return taken

    @override
    def undo(self, op: Op, token: list[str]) -> None:
        for key in token:
            self._spent[key].count -= 1
            self._evicted[key] -= 1

    def _counts(self, spent: Spent, budget: Budget) -> bool:
        return spent.obj is budget.obj and self._now - spent.at < FORGOTTEN_S

    def _read(self) -> dict[str, list[Budget]]:
        found: dict[str, list[Budget]] = {}
        for gone in [key for key in (*self._rules, *self._spent) if key not in self._all]:
            self._rules.pop(gone, None)
            self._spent.pop(gone, None)
        for key, obj in sorted(self._all.items()):
            selector = obj.spec.selector
            known = self._rules.get(key)
            if known is None or known[0] is not selector:
                known = self._rules[key] = (selector, compile_label_selector(selector))
            if known[1].requirements or (known[1] == EVERYBODY and not self._ignores_empty):
                found.setdefault(obj.metadata.namespace, []).append(Budget(key, obj, known[1]))
        return found


class Pdb(Plugin):
    name = "pdb"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._budgets = Budgets()

    @override
    def open(self, ssn: Session) -> None:
        self._strict = ssn.compat.pdb_strict
        self._budgets.begin(ssn)
        ssn.has_budget.add(self, lambda task: bool(self._budgets.of(task)))
        add_protection(ssn, self, self.vote)
        if self._strict:
            ssn.victim_tasks.add(self, self.within_budgets)
        else:
            ssn.victim_tasks.protect(self, self.within_budgets)
            ssn.ledgers.add(self, self._budgets)

    def vote(self, evictor: Any, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        return self.within_budgets(candidates, None if evictor is None else evictor.job), PERMIT

    @override
    def protection(self, job: Job, victim: Task, now: float) -> str:
        """Return a sentence that names the budget that keeps `job` from evicting enough pods of the victim's job.

        Return "" if no budget does.
        """
        pods = [victim] if victim.job is None else victim.job.tasks.values()
        for budget in [] if is_waived(victim, job) else self._budgets.of(victim):
            left = max(0, self._budgets.left(budget))
            covered: Iterable[Task] = filter(budget.covers, pods)
            if left < _evictions_needed(job, victim) and any(islice(covered, left, None)):
                is_own = victim.namespace == job.namespace
                name = f"PodDisruptionBudget {budget.obj.metadata.name}" if is_own else "a PodDisruptionBudget"
                return f"{name} allows {f'only {left:,}' if left else 'no'} further eviction{'s' if left > 1 else ''}"
        return ""

    def within_budgets(self, tasks: Sequence[Task], evictor: Job | None = None) -> list[Task]:
        """Return the tasks that their budgets allow to be evicted, if they are evicted in the given order.

        A task that exceeds one budget still counts against its other budgets.

        A budget does not protect pods beyond their queue's own share from an `evictor` in another queue. But every
        eviction brings the queue closer to that share. So if a budget covers n such pods, it is ignored only for its
        first n evictions.
        """
        taken: Counter[str] = Counter()
        free = []
        for task in tasks:
            if self._strict and not task.pod.metadata.labels:
                continue
            too_far = False
            for budget in self._budgets.of(task):
                too_far |= not self._allows(budget, taken[budget.key], task, evictor)
                taken[budget.key] += 1
            if not too_far:
                free.append(task)
        return free

    def _allows(self, budget: Budget, taken: int, task: Task, evictor: Job | None) -> bool:
        """Return whether a budget allows a task's eviction after `taken` other evictions."""
        if taken < (budget.obj.status.disruptions_allowed if self._strict else self._budgets.left(budget)):
            return True
        queue = None if task.job is None else task.job.queue
        return queue is not None and is_waived(task, evictor) and taken < self._budgets.exposed(budget, queue)


def _evictions_needed(job: Job, victim: Task) -> int:
    """Return how many pods like the victim must be evicted to free what a job needs.

    If the victim's gang cannot spare that many, return at least the size of the whole gang.
    """
    each, other = victim.request.by_name, victim.job
    needed = max([ceil(amount / each[name]) for name, amount in needs_of(job).amounts.items() if each.get(name)] or [1])
    if other is not None and readiness.ready(other.counts) - needed < other.min_available:
        return max(needed, len(other.tasks))
    return needed
