"""Evictions on one node: one victim after the other until the task fits, without unnecessary ones (spec 04 §6.5, §7).

Evictions are made tentatively in the cluster state: evict one pod, apply all filters to the node, stop when the task
fits, and undo the evictions that are not needed. Nothing is sent before the evictor's job is promised its room. Pods
that are being deleted already count as gone, so that no other pod is evicted for the same room.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from vcsched.eviction.victims import PreemptionContext, Unit, in_order
from vcsched.placement.fit import Test
from vcsched.placement.nominations import WithoutLeaving

if TYPE_CHECKING:
    from vcsched.eviction.freeable import EvictionCost
    from vcsched.framework.statement import Statement
    from vcsched.model.node import Node
    from vcsched.model.task import Task


@dataclass(slots=True)
class Eviction:
    """What an attempt on one node took."""

    node: Node
    units: list[Unit]

    @property
    def victims(self) -> list[Task]:
        return [task for unit in self.units for task in unit]

    @property
    def broken(self) -> tuple[int, int]:
        """(highest priority, number of pods) of the gangs that are broken; (…, 0) if there are none."""
        lost = [task for unit in self.units if len(unit) > 1 for task in unit]
        return (max((t.job.priority for t in lost if t.job is not None), default=0), len(lost))

    @property
    def price(self) -> EvictionCost:
        """The least important victims, of these the fewest; gangs that go whole cost more than any others."""
        pods, highest, _ = self.cost
        return (self.broken[1] > 0, highest, pods)

    @property
    def cost(self) -> tuple[int, int, int]:
        """Fewest victims, then the least important ones."""
        priorities = [t.job.priority if t.job is not None else 0 for t in self.victims]
        return (len(priorities), max(priorities, default=0), sum(priorities))


def evict_until(ctx: PreemptionContext, statement: Statement, order: Iterator[Task], enough: Test) -> list[Unit] | None:
    """Evict victims in this order until `enough()`; None if all of them do not make it. The test comes first, so
    nobody is evicted where the task fits already. A whole gang is one unit, with what it lost before."""
    units: list[Unit] = []
    while not enough():
        victim = next(order, None)
        if victim is None:
            return None
        unit = ctx.unit(victim)
        if not unit:
            continue
        reason = ctx.reason(unit)
        for one in unit:
            statement.evict(one, reason)
        if len(unit) > 1:
            mine = [earlier for earlier in units if earlier[0].job is victim.job]
            units = [earlier for earlier in units if earlier[0].job is not victim.job]
            unit = [task for earlier in mine for task in earlier] + unit
        units.append(unit)
    return units


def reprieve(ctx: PreemptionContext, statement: Statement, units: list[Unit], enough: Test) -> list[Unit]:
    """Give back every unit that is not needed, last taken first; returns those that stay evicted. The last one
    taken is needed: without it there was not enough."""
    kept = units[-1:]
    for unit in reversed(units[:-1]):
        for task in reversed(unit):
            statement.spare(task)
        if not enough():
            reason = ctx.reason(unit)
            for task in unit:
                statement.evict(task, reason)
            kept.append(unit)
    return kept


def make_room(
    ctx: PreemptionContext,
    node: Node,
    allowed: Sequence[Task],
    parent: Statement,
    enough: Test,
    *,
    keep_all: bool = False,
) -> Eviction | None:
    """Evict on a node until the task fits, and promise it the room; the operations are added to `parent`.

    With `keep_all` nobody who was taken is given back.
    """
    statement = ctx.ssn.statement()
    with WithoutLeaving(ctx.ssn, node):
        units = evict_until(ctx, statement, in_order(ctx, allowed), enough)
        if units is not None and not keep_all:
            units = reprieve(ctx, statement, units, enough)
    if units is None or statement.pipeline(ctx.ask.task, node, after_eviction=_shows(ctx, units)):
        statement.rollback()
        return None
    parent.absorb(statement)
    return Eviction(node, units)


def _shows(ctx: PreemptionContext, units: list[Unit]) -> bool:
    """Whether the promise becomes a nomination. Volcano's preempt forgets that best-effort victims take
    room of a kind, too (spec 04 §6.5)."""
    if not ctx.ssn.eviction_policy.preempt_spares and not ctx.between_queues:
        return any(not task.best_effort for unit in units for task in unit)
    return bool(units)
