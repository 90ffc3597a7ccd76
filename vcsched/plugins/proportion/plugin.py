"""proportion: order, limits and admission of queues by what they deserve (spec 05 §7).

The cluster is divided among the queues that have jobs. That is done when a session opens, if an input of the division
has changed. Queues are ordered by how much of their share they hold at the moment, including pipelined pods, so the
order changes during a session. A queue that is not open admits no jobs.
"""

import math
from functools import partial
from typing import TYPE_CHECKING, override

import numpy as np

from vcsched.actions.placement.fit import nominated_node
from vcsched.columns.space import PODS
from vcsched.framework.plugin import PERMIT, REJECT, Plugin, compare
from vcsched.framework.rule_points import Limit, Spares, VictimPolicyTraits
from vcsched.kube.keys import PROTECTION_LIMIT
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.amounts.limits import Excess, excesses, listed
from vcsched.model.queue import ROOT
from vcsched.model.status import PENDING
from vcsched.model.waiting.blocked import STANDS, RetryHint
from vcsched.model.waiting.notes import Why
from vcsched.plugins.proportion.deserved import admission_limits, divide
from vcsched.plugins.proportion.gauges import numbers_of
from vcsched.plugins.proportion.restarts import beside_restarts, without_gaps
from vcsched.queues.demand import Needs, needs_of, total_of
from vcsched.queues.reasons import closed, dearest, guaranteed_away, held_for_admitted, over_limit, over_share
from vcsched.shares.charge_filter import ChargeFilter
from vcsched.shares.contested_types import ContestedTypes
from vcsched.shares.crowding import Crowding
from vcsched.shares.divided_charges import excess_by_divided_charges
from vcsched.shares.gauges import QueueGauges
from vcsched.shares.guarantees import Guarantees
from vcsched.shares.request_peaks import RequestPeaks
from vcsched.shares.surplus import Surplus
from vcsched.shares.totals import available_to_queues, usable_total
from vcsched.shares.type_filter import TypeFilter, unlimited_types

if TYPE_CHECKING:
    from vcsched.columns.table import Cells, FloatArray
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

_TEXT = "queue resource quota insufficient"


