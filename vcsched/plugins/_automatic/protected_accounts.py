"""Tracks, for each queue, the usage and the limit of its pods that are protected from eviction (`protected_share`)."""

from collections import Counter
from math import ceil, inf
from typing import TYPE_CHECKING, Any, NamedTuple, override

import numpy as np

from vcsched.columns.journal import SumLedger
from vcsched.columns.space import CPU, MEMORY, PODS
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.queue import ROOT, Queue
from vcsched.model.status import PENDING
from vcsched.model.task import Task
from vcsched.plugins._automatic.own_pools import Pool, beside_gpus, gpu_columns
from vcsched.queues.demand import total_of

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.columns.table import FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job

Key = int | Pool  # a column, a key of `beside`, or a pool
Amounts = dict[Key, float]


class Share(NamedTuple):
    """A queue's own share, as the limit on the queue's pods that are protected from eviction.

    - `amounts`: the limits, plus a tolerance for rounding. A key is a resource column, or a key from `beside`, which
      stands for the CPUs or memory on the nodes of one GPU type.
    - `of_pools`: the fraction of the CPUs, and the fraction of the memory, that the queue owns in any pool of nodes.
    """

    amounts: dict[int, float]
    of_pools: list[float]

    def most(self, key: Key) -> float:
        if isinstance(key, int):
            return self.amounts[key]
        part = self.of_pools[key.column]
        return inf if part >= 1 else float(ceil(part * key.size))

    def exceeded(self, held: Amounts, wanted: Amounts) -> Key | None:
        """Return a resource or node pool in which `held` plus `wanted` would exceed the share, or None.

        If there are several, a device is returned rather than CPUs or memory, and a resource rather than a pool.
        """
        over = [key for key, amount in wanted.items() if held.get(key, 0.0) + amount > self.most(key)]
        return max(over, key=lambda key: key if isinstance(key, int) else -1) if over else None


class Units(NamedTuple):
    """A job's pods that are protected from eviction, in groups that gain or lose the protection together.

    A gang's minimum is one group, and each further pod is a group of its own (see `protected_units`).

    - `stated`: the groups that an annotation or a priority class protects.
    - `budgeted`: the groups that a PodDisruptionBudget protects.
    - `interactive`: notebooks that have none of these protections.
    - `since`: the steady time at which a group was first seen on a node.
    """

    queue: Queue
    stated: list[list[Task]]
    budgeted: list[list[Task]]
    interactive: list[list[Task]]
    since: float
    has_devices: bool


class Account:
    """The jobs of one queue that have pods protected from eviction, and the resources that these pods hold.

    - `tasks`: the pods that an annotation or a priority class protects.
    - `held`: the summed requests of the `tasks` that are placed.

    The account is recomputed when one of the jobs, the queue's share or a node pool changes.
    """

    def __init__(self) -> None:
        self.jobs: dict[Job, Units] = {}
        self.tasks: set[Task] = set()
        self.share = Share({}, [])
        self.given = self.share  # if all nodes were in service
        self.basis: object = None  # the share and the pools; None while it is outdated
        self.pools: dict[Task, list[Pool]] = {}  # of the pods of jobs without devices
        self.held: Amounts = {}
        self.on_node: Counter[int] = Counter()  # the number of `tasks` by row
        self.has_pending = False

    def left(self, key: Key) -> float:
        return self.share.most(key) - self.held.get(key, 0.0)

    def wanted(self, tasks: list[Task]) -> Amounts:
        """Return the summed requests of `tasks`, by resource column.

        The share also limits each pool of nodes separately. So the result has a further entry for each `Pool` that the
        pods count against. That entry holds the pods' CPUs or memory.
        """
        wanted: Amounts = {}
        wanted.update(total_of([task.request for task in tasks]).items())
        for task in tasks:
            for pool in self.pools.get(task, ()):
                if amount := task.request.items[pool.column][1]:
                    wanted[pool] = wanted.get(pool, 0.0) + amount
        return wanted


