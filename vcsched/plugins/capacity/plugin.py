"""capacity: order, limits and admission of queues by their capability, deserved amount and guarantee (spec 05 §8, §9).

Limits are computed when a session opens, if a queue or the cluster has changed. With `enableHierarchy` the queues form
a tree: only queues without children may have jobs, and what a queue holds counts for all its ancestors. An error in the
tree stops only the jobs of the queues concerned, unless the switch `queueFaultBlocksAll` is on. The module `devices`
has the quota by device class.
"""

import logging
from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING, override

import numpy as np

from vcsched.columns.space import CPU, MEMORY
from vcsched.framework.plugin import PERMIT, REJECT, Plugin
from vcsched.framework.rule_points import Limit, Spares, TakesBack, VictimPolicyTraits
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.amounts.limits import Excess, listed
from vcsched.model.queue import ROOT
from vcsched.model.task import Request
from vcsched.model.waiting import codes
from vcsched.model.waiting.notes import Why
from vcsched.plugins.capacity.amounts import LimitCells, QueueAmounts
from vcsched.plugins.capacity.devices import DeviceQuota
from vcsched.plugins.capacity.gauges import numbers_of
from vcsched.plugins.capacity.limit_reasons import LimitReasons
from vcsched.plugins.capacity.limits import QueueBounds, deserved_by_gpu_type, flat_limits, requested_below, tree_limits
from vcsched.plugins.capacity.order import QueueOrder
from vcsched.plugins.capacity.retry_hints import RetryHints
from vcsched.plugins.capacity.sums import TreeUsage
from vcsched.plugins.capacity.tree_queue import TreeQueue
from vcsched.plugins.capacity.victims import Reclaim
from vcsched.queues.demand import Needs, needs_of, request_of, total_of
from vcsched.queues.reasons import closed, dearest, held_for_admitted
from vcsched.queues.tree import Tree
from vcsched.shares.charge_filter import ChargeFilter
from vcsched.shares.crowding import Crowding
from vcsched.shares.gauges import QueueGauges
from vcsched.shares.guarantees import Guarantees
from vcsched.shares.totals import available_to_queues
from vcsched.shares.type_filter import TypeFilter

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task
    from vcsched.model.waiting.blocked import RetryHint

log = logging.getLogger(__name__)

_LEVEL = "ancestorReclaimLevel"
_TEXT = "queue resource quota insufficient"


