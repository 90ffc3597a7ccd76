"""Volcano's victim searches (spec 04 §6, §7), which replace `VictimSearch` when a compatibility switch asks for that.

Volcano tries nodes in a fixed order, takes the first on which evictions work, and remembers no failures. Each class
says which switch selects which of Volcano's rules.
"""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, ClassVar, override

import numpy as np

from vcsched.actions.eviction.search.dry_run import Eviction, evict_until, reprieve
from vcsched.actions.eviction.search.rules import VictimRules
from vcsched.actions.eviction.search.victim_search import VictimSearch
from vcsched.actions.eviction.victims.candidates import closed_for_good, in_order, rows_to_try
from vcsched.actions.eviction.victims.shares import predictors
from vcsched.actions.placement.fit import Test, WithoutLeaving, fit_test, has_room
from vcsched.actions.placement.role_errors import RoleErrors
from vcsched.cache.writes.evictions import EvictionRecords
from vcsched.columns.journal import EVICT, UNDONE
from vcsched.framework.orders import waiting_tasks
from vcsched.framework.statement import Statement
from vcsched.model import podflags
from vcsched.model.status import UNRESOLVABLE
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.actions.eviction.victims.candidates import PreemptionContext, Unit
    from vcsched.columns.journal import Op
    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task
    from vcsched.search.rules import Ask


def preempt_search(ssn: Session) -> VictimSearch:
    """Return the search for `preempt` under the session's switches."""
    return VictimSearch() if ssn.eviction_policy.preempt_spares else ReferencePreempt()


def reclaim_search(ssn: Session) -> VictimSearch:
    """Return the search for `reclaim` under the session's switches."""
    is_default = ssn.eviction_policy.reclaim_spares and ssn.compat.reclaim_node_order != "rotating"
    return VictimSearch() if is_default else ReferenceReclaim()


class _Reference(VictimSearch):
    skips_jobs: ClassVar[bool] = False

    @override
    def make_room_for(self, job: Job, further: int = 0) -> None:
        """Try to evict for each pending task of the job.

        Even a task that no eviction can help is tried. With node sampling, each search moves the node at which the next
        one begins, so skipping a task would change later decisions.
        """
        if self.ssn.topology.layout(job) is not None:
            super().make_room_for(job)
            return
        statement = self.ssn.statement()
        for task in waiting_tasks(self.ssn, job):
            if not self.ssn.job_starving(job):
                break
            if self.rules.may_evict_for(task):
                self.place(task, statement)
        self._settle(statement, job)

    def _settle(self, statement: Statement, job: Job) -> None:
        self._committer.settle(statement, job)

    def _without_reprieve(
        self, ctx: PreemptionContext, node: Node, allowed: Sequence[Task], parent: Statement, enough: Test
    ) -> Eviction | None:
        """Evict on a node until `enough()` is true and pipeline the task, without sparing unnecessary victims.

        Preempt does not nominate a task whose victims are all best-effort pods (spec 04 §6.5).
        """
        trial = self.ssn.statement()
        with WithoutLeaving(self.ssn, node):
            units = evict_until(ctx, trial, in_order(ctx, allowed), enough)
        found = Eviction(node, units or [])
        nominates = any(ctx.between_queues or not victim.best_effort for victim in found.victims)
        if units is None or trial.pipeline(ctx.ask.task, node, after_eviction=nominates):
            trial.rollback()
            return None
        parent.absorb(trial)
        return found


