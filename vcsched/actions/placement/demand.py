"""Counts how many pending pods of a gang, sub-group or segment fit each topology domain."""

from collections.abc import Hashable
from typing import TYPE_CHECKING

import numpy as np

from vcsched.search.domain_slots import DomainSlots
from vcsched.search.slots import slots_in
from vcsched.search.summary import EPSILON

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray, FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.form import Shape
    from vcsched.model.task import Task
    from vcsched.model.topology.tree import Domain
    from vcsched.topology.layout import Constraint


class EqualPods:
    """The pending pods of one shape, and how many such pods fit each node and each domain.

    - `count`: the number of pending pods.
    - `bound`: how many fit if filters with `reads="job"`, such as reservations, are ignored. All jobs share this
      object.
    - `by_row`, `by_domain`: how many fit for this job. Nodes that those filters refuse count as 0.
    """

    def __init__(self, ssn: Session, task: Task, constraint: Constraint) -> None:
        self.ask = ssn.search.ask(task)
        self.count = 0
        state = ssn.search.state(self.ask)
        self.bound: DomainSlots = ssn.search.domain_slots(state, constraint.key)
        self.by_row: FloatArray = self.bound.by_row
        self.by_domain: FloatArray = self.bound.by_domain
        self.depends_on_other_nodes = state.live.depends_on_other_nodes
        self.kept_by = ""  # the reason of a job filter that refuses a node with free slots
        for column in state.live.of_job:
            refused = ((column.codes != 0) & (self.by_row > 0)).nonzero()[0]
            if len(refused):
                self.kept_by = self.kept_by or column.texts[column.reasons[refused[0]] - 1]
                self.by_row = np.where(column.codes != 0, 0.0, self.by_row)
                self.by_domain = constraint.tree.sums(self.by_row)


class Demand:
    """Some pending pods, grouped by shape, with how many of them fit each domain.

    The counts are upper bounds, and are not updated after the object is created.
    """

    def __init__(self, ssn: Session, tasks: list[Task], constraint: Constraint) -> None:
        self._ssn, self._tree = ssn, constraint.tree
        self.count = len(tasks)
        by_shape: dict[Shape, EqualPods] = {}
        for task in tasks:
            shape = ssn.search.shapes.of(task)
            if shape not in by_shape:
                by_shape[shape] = EqualPods(ssn, task, constraint)
            by_shape[shape].count += 1
        self.shapes = list(by_shape.values())
        self.main = self.shapes[0] if len(self.shapes) == 1 else max(self.shapes, key=_pressure)
        """The shape that is hardest to place: its pods need the largest fraction of the room that the cluster has for
        them.

        Domains are ranked by how many pods of this shape they fit.
        """

    def fitting(self) -> FloatArray:
        """Return how many of the pods fit each domain."""
        if len(self.shapes) == 1:
            return self.main.by_domain
        fitting: FloatArray = np.zeros(len(self._tree.domains))
        asked: dict[int, float] = {}
        for pods in self.shapes:
            fitting += np.minimum(pods.by_domain, pods.count)
            for column, amount in pods.ask.request.items:
                asked[column] = asked.get(column, 0.0) + amount * pods.count
        for column, amount in asked.items():
            free = self._tree.sums(np.maximum(self._ssn.node_table.future[column, : len(self._tree.leaf)], 0.0))
            fitting[(free < amount - EPSILON) & (fitting == self.count)] -= 1
        return fitting

    def fits_idle(self, wanted: int) -> BoolArray:
        """Return a mask of the domains in which `wanted` pods may fit without waiting for terminating pods."""
        table = self._ssn.node_table
        fitting: FloatArray = np.zeros(len(self._tree.domains))
        for pods in self.shapes:
            idle = np.minimum(pods.by_row, slots_in(table.idle[:, : table.n], pods.ask.request.items))
            fitting += np.minimum(self._tree.sums(idle), pods.count)
        return fitting >= wanted

    def signature(self, domain: Domain) -> Hashable:
        """Return a key that is equal for domains whose nodes are interchangeable for these pods.

        If the pods have failed in one domain, domains with the same key need not be tried. Each domain gets a unique
        key if a filter reads more than the node, as pod affinity does.
        """
        state = self._ssn.cluster_state
        if not state.uses_caches or any(pods.depends_on_other_nodes for pods in self.shapes):
            return domain
        state.distinct.refresh(state.epoch)
        columns = [state.distinct.of[domain.rows].tolist()]
        columns += [self._ssn.search.state(pods.ask).passing(room=True)[domain.rows].tolist() for pods in self.shapes]
        return tuple(sorted(zip(*columns, strict=True)))


def _pressure(pods: EqualPods) -> float:
    return pods.count / max(float(pods.by_domain[0]), 0.5)
