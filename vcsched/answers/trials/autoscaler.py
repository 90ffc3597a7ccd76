"""Simulates the node autoscaler in a trial. It adds the nodes that jobs ask for at once, and removes none.

It respects the limits of Karpenter's NodePools. Other maximum sizes, such as those of node groups, are inferred from
the requests that the real autoscaler has refused.
"""

from collections import Counter
from datetime import UTC, datetime
from math import ceil
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from msgspec.structs import replace

from vcsched.answers.trials.new_nodes import copies_of, smallest_fitting_node, unused_limits
from vcsched.autoscaling.competing_requests import keeps_arrivals
from vcsched.autoscaling.manifests import terms_of
from vcsched.autoscaling.node_pools import NODES, has_one_size, pools_for, rows_of, size_of, times_within
from vcsched.autoscaling.room import Rooms
from vcsched.autoscaling.shortfall import Shortfall
from vcsched.kube.keys import HOSTNAME, PODS
from vcsched.kube.link import NodePool
from vcsched.kube.objects import Node, NodeStatus, ObjectMeta
from vcsched.model import readiness
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.amounts.resources import quantities
from vcsched.model.outages import outage_of
from vcsched.model.rules.node_affinity import rule_of
from vcsched.model.rules.selectors import EXISTS, IN
from vcsched.policies.autoscaler.autoscaler import Autoscaler, is_leaving
from vcsched.queues.demand import costliest_resource

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterator

    from vcsched.cache.cache import SchedulerCache
    from vcsched.columns.table import IntArray
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Object
    from vcsched.kube.objects.base import Quantities
    from vcsched.model import node as model
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.rules.selectors import Requirement
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.task import Task

_PURCHASES = 2  # for one attempt, because several jobs may count on the same free nodes at first
_ANY = "new"  # the value of a label that the autoscaler is free to choose


class _NodeRequest(NamedTuple):
    """A description of the nodes to add for pods of one `form`. The nodes' labels must meet `conditions`.

    `label` is the node label of the topology domain that the nodes must share, or "". The autoscaler may choose its
    value.
    """

    form: Form
    conditions: tuple[Requirement, ...]
    label: str

    def labels(self) -> dict[str, str]:
        stated = [each for each in self.conditions if each.operator in (IN, EXISTS)]
        return {each.key: value for each in stated for value in each.values or [_ANY] if self.allows(each.key, value)}

    def labels_in(self, pool: NodePool) -> dict[str, str] | None:
        """Return the labels of a node that `pool` adds for this request, or None if it cannot meet `conditions`."""
        labels = self.labels()
        for key, values in pool.labels.items():
            if allowed := [value for value in values if self.allows(key, value)]:
                labels[key] = allowed[0]
            elif values and labels.get(key) != _ANY:
                return None
        return labels

    def allows(self, key: str, value: str | None) -> bool:
        return all(each.accepts(value) for each in self.conditions if each.key == key)


class _NodeType(NamedTuple):
    """The type of node that one node pool can add for a `_NodeRequest`.

    - `like`: an existing node, of which the new nodes are copies. If it is None, each pod gets a new node that is sized
      for that pod.
    - `holds`: how many of the pods fit on one new node.
    - `size`: what one new node counts against the pool's limits.
    """

    pool: NodePool
    labels: dict[str, str]
    like: model.Node | None
    holds: int
    size: dict[str, float]
    unused: dict[str, float]  # of the pool's limits, before this session's purchases