class ReferencePreempt(_Reference):
    """Volcano's search for `preempt`, which takes the best-scoring node on which enough pods may be evicted.

    The switch `preemptNoReprieve` selects it.
    """

    @override
    def begin(self, rules: VictimRules) -> None:
        super().begin(rules)
        self._arguments = self.ssn.configuration.arguments_of(rules.action)
        self._samples = self._arguments.bool("enableTopologyAwarePreemption", False)
        self._errors = RoleErrors() if RoleErrors.are_kept(self.ssn, rules.action) else None

    @override
    def reprieves(self) -> bool:
        return False

    @override
    def exchange(self, task: Task, rules: VictimRules) -> bool:
        """Evict pods of the task's own job to place the task, and commit even if the job still cannot start."""
        assert task.job is not None
        statement = self._place_under(task, rules)
        if not statement:
            return False
        self._committer.commit(statement, task.job)
        return True

    @override
    def place(self, task: Task, parent: Statement, *, remember: bool = True) -> bool:
        ssn, ask = self.ssn, self.ssn.search.ask(task)
        if not _may_preempt_again(ssn, ask) or not self.pre_filters_pass(task):
            return False
        index, kinds = self.rules.index(ask)
        has_role_errors = self._errors is not None and bool(task.role)
        has_victims = not index.is_empty() and (self._samples or index.could_fit(ssn, ask, kinds))
        if not has_role_errors and not has_victims and not len(self.free_rows(ask)):
            ssn.search.pass_over(ask)
            return False
        rows = rows_to_try(ssn, ask, are_all=False)
        if has_role_errors:
            rows = self._open_to_role(task, rows)
        if not len(rows):
            return False
        ctx = self.rules.context(ask)
        if self._samples:
            return self._cheapest_of_sample(ctx, rows, parent)
        is_possible = np.zeros(ssn.node_table.n, dtype=np.bool_)
        is_possible[index.rows_that_could_fit(ask.request, kinds)] = is_possible[self.free_rows(ask)] = True
        possible = rows[is_possible[rows]]
        assert ask.queue is not None
        for row in ssn.search.ranked(ask, rows, possible).tolist() if len(possible) else ():
            node, allowed = self._allowed_on(ctx, row)
            if has_room(ssn, task, node, allowed) and self._without_reprieve(
                ctx, node, allowed, parent, fit_test(ssn, ask, node, ask.queue)
            ):
                return True
        return False

    def _allowed_on(self, ctx: PreemptionContext, row: int) -> tuple[Node, list[Task]]:
        node = self.ssn.cluster_state.node_at[row]
        assert node is not None
        victims = self.rules.index(ctx.ask)[0].victims_on(node)
        allowed = ctx.allowed([victim for victim, _ in victims if ctx.may_look_at(victim)])
        self.rules.count_attempt(len(allowed))
        return node, allowed

    def _open_to_role(self, task: Task, rows: IntArray) -> IntArray:
        """Return `rows` without the nodes that have refused an earlier task of the same role as `task`."""
        assert self._errors is not None
        nodes = self.ssn.node_table
        examined = nodes.alive[: nodes.n] & ~closed_for_good(self.ssn, task)
        passing = np.zeros_like(examined)
        passing[rows] = True
        return rows[~self._errors.closed_to_role(task, examined, passing)[rows]]

    # ------------------------------------------------------------------ enableTopologyAwarePreemption (spec 04 §6.6)

    def _cheapest_of_sample(self, ctx: PreemptionContext, rows: IntArray, parent: Statement) -> bool:
        """Find victims on a sample of the nodes in `rows`, and apply the cheapest eviction to `parent`. Return whether
        one was applied.

        The sample is the first nodes on which a dry run succeeds, counted from a random node.
        """
        argument, count = self._arguments.int, len(rows)
        wanted = max(
            count * argument("minCandidateNodesPercentage", 10) // 100, argument("minCandidateNodesAbsolute", 1)
        )
        wanted = min(wanted, argument("maxCandidateNodesAbsolute", 100))
        found: list[Eviction] = []
        for row in np.roll(rows, -self.ssn.rng.randrange(count)).tolist():
            if len(found) >= wanted:
                break
            node, allowed = self._allowed_on(ctx, row)
            if allowed and has_room(self.ssn, ctx.ask.task, node, allowed):
                trial = Statement(self.ssn, is_dry_run=True)
                with WithoutLeaving(self.ssn, node):
                    units = self._victims_in_sample(ctx, node, allowed, trial)
                trial.rollback()
                if units:
                    found.append(Eviction(node, units))
        return bool(found) and min(found, key=self._cost_in_sample).apply(ctx, parent)

    def _victims_in_sample(
        self, ctx: PreemptionContext, node: Node, allowed: Sequence[Task], trial: Statement
    ) -> list[Unit]:
        """Evict `allowed` pods in the statement `trial` until the pending task fits the node. Return the victims, or []
        on failure.

        With the switch `evictUnchecked`, this imitates Volcano, which simulates the evictions on a copy of the node:

        - The order of the victims is fixed before the first is evicted.
        - The filters are asked only if a plugin supports such a simulation.
        - The victims are returned even if the task's queue is still at its limit without them.
        """
        ssn, ask = ctx.ssn, ctx.ask
        assert ask.queue is not None
        if ssn.eviction_policy.asks_filters:
            fits = fit_test(ssn, ask, node, ask.queue)
            return reprieve(ctx, trial, evict_until(ctx, trial, in_order(ctx, allowed), fits) or [], fits)

        def is_refused() -> bool:
            if not ssn.simulate_predicate:
                return False
            return ssn.simulate_predicate(ask, node) is not None or bool(
                ssn.search.reasons_at(ask, node.row, room=False)
            )

        stays_refused = not ssn.simulate_remove_task and is_refused()

        def filters_pass() -> bool:
            return not (stays_refused or is_refused())

        def enough() -> bool:
            return ssn.simulate_allocatable(ask.queue, ask.task) and has_room(ssn, ask.task, node) and filters_pass()

        units = evict_until(ctx, trial, iter(list(in_order(ctx, allowed))), enough)
        if units is None and filters_pass():
            units = [[op.task] for op in trial.ops]
        return reprieve(ctx, trial, units or [], enough)

    def _cost_in_sample(self, eviction: Eviction) -> tuple[float, ...]:
        """Return the sort key of an eviction. The lowest key is the cheapest.

        The key compares, in order:

        - the gangs that break;
        - the priority of the first victim;
        - the sum of the victims' priorities;
        - the number of victims;
        - the start time of the most important victims, where later is cheaper.
        """
        broken = [task.job.priority for unit in eviction.units if len(unit) > 1 for task in unit if task.job]
        priorities = [victim.pod.spec.priority or 0 for victim in eviction.victims]
        starts = [victim.pod.status.start_time for victim in eviction.victims]
        started = min(
            start.timestamp() if start is not None else self.ssn.now
            for start, priority in zip(starts, priorities, strict=True)
            if priority == max(priorities)
        )
        total = sum(priorities) + (len(priorities) << 31)  # Volcano makes each priority positive
        return bool(broken), max(broken, default=0), len(broken), priorities[0], total, len(priorities), -started


