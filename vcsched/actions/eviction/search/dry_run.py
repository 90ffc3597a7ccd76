"""The dry run: evict one victim after the other until a task fits, then reprieve the unnecessary ones (spec 04 §6.5).

The evictions are made in the cluster state itself, under a statement that can be undone, so every filter sees the node
as it would be. Pods that are already terminating count as gone, so that no further pod is evicted for their resources.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING

from vcsched.actions.eviction.search.cost import loss_of
from vcsched.actions.eviction.victims import gangs
from vcsched.actions.eviction.victims.candidates import PreemptionContext, Unit, in_order
from vcsched.actions.eviction.victims.limits import AT_ONCE
from vcsched.actions.placement.fit import Test, WithoutLeaving, fit_test, has_room, may_hold

if TYPE_CHECKING:
    from vcsched.framework.statement import Statement
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class Eviction:
    """The result of a successful dry run: the task's node and the victims.

    If there is a single victim, `kind` is its kind as in `index.Victim`.
    """

    def __init__(self, node: Node, units: list[Unit]) -> None:
        self.node = node
        self.units = units
        self.victims = [task for unit in units for task in unit]
        self.priorities = [task.job.priority if task.job is not None else 0 for task in self.victims]
        self.breaks_a_gang = any(len(unit) > 1 for unit in units)
        self.kind = 0

    def apply(self, ctx: PreemptionContext, parent: Statement) -> bool:
        """Redo the evictions and pipeline the task, under `parent`. Return False if the task cannot be pipelined."""
        statement = ctx.ssn.statement()
        for unit in self.units:
            for victim in unit:
                statement.evict(victim, ctx.reason(unit))
        if statement.pipeline(ctx.ask.task, self.node, after_eviction=bool(self.units)):
            statement.rollback()
            return False
        parent.absorb(statement)
        return True


def evict_on_node(
    ctx: PreemptionContext, node: Node, allowed: Sequence[Task], trial: Statement, limit: Iterable[Task] | None = None
) -> Eviction | None:
    """Evict `allowed` pods of a node until the task fits, and pipeline the task. On failure, roll back `trial`.

    Pass `limit` if the task's queue is at a limit. `limit` has the pods, on any node, that count against the queue's
    limit. These pods are evicted only if the victims on `node` do not bring the queue under the limit. Finally, the
    unnecessary victims of both groups are spared.
    """
    ssn, ask = ctx.ssn, ctx.ask
    assert ask.queue is not None
    fits = fit_test(ssn, ask, node, ask.queue)
    with WithoutLeaving(ssn, node, ask):
        units = evict_until(ctx, trial, in_order(ctx, allowed), fits if limit is None else partial(_takes, ctx, node))
        if units is not None and limit is not None:
            units = evict_within_limit(ctx, trial, limit, units)
        if units is not None:
            units = reprieve(ctx, trial, units, fits) if limit is None or fits() else None
    if units is None or trial.pipeline(ask.task, node, after_eviction=bool(units)):
        trial.rollback()
        return None
    return Eviction(node, units)


def _takes(ctx: PreemptionContext, node: Node) -> bool:
    return has_room(ctx.ssn, ctx.ask.task, node) and not ctx.ssn.search.reasons_at(ctx.ask, node.row, room=False)


def evict_within_limit(
    ctx: PreemptionContext, statement: Statement, victims: Iterable[Task], before: Sequence[Unit] = ()
) -> list[Unit] | None:
    """Evict from `victims`, in order, until the task fits its queue's limits.

    Return the evicted units, or None if evicting all victims is not enough.
    """
    assert ctx.ask.queue is not None
    is_within = partial(may_hold, ctx.ssn, ctx.ask.queue, ctx.ask.task)
    return evict_until(ctx, statement, _allowed_in_batches(ctx, victims), is_within, before)


def _allowed_in_batches(ctx: PreemptionContext, victims: Iterable[Task]) -> Iterator[Task]:
    left = filter(ctx.may_look_at, victims)
    while batch := list(islice(left, AT_ONCE)):
        yield from _with_cheaper_gangs(ctx, ctx.allowed(batch))


def _with_cheaper_gangs(ctx: PreemptionContext, victims: list[Task]) -> Iterator[Task]:
    """Yield the victims in eviction order, but put a whole gang before a single pod whose eviction costs more."""
    ssn = ctx.ssn
    needed = {task.job: task for task in reversed(victims) if ssn.eviction_policy.whole_gangs and gangs.breaks(task)}
    losses = {task: loss_of(ssn, [task, *gangs.others(task)]) for task in needed.values()}
    whole = sorted(losses, key=losses.__getitem__, reverse=True)
    for victim in in_order(ctx, victims):
        while whole and losses[whole[-1]] < loss_of(ssn, [victim]):
            yield whole.pop()
        yield victim


def evict_until(
    ctx: PreemptionContext, statement: Statement, order: Iterator[Task], enough: Test, before: Sequence[Unit] = ()
) -> list[Unit] | None:
    """Evict victims from `order` until `enough()` is true.

    Return the victims grouped into units, or None if evicting all victims is not enough. A *unit* is a list of pods
    that are evicted together. A gang that is evicted as a whole is one unit. That unit also takes in the gang's earlier
    victims, from this call or from `before`.

    `enough()` is tested first, so nothing is evicted for a task that fits already.
    """
    units = list(before)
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
    """Undo the eviction of every unit that is not needed, latest first, and return the units that stay evicted.

    The unit that was evicted last is not tested, because `enough()` was false without it.
    """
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