class Accounts(SumLedger):
    """The `Account` of protected pods of each queue. As a ledger, it follows a session's placements and evictions."""

    def __init__(self) -> None:
        self.of: dict[Queue, Account] = {}
        self._moved: set[Account] = set()
        self.gpus: dict[int, memoryview[float]] = {}  # by type and node row

    def held_by(self, account: Account, tasks: list[Task]) -> Amounts:
        """Return what the placed pods `tasks` hold of their queue's share for protected pods.

        The result is `account.wanted(tasks)` with further entries: the pods' CPUs and memory on the nodes of each GPU
        type.
        """
        held = account.wanted(tasks)
        for gpu_type, gpus in self.gpus.items():
            if there := total_of([task.request for task in tasks if task.node is not None and gpus[task.node.row]]):
                held |= {beside(gpu_type, column): there[column] for column in (CPU, MEMORY) if column in there}
        return held

    def charged_for(self, task: Task) -> Account | None:
        """Return the account of a pod's queue if an annotation or a priority class protects the pod, otherwise None."""
        account = None if task.job is None or task.job.queue is None else self.of.get(task.job.queue)
        return account if account is not None and task in account.tasks else None

    @override
    def count(self, task: Any, sign: float) -> None:
        if (account := self.charged_for(task)) is not None:
            self._moved.add(account)
            add_amounts(account.held, self.held_by(account, [task]), sign)
            if task.node is not None:
                account.on_node[task.node.row] += int(sign)

    def recount(self, account: Account) -> None:
        """Compute the sums of an account from its pods."""
        placed = placed_among(account.tasks)
        account.held = self.held_by(account, placed)
        account.on_node = Counter([task.node.row for task in placed if task.node is not None])

    @override
    def reset(self) -> None:
        for account in self._moved:
            self.recount(account)
        self._moved.clear()


def own_shares_of(ssn: Session, own: FloatArray, queues: list[Queue]) -> dict[Queue, Share]:
    """Return the limit on protected pods for each of `queues`. `own` has the own shares, by resource and queue row.

    A resource that is in no queue's share is unlimited. A queue whose share has only devices also gets CPUs and memory:

    - On nodes with the queue's devices, the queue gets the CPUs and memory that come with these devices.
    - In any pool of nodes, the queue gets the fraction that no queue owns.
    """
    parents = {ROOT, *[queue.obj.spec.parent for queue in ssn.queues.values()]}
    is_owned = own[:, [queue.row for queue in ssn.queues.values() if queue.name != ROOT]].sum(axis=1).tolist()
    taken = own[:, [queue.row for queue in ssn.queues.values() if queue.name not in parents]].sum(axis=1).tolist()
    types, alloc, total = ssn.type_columns, ssn.node_table.alloc[:, : ssn.node_table.n], ssn.total.tolist()
    ssn.usable.refresh()
    reach = ssn.usable.within_groups(np.tile(ssn.usable.in_service[:, None], ssn.queue_table.n))
    shares: dict[Queue, Share] = {}
    for queue in queues:
        amounts: list[float] = own[:, queue.row].tolist()
        first = PODS if any(amounts[PODS + 1 :]) else 0
        share = {c: amount if amount or (is_owned[c] and c >= first) else inf for c, amount in enumerate(amounts)}
        for column, (base, _) in types.typed.items():
            if not types.has_types(amounts, base):  # its share of the resource is of any type that others leave
                share[column] = max(0.0, total[column] - taken[column]) if taken[column] else inf
        parts = {c: min(share[c], share[types.base_of(c)]) / total[c] for c in gpu_columns(ssn)}
        most = {column: amount + tolerance(ssn.space.names[column]) for column, amount in share.items()}
        most |= {beside(gpu, column): inf for gpu in parts for column in (CPU, MEMORY)}
        for (gpu, column), amount in beside_gpus(alloc, {c: n for c, n in parts.items() if n < inf}, amounts).items():
            if amount < share[column]:
                most[beside(gpu, column)] = amount
        of_pools = [_part(amounts[c], taken[c], float(reach[c, queue.row])) for c in (CPU, MEMORY)]
        shares[queue] = Share(most, of_pools)
    return shares


def _part(own: float, of_all: float, size: float) -> float:
    """Return the fraction of a resource that a queue owns in any pool of nodes.

    - `own`: the queue's own share of the resource.
    - `of_all`: the sum of the shares of all queues.
    - `size`: the total of the resource on the nodes that the queue may use.
    """
    return own / (min(of_all, size) or own) if own else max(0.0, 1 - of_all / (size or 1.0))


def column_of(key: Key) -> int:
    return key if isinstance(key, int) else key.column


def beside(gpu_type: int, column: int) -> int:
    """Return the `Amounts` key for CPUs or memory on the nodes of a GPU type. It is negative, unlike any column."""
    return -(2 * gpu_type + column)


def placed_among(tasks: Iterable[Task]) -> list[Task]:
    return [task for task in tasks if task.status != PENDING]


def add_amounts(total: Amounts, amounts: Amounts, sign: float) -> None:
    for column, amount in amounts.items():
        total[column] = total.get(column, 0.0) + sign * amount
