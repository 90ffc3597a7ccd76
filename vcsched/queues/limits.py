"""The capabilities of queues, for reasons. The plugins `proportion` and `capacity` enforce them."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple, Protocol

import numpy as np

from vcsched.columns.space import PODS
from vcsched.kube import keys
from vcsched.model.queue import ROOT, lineage

if TYPE_CHECKING:
    from vcsched.columns.space import Space
    from vcsched.columns.table import Cells
    from vcsched.conf.configuration import Configuration
    from vcsched.model.queue import Queue
    from vcsched.queues.table import QueueTable


class QueueState(Protocol):
    """The part of the cluster state that limits are read from."""

    queues: dict[str, Queue]
    queue_table: QueueTable
    space: Space
    global_version: int


class Capability(NamedTuple):
    """The most that a queue may use, by resource column. The queue and its descendants count against it: `members` has
    their table rows by name. The limit on pods of a cohort is a capability of its own, with fewer members."""

    queue: str
    most: list[float]
    members: dict[str, int]

    def left(self, charged: Cells, column: int) -> float:
        """Return what the members' charges leave of a resource."""
        return self.most[column] - sum([charged[column][row] for row in self.members.values()], 0.0)


class Capabilities:
    """Cache of the capabilities that apply to each queue, by its name, until a queue or the set of resources
    changes."""

    def __init__(self, cluster_state: QueueState, configuration: Configuration) -> None:
        self._state = cluster_state
        self.are_enforced = any(entry.name in ("proportion", "capacity") for entry in configuration.entries())
        self._is_tree = configuration.is_hierarchical("capacity")
        self._limits_pods = not configuration.compatibility.ignores_pod_limits
        self._version: tuple[int, int] = (-1, 0)
        self._by_queue: dict[str, list[Capability]] = {}

    def by_queue(self) -> dict[str, list[Capability]]:
        """Return for each queue its own capability and those of its ancestors. The result is the same object while they
        are unchanged."""
        version = self._state.global_version, self._state.space.width
        if self.are_enforced and self._version != version:
            self._version = version
            if (found := self._read()) != self._by_queue:
                self._by_queue = found
        return self._by_queue

    def pod_limits(self) -> dict[int, float]:
        """Return, by the row of each queue that has one, its own limit on pods."""
        own = [each for name, found in self.by_queue().items() for each in found if each.queue == name]
        return {each.members[each.queue]: each.most[PODS] for each in own if each.most[PODS] < np.inf}

    def _read(self) -> dict[str, list[Capability]]:
        queues = self._state.queues.values()
        own = {
            queue.name: Capability(queue.name, self._most(queue), {}) for queue in queues if queue.obj.spec.capability
        }
        of_pods: dict[str, Capability] = {}
        for name in self._cohorts(own) if self._is_tree else []:
            most = own[name].most
            of_pods[name] = Capability(name, [each if c == PODS else np.inf for c, each in enumerate(most)], {})
            most[PODS] = np.inf
        found: dict[str, list[Capability]] = {}
        for queue in list(queues) if own else []:
            for name in self._way_up(queue) if self._is_tree else [queue.name]:
                for each in of_pods.get(name) if keys.PODS in queue.obj.spec.deserved else None, own.get(name):
                    if each is not None:
                        each.members[queue.name] = queue.row
                        found.setdefault(queue.name, []).append(each)
        return found

    def _cohorts(self, own: dict[str, Capability]) -> list[str]:
        """Return the parents whose limit on pods covers only the queues that deserve pods, as in Kueue. `migrate` of
        0.3.0 wrote them without a mark, but their top always deserves exactly its limit."""
        deserved = self._state.queue_table.cells.deserved[PODS]
        members = {name: queue for name, queue in self._state.queues.items() if keys.PODS in queue.obj.spec.deserved}
        limited = [name for name in members if name in own and own[name].most[PODS] < np.inf]
        tops = {name for name in limited if own[name].most[PODS] == deserved[members[name].row]}
        tops &= {queue.obj.spec.parent for queue in members.values()}
        return [name for name in limited if not tops.isdisjoint(self._way_up(members[name]))]

    def _most(self, queue: Queue) -> list[float]:
        most = self._state.queue_table.capability[:, queue.row].copy()
        if not self._limits_pods or queue.name == ROOT:  # Volcano writes the size of the cluster into the root
            most[PODS] = np.inf
        amounts: list[float] = most.tolist()
        return amounts

    def _way_up(self, queue: Queue) -> list[str]:
        """Return the names of a queue and its ancestors. A loop or a missing parent ends the list."""
        return [each.name for each in lineage(queue, self._state.queues)]