class Capacity(Plugin):
    name = "capacity"

    _ssn: Session
    _tree: Tree
    _unscaled: QueueBounds
    _limits: QueueBounds
    _parts: FloatArray  # see `deserved_by_gpu_type`
    _tolerance: FloatArray
    _limit_cells: LimitCells
    _amounts: QueueAmounts
    _reclaim: Reclaim
    _held: TreeUsage | None  # None without a hierarchy, where the queue table has the sums

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self.exist = self.allow_borrowing = True  # as `Shares`
        self._level = args.int(_LEVEL, 0, about="Levels of ancestors whose deserved amounts count in reclaim.")
        if self._level < 0:
            self._level = args.unusable(_LEVEL, self._level, "0 or more", 0)
        self._devices = DeviceQuota(args)
        self._tree_version: object = None  # what the tree was made from
        self._limits_version: object = None  # what the limits were computed from
        self._left: list[float] | None = None  # the cluster size to which deserved amounts were scaled
        self._logged_faults: frozenset[str] = frozenset()
        self._guarantees = Guarantees()
        self._crowding = Crowding()
        self._gauges = QueueGauges()
        self._charge_filter, self._type_filter = ChargeFilter(), TypeFilter()
        self._hints = RetryHints()

    @override
    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        self._column = ssn.space.index
        self._update_limits(ssn)
        self._guarantees.begin(self, ssn)
        self._crowding.begin(ssn, self._pool_weights)
        self._global_fault = self._fault_of_all(ssn) if ssn.compat.queue_fault_blocks_all else ""
        if self._held is not None:
            self._held.begin(ssn)
        self._scale_deserved(ssn)
        amounts = self._amounts = QueueAmounts(
            ssn, self._tree, self._held, self._limits, self._limit_cells, self._tolerance
        )
        if amounts.ledger is not None:
            ssn.ledgers.add(self, amounts.ledger)
        if self._global_fault:
            amounts.ways = {}
        self._reasons = LimitReasons(ssn, amounts)
        self._hints.begin(ssn, amounts, is_stopped=bool(self._global_fault))
        self._register(ssn, amounts)

    @override
    def close(self, ssn: Session) -> None:
        """Write the gauges of queues, each with the amounts of its descendants."""
        self._gauges.leave(ssn, numbers_of(ssn, self._tree, self._limits, self._tolerance))

    def _register(self, ssn: Session, amounts: QueueAmounts) -> None:
        order = QueueOrder(amounts)
        reclaim = self._reclaim = Reclaim(ssn, amounts, self._level, self._parts, self._crowding)
        if not ssn.limits.is_hierarchical:
            ssn.queue_order.add(self, order.first, key=order.key)
        elif not self._global_fault:
            tree_queue = partial(TreeQueue, amounts, ssn.queues.get(ROOT))
            waiting = order.waiting if ssn.compat.inner_shares_stand else tree_queue
            ssn.queue_order.add(self, order.first_in_tree, waiting=waiting)
            ssn.victim_queue_order.add(self, order.closer_first, key=order.key_of_victims)
        ssn.allocatable.add(self, self.is_allocatable, why=self.why_not_allocatable, hint=self.hint)
        ssn.simulate_allocatable.add(self, self.is_within_limit)
        ssn.preemptive.add(self, self.may_reclaim)
        self.allow_borrowing, ssn.queue_shares = not ssn.compat.shares_are_limits, self
        self._charge_filter.register(self, ssn)
        self._type_filter.register(self, ssn, self._limits.most, self.is_allocatable)
        spares = Spares(
            reclaim.could_spare, self._limits, self._under_limit, self.wants, crowded=self._crowding.crowded
        )
        # with levels of ancestors taking back depends on which ancestors the two queues share
        traits = VictimPolicyTraits.of_shares(
            spares, None if self._level else TakesBack(self.claims, reclaim.owes, amounts.lacks)
        )
        ssn.reclaimable.add(self, reclaim.victims, traits)
        of_gangs = VictimPolicyTraits(judges_each=True, judges_alike=True, counts_gone=True)
        ssn.unified_evictable.add(self, reclaim.gang_victims, of_gangs)
        ssn.job_enqueueable.add(self, self.vote, on_shortage=True)
        ssn.job_enqueued.add(self, self.admitted)

    # ------------------------------------------------------------------ tree and limits

    def _update_limits(self, ssn: Session) -> None:
        """Recompute the tree and the limits if a queue, a resource or the cluster's size has changed."""
        table, queues, is_tree = ssn.queue_table, ssn.queues, ssn.limits.is_hierarchical
        tree_version = (table.n, ssn.space.version, ssn.cluster.global_version)
        ssn.usable.refresh()
        lost = np.where(table.guarantee[:, : table.n].any(axis=1), ssn.usable.out_of_service, 0.0)
        version = ([*ssn.total.tolist(), *lost.tolist()], tree_version)
        if version == self._limits_version:
            return
        self._limits_version, self._left = version, None
        self._tolerance = np.array([tolerance(name) for name in ssn.space.names])
        if tree_version != self._tree_version:
            self._tree_version = tree_version
            self._tree = ssn.limits.tree()
            self._held = TreeUsage(ssn, self._tree) if self._tree.levels else None
        if is_tree:
            self._unscaled = tree_limits(ssn, self._tree, queues.values(), self._tolerance)
        else:
            self._unscaled = flat_limits(ssn, queues.values(), self._tolerance)
        self._unscaled = self._devices.device_limits(ssn, self._tree, self._unscaled)
        if not ssn.compat.shares_are_limits:
            is_sound = np.isin(np.arange(table.n), [path[-1] for path in self._tree.paths.values()])
            self._guarantees.set_amounts(np.where(is_sound, self._unscaled.guarantee, 0.0))
            self._guarantees.set_tree(self._tree.levels, self._tree.paths, self._unscaled.most)
        faults = frozenset(self._tree.faults.values())
        for sentence in sorted(faults - self._logged_faults):
            log.warning("plugin capacity: %s; the jobs of the queues concerned wait", sentence)
        self._logged_faults = faults

    def _scale_deserved(self, ssn: Session) -> None:
        """Scale the deserved amounts down to what is available after outages and the pods of other schedulers.

        A resource is scaled only if the queues request more than is available, counting each queue's requests up to its
        deserved amount. Otherwise every queue can still get what it deserves, and only borrowers bear the loss.
        """
        levels, deserved = self._tree.levels, self._unscaled.deserved
        top = levels[0][0] if levels else np.flatnonzero(ssn.queue_table.alive[: ssn.queue_table.n])
        left = np.array(available_to_queues(ssn, self._held.of_all() if self._held is not None else None))
        is_short = left < np.minimum(ssn.total, deserved[:, top].sum(axis=1))
        if is_short.any():
            is_short &= left < np.minimum(deserved, requested_below(ssn, self._tree))[:, top].sum(axis=1)
        left = np.where(is_short, left, ssn.total)
        if left.tolist() == self._left:
            return
        self._left, cut = left.tolist(), self._unscaled.within(left, ssn.total, top)
        self._limits = cut._replace(deserved=np.minimum(ssn.type_columns.with_sums(cut.deserved), deserved))
        self.deserved = self._parts = deserved_by_gpu_type(ssn, self._tree, self._limits)
        self._limit_cells = LimitCells.of(self._limits)
        if self._held is not None:
            self._held.forget_shares()

    def _pool_weights(self, gpu_type: int | None) -> FloatArray:
        """Return the weights by which queues share the CPUs and memory of a pool of nodes, by queue row.

        For the nodes of a GPU type, a queue's weight is the fraction of these GPUs that it deserves. If `gpu_type` is
        None, it is the fraction of all CPUs or of all memory that the queue deserves, whichever is larger.
        """
        columns = [CPU, MEMORY] if gpu_type is None else [gpu_type]
        weights: FloatArray = (self._parts[columns] / np.maximum(self._ssn.total[columns, None], 1.0)).max(axis=0)
        return weights

    def _fault_of_all(self, ssn: Session) -> str:
        """Return the first error in the queue tree, or "". With `queueFaultBlocksAll`, it stops all jobs."""
        if not ssn.limits.is_hierarchical:
            return ""
        if ROOT not in ssn.queues:
            return f"queue {ROOT} does not exist; create it"
        for sentence in self._tree.faults.values():
            return sentence
        for row in self._tree.below:
            queue = self._tree.at[row]
            if queue.jobs:
                return self._tree.fault_of(queue)
        return ""

    def _fault(self, queue: Queue) -> str:
        """Return why no job of a queue can be scheduled, or "" if its jobs can."""
        return self._global_fault or self._tree.fault_of(queue)

    # ------------------------------------------------------------------ limits of placement

    def is_allocatable(self, queue: Queue, task: Task) -> bool:
        """Return whether the queue is open, and the task fits its limits and leaves others' guarantees free."""
        if not queue.is_open() or not self.is_within_limit(queue, task):
            return False
        return not self._guarantees.columns or not self._guarantees.short(queue, task)

    def _under_limit(self, queue: Queue, task: Task) -> Limit | None:
        return self._reclaim.under_limit(queue, task) or self._guarantees.under_limit(queue, task)

    def is_within_limit(self, queue: Queue, task: Task) -> bool:
        """Return whether the task fits the limits of the queue and its ancestors.

        These limits exclude what is guaranteed to other queues. A task that only replaces the victims that were evicted
        for it has to fit just the capabilities.
        """
        way = self._amounts.ways.get(queue.name)
        if task.devices is not None and self._devices.excess(self._ssn, self._amounts, queue, task) is not None:
            return False
        if way is not None and self._amounts.fits(way, task):
            return True
        return self._guarantees.is_exchange(queue, task, self._amounts.most) and self.is_within_capability(queue, task)

    def is_within_capability(self, queue: Queue, task: Task) -> bool:
        """Return whether the queue and its ancestors could hold the task on a cluster of any size."""
        way, held, capability = self._amounts.ways.get(queue.name), self._amounts.held, self._limits.capability
        if way is None or not queue.is_open():
            return False
        if task.devices is not None and self._devices.excess(self._ssn, self._amounts, queue, task) is not None:
            return False
        wanted = total_of([task.request]).items()
        return all(held[column][row] + amount <= capability[column, row] for column, amount in wanted for row in way)

    def current(self) -> FloatArray:
        """Return what each queue deserves. A queue that names no GPU type gets a computed amount of each type."""
        return self._parts

    def own(self) -> FloatArray:
        """Return each queue's own share, which here is its deserved amount, whatever other queues request."""
        return self._limits.deserved

    @property
    def keeps_guarantees(self) -> bool:
        return bool(self._guarantees.columns)

    def given(self) -> FloatArray:
        """Return the deserved amounts before they are scaled down for outages and the pods of other schedulers."""
        return self._unscaled.deserved

    def exceeds(self, queue: Queue, wanted: dict[int, float]) -> bool:
        """Return whether the queue would exceed its deserved amount if it also held `wanted`."""
        return bool(wanted) and not self._amounts.deserves_main(queue.row, wanted)

    def is_reached(self, queue: Queue) -> bool:
        """Return whether the queue has used up its deserved amounts, so that any further job would borrow."""
        return not self._amounts.lacks_some(queue.row)

    def why_not_allocatable(self, queue: Queue, task: Task) -> Why | str:
        if fault := self._fault(queue):
            return Why(codes.QUEUE_FAULT, fault)
        if not queue.is_open():
            return closed(queue)
        if task.job is None:
            return ""
        needs = needs_of(task.job)
        row, found = self._reasons.first_excess(queue, needs.limited())
        why = self._reasons.of_excess(queue, row, found, needs) if found else None
        why = why or self._devices.excess(self._ssn, self._amounts, queue, task)
        return why or self._guarantees.why(queue, task.job) or ""

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        """Return a retry hint for a task that its queue has refused, or None to retry the task after any change."""
        if task.devices is not None and self._devices.excess(self._ssn, self._amounts, queue, task) is not None:
            return None
        if not queue.is_open() or queue.name not in self._amounts.ways:
            return self._hints.of_queue()
        return self._hints.of_task(queue, task) or self._guarantees.hint(queue, task) or self._hints.of_queue()

    def may_reclaim(self, queue: Queue, tasks: Sequence[Task]) -> bool:
        """Return whether the queue may reclaim for all these tasks together.

        Two conditions must hold:

        - The tasks fit the queue's limit.
        - In their main resource, the tasks fit the deserved amount of the queue, or of an ancestor up to
          `ancestorReclaimLevel`.

        If the tasks' claims list alternative devices, it is enough that the conditions hold with one of these devices.
        """
        wanted = total_of([task.request.as_pending() for task in tasks])
        if self._is_entitled(queue, wanted):
            return True
        most = total_of([task.request.most for task in tasks if task.request.most is not None])
        return any(self._is_entitled(queue, wanted | {column: most[column]}) for column in most if column not in wanted)

    def would_reclaim(self, queue: Queue, wanted: dict[int, float]) -> bool:
        """Return whether the queue may reclaim `wanted`, and some other queue holds more of it than it deserves."""
        if not self._is_entitled(queue, wanted):
            return False
        least = request_of({column: self._amounts.least[column] for column in wanted})
        others = [other for other in self._ssn.queues.values() if other.is_reclaimable_by(queue)]
        return any(other.jobs and self._reclaim.could_spare(other, least) for other in others)

    def _is_entitled(self, queue: Queue, wanted: dict[int, float]) -> bool:
        if not queue.is_open() or queue.name not in self._amounts.ways:
            return False
        amounts, row = self._amounts, queue.row
        if any(amounts.held[c][row] + amount > amounts.most[c][row] for c, amount in wanted.items()):
            return False
        return any(amounts.may_reclaim(each, wanted) for each in self._deserving(queue))

    def wants(self, queue: Queue) -> bool:
        """Return whether the queue may reclaim for any task at all."""
        if not queue.is_open() or queue.name not in self._amounts.ways:
            return False
        return any(self._amounts.lacks_some(row) for row in self._deserving(queue))

    def _deserving(self, queue: Queue) -> list[int]:
        """Return the rows of a queue and of the ancestors whose deserved amounts also entitle it to reclaim."""
        return [queue.row, *self._tree.near(queue, self._level)] if self._level else [queue.row]

    def claims(self, home: Queue, victim: Request) -> bool:
        """Return whether the queue `home`, if it lost a pod with the request `victim`, could reclaim for that pod.

        That is so if the queue is open, and is within its limit and its deserved amount.
        """
        if not home.is_open() or home.name not in self._amounts.ways:
            return False
        amounts, row = self._amounts, home.row
        wanted = total_of([victim.as_pending()])
        if any(amounts.held[column][row] > amounts.most[column][row] for column in wanted):
            return False
        return amounts.may_reclaim(row, wanted, are_held=True)

    # ------------------------------------------------------------------ admission

    def vote(self, job: Job) -> int:
        """Vote to admit a job if its minimum fits all queue limits, on top of the running and the admitted jobs."""
        queue = job.queue
        assert queue is not None, "only attached jobs are asked about"
        fault = self._fault(queue)
        if fault:
            self._ssn.refusals.of_job(job, codes.QUEUE_FAULT, fault)
            self._ssn.retry_on_hint(job, self._hints.of_queue())
            return REJECT
        if not queue.is_open():
            self._ssn.refusals.record(job, closed(queue))
            self._ssn.retry_on_hint(job, self._hints.of_queue())
            return REJECT
        if job.min_resources is None:
            return PERMIT
        if not self._type_filter.admits(job):
            return REJECT
        amounts = self._amounts
        if amounts.admits(queue.name, [(self._column.get(name), amount) for name, amount in job.min_resources.items()]):
            return PERMIT
        row, found = self._reasons.first_excess(queue, job.min_resources, claimed=True)
        self._ssn.retry_on_hint(job, self._hints.of_job(row, found[0]) if found else None)
        why = partial(self._why_not_admitted, queue, row, found, needs_of(job)) if found else None
        self._ssn.refusals.of_amounts(job, why, listed(_TEXT, "insufficient", found))
        return REJECT

    def _why_not_admitted(self, queue: Queue, row: int, found: list[Excess], needs: Needs) -> Why | None:
        """Explain a refused admission by a capability, the guarantees of other queues, or the size of the cluster.

        `row` is the queue or ancestor whose limit is exceeded, and `found` has the exceeded resources.
        """
        why, excess = self._reasons.of_excess(queue, row, found, needs), dearest(found)
        if why is None and excess.name in self._column and excess.limit >= self._ssn.total[self._column[excess.name]]:
            return held_for_admitted()
        return why

    def admitted(self, job: Job) -> None:
        """Reserve an admitted job's minimum in its queue and the queue's ancestors."""
        if job.min_resources is None or job.queue is None:
            return
        path = self._amounts.tree.paths.get(job.queue.name, ())
        if self._held is not None:
            self._held.moved.update(path)
        for name, amount in self._ssn.admission_minimum(job).items():
            claims = self._amounts.claims[self._column[name]]
            for row in path:
                claims[row] = claims[row] + amount
