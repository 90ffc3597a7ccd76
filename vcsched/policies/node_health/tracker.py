"""Keeps `Node.health` up to date, and computes which failures and maintenance affect each pod (`Exposure`).

In a healthy cluster, nothing is stored.
"""

from bisect import bisect_right
from math import inf
from typing import TYPE_CHECKING, Final, override

from vcsched.cache.policy import Policy
from vcsched.conf.duration import wait_text
from vcsched.conf.node_health import HealthPolicy, health_policy
from vcsched.kube.keys import DISRUPTION_TARGET
from vcsched.model.health import HEALTHY, PODS_FAIL, REJECTS_PODS, UNEXPOSED, Exposure, Health
from vcsched.model.maintenance import MARGIN_S, Window, window_of
from vcsched.model.outages import outage_of
from vcsched.model.work_kinds import SERVICE
from vcsched.policies.node_health.failures import REPEATED, PodFailures
from vcsched.policies.node_health.set_aside import within_limit

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.conf.configuration import Configuration
    from vcsched.kube.objects import Pod
    from vcsched.model.node import Node
    from vcsched.model.task import Task

_EXPIRY_S: Final = 60.0  # how often old failures are dropped


class NodeHealth(Policy):
    """Tracks bad nodes and planned maintenance, and keeps `Node.health` up to date.

    - `marked`: the nodes that are not `HEALTHY`, by name.
    - `starts`: the start times of all maintenance windows, sorted.
    - `next_change`: the next unix time at which it becomes too late for some pending pod to start and still end before
      a maintenance. Only the pods passed to `runs_into` since the last `refresh` count.

    A node's health is recomputed when the node changes, a pod fails, or a back-off or maintenance ends, and every
    `_EXPIRY_S` seconds.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self._state.health = self
        self.policy = HealthPolicy({}, 0)
        self.failures = PodFailures()
        self.marked: dict[str, Node] = {}
        self.starts: list[float] = []
        self.next_change = inf
        self.is_active = False  # whether any pod is kept from any node, or avoids one
        self.unread: dict[str, None] = {}  # nodes that have changed or are gone
        self._conditions: dict[str, str] = {}
        self._windows: dict[str, Window] = {}
        self._now = 0.0  # the unix time of the last `refresh`
        self._due = inf  # the steady time of the next evaluation
        self._expiry = -inf

    @override
    def configure(self, configuration: Configuration) -> None:
        self.policy = health_policy(configuration)
        self.unread.update(dict.fromkeys(self._state.nodes_by_name))

    @override
    def node_changed(self, node: Node, *, is_gone: bool = False) -> None:
        """Note that a node has changed.

        If the node is cordoned or not ready, its recorded pod failures are cleared, because it is probably being
        repaired.
        """
        self.unread[node.name] = None
        if node.name in self.failures.of_node and (is_gone or outage_of(node)):
            del self.failures.of_node[node.name]

    @override
    def pod_ended(self, task: Task, pod: Pod) -> None:
        """Record a pod's success or failure for the health of its node. A pod that was deleted or disrupted is ignored.

        `pod` is the version that has ended, and `task.pod` is still the previous one.
        """
        if pod.metadata.deletion_timestamp is not None or not (pod.spec.node_name and self.policy.counts_failed_pods):
            return
        if pod.status.phase == "Succeeded":
            if self.is_active and self.failures.succeeded(task) and task.node_name in self.marked:
                self._due = -inf
        elif not any(each.type == DISRUPTION_TARGET and each.status == "True" for each in pod.status.conditions):
            self.failures.failed(task, pod, self._cache.clock(), self._cache.steady())
            self._due, self.is_active = -inf, True

    # ------------------------------------------------------------------ pods

    def exposure(self, task: Task) -> Exposure:
        failed_on = self.failures.avoided_by(task)
        if not (failed_on or self.starts):
            return UNEXPOSED
        may_outlast = bool(self.starts) and self.length_s(task) is None
        return Exposure(failed_on, self.failures.barring(task, failed_on), self.runs_into(task), may_outlast)

    def avoided_rows(self, exposure: Exposure) -> list[int]:
        """Return the rows of the nodes that a pod should avoid: all bad nodes, and the nodes in
        `exposure.failed_on`.
        """
        nodes = self._state.nodes_by_name
        rows = [node.row for node in self.marked.values() if node.health.fault]
        return rows + [nodes[name].row for name in exposure.failed_on if name in nodes]

    def runs_into(self, task: Task) -> float:
        """Return the start of the latest maintenance that would interrupt a pod if the pod started now.

        The pod cannot use a node whose maintenance starts at this unix time or earlier. Return -inf if no maintenance
        would interrupt the pod.
        """
        if not self.starts:
            return -inf
        needed_s = self.needed_s(task)
        passed = bisect_right(self.starts, self._now + needed_s)
        if passed < len(self.starts):
            self.next_change = min(self.next_change, self.starts[passed] - needed_s)
        return self.starts[passed - 1] if passed else -inf

    def allowed_s(self, task: Task) -> float:
        """Return the longest run time, in seconds, with which a pod would end before the maintenance that now blocks
        it.

        That is the maintenance from `runs_into`. Return 0 if no run time is short enough, or if there is no such
        maintenance.
        """
        return max(0.0, self.runs_into(task) - self._now - MARGIN_S)

    def version(self) -> object:
        """Return a value that changes whenever `runs_into` may give a new result for a pod that has not changed.

        That happens when maintenance windows, time limits or the trust in run time estimates change. Callers use the
        value to invalidate their caches.
        """
        state = self._state
        return (tuple(self.starts), state.global_version, state.lengths.estimate_changes) if self.starts else None

    def needed_s(self, task: Task) -> float:
        """Return how many seconds must be left before a node's maintenance for a pod to be placed on that node.

        - A pod with a known run time: the run time plus a margin. A nominated pod needs no margin, since it may have
          spent the margin waiting for its victims.
        - A service: 0.
        - Any other pod: the configured lead time.
        """
        if (length_s := self.length_s(task)) is None:
            return 0.0 if task.work_kind == SERVICE else self.policy.maintenance_lead_s
        return length_s if task.nominated else length_s + MARGIN_S

    def length_s(self, task: Task) -> float | None:
        """Return a pod's declared run time, or None. Return None for a service, even if it declares a run time."""
        return None if task.work_kind == SERVICE else self._state.lengths.declared_s(task)

    # ------------------------------------------------------------------ nodes

    def refresh(self, now: float, steady: float) -> list[tuple[Node, Health]]:
        """Update `Node.health` of all nodes before a session.

        Return (node, previous health) for each node whose health has changed.
        """
        self._now, self.next_change = now, inf
        if self.unread:
            for name in self.unread:
                self._read(name)
            self.unread = {}
        if steady < self._due:
            return []
        if steady >= self._expiry:
            self._expiry = steady + _EXPIRY_S
            self.failures.expire(steady)
        self._windows = {name: window for name, window in self._windows.items() if window.end > now}
        self.starts = sorted({window.start for window in self._windows.values()})
        changed = self._mark(steady)
        self.is_active = bool(self.marked or self.failures.of_owner)
        waits = [self.reopens_in_s(now, steady), *[start - now for start in self.starts if start > now]]
        self._due = min(self._expiry, steady + min(waits))
        return changed

    def reopens_in_s(self, now: float, steady: float) -> float:
        """Return the seconds until some node's maintenance ends, or a node that rejected pods is tried again.

        Return infinity if neither is expected.
        """
        waits = [window.end - now for window in self._windows.values()]
        waits += [record.pause.until - steady for record in self.failures.of_node.values()]
        return min([wait for wait in waits if wait > 0], default=inf)

    def fault_of(self, node: Node, steady: float) -> str:
        """Return a text that says how a faulty node is treated and why; "" for a node without a fault."""
        health, record = node.health, self.failures.of_node.get(node.name)
        if not health.is_set_aside:
            return f"tried last: {health.fault}" if health.fault else ""
        if record is None or health.fault != REJECTS_PODS:
            return f"set aside: {health.fault}"
        return (
            f"set aside for {wait_text(max(1.0, record.pause.until - steady))}: {health.fault} ({record.pause.cause})"
        )

    def _read(self, name: str) -> None:
        """Read a node's conditions and maintenance window. A scheduler error on the node counts as a bad condition."""
        node, bad = self._state.nodes_by_name.get(name), self.policy.conditions
        self._conditions.pop(name, None)
        self._windows.pop(name, None)
        if node is not None:
            faults = self._state.object_faults
            with faults.isolate(node):
                window = window_of(node.obj.metadata.annotations)
                if window is not None and window.end > self._now:
                    self._windows[name] = window
                for each in node.obj.status.conditions if bad else ():
                    if bad.get(each.type) == each.status:
                        self._conditions[name] = f"the condition {each.type} is {each.status}"
            if node in faults.stopped:
                self._conditions[name] = f"the scheduler has failed on it with {faults.stopped[node]}"
        if name in self.marked or name in self._windows or name in self._conditions:
            self._due = -inf

    def _mark(self, steady: float) -> list[tuple[Node, Health]]:
        nodes, records = self._state.nodes_by_name, self.failures.of_node
        faults = {name: PODS_FAIL for name, record in records.items() if len(record.failed) >= REPEATED}
        faults |= {name: REJECTS_PODS for name, record in records.items() if record.pause.times}
        faults |= self._conditions
        severe = [name for name in faults if name in self._conditions or records[name].pause.lasts(steady)]
        faulty = [nodes[name] for name in severe if name in nodes]
        set_aside = within_limit(faulty, nodes.values(), self.policy.set_aside_percent)
        names = dict.fromkeys([*self.marked, *faults, *self._windows])
        changed, self.marked = [], {}
        for node in [nodes[name] for name in names if name in nodes]:
            name, window = node.name, self._windows.get(node.name)
            has_begun = window is not None and window.start <= self._now
            health = Health(faults.get(name, ""), name in set_aside, window, has_begun)
            if health != node.health:
                changed.append((node, node.health))
                node.health = health
                self._state.read_node(node)
            if health != HEALTHY:
                self.marked[name] = node
        return changed