def _may_preempt_again(ssn: Session, ask: Ask) -> bool:
    """Return whether a task may preempt, given that it may have a nominated node from an earlier preemption.

    The answer is False while the task passes the filters on that node, or while its earlier victims there are still
    terminating (spec 04 §6.4).
    """
    task = ask.task
    if not task.nominated:
        return True
    node = ssn.nodes.get(task.nominated)
    if node is None:
        return False
    reasons = ssn.search.reasons_at(ask, node.row, room=False)
    fit = task.job.fit_errors.get(task.uid) if task.job is not None else None
    was_pre_filtered = task.uid in ssn.pre_filtered or task.attempt is not None or (fit is not None and not fit.base)
    if not reasons and (was_pre_filtered or not ssn.pre_predicate):  # else Volcano's filters refuse every node
        return False
    if any(code == UNRESOLVABLE for code, _ in reasons):
        return True
    pods, priority = [other.pod for other in node.tasks.values()], task.pod.spec.priority or 0
    return not any(
        (pod.spec.priority or 0) < priority and pod.metadata.deletion_timestamp is not None and podflags.makes_way(pod)
        for pod in pods
    )


class ReferenceReclaim(_Reference):
    """Volcano's search for `reclaim`. Either of two compatibility switches selects it:

    - `reclaimNodeOrder: rotating` takes the first node on which enough pods may be evicted, instead of the cheapest.
    - `evictUnchecked` evicts even if a free node exists, checks no queue limit after the evictions, and does not
      spare unnecessary victims.
    """

    @override
    def begin(self, rules: VictimRules) -> None:
        super().begin(rules)
        self._rotates = self.ssn.compat.reclaim_node_order == "rotating"
        self._exhausted = _ExhaustedNodes(self.ssn)

    @override
    def reprieves(self) -> bool:
        return self.ssn.eviction_policy.reclaim_spares

    @override
    def free_node(self, ask: Ask) -> Node | None:
        return super().free_node(ask) if self.reprieves() else None

    @override
    def place(self, task: Task, parent: Statement, *, remember: bool = True) -> bool:
        if not self._rotates:
            return super().place(task, parent)
        if not self.pre_filters_pass(task):
            return False
        ssn, ask, before = self.ssn, self.ssn.search.ask(task), parent.mark()
        if (node := self.free_node(ask)) is not None:
            return not parent.pipeline(task, node)
        ctx = self.rules.context(ask)
        for row in self._exhausted.others(ask, rows_to_try(ssn, ask, are_all=False)):
            node = ssn.cluster_state.node_at[row]
            assert node is not None
            victims = ctx.candidates(node)
            are_enough = bool(victims) and has_room(ssn, task, node, victims)
            allowed = ctx.allowed(victims) if are_enough else []
            if not are_enough or not has_room(ssn, task, node, allowed):
                self._exhausted.add(ask, node, by_vote=are_enough)
            elif self.on_node(ctx, node, allowed, parent) is not None:
                self._exhausted.follow(parent.ops[before:])
                return True
        return False

    @override
    def on_node(
        self,
        ctx: PreemptionContext,
        node: Node,
        allowed: Sequence[Task],
        parent: Statement,
        limit: Iterable[Task] | None = None,
    ) -> Eviction | None:
        if self.reprieves() or limit is not None:
            return super().on_node(ctx, node, allowed, parent, limit)
        return self._without_reprieve(ctx, node, allowed, parent, fit_test(self.ssn, ctx.ask, node, None))

    @override
    def _settle(self, statement: Statement, job: Job) -> None:
        made = list(statement.ops)
        super()._settle(statement, job)
        self._exhausted.follow([op for op in made if op.state == UNDONE])


