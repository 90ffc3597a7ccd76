"""Counts how many of a gang's pods would fit a domain without some victims, by resource requests alone.

The count is an upper bound, and much cheaper than a dry run. It is used to pick the sets of victims that are worth a
dry run. In this module, a *slot* is the room for one pending pod on a node.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.space import PODS
from vcsched.model.status import HOLDING
from vcsched.search.slots import slots_in
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.node_set import NodeSet
    from vcsched.columns.table import BoolArray, FloatArray, IntArray
    from vcsched.framework.session import Session
    from vcsched.model.form import Shape
    from vcsched.model.task import Task
    from vcsched.search.rules import Ask

Freed = dict[int, dict[int, float]]
"""The resources that evictions would free: node row -> resource column -> amount."""


class PendingPods:
    """The pending pods of a gang that have one shape. `usable` marks the nodes where evictions could make them fit."""

    def __init__(self, ssn: Session, ask: Ask, *, is_alone: bool) -> None:
        self.ask = ask
        self.count = 0
        self.exclusive = 0  # those of which a node takes only one
        self.needs = [(column, amount) for column, amount in ask.request.items if amount > 0]
        self.usable: BoolArray = np.zeros(ssn.node_table.n, dtype=np.bool_)
        if is_alone:
            self.usable[ssn.search.openable(ask)] = True
        else:  # its pod affinity may be met by the gang's other pods
            self.usable = ~ssn.search.state(ask).node.refused
        if ssn.reservations.exist and ssn.pre_predicate(ask.task) is None:
            rows = self.usable.nonzero()[0]
            self.usable[rows[ssn.reservations.reserved_for_others(ask, rows)]] = False

    def rule_out_unchanging(self, ssn: Session, with_victims: IntArray) -> None:
        """Remove from `usable` the nodes that refuse these pods' held resources, such as devices, and that no pod will
        leave.

        `with_victims` are the nodes from which a pod might be evicted. Comparing amounts alone would miss such a
        refusal. For example, a node may have enough free GPU memory, but spread over several cards.
        """
        if not self.ask.task.held or self.ask.task.nominated:
            return
        stays = ssn.node_table.releasing[PODS, : len(self.usable)] == 0
        stays[with_victims] = False
        if (stays & (self.slots(ssn.node_table.future) > 0)).any():
            for column in ssn.search.state(self.ask).filters:
                if column.filter.reads == "room":
                    self.usable &= ~stays | (column.codes == 0)

    def at_most(self, slots: FloatArray) -> FloatArray:
        """Return `slots`, the number of these pods that fit each node, capped at the number that may share one node."""
        return np.minimum(slots, self.count - max(0, self.exclusive - 1))

    def slots(self, free: FloatArray) -> FloatArray:
        """Return how many of these pods fit each node, given the free resources of all nodes."""
        slots: FloatArray = slots_in(free[:, : len(self.usable)], self.ask.request.items) * self.usable
        return slots


def wanted_pods(ssn: Session, tasks: list[Task]) -> list[PendingPods]:
    """Group pending pods by shape."""
    asks = [ssn.search.ask(task) for task in tasks]
    is_alone = all(ask.shape is asks[0].shape for ask in asks)
    by_shape: dict[Shape, PendingPods] = {}
    for task, ask in zip(tasks, asks, strict=True):
        if ask.shape not in by_shape:
            by_shape[ask.shape] = PendingPods(ssn, ask, is_alone=is_alone)
        by_shape[ask.shape].count += 1
        if ssn.one_per_node(task):
            by_shape[ask.shape].exclusive += 1
    return list(by_shape.values())


def freed_by(tasks: Iterable[Task]) -> Freed:
    """Return what evicting these pods would free. Pods that are evicted already free nothing."""
    freed: Freed = {}
    for task in tasks:
        if task.node is not None and task.status in HOLDING:
            amounts = freed.setdefault(task.node.row, {})
            for column, amount in task.request.items:
                amounts[column] = amounts.get(column, 0.0) + amount
    return freed


class Slots:
    """Counts how many pods of each of a gang's shapes fit a node set. Call `update` for the nodes whose pods have
    changed.
    """

    def __init__(self, ssn: Session, shapes: list[PendingPods], minimum: int, nodes: NodeSet) -> None:
        self._ssn, self.shapes, self._minimum = ssn, shapes, minimum
        inside = np.zeros(ssn.node_table.n, dtype=np.bool_)
        inside[nodes.among(np.arange(len(inside)))] = True
        self._usable: list[list[bool]] = [(wanted.usable & inside).tolist() for wanted in shapes]
        by_row = [wanted.slots(ssn.node_table.future) * inside for wanted in shapes]
        self._by_row: list[list[float]] = [slots.tolist() for slots in by_row]
        self._totals = [float(slots.sum()) for slots in by_row]

    def lacking(self, freed: Freed | None = None) -> float:
        """Return for how many pods of the gang's minimum there is no room. The amounts in `freed`, if given, count as
        free.
        """
        fitting = 0.0
        for number, wanted in enumerate(self.shapes):
            total = self._totals[number]
            for row, amounts in freed.items() if freed else ():
                total += self._on(number, row, amounts) - self._by_row[number][row]
            fitting += min(total, wanted.count)
        return max(0.0, self._minimum - fitting)

    def update(self, rows: Iterable[int]) -> None:
        """Count again how many pods fit these nodes, after their pods have changed."""
        for row in rows:
            for number, slots in enumerate(self._by_row):
                now = self._on(number, row, {})
                self._totals[number] += now - slots[row]
                slots[row] = now

    def shortfall(self, number: int, row: int) -> dict[int, float]:
        """Return the amounts that a node lacks to fit one more pod of the shape `self.shapes[number]`.

        Return {} if such pods cannot use the node, or if there is already room for all of them.
        """
        wanted, future = self.shapes[number], self._ssn.node_table.cells.future
        if not self._usable[number][row] or self._totals[number] >= wanted.count:
            return {}
        more = self._by_row[number][row] + 1
        short = {column: more * amount - future[column][row] for column, amount in wanted.needs}
        return {column: amount for column, amount in short.items() if amount > EPSILON}

    def _on(self, number: int, row: int, freed: dict[int, float]) -> float:
        if not self._usable[number][row]:
            return 0.0
        future, most = self._ssn.node_table.cells.future, np.inf
        for column, amount in self.shapes[number].needs:
            most = min(most, (future[column][row] + freed.get(column, 0.0) + EPSILON) // amount)
        return max(most, 0.0)
