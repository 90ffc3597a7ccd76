"""`ClusterState.held`: passes events on to the kinds of held resources, and keeps each task's request up to date.

A task's request combines the amounts in the pod's spec with the amounts that the kinds charge. Nodes, jobs and queues
sum up these requests, so limits, shares, reclaim and reservations all use the same numbers. For a pending pod, the
request is a lower bound, so that no filter rejects a node wrongly. `Request.most` is the upper bound.
"""

from typing import TYPE_CHECKING

from vcsched.cache.sums.status_sums import CHARGED
from vcsched.model.amounts.charge import Charge, DividedCharge

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.held.kind import HeldResource
    from vcsched.columns.journal import Ledger
    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task


class HeldResources:
    """Passes events on to all kinds of held resources, and keeps the requests of tasks in step with their charges.

    - `kinds`: all kinds.
    - `in_use`: the kinds that have applied to some pod.
    - `outdated`: the tasks whose charge may have changed since the last `recharge`.
    - `varies`: whether the charge of any pending pod has ever depended on the node.
    - `divided`: the charges that several jobs share. Each kind chooses the keys of its entries.
    """

    def __init__(self, cache: SchedulerCache, kinds: Iterable[type[HeldResource]]) -> None:
        self._accounting, self._forms, self._gpu_types = cache.accounting, cache.forms, cache.cluster_state.gpu_types
        self._faults = cache.cluster_state.object_faults
        self.kinds = [kind(cache) for kind in kinds]
        self.in_use: list[HeldResource] = []
        self.outdated: dict[Task, None] = {}
        self.varies = False
        self.divided: dict[object, DividedCharge] = {}

    # ------------------------------------------------------------------ pods

    def of(self, task: Task) -> tuple[HeldResource, ...]:
        """Return the kinds that apply to a task."""
        found: tuple[HeldResource, ...] = ()
        for kind in self.kinds:
            if kind.applies(task):
                found += (kind,)
        return found

    def join(self, task: Task) -> None:
        """Find the kinds of held resources that apply to a newly added task, and let each of them take the task in."""
        task.held = self.of(task)
        for kind in task.held:
            if kind not in self.in_use:
                self.in_use.append(kind)
            kind.join(task)
            self.outdated[task] = None

    def leave(self, task: Task, old: Node | None, *, for_good: bool) -> None:
        """Undo `join` for a task that has been taken off its node."""
        for kind in task.held:
            kind.leave(task, old, for_good=for_good)
        task.held = ()
        self.outdated.pop(task, None)

    # ------------------------------------------------------------------ charges

    def request_of(self, task: Task, node: Node | None = None) -> Request:
        """Return a task's request including its charges for held resources.

        Pass `node` to get the request that a pending task would have if it were placed on that node.
        """
        least: Amounts = {}
        most: Amounts = {}
        for kind in task.held:
            there = None if node is None else kind.charge_on(task, node)
            charge = kind.charge(task) if there is None else Charge(there, there)
            if charge is not None:
                least.update(charge.least)
                most.update(charge.most)
        asked = task.form.as_asked().request
        return self._forms.charged(asked, Charge(least, most)) if most and not task.is_stray else asked

    def charged_for(self, asked: Mapping[str, float]) -> Amounts:
        """Return the least that pods which do not exist yet would be charged. `asked` is the sum of their requests."""
        amounts = dict(asked)
        for kind in self.in_use:
            amounts.update(kind.charge_for(asked))
        return amounts

    def recharge(self, ledgers: Sequence[Ledger] = ()) -> None:
        """Recompute the requests of the tasks in `outdated`, whose charges may have changed.

        During a session, pass the plugins' `ledgers`, which are corrected too. They must already have counted the
        statement's last operation, because each task's old request is subtracted from them.
        """
        tasks, self.outdated = self.outdated, {}
        for task in tasks:
            with self._faults.isolate_pod(task):
                self._recharge(task, ledgers)

    def _recharge(self, task: Task, ledgers: Sequence[Ledger]) -> None:
        request = self.request_of(task)
        typed = self._gpu_types.request_of(task, request, task.node)
        if typed is not task.request:
            counting = ledgers if CHARGED[task.status] else ()
            for ledger in counting:
                ledger.count(task, -1.0)
            self._accounting.set_request(task, typed)
            for ledger in counting:
                ledger.count(task, 1.0)
        # Filters read the form. A placed task keeps the one that it had while pending, like the others of its job.
        if task.form.request is not request and (task.node is None or task.form.asked is None):
            self._reform(task, request)

    def _reform(self, task: Task, request: Request) -> None:
        self.varies = self.varies or request.most is not None
        task.form, task.match_version = self._forms.variant(task.form.as_asked(), request), -1

    # ------------------------------------------------------------------ nodes

    def offered(self, node: Node) -> Amounts:
        """Return the amounts of all kinds of held resources that a node offers."""
        amounts: Amounts = {}
        for kind in self.kinds:
            amounts.update(kind.offered(node))
        return amounts

    def node_changed(self, node: Node, *, is_new: bool) -> str:
        """Let every kind read a new or changed node. Return why the node's data is invalid, or ""."""
        return "; ".join([flaw for kind in self.kinds if (flaw := kind.node_changed(node, is_new=is_new))])

    # ------------------------------------------------------------------ time

    def settle(self) -> None:
        """Let every kind recompute its outdated state, and update the charges of the affected tasks."""
        for kind in self.kinds:
            kind.settle()
        if self.outdated:
            self.recharge()

    def begin_session(self) -> None:
        """Prepare all kinds for a session."""
        self.settle()
        for kind in self.kinds:
            kind.begin_session()

    def simulate(self) -> None:
        """Switch to simulation: assume that controllers and node agents react at once when a pod is placed or ends."""
        for kind in self.kinds:
            kind.simulate()