class SimulatedAutoscaler:
    """A stand-in for the node autoscaler, which runs as the last action of each simulated session.

    After a session, `objects` holds the new nodes and their DaemonSet pods, for the caller to create.
    """

    name = "autoscaler"

    def __init__(self, cache: SchedulerCache) -> None:
        self._cluster_state = cache.cluster_state
        nodes = [node for node in cache.cluster_state.nodes_by_name.values() if cache.part(Autoscaler).may_remove(node)]
        self._bought = [node for node in nodes if not (outage_of(node) or is_leaving(node))]
        self._pools = cache.part(Autoscaler).found.pools or (NodePool(),)  # an idea may change them
        self._offers: dict[_NodeRequest, list[_NodeType]] = {}  # until the session ends
        self._added: dict[tuple[str, str], float] = {}  # in this session, by pool and resource
        self.objects: list[Object] = []
        self.has_bought = self._has_news = False
        self._refused = {
            state for _, state, _ in self._pending() if state.cause or state.refusal
        }  # by the real autoscaler
        self._at_limits: dict[ScaleUp, _NodeRequest] = {}
        self._rooms = Rooms()
        self._turns: Counter[Hashable] = Counter()  # by attempt
        self._headroom: dict[tuple[Form, str], float] = {}  # how much of a resource a full pool can still add
        for _, state, task in self._pending():
            if state.headroom is not None:
                pool = task.form, costliest_resource(task)
                amount = state.headroom * task.request.get(pool[1])
                self._headroom[pool] = max(self._headroom.get(pool, 0.0), amount)

    def is_busy(self) -> bool:
        """Return whether the autoscaler has work left, so that another session must run before simulated
        time advances.
        """
        return bool(self.objects) or self._has_news or any(self._asks(job, s) for job, s, _ in self._pending())

    def execute(self, ssn: Session) -> None:
        self.objects, self._has_news, self._offers, self._added = [], False, {}, {}
        orders: dict[_NodeRequest, list[Task]] = {}
        for job, state, task in sorted(self._pending(), key=lambda each: not keeps_arrivals(each[0])):
            if self._asks(job, state):
                self._answer(ssn, job, state, orders)
            elif state in self._at_limits and self._has_room(ssn, self._at_limits[state], task):
                del self._at_limits[state]
                state.end_pause()
                self._tell(ssn, job)
        for order, tasks in orders.items():
            self._buy(ssn, order, tasks)

    def _pending(self) -> Iterator[tuple[Job, ScaleUp, Task]]:
        for job in self._cluster_state.pending_jobs().values():
            if job.pending and (state := job.scale_up) is not None and state.task is not None:
                yield job, state, state.task

    def _asks(self, job: Job, state: ScaleUp) -> bool:
        return state.is_open and self._turns[_attempt(job, state)] <= _PURCHASES

    def _answer(self, ssn: Session, job: Job, state: ScaleUp, orders: dict[_NodeRequest, list[Task]]) -> None:
        """Handle one job's request for nodes.

        Either add the job's pods that lack nodes to `orders`, or refuse the request as the real autoscaler probably
        would.
        """
        self._turns[_attempt(job, state)] += 1
        shortfall = Shortfall(ssn, job)
        main, room = shortfall.task, self._rooms.of(ssn, job, shortfall.task, state.label)
        fitting = state.fitting if state.is_ordered else int(room.free.get(state.domain, 0.0))
        lacking = [task for task in shortfall.needed if task.request is main.request][fitting:]

        def order_of(task: Task) -> _NodeRequest:
            further = shortfall.conditions(task, state.domain or _ANY)
            choices = [_NodeRequest(task.form, (*own, *further), state.label) for own in terms_of(ssn, task) or [[]]]
            return next((order for order in choices if self._has_room(ssn, order, task)), choices[0])

        if self._asks(job, state) and self._grants(ssn, state, order_of(main), main, lacking):
            for task in lacking + [task for task in shortfall.needed if task.request is not main.request]:
                orders.setdefault(order_of(task), []).append(task)
        else:
            more = self._headroom.get((main.form, name := costliest_resource(main)), 0.0) / (
                main.request.get(name) or 1.0
            )
            state.sizes[state.domain], state.refusal = room.capacity.get(state.domain, 0.0) + more, "no"
            state.fail("no nodes are expected", ssn.steady)
            if not self._has_room(ssn, order_of(main), main):
                self._at_limits[state] = order_of(main)
            self._tell(ssn, job)

    def _tell(self, ssn: Session, job: Job) -> None:
        self._has_news = True
        ssn.reconsider(job)
        ssn.committed()

    def _grants(self, ssn: Session, state: ScaleUp, order: _NodeRequest, task: Task, lacking: list[Task]) -> bool:
        """Return whether the real autoscaler would probably add nodes for the pods in `lacking`. `task` is a sample of
        them.

        If so, and the nodes are not already on their way, deduct the pods' request from the estimate of how much their
        node pools can still grow.
        """
        if lacking and not self._has_room(ssn, order, task):
            return False
        if state.is_ordered or any(offer.pool not in self._pools for offer in self._offers_for(ssn, order, task)):
            return True
        resource, labels = costliest_resource(task), order.labels()
        amount = len(lacking) * task.request.get(resource)
        pools = [pool for pool in self._headroom if pool[1] == resource and rule_of(pool[0]).matches(labels, "")]
        if not self._is_plausible(ssn, order, task) or any(self._headroom[pool] < amount for pool in pools):
            return False
        for pool in pools:
            self._headroom[pool] -= amount
        return bool(pools) or state not in self._refused

    def _is_plausible(self, ssn: Session, order: _NodeRequest, task: Task) -> bool:
        """Return whether the autoscaler is known to add nodes with a pod's main resource, and such a node would fit the
        pod.

        The size of new nodes is judged by the nodes that the autoscaler has added before. If there are none, the pod is
        assumed to fit.
        """
        has_model = any(offer.like is not None for offer in self._offers_for(ssn, order, task))
        return ssn.part(Autoscaler).adds_nodes_for(task) and (has_model or not len(self._models(ssn, order, task)))

    def _has_room(self, ssn: Session, order: _NodeRequest, task: Task) -> bool:
        return any(map(self._most_nodes, self._offers_for(ssn, order, task)))

    def _most_nodes(self, offer: _NodeType) -> float:
        left = {name: amount - self._added.get((offer.pool.name, name), 0.0) for name, amount in offer.unused.items()}
        return times_within(left, offer.size)

    def _offers_for(self, ssn: Session, order: _NodeRequest, task: Task) -> list[_NodeType]:
        """Return the types of node that the node pools can add for `order`. Copies of existing nodes come first."""
        if order not in self._offers:
            offers, models = [], self._models(ssn, order, task)
            for pool in pools_for(ssn.cluster_state, task):
                if (labels := order.labels_in(pool)) is not None:
                    own = np.intersect1d(models, rows_of(self._cluster_state, pool)) if pool.name else models
                    like, holds = smallest_fitting_node(self._cluster_state, task, own)
                    unused = unused_limits(ssn.cluster_state, pool, task)
                    if like is not None:
                        offers.append(_NodeType(pool, labels, like, holds, size_of(like), unused))
                    if like is None or _may_fit_smaller_nodes(pool, task):
                        offers.append(_NodeType(pool, labels, None, 1, {**task.request.by_name, NODES: 1.0}, unused))
            self._offers[order] = sorted(offers, key=lambda offer: offer.like is None)
        return self._offers[order]

    def _models(self, ssn: Session, order: _NodeRequest, task: Task) -> IntArray:
        """Return the rows of the existing nodes that can be copied to simulate the new nodes for `order`.

        Such a node was added by the autoscaler, has the labels that `order` requires, and has the main resource of
        `task`.
        """
        keys = {each.key for each in order.conditions} - {order.label}
        offered = ssn.node_table.cells.alloc[ssn.space.index[costliest_resource(task)]]
        nodes = [node for node in self._bought if all(order.allows(key, node.labels.get(key)) for key in keys)]
        return np.array([node.row for node in nodes if offered[node.row]], np.int64)

    def _buy(self, ssn: Session, order: _NodeRequest, tasks: list[Task]) -> None:
        """Add new nodes to `self.objects` for as many of `tasks` as the limits of the node pools allow."""
        task, pods, now = tasks[0], len(tasks), datetime.fromtimestamp(ssn.now, UTC)
        is_alone = ssn.one_per_node(task)
        for offer in self._offers_for(ssn, order, task):
            holds, prefix = 1 if is_alone else offer.holds, f"new-{len(ssn.nodes) + len(self.objects)}"
            count = int(min(ceil(pods / holds), self._most_nodes(offer)))
            pods, self.has_bought = max(0, pods - count * holds), self.has_bought or count > 0
            for name, amount in offer.size.items():
                self._added[offer.pool.name, name] = self._added.get((offer.pool.name, name), 0.0) + count * amount
            if offer.like is None:
                objects, labels = [_node_for(task, f"{prefix}-{number}") for number in range(count)], offer.labels
            else:
                objects = copies_of(offer.like, count, prefix)
                labels = {key: value for key, value in offer.labels.items() if key == order.label}
            for obj in objects:
                ssn.part(Autoscaler).simulated.add(obj.metadata.name)
                meta = replace(obj.metadata, labels=obj.metadata.labels | labels, creation_timestamp=now)
                self.objects.append(replace(obj, metadata=meta) if isinstance(obj, Node) else obj)


def _may_fit_smaller_nodes(pool: NodePool, task: Task) -> bool:
    """Return whether a pool that is near its limits might still add a node for a pod, by using a smaller instance type.

    The smallest such node is assumed to be as large as the pod's request. For a GPU pod, that is accepted only if the
    pool limits the GPUs. A limit on CPUs cannot be judged, because a GPU node may have far more CPUs than the pod
    requests.
    """
    resource = costliest_resource(task)
    return not has_one_size(pool) and (resource in pool.limits or not is_gpu(resource))


def _attempt(job: Job, state: ScaleUp) -> Hashable:
    return state, state.deadline, readiness.ready(job.counts)


def _node_for(task: Task, name: str) -> Object:
    amounts: Quantities = {**quantities(task.request.by_name), PODS: "110"}
    meta = ObjectMeta(name=name, uid=name, labels={HOSTNAME: name})
    return Node(metadata=meta, status=NodeStatus(allocatable=amounts, capacity=amounts))