class Proportion(Plugin):
    """Divides the cluster among queues by weight.

    Each queue has three amounts:

    - `deserved`: the queue's share of the cluster, after subtracting the pods of other schedulers. The queue may
      reclaim and keep this amount.
    - `allowance`: the queue's share of all usable nodes, without that subtraction. Beyond this amount the queue
      borrows. Under `sharesAreLimits`, the allowance is a limit too.
    - `limit`: the most that the queue may hold, including what it borrows.

    All three are arrays by resource column and queue row. They are 0 for queues without jobs.
    """

    name = "proportion"
    _due: FloatArray  # `deserved`, which in other plugins may be None
    _reported: FloatArray  # `_due`, plus the uncontested requests of pods that cannot start
    allowance: FloatArray
    limit: FloatArray
    _bounds: tuple[Cells, Cells]
    _lasting_bound: Cells
    _by_weight: Cells  # the usable nodes, divided among the queues with jobs by weight alone
    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self.exist = self.allow_borrowing = True  # as `Shares`
        self._inputs: tuple[np.ndarray, ...] = ()
        self._total: FloatArray = np.zeros(0)
        self._asked: FloatArray = np.zeros(0)  # what queues request, including pods that cannot start
        self._requests, self._charges = RequestPeaks(), RequestPeaks()
        self._ahead: tuple[FloatArray, FloatArray, FloatArray] | None = None  # most requested, deserved, allowance
        self._with_demand: dict[int, tuple[FloatArray, list[bool]]] = {}  # by queue row; reset with `_inputs`
        self._own: FloatArray | None = None  # cache of `own`; reset with `_inputs`
        self._own_version = -1  # `_own` is also reset when a Queue changes
        self._with_all_pods: FloatArray | None = None  # cache of `current`; reset in each session
        self._guarantees = Guarantees()
        self._crowding = Crowding()
        self._gauges = QueueGauges()
        self._charge_filter, self._type_filter = ChargeFilter(), TypeFilter()
        self._contested: list[int] = []  # the columns of which queues request more than there is
        self._overused: dict[str, bool] = {}  # by queue, as last found

    @override
    def open(self, ssn: Session) -> None:
        self._ssn, self._with_all_pods = ssn, None
        self._usable, self._types = ssn.usable, ssn.type_columns
        self._divided = ssn.cluster.divided_charges
        self._tolerance = np.array([tolerance(name) for name in ssn.space.names])
        self._divide(ssn)
        self._guarantees.begin(self, ssn)
        self._crowding.begin(ssn, lambda _: _weights(ssn))
        self.deserved, self.allow_borrowing, ssn.queue_shares = self._reported, not ssn.compat.shares_are_limits, self
        table = ssn.queue_table
        self._column = ssn.space.index
        self._charged = table.cells.charged
        least = self._tolerance.tolist()
        self._deserved, self._allowance = _cells(self._due), _cells(self.allowance)
        self._limit = _cells(self.limit)
        self._lasting = self._deserved, self._allowance
        looks_ahead = ssn.eviction_policy.keeps_nominations and ssn.configuration.may_evict
        lasting = self._look_ahead(ssn) if looks_ahead else self._due
        self._terms = list(zip(self._charged, self._allowance, least, strict=True))
        self._plain_terms = [term for column, term in enumerate(self._terms) if column not in self._types.typed]
        self._admitted: dict[tuple[int, int], float] = {}  # (row, column) -> admitted in this session
        ssn.queue_order.add(self, self.first, key=lambda queue: (-queue.priority, self.share(queue)))
        self._register_limits(ssn)
        ssn.allocatable.add(self, self.is_allocatable, why=self.why_not_allocatable, hint=self.hint)
        ssn.simulate_allocatable.add(self, self.fits_lastingly)
        self._charge_filter.register(self, ssn)
        self._type_filter.register(self, ssn, self.limit, self.is_allocatable)
        terms = list(zip(self._charged, self._deserved, least, strict=True))
        most = self._bounds[0], self._lasting_bound
        protects = ssn.eviction_policy.protects
        rivals = ContestedTypes(ssn) if protects and not ssn.compat.shares_are_limits else None
        surplus = Surplus(
            self._charged,
            terms,
            self._lasting[0],
            most,
            lambda queue: queue.is_open(),
            asked_for=protects,
            rivals=rivals,
            contested=self._contested,
            crowding=self._crowding,
        )
        ssn.preemptive.add(self, surplus.may_reclaim)
        under = partial(self._under_limit, surplus)
        spares = Spares(surplus.could_spare, lasting, under, self.wants, crowded=self._crowding.crowded)
        ssn.reclaimable.add(self, surplus.victims, VictimPolicyTraits.of_shares(spares, surplus.takes_back))
        ssn.job_enqueueable.add(self, self.vote, on_shortage=True)
        ssn.job_enqueued.add(self, self.admitted)

    def _register_limits(self, ssn: Session) -> None:
        """Set the most that each queue may hold in this session: its `limit`, or under `sharesAreLimits` its share."""
        if ssn.compat.shares_are_limits:
            ssn.overused.add(self, self.is_overused, hint=self.overuse_hint)
            self._bounds = self._allowance, self._allowance if ssn.compat.loss_starts_anew else self._limit
            self._lasting_bound = self._lasting[1]
            return
        self._bounds, self._lasting_bound = (self._limit, self._limit), self._limit
        bound = None
        if self._lasting[1] is not self._allowance and self._ahead is not None:
            # Nothing is evicted to borrow what restarting pods have left, because they will take it back.
            then = self._ahead[2]
            bound = np.where(then < self.allowance, then, self.limit)
            self._lasting_bound = _cells(bound)
        if self._ahead is not None:
            self._allow_borrowed(bound)  # for admission, and again for what `allocate` adds
            ssn.before_preemption.add(self, partial(self._allow_borrowed, bound))

    def _allow_borrowed(self, bound: FloatArray | None) -> None:
        """Raise `bound`, the most that a queue may hold after it preempts, to include what the queue can safely borrow.

        While another queue's pods are being recreated, `bound` holds a queue to its share. A borrowing queue would then
        have to shrink to its share before it could preempt. So it may also keep what it borrows, apart from the
        resources that those pods have vacated.

        `bound` is changed in place, unless it is None. In both cases, what each queue holds now is recorded.
        """
        shared, _, alive, _, _, requested, *_ = self._inputs
        held = self._ssn.queue_table.charged[:, : len(alive)].copy()
        most_held = self._charges.highest(self._ssn.steady, held)
        if bound is not None and self._ahead is not None:
            harmless = beside_restarts(self._tolerance, shared, held, most_held, (self._ahead[0] - requested) * alive)
            np.maximum(bound, np.minimum(harmless, self.limit), out=bound)

    @override
    def close(self, ssn: Session) -> None:
        if len(self._overused) > len(ssn.queues):
            self._overused = {name: each for name, each in self._overused.items() if name in ssn.queues}
        overused = self._overused if ssn.compat.shares_are_limits else None
        self._gauges.leave(ssn, numbers_of(ssn, self._due, self._tolerance, overused, self.allowance))

    # ------------------------------------------------------------------ what queues deserve

    def _divide(self, ssn: Session) -> None:
        """Compute what queues deserve and may hold, unless nothing changed."""
        table, n = ssn.queue_table, ssn.queue_table.n
        alive = table.alive[:n]
        weights = _weights(ssn)
        inputs = (
            np.array(available_to_queues(ssn)), usable_total(ssn), alive, alive & (table.jobs[:n] > 0), weights,
            ssn.usable.requested(), ssn.limits.stated, ssn.usable.guarantees(), *ssn.usable.shared_groups,
        )  # fmt: skip
        is_same = bool(self._inputs) and all(map(np.array_equal, self._inputs, inputs, strict=False))
        if (
            is_same
            and np.array_equal(self._total, ssn.attainable)
            and np.array_equal(self._asked, table.requested[:, :n])
        ):
            return
        self._total, self._asked = ssn.attainable, table.requested[:, :n].copy()
        kept_free = np.where(alive & (not ssn.compat.shares_are_limits), ssn.usable.guarantees(), 0.0)
        self._guarantees.set_amounts(kept_free)
        summed = self._types.with_sums(np.minimum(kept_free, ssn.total[:, None]))
        self._inputs, self._ahead = tuple(array.copy() for array in (*inputs, summed)), None
        self._with_demand, self._own = {}, None
        shared, total, *others = self._inputs
        self.allowance, self.limit = divide(self._tolerance, total, *others)
        if not np.array_equal(total, self._total):  # pods for a tainted pool may be created only after admission
            self.limit = admission_limits(self._total, others[0], others[1], others[4], others[5])
        self.limit[unlimited_types(ssn)] = np.inf
        self._contested = np.flatnonzero(others[3].sum(axis=1) > shared).tolist()
        in_use = np.where(others[1], weights, 0.0)
        self._by_weight = _cells(np.outer(total, in_use / (in_use.sum() or 1.0)))
        self._due = self.allowance
        if not np.array_equal(shared, total):
            self._due, _ = divide(self._tolerance, shared, *others)
        self._reported = self._due
        if not np.array_equal(self._asked, others[3]):
            is_limited = np.isin(np.arange(n), list(ssn.usable.pod_limits)) if ssn.usable.pod_limits else False
            others[3] = np.where(is_limited, others[3], self._asked)
            most = np.maximum(self._due, divide(self._tolerance, shared, *others)[0])
            self._reported = np.where((most.sum(axis=1) <= shared)[:, None], most, self._due)

    def _look_ahead(self, ssn: Session) -> FloatArray:
        """Return what each queue will deserve once the pods that other queues are recreating are back.

        Evictions are limited by these lower shares, because the present ones will not last. The shares are also stored
        in `_lasting`.
        """
        shared, total, *others = self._inputs
        self._requests.forget(ssn.cluster.lengths.finished)
        ssn.demand_dropped.add(self, lambda job: self._requests.forget([job], PENDING))
        most = self._requests.highest(ssn.steady, others[3])
        if self._ahead is None or not np.array_equal(most, self._ahead[0]):
            deserved = allowance = without_gaps(self._tolerance, total, self.allowance, most, *others)
            if self._due is not self.allowance:
                deserved = without_gaps(self._tolerance, shared, self._due, most, *others)
            self._ahead = most, deserved, allowance
        _, deserved, allowance = self._ahead  # the same objects tell reclaim that its caches are still valid
        if deserved is not self._due or allowance is not self.allowance:
            self._lasting = _cells(deserved), _cells(allowance)
        return deserved

    def current(self) -> FloatArray:
        """Return what queues deserve, counting the future pods of jobs that get their pods only after admission."""
        if self._with_all_pods is None:
            shared, _, alive, active, weights, requested, *limits = self._inputs
            self._with_all_pods = self._due
            if np.count_nonzero(active) > 1 and (expected := self._usable.expected()).any():
                requested = self._usable.within_groups(requested + expected)
                self._with_all_pods, _ = divide(self._tolerance, shared, alive, active, weights, requested, *limits)
        return self._with_all_pods

    def own(self) -> FloatArray:
        """Return each queue's own share: what it would deserve if every queue in use requested everything.

        Idle resources of tainted nodes are included.
        """
        if self._own is None or self._own_version != self._ssn.cluster.global_version:
            self._own_version = self._ssn.cluster.global_version
            self._own = self._if_all_busy(self._usable.unusable - self._usable.out_of_service)
        return self._own

    @property
    def keeps_guarantees(self) -> bool:
        return bool(self._guarantees.columns)

    def given(self) -> FloatArray:
        """Return each queue's own share (see `own`) as if the nodes that are out of service were available."""
        return self._if_all_busy(self._usable.unusable) if self._usable.out_of_service.any() else self.own()

    def _if_all_busy(self, further: FloatArray) -> FloatArray:
        shared, _, alive, active, weights, requested, *limits = self._inputs
        shared = shared + further
        in_use = active.copy()
        in_use[[queue.row for queue in self._ssn.queues.values() if _is_in_use(queue)]] = True
        everything = self._usable.within_groups(np.broadcast_to(shared[:, None], requested.shape))
        return divide(self._tolerance, shared, alive, in_use, weights, everything, *limits)[0]

    def _with_full_demand(self, queue: Queue) -> tuple[FloatArray, list[bool]]:
        """Divide the cluster as if `queue` requested everything, to judge a job whose pods do not exist yet.

        A share never exceeds the queue's requests, so the present shares leave such a job out. Return two things:

        - what each queue would then deserve;
        - for each resource, whether another reclaimable queue holds more than it would then deserve.
        """
        table, row = self._ssn.queue_table, queue.row
        if row not in self._with_demand:
            shared, _, alive, active, weights, requested, *limits = self._inputs
            requested = requested.copy()
            requested[:, row] = shared
            requested = self._usable.within_groups(requested)
            due, _ = divide(self._tolerance, shared, alive, active, weights, requested, *limits)
            rows = [other.row for other in self._ssn.queues.values() if other.is_reclaimable_by(queue)]
            is_over = table.charged[:, rows] - due[:, rows] >= self._tolerance[:, None]
            self._with_demand[row] = due, [bool(each.any()) for each in is_over]
        return self._with_demand[row]

    def would_reclaim(self, queue: Queue, wanted: dict[int, float]) -> bool:
        """Return whether a queue could reclaim these amounts for pods that do not exist yet."""
        due, has_surplus = self._with_full_demand(queue)
        row, deserved = queue.row, due[:, queue.row].tolist()
        if not self._ssn.compat.shares_are_limits:
            wanted, deserved = self._types.main(wanted), (due[:, row] + self._tolerance).tolist()
        is_covered = all(self._charged[column][row] + amount <= deserved[column] for column, amount in wanted.items())
        return is_covered and any(has_surplus[column] for column in wanted)

    # ------------------------------------------------------------------ order and overuse

    def share(self, queue: Queue) -> float:
        """Return the fraction of its share that a queue holds, in the resource where that is highest.

        The result is 0 if the queue holds nothing. A queue of weight 0 can only borrow, and gets infinity so that it
        comes last.
        """
        row = queue.row
        share = 0.0 if queue.weight > 0 or self._ssn.compat.shares_are_limits else math.inf
        for charged, allowance, least in self._plain_terms:
            due = allowance[row]
            if due >= least:
                part = charged[row] / due
                if part > share:
                    share = part
        return share

    def first(self, a: Queue, b: Queue) -> int:
        """Compare two queues: the higher priority comes first, then the queue that holds less of its share."""
        return compare(b.priority, a.priority) or compare(self.share(a), self.share(b))

    def is_overused(self, queue: Queue) -> bool:
        """Return whether the queue has reached its share of every resource, including `pods`."""
        row = queue.row
        overused = bool(queue.jobs) and not self._usable.has_unmet(queue)
        for charged, allowance, least in self._terms:
            if allowance[row] - charged[row] >= least:
                overused = False
                break
        self._overused[queue.name] = overused
        return overused

    def exceeds(self, queue: Queue, wanted: dict[int, float]) -> bool:
        """Return whether adding `wanted` would take the queue beyond its share, in a main resource such as GPUs.

        The queue must exceed both its computed share and what its weight alone would give it. The computed share is
        capped at the requests of existing pods, so it is too low for a job that gets its pods only after admission.
        """
        row = queue.row
        for column, amount in self._types.main(wanted).items():
            charged, allowance, least = self._terms[column]
            held = charged[row] + amount - least
            if held >= allowance[row] and held >= self._by_weight[column][row]:
                return True
        return False

    def is_reached(self, queue: Queue) -> bool:
        """Return whether the queue has used up its share, so that its next job would borrow.

        To avoid checking each job of a long backlog, the test uses one pod of the average size of the pending pods. The
        share of every GPU type must be used up too, because a job without pods might need any type.
        """
        row, requested = queue.row, self._ssn.queue_table.cells.requested
        pods = max(1.0, requested[PODS][row] - self._charged[PODS][row])
        average = {c: (requested[c][row] - held[row]) / pods for c, held in enumerate(self._charged) if c != PODS}
        by_type = [{column: average.pop(column)} for column in self._types.typed]
        average = {column: amount for column, amount in average.items() if amount > 0} or average
        return not self._usable.has_unmet(queue) and all(self.exceeds(queue, each) for each in (average, *by_type))

    def wants(self, queue: Queue) -> bool:
        """Return whether the queue might reclaim for some pod: it is open, and has not reached its share."""
        return queue.is_open() and (self._ssn.compat.shares_are_limits or not self.is_overused(queue))

    def overuse_hint(self, queue: Queue) -> RetryHint:
        return RetryHint(lambda: float(not self.is_overused(queue)), 1.0, ("overused", queue.row))

    # ------------------------------------------------------------------ limits of placement

    def is_allocatable(self, queue: Queue, task: Task) -> bool:
        """Return whether the queue is open, and may hold the task without taking other queues' unused guarantees.

        Normally the task must fit the queue's `limit`. Under `sharesAreLimits` it must fit the queue's share instead,
        except in these cases:

        - The task completes a partially bound gang.
        - No node could take the task, so the share does not include its request. Letting it pass means that the nodes
          refuse it instead, which gives the user the real reason and lets autoscalers see the task.
        - Pods were evicted for the task. Shares follow requests, so the evictions themselves may have shrunk the share
          of the task's queue.
        """
        if not queue.is_open() or (self._guarantees.columns and self._guarantees.short(queue, task)):
            return False
        if self._covers(self._bounds[_is_partially_bound(task)], queue, task) or self._is_exchange(queue, task):
            return True
        is_nominated = self._ssn.eviction_policy.keeps_nominations and nominated_node(self._ssn, task) is not None
        return (is_nominated or self._usable.is_unmet(queue, task)) and self.is_within_limit(queue, task)

    def _is_exchange(self, queue: Queue, task: Task) -> bool:
        """Return whether a task may exceed its queue's limit, because it only replaces the victims evicted for it.

        The result is False for a task that fits the limit anyway, or that exceeds a capability.
        """
        if not self._guarantees.is_exchange(queue, task, self._limit) or self.is_within_limit(queue, task):
            return False
        return self.is_within_capability(queue, task) and self._divided_excess(queue, task) is None

    def _under_limit(self, surplus: Surplus, queue: Queue, task: Task) -> Limit | None:
        return surplus.under_limit(queue, task) or self._guarantees.under_limit(queue, task)

    def is_within_limit(self, queue: Queue, task: Task) -> bool:
        """Return whether the task fits its queue's limit, on top of what the queue holds.

        The limit is the queue's capability, or the cluster without other queues' guarantees if that is less.
        """
        return self._covers(self._limit, queue, task)

    def fits_lastingly(self, queue: Queue, task: Task) -> bool:
        """Return whether a preemptor will still fit its queue's limit by the time that its victims have terminated.

        The limit may be lower by then, because pods that other queues are recreating will be back.
        """
        bound = self._lasting_bound if queue.is_open() else self._lasting[1]
        return self._covers(bound, queue, task) or self._is_exchange(queue, task)

    def is_within_capability(self, queue: Queue, task: Task) -> bool:
        """Return whether the queue is open and could hold the task on a cluster of any size."""
        return queue.is_open() and not self._ssn.limits.exceeded(queue.name, total_of([task.request]))

    def _covers(self, allowance: Cells, queue: Queue, task: Task) -> bool:
        row, charged = queue.row, self._charged
        for column, amount in task.request.items:
            if amount > 0 and column != PODS and charged[column][row] + amount > allowance[column][row]:
                return False
        return not self._divided or self._divided_excess(queue, task) is None

    def _divided_excess(self, queue: Queue, task: Task) -> Why | None:
        held, limit = self._charged, self._limit
        return excess_by_divided_charges(self._ssn, task, queue.name, lambda name: name == queue.name, held, limit)

    def hint(self, queue: Queue, task: Task) -> RetryHint | None:
        """Return a retry hint for a task that its queue has refused, or None to retry the task after any change."""
        if queue.is_open():
            for column, amount in task.request.items:
                place = _is_partially_bound(task), queue.row, column
                if amount > 0 and column != PODS and self._left(*place) < amount:
                    return RetryHint(partial(self._left, *place), amount, ("left", *place))
            if hint := self._guarantees.hint(queue, task):
                return hint
            if self._divided:
                return None
        return STANDS

    def _left(self, is_partially_bound: bool, row: int, column: int) -> float:
        return self._bounds[is_partially_bound][column][row] - self._charged[column][row]

    def why_not_allocatable(self, queue: Queue, task: Task) -> Why | str:
        if not queue.is_open():
            return closed(queue)
        if task.job is None:
            return ""
        needs, held = needs_of(task.job), partial(self._held, queue.row)
        if found := excesses(needs.limited(), held, partial(self._most, queue.row)):
            return self._why_at_limit(queue, found, needs) or ""
        found = excesses(
            needs.limited(), held, lambda name: held(name) + self._left(False, queue.row, self._column[name])
        )
        if why := self._guarantees.why(queue, task.job):
            return why
        return over_share(queue, dearest(found), needs) if found else self._divided_excess(queue, task) or ""

    @override
    def protection(self, job: Job, victim: Task, now: float) -> str:
        """Return a sentence if a job may not evict because another queue's pods were just deleted and may come back.

        Otherwise return "".
        """
        queue = job.queue
        if queue is None or self._ahead is None or queue.row >= self._due.shape[1] or victim.job is None:
            return ""
        is_own = victim.job.queue is queue
        present, lasting = (self._bounds[0], self._lasting_bound) if is_own else (self._deserved, self._lasting[0])
        for name, amount in needs_of(job).amounts.items():
            column = self._column.get(name, len(present))
            if column < len(present):
                then, wanted = lasting[column][queue.row], self._charged[column][queue.row] + amount
                if then < min(wanted, present[column][queue.row]):
                    return "pods of another queue were just deleted, and count for its share for up to 2 minutes"
        return ""

    def _why_at_limit(self, queue: Queue, found: list[Excess], needs: Needs) -> Why | None:
        """Return the reason for an exceeded limit: the queue's capability, or else the guarantees of other queues."""
        capability, column = self._ssn.limits.stated, self._column
        if capped := [e for e in found if e.name in column and e.limit == capability[column[e.name], queue.row]]:
            return over_limit(queue.name, capped, needs)
        excess = dearest(found)
        guarantee = self._ssn.queue_table.guarantee[column[excess.name]]
        others = {other.name: float(guarantee[other.row]) for other in self._ssn.queues.values()}
        return guaranteed_away(queue.name, excess, needs, others)

    # ------------------------------------------------------------------ admission

    def vote(self, job: Job) -> int:
        """Vote to admit a job if its minimum fits its queue's limit, on top of the running and the admitted jobs."""
        queue = job.queue
        assert queue is not None, "only attached jobs are asked about"
        if not queue.is_open():
            self._ssn.refusals.record(job, closed(queue))
            self._ssn.retry_on_hint(job, STANDS)
            return REJECT
        if job.min_resources is None:
            return PERMIT
        if not self._type_filter.admits(job):
            return REJECT
        taken, most = partial(self._taken, queue.row), partial(self._most, queue.row)
        found = excesses(job.min_resources, taken, most)
        if not found:
            return PERMIT
        why = partial(self._why_not_admitted, queue, found, needs_of(job))
        self._ssn.refusals.of_amounts(job, why, listed(_TEXT, "insufficient", found))
        name, _, _, asked = found[0]
        self._ssn.retry_on_hint(job, RetryHint(lambda: most(name) - taken(name), asked, ("limit", queue.row, name)))
        return REJECT

    def _why_not_admitted(self, queue: Queue, found: list[Excess], needs: Needs) -> Why:
        """Explain a refused admission by the queue's capability, other queues' guarantees, or the cluster's size."""
        return self._why_at_limit(queue, found, needs) or held_for_admitted()

    def admitted(self, job: Job) -> None:
        """Reserve an admitted job's minimum in its queue."""
        if job.min_resources is None or job.queue is None:
            return
        row = job.queue.row
        for name, amount in self._ssn.admission_minimum(job).items():
            place = (row, self._column[name])
            self._admitted[place] = self._admitted.get(place, 0.0) + amount

    def _taken(self, row: int, name: str) -> float:
        column = self._column.get(name)
        if column is None:
            return 0.0
        table = self._ssn.queue_table
        reserved = table.cells.inqueue[column][row] + self._admitted.get((row, column), 0.0)
        taken: float = self._charged[column][row] + reserved - table.cells.elastic[column][row]
        return taken

    def _held(self, row: int, name: str) -> float:
        column = self._column.get(name)
        return 0.0 if column is None else self._charged[column][row]

    def _most(self, row: int, name: str) -> float:
        column = self._column.get(name)
        return 0.0 if column is None else float(self.limit[column, row])


def _weights(ssn: Session) -> FloatArray:
    weights: FloatArray | None = ssn.queue_weights()
    return ssn.queue_table.weight[: ssn.queue_table.n] if weights is None else weights


def _is_in_use(queue: Queue) -> bool:
    """Return whether a queue without jobs still owns a share: it has had jobs, or it has a protection limit."""
    return queue.departures > 0 or (queue.name != ROOT and PROTECTION_LIMIT in queue.obj.metadata.annotations)


def _is_partially_bound(task: Task) -> bool:
    """Return whether a pod belongs to a gang that is partially bound at this moment."""
    # `Job.partially_bound` alone does not show that, because it stays set until the session ends.
    return task.job is not None and task.job.partially_bound and not task.job.is_whole()


def _cells(amounts: FloatArray) -> Cells:
    return [memoryview(column) for column in amounts]
