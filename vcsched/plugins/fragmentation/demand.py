"""Scores nodes by demand, so that pods leave scarce nodes to the pods that can use no others.

A node is scarce because of its labels, its taints or its size. For example, of all nodes with 8 GPUs, perhaps only a
few have the CPUs that the largest pods need.

To measure demand, the recent requests of each pod form are spread evenly over all devices that such pods could use in
an empty cluster. The more demand falls on a node's devices, the lower the node scores.
"""

from collections.abc import Hashable, Iterable, Iterator
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.framework.plugin import Nodes, shared_by
from vcsched.kube.keys import CPU, MEMORY
from vcsched.model.node import taints_of
from vcsched.model.rules.node_affinity import evaluate, readers, rule_of
from vcsched.model.rules.taints import tolerations_of, untolerated
from vcsched.plugins.fragmentation.devices import ONE, Devices

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray, FloatArray
    from vcsched.framework.plugin import Ask, Form
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Taint
    from vcsched.plugins.fragmentation.mix import Asked


def devices_of(form: Form) -> Hashable:
    """Return the part of a form that `Demand.score` reads: its extended resources and limits."""
    return tuple((name, amount) for name, amount in form.request.by_name.items() if "/" in name), form.limits


class Demand:
    """A score that steers a pod away from the devices that are most in demand by recent pods.

    Demand is scaled so that the average device has a demand of 1.
    """

    def __init__(self, device: Devices, asked: Asked, ssn: Session, points: float) -> None:
        cluster = self._cluster = ssn.cluster
        nodes = Nodes(cluster, slice(0, cluster.nodes.n), cluster.nodes.n)
        self._device = device
        self._points = points
        devices = device.installed(nodes)
        self._demand: FloatArray = np.zeros(0)
        self._epoch = self._position = -1
        self._prices: dict[Form, float] = {}
        for form, suits in self._suitable(asked.forms, nodes):
            usable = devices[suits].sum()
            if usable:
                self._prices[form] = asked.forms[form] * devices.sum() / usable

    @shared_by(devices_of)
    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by minus the demand on one of its devices, times the number of devices that the pod takes."""
        return self._by_row()[nodes.rows] * (self._device.requested(ask.form) / ONE * -self._points)

    def applies(self, ask: Ask) -> bool:
        return self._device.requested(ask.form) > 0

    def _by_row(self) -> FloatArray:
        """Return, for each node, the demand on one of the node's devices.

        One cached result serves all shapes. A row is recomputed when its node object changes. All rows are recomputed
        when the node table is rebuilt.
        """
        cluster = self._cluster
        n, log = cluster.nodes.n, cluster.node_log
        if self._position != log.position or self._epoch != cluster.epoch or len(self._demand) != n:
            is_same_table = self._epoch == cluster.epoch and len(self._demand) == n
            rows = log.all_since(self._position) if is_same_table else None
            if rows is None:
                self._demand = self._falls_on(Nodes(cluster, slice(0, n), n))
            else:
                self._demand[rows] = self._falls_on(Nodes(cluster, rows, len(rows)))
            self._epoch, self._position = cluster.epoch, log.position
        return self._demand

    def _falls_on(self, nodes: Nodes) -> FloatArray:
        total = np.zeros(nodes.k)
        for form, suits in self._suitable(self._prices, nodes):
            total += self._prices[form] * suits
        return total

    def _suitable(self, forms: Iterable[Form], nodes: Nodes) -> Iterator[tuple[Form, BoolArray]]:
        """Yield each form with a mask of the nodes that could run a pod of that form if they were empty."""
        cpu, memory = nodes.alloc[CPU], nodes.alloc[MEMORY]
        allowed: dict[Hashable, BoolArray] = {}  # most forms differ only in cpu and memory
        for form in forms:
            key = rule_of(form), tolerations_of(form), self._device.need(form)
            if (mask := allowed.get(key)) is None:
                mask = allowed[key] = _allowed(form, nodes) & self._device.suffice(form, nodes)
            yield form, mask & (cpu >= form.request.get(CPU)) & (memory >= form.request.get(MEMORY))


def _allowed(form: Form, nodes: Nodes) -> BoolArray:
    """Return a mask of the nodes whose taints and labels allow a pod of the form."""

    def is_open(taints: tuple[Taint, ...] | None) -> bool:
        return untolerated(taints or (), tolerations_of(form)) is None

    tolerated: BoolArray = nodes.attribute(taints_of).where(is_open)
    rule = rule_of(form)
    return evaluate(rule, tolerated, *readers(nodes)) if rule.restricts else tolerated
