"""The node autoscaler of a trial. It adds at once the nodes that jobs ask for, and removes none.

The maximum of a pool is known only from the real autoscaler's refusals. Any other pool is assumed to have room.
"""

from __future__ import annotations

from collections import Counter
from datetime import UTC, datetime
from math import ceil
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from msgspec.structs import replace

from vcsched.cache.autoscaling.autoscaler import is_leaving, main_resource
from vcsched.daemon.trials.new_nodes import copies_of, kind_for
from vcsched.framework.autoscaling.manifests import terms_of
from vcsched.framework.autoscaling.rivals import could_use
from vcsched.framework.autoscaling.room import Rooms
from vcsched.framework.autoscaling.shortfall import Shortfall
from vcsched.kube.keys import HOSTNAME, KARPENTER_POOL, PODS
from vcsched.kube.objects import Node, NodeStatus, ObjectMeta
from vcsched.model import readiness
from vcsched.model.amounts.resources import quantities
from vcsched.model.outages import outage_of
from vcsched.model.rules.node_affinity import rule_of
from vcsched.model.rules.selectors import EXISTS, IN

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterator

    from vcsched.cache.cache import SchedulerCache
    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Object
    from vcsched.kube.objects.base import Quantities
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.rules.selectors import Requirement
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.task import Task

_PURCHASES = 2  # for one attempt, because several jobs may count on the same free nodes at first
_ANY = "new"  # the value of a label that the autoscaler is free to choose


class _Order(NamedTuple):
    """Pods of one form need nodes that meet these conditions. The autoscaler chooses the value of `label`."""

    form: Form
    conditions: tuple[Requirement, ...]
    label: str

    def labels(self) -> dict[str, str]:
        stated = [each for each in self.conditions if each.operator in (IN, EXISTS)]
        return {each.key: value for each in stated for value in each.values or [_ANY] if self.allows(each.key, value)}

    def allows(self, key: str, value: str | None) -> bool:
        return all(each.accepts(value) for each in self.conditions if each.key == key)


