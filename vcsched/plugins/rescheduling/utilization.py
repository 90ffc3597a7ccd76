"""lowNodeUtilization: evicts pods from busy nodes, as many as fit the idle nodes (spec 05 §16).

The least important pods of the busiest nodes go first. A node loses no more pods once it is below the target
utilisation. All evictions stop when the evicted pods would bring the idle nodes up to that target.
"""

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from vcsched.kube.keys import CPU, MEMORY
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.load import load_of
from vcsched.model.qos import qos
from vcsched.plugins.rescheduling.params import Params, Percent

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.task import Task

_SYSTEM = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}


class _Use:
    """A node and its measured utilisation. `percent` is lowered as pods are chosen for eviction."""

    def __init__(self, node: Node, percent: Percent) -> None:
        capacity = resources.amounts(node.obj.status.capacity)
        allocatable = resources.amounts(node.obj.status.allocatable) or capacity
        self.node = node
        self.percent = percent
        self.machine = Percent(capacity.get(CPU, 0.0), capacity.get(MEMORY, 0.0))
        self.offered = Percent(allocatable.get(CPU, 0.0), allocatable.get(MEMORY, 0.0))

    def is_below(self, thresholds: Percent) -> bool:
        """Return whether the node's utilisation is below the thresholds for both cpu and memory."""
        return all(use < limit for use, limit in zip(self.percent, thresholds, strict=True))

    def is_above(self, targets: Percent) -> bool:
        """Return whether the node's utilisation is above the target for cpu or for memory."""
        return any(use > limit for use, limit in zip(self.percent, targets, strict=True))

    def room(self, targets: Percent) -> Percent:
        """Return how much more the node can take before it reaches the targets, in milli-cpu and bytes."""
        return Percent(
            *(
                int(whole * target / 100 - whole * use / 100)
                for whole, target, use in zip(self.offered, targets, self.percent, strict=True)
            )
        )

    def lose(self, request: Percent) -> None:
        """Lower the node's utilisation by the requests of a pod that is evicted."""
        left = (
            use - asked * 100 / whole if whole else use
            for use, asked, whole in zip(self.percent, request, self.machine, strict=True)
        )
        self.percent = Percent(*left)


class Utilization:
    """One round of the `lowNodeUtilization` strategy, which chooses pods to evict from busy nodes."""

    def __init__(self, ssn: Session, params: Params) -> None:
        self._ssn = ssn
        self._params = params
        named = ssn.cluster.priority_classes.get(params.threshold_class)
        self._important = named.value if named is not None else _SYSTEM.get(params.threshold_class, 1 << 31)

    def victims(self, tasks: Sequence[Task]) -> list[Task]:
        """Return the tasks among `tasks` to evict, so that they move from busy nodes to idle ones."""
        params = self._params
        uses = list(self._measured())
        low = [u for u in uses if not u.node.obj.spec.unschedulable and u.is_below(params.thresholds)]
        high = [u for u in uses if u not in low and u.is_above(params.targets)]
        if len(low) <= params.number_of_nodes or not high:
            return []
        rooms = [use.room(params.targets) for use in low]
        budget = Percent(sum(room.cpu for room in rooms), sum(room.memory for room in rooms))
        offered = {task.uid for task in tasks if task.preemptable and self._is_unimportant(task)}
        victims: list[Task] = []
        for use in sorted(high, key=lambda u: -sum(u.percent)):
            for task in sorted((t for t in use.node.tasks.values() if t.uid in offered), key=_rank):
                if use.is_below(params.targets) or min(budget) <= 0:
                    break
                allowed = self._ssn.topology.nodes_for(task)
                near = low if allowed.rows is None else [each for each in low if each.node.row in allowed]
                if not near or (params.node_fit and not self._fits_one(task, near)):
                    continue
                request = Percent(task.request.get(CPU), task.request.get(MEMORY))
                use.lose(request)
                budget = Percent(budget.cpu - request.cpu, budget.memory - request.memory)
                victims.append(task)
        return victims

    def _measured(self) -> Iterable[_Use]:
        """Yield the utilisation of each node that has a fresh measurement."""
        for node in self._ssn.nodes.values():
            load = load_of(self._ssn.cluster.loads, node.obj)
            if load is None or not load.is_fresh(self._ssn.now):
                continue
            try:
                yield _Use(node, Percent(load.cpu, load.memory))
            except QuantityError:
                continue  # the handler of nodes has logged this already

    def _is_unimportant(self, task: Task) -> bool:
        priority = task.pod.spec.priority
        return priority is None or priority < self._important

    def _fits_one(self, task: Task, low: list[_Use]) -> bool:
        """Return whether any of the underused nodes in `low` would take the pod."""
        search = self._ssn.search
        ask = search.ask(task)
        return any(not search.reasons_at(ask, use.node.row, room=True) for use in low)


def _rank(task: Task) -> tuple[bool, int, int, float, str]:
    """Return the key by which pods are sorted for eviction.

    Pods without a priority come first, then the lowest priority, then the lowest QoS class.
    """
    priority = task.pod.spec.priority
    try:
        promised = int(qos(task.pod))
    except QuantityError:
        promised = 0
    return (priority is not None, priority or 0, promised, task.created, task.uid)
