"""The dry run on one node: evict victims one by one until a task fits, then spare the unnecessary ones (spec 04 §6.5).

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
    """The result of a successful dry run: the node on which the pending task fits, and the victims to evict for it.

    `units` groups the victims: each group is a single pod, or a gang that is evicted as a whole. If there is a single
    victim, `kind` is its class in the victim index (see `index.Victim`).
    """

    def __init__(self, node: Node, units: list[Unit]) -> None:
        self.node = node
        self.units = units
        self.victims = [task for unit in units for task in unit]
        self.priorities = [task.job.priority if task.job is not None else 0 for task in self.victims]
        self.breaks_a_gang = any(len(unit) > 1 for unit in units)
        self.kind = 0

    def apply(self, ctx: PreemptionContext, parent: Statement) -> bool:
        """Make these evictions again, pipeline the pending task on the node, and add the operations to `parent`.

        Return False, and change nothing, if the task cannot be pipelined.
        """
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
    """Evict `allowed` pods of a node until the pending task of `ctx` fits, and pipeline the task there.

    The operations are added to `trial`. On failure, `trial` is rolled back, and the result is None.

    If the task's queue is at a limit, pass as `limit` the pods on any node that count against that limit. They are
    evicted only if the victims on `node` do not bring the queue under the limit. Victims that turn out to be
    unnecessary are spared.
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
    """Evict from `victims`, in order, until the pending task of `ctx` fits its queue's limits.

    Return all evicted pods, grouped as by `evict_until`, or None if evicting all victims is not enough. `before` has
    the groups that were already evicted for this task.
    """
    assert ctx.ask.queue is not None
    is_within = partial(may_hold, ctx.ssn, ctx.ask.queue, ctx.ask.task)
    return evict_until(ctx, statement, _allowed_in_batches(ctx, victims), is_within, before)


def _allowed_in_batches(ctx: PreemptionContext, victims: Iterable[Task]) -> Iterator[Task]:
    left = filter(ctx.may_look_at, victims)
    while batch := list(islice(left, AT_ONCE)):
        yield from _with_cheaper_gangs(ctx, ctx.allowed(batch))


def _with_cheaper_gangs(ctx: PreemptionContext, victims: list[Task]) -> Iterator[Task]:
    """Yield the victims in eviction order, except that a gang moves ahead of a single pod if evicting the whole gang
    costs less.

    One pod of the gang is yielded in its place.
    """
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
    """Evict victims from `order` until `enough()` is true. Nothing is evicted if it is true from the start.

    Return the victims in groups, or None if evicting all victims is not enough. A group is a single pod, or all evicted
    pods of a gang that falls below its minimum. `before` has the groups that were already evicted for the same task,
    and is part of the result.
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
    """Undo the evictions that are not needed to keep `enough()` true, and return the groups of victims that stay
    evicted.

    Each group in `units` is spared as a whole or not at all, the latest first. The last group always stays evicted,
    because `enough()` was false before its eviction.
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