class SimulatedAutoscaler:
    """The last action of a trial's sessions. `objects` are those to create, and `served` the jobs that got nodes."""

    name = "autoscaler"

    def __init__(self, cache: SchedulerCache) -> None:
        self._cluster_state = cache.cluster_state
        nodes = [node for node in cache.cluster_state.nodes_by_name.values() if cache.autoscaler.may_remove(node)]
        self._bought = [node for node in nodes if not (outage_of(node) or is_leaving(node))]
        self._rows: dict[_Order, IntArray] = {}  # until the session ends
        self.objects: list[Object] = []
        self.served: set[Job] = set()
        self._has_refused = False
        self._rooms = Rooms()
        self._turns: Counter[Hashable] = Counter()  # by attempt
        self._headroom: dict[tuple[Form, str], float] = {}  # how much of a resource a full pool can still add
        for _, state, task in self._pending():
            if state.headroom is not None:
                pool = task.form, main_resource(task)
                self._headroom[pool] = max(self._headroom.get(pool, 0.0), state.headroom * task.request.get(pool[1]))

    def is_busy(self) -> bool:
        """Return whether another session must follow at the same moment."""
        return bool(self.objects) or self._has_refused or any(self._asks(job, s) for job, s, _ in self._pending())

    def execute(self, ssn: Session) -> None:
        self.objects, self._has_refused, self._rows = [], False, {}
        orders: dict[_Order, list[Task]] = {}
        for job, state, _ in list(self._pending()):
            if self._asks(job, state):
                self._answer(ssn, job, state, orders)
        for order, tasks in orders.items():
            self._buy(ssn, order, tasks)

    def _pending(self) -> Iterator[tuple[Job, ScaleUp, Task]]:
        for job in self._cluster_state.pending_jobs().values():
            if job.pending and (state := job.scale_up) is not None and state.task is not None:
                yield job, state, state.task

    def _asks(self, job: Job, state: ScaleUp) -> bool:
        return state.is_open and self._turns[_attempt(job, state)] <= _PURCHASES

    def _answer(self, ssn: Session, job: Job, state: ScaleUp, orders: dict[_Order, list[Task]]) -> None:
        """Add the pods that a job has no nodes for to the orders, or refuse it."""
        self._turns[_attempt(job, state)] += 1
        shortfall = Shortfall(ssn, job)
        main, room = shortfall.task, self._rooms.of(ssn, job, shortfall.task, state.label)
        fitting = state.fitting if state.is_confirmed else int(room.free.get(state.domain, 0.0))
        lacking = [task for task in shortfall.needed if task.request is main.request][fitting:]

        def order_of(task: Task) -> _Order:
            own = next(iter(terms_of(ssn, task)), [])
            return _Order(task.form, (*own, *shortfall.conditions(task, state.domain or _ANY)), state.label)

        if self._asks(job, state) and (state.is_confirmed or self._grants(ssn, state, order_of(main), main, lacking)):
            for task in lacking + [task for task in shortfall.needed if task.request is not main.request]:
                orders.setdefault(order_of(task), []).append(task)
                self.served.add(job)
        else:
            self._has_refused = True
            state.fail("no nodes are expected", ssn.steady, was_refused=True)
            state.peaks = {}
            ssn.reconsider(job)
            ssn.committed()

    def _grants(self, ssn: Session, state: ScaleUp, order: _Order, task: Task, lacking: list[Task]) -> bool:
        """Return whether nodes can be expected that have not been ordered yet, and count them against a full pool."""
        resource, labels = main_resource(task), order.labels()
        amount = len(lacking) * task.request.get(resource)
        pools = [pool for pool in self._headroom if pool[1] == resource and rule_of(pool[0]).matches(labels, "")]
        if not self._has_pool(ssn, order, task) or any(self._headroom[pool] < amount for pool in pools):
            return False
        for pool in pools:
            self._headroom[pool] -= amount
        return bool(pools) or not state.cause

    def _has_pool(self, ssn: Session, order: _Order, task: Task) -> bool:
        """Return whether a pod's resource scales, and nothing that is known of the pools speaks against the pod."""
        pools, models = ssn.cache.autoscaler.found.pools.values(), self._models(ssn, order, task)
        if not ssn.cache.autoscaler.adds_nodes_for(task) or (pools and not any(could_use(task, p) for p in pools)):
            return False
        return not len(models) or kind_for(self._cluster_state, task, models)[0] is not None

    def _models(self, ssn: Session, order: _Order, task: Task) -> IntArray:
        """Return the rows of the real, bought nodes that have an order's labels and its main resource."""
        if order not in self._rows:
            keys = {each.key for each in order.conditions} - {order.label}
            offered = ssn.node_table.cells.alloc[ssn.space.index[main_resource(task)]]
            nodes = [node for node in self._bought if all(order.allows(key, node.labels.get(key)) for key in keys)]
            self._rows[order] = np.array([node.row for node in nodes if offered[node.row]], np.int64)
        return self._rows[order]

    def _buy(self, ssn: Session, order: _Order, tasks: list[Task]) -> None:
        """Add copies of a bought node that suits these pods, or else a node of its own size for each."""
        autoscaler, task, labels = ssn.cache.autoscaler, tasks[0], order.labels()
        like, holds = kind_for(self._cluster_state, task, self._models(ssn, order, task))
        prefix = f"new-{len(ssn.nodes) + len(self.objects)}"
        if like is None:
            objects = [_node_for(task, f"{prefix}-{number}") for number in range(len(tasks))]
            if pools := autoscaler.found.labels.get(KARPENTER_POOL):
                labels.setdefault(KARPENTER_POOL, pools[0])  # or they would count as a fixed pool
        else:
            is_alone = ssn.is_one_per_node is not None and ssn.is_one_per_node(task)
            objects = copies_of(like, len(tasks) if is_alone else ceil(len(tasks) / holds), prefix)
            labels = {key: value for key, value in labels.items() if key == order.label}
        now = datetime.fromtimestamp(ssn.now, UTC)
        for obj in objects:
            meta = replace(obj.metadata, labels=obj.metadata.labels | labels, creation_timestamp=now)
            self.objects.append(replace(obj, metadata=meta) if isinstance(obj, Node) else obj)


def _attempt(job: Job, state: ScaleUp) -> Hashable:
    return state, state.since, readiness.ready(job.counts)


def _node_for(task: Task, name: str) -> Object:
    amounts: Quantities = {**quantities(task.request.by_name), PODS: "110"}
    meta = ObjectMeta(name=name, uid=name, labels={HOSTNAME: name})
    return Node(metadata=meta, status=NodeStatus(allocatable=amounts, capacity=amounts))