class _ExhaustedNodes:
    """The nodes on which `reclaim` has found too few victims for a request, so that later tasks with that request skip
    them.

    It serves `reclaimNodeOrder: rotating`, and lasts for one run of the action.

    The key is the task's request, or its shape and priority if a plugin's vote caused the failure. If the task's own
    queue has pods on the node, the key includes that queue. It always includes `Queue.protectors`. The value is the
    version that each node had when the search failed. A node gets a new version, and is tried again, in two
    cases:

    - A job that has a pod on the node changes.
    - A queue that has pods on the node gains resources, so that one of these pods may now be reclaimable.
    """

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        voters = ssn.reclaimable
        is_alike = voters.judges_alike and (bool(predictors(ssn)) or not voters.weighs_queues)
        is_alike = is_alike and not ssn.eviction_policy.reclaim_spares and not ssn.part(EvictionRecords).refusals
        self._remembers = is_alike and ssn.cluster_state.uses_caches
        self._versions: IntArray = np.zeros(ssn.node_table.n, dtype=np.int64)
        self._exhausted: dict[Hashable, IntArray] = {}
        self._large: dict[Request, BoolArray] = {}  # the nodes that the request would fit if they were empty
        self._listed: set[int] = set()
        self._rows: dict[Queue, dict[Request, list[int]]] = {}  # the listed rows, by queue and request of their pods

    def others(self, ask: Ask, rows: IntArray) -> Iterator[int]:
        """Yield the nodes among `rows` that are still worth trying for the task.

        A node is skipped if it is known to have too few victims, or if the task would not fit beside the pods pipelined
        there.
        """
        nodes, request = self._ssn.node_table, ask.request
        if request not in self._large:
            fits = [nodes.alloc[column, : nodes.n] > amount - 2 * EPSILON for column, amount in request.items]
            self._large[request] = np.all(fits, axis=0)
        rows = rows[self._large[request][rows]]
        for key in (*_keys(ask, None), *_keys(ask, ask.queue)):
            if key in self._exhausted:
                rows = rows[self._exhausted[key][rows] != self._versions[rows]]
        alloc, pipelined = nodes.cells.alloc, nodes.cells.pipelined
        for row in rows.data:
            if all(
                alloc[column][row] - pipelined[column][row] > amount - 2 * EPSILON for column, amount in request.items
            ):
                yield row

    def add(self, ask: Ask, node: Node, *, by_vote: bool) -> None:
        """Record that the victims on a node are not enough for the task.

        `by_vote` means that the node has enough pods, but the plugins allow too few of them to be evicted.
        """
        if not self._remembers:
            return
        pods = [(task.job.queue, task.request) for task in node.tasks.values() if task.job is not None]
        key = _keys(ask, ask.queue if any(queue is ask.queue for queue, _ in pods) else None)[by_vote]
        if key not in self._exhausted:
            self._exhausted[key] = np.full(len(self._versions), -1)
        self._exhausted[key][node.row] = self._versions[node.row]
        if node.row not in self._listed:
            self._listed.add(node.row)
            for queue, request in pods:
                if queue is not None:
                    self._rows.setdefault(queue, {}).setdefault(request, []).append(node.row)

    def follow(self, ops: Iterable[Op]) -> None:
        """Let later tasks try again the nodes that may have more victims now, after the operations in `ops` were made
        or undone.
        """
        gained: dict[Queue, None] = {}
        for op in ops if self._exhausted else ():
            job: Job = op.task.job
            nodes = [task.node for task in job.tasks.values()] if op.kind == EVICT else [op.node]
            self._versions[[node.row for node in nodes if node is not None]] += 1
            if job.queue is not None and (op.kind == EVICT) == (op.state == UNDONE):
                gained[job.queue] = None
        rules = self._ssn.reclaimable.spares if gained else []
        for queue in gained:
            for request, rows in self._rows.get(queue, {}).items():
                if any(rule.could(queue, request) for rule in rules):
                    self._versions[rows] += 1


def _keys(ask: Ask, queue: Queue | None) -> tuple[Hashable, Hashable]:
    protectors = () if ask.queue is None else ask.queue.protectors
    return (ask.request, queue, protectors), (ask.shape, ask.task.priority, queue, protectors)
