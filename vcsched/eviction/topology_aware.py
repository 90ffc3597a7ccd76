"""Topology-aware preemption: computes victims on several nodes, and takes the node with the lowest cost (spec 04 §6.6).

The dry run uses the real columns under a statement that is always rolled back, so every filter sees the
node as it would be; nothing is copied.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from vcsched.eviction.on_node import Eviction, evict_until, reprieve
from vcsched.eviction.victims import in_order
from vcsched.framework.statement import Statement
from vcsched.placement.fit import fit_test, has_room
from vcsched.placement.nominations import WithoutLeaving

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.conf.arguments import Arguments
    from vcsched.eviction.victims import PreemptionContext, Unit
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.task import Task

OFFSET = 1 << 31  # makes priorities positive before they are summed


class TopologyAware:
    """The variant with its three arguments."""

    def __init__(self, ssn: Session, arguments: Arguments) -> None:
        self._ssn = ssn
        self._percentage = arguments.int("minCandidateNodesPercentage", 10)
        # one node that happens to come first may have more important victims than the others
        self._at_least = arguments.int("minCandidateNodesAbsolute", 100 if ssn.eviction_policy.preempt_spares else 1)
        self._at_most = arguments.int("maxCandidateNodesAbsolute", 100)

    def attempt(self, ctx: PreemptionContext, rows: IntArray, parent: Statement) -> bool:
        """Take the cheapest of enough candidate nodes; its operations go to `parent`."""
        ssn = self._ssn
        count = len(rows)
        enough = min(max(count * self._percentage // 100, self._at_least), self._at_most, count)
        start = ssn.rng.randrange(count)
        found: list[Eviction] = []
        for i in range(count):
            if len(found) >= enough:
                break
            node = ssn.cluster_state.node_at[rows[(start + i) % count]]
            assert node is not None
            units = self._on_node(ctx, node)
            if units:
                found.append(Eviction(node, units))
        if not found:
            return False
        best = min(found, key=self._cost)
        node, units = best.node, best.units
        statement = ssn.statement()
        for unit in units:
            for victim in unit:
                statement.evict(victim, ctx.reason(unit))
        if statement.pipeline(ctx.ask.task, node, after_eviction=True):
            statement.rollback()
            return False
        parent.absorb(statement)
        return True

    def _on_node(self, ctx: PreemptionContext, node: Node) -> list[Unit]:
        """Who must go from this node, empty if nobody or if it does not help."""
        ssn, ask = self._ssn, ctx.ask
        allowed = ctx.allowed(ctx.candidates(node))
        ssn.metrics.preemption_tried(len(allowed))
        if not allowed or not has_room(ssn, ask.task, node, allowed):
            return []
        trial = Statement(ssn, is_trial=True)
        needed = self._needed if ssn.eviction_policy.asks_filters else self._needed_by_copies
        with WithoutLeaving(ssn, node):
            units = needed(ctx, node, allowed, trial)
        trial.rollback()
        return units

    def _needed(self, ctx: PreemptionContext, node: Node, allowed: Sequence[Task], trial: Statement) -> list[Unit]:
        """With all filters asked on the node as it will be."""
        assert ctx.ask.queue is not None
        enough = fit_test(ctx.ssn, ctx.ask, node, ctx.ask.queue)
        units = evict_until(ctx, trial, in_order(ctx, allowed), enough)
        return reprieve(ctx, trial, units, enough) if units else []

    def _needed_by_copies(
        self, ctx: PreemptionContext, node: Node, allowed: Sequence[Task], trial: Statement
    ) -> list[Unit]:
        """As Volcano finds them, which tries on copies of the node: jobs keep their order meanwhile, only filters
        that simulate are asked, and of a queue not whether it is open. Where it is at its limit even without the
        victims, they go all the same."""
        ssn, ask = ctx.ssn, ctx.ask
        refused = not ssn.simulate_remove_task and ssn.simulate_predicate(ask, node) is not None

        def filters_pass() -> bool:
            return not refused and ssn.simulate_predicate(ask, node) is None

        def enough() -> bool:
            return ssn.simulate_allocatable(ask.queue, ask.task) and has_room(ssn, ask.task, node) and filters_pass()

        units = evict_until(ctx, trial, iter(list(in_order(ctx, allowed))), enough)
        if units is None and filters_pass():
            units = [[op.task] for op in trial.ops]
        return reprieve(ctx, trial, units, enough) if units else []

    def _cost(self, candidate: Eviction) -> tuple[object, ...]:
        """Nodes where gangs fall apart last; then the lowest priority of the first victim, the lowest sum, the
        fewest, and those that started last."""
        gone = candidate.victims
        priorities = [t.pod.spec.priority or 0 for t in gone]
        highest = max(priorities)
        started = [
            t.pod.status.start_time.timestamp() if t.pod.status.start_time is not None else self._ssn.now
            for t, priority in zip(gone, priorities, strict=True)
            if priority == highest
        ]
        total = sum(p + OFFSET for p in priorities)
        return (candidate.broken[1] > 0, candidate.broken, priorities[0], total, len(gone), -min(started))
