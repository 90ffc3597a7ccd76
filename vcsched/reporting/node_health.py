"""Updates the health of nodes before a session, and reports changes in events and metrics."""

import logging
from typing import TYPE_CHECKING

from vcsched.cache.writes.status_writer import reference_of
from vcsched.kube.keys import REASON_DEVICE_LOST, REASON_NODE_RETURNED, REASON_NODE_SET_ASIDE, REASON_NODE_TRIED_LAST
from vcsched.kube.link import Event, Reference
from vcsched.model.health import PODS_FAIL
from vcsched.model.outages import closure_of, outage_of
from vcsched.policies.node_health.lost_devices import losses_of, warning
from vcsched.policies.node_health.tracker import NodeHealth

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.metrics.metrics import Metrics
    from vcsched.model.node import Node

log = logging.getLogger(__name__)


class HealthReporter:
    """Reports changes of node health in events and metrics.

    It remembers which devices each node has lost, so that a job is warned of each loss only once.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self._reported: dict[str, set[str]] = {}

    def report(self, metrics: Metrics) -> None:
        cache, health = self._cache, self._cache.part(NodeHealth)
        for name in health.unread:
            with cache.cluster_state.object_faults.isolate(cache.cluster_state.nodes_by_name.get(name)):
                self._report_losses(name)
        marked = health.marked
        for node, before in health.refresh(cache.clock(), cache.steady()):
            cache.accounting.touch_nodes([node.row])
            if node.health.is_set_aside and not before.is_set_aside:
                self._emit(node, "Warning", REASON_NODE_SET_ASIDE, health.fault_of(node, cache.steady()))
            elif before.is_set_aside and not (node.health.is_set_aside or outage_of(node)):
                self._emit(node, "Normal", REASON_NODE_RETURNED, "no longer set aside")
            elif node.health.fault not in ("", PODS_FAIL, before.fault) and not closure_of(node):
                limit = "predicate.SetAsidePercentage allows no more nodes to be set aside"
                self._emit(node, "Warning", REASON_NODE_TRIED_LAST, f"{health.fault_of(node, cache.steady())}; {limit}")
        if health.marked is not marked:
            faulty = [node.health.is_set_aside for node in health.marked.values() if node.health.fault]
            metrics.set_bad_nodes(faulty.count(True), faulty.count(False))

    def _emit(self, node: Node, kind: str, reason: str, state: str) -> None:
        about, message = Reference("Node", "", node.name, node.obj.metadata.uid), f"node {node.name} is {state}"
        log.info("%s", message)
        self._cache.outbox.send(Event(about=about, type=kind, reason=reason, message=message))

    def _report_losses(self, name: str) -> None:
        state, reported = self._cache.cluster_state, self._reported.pop(name, set())
        node = state.nodes_by_name.get(name)
        if node is None or not node.tasks or not (losses := losses_of(state, node)):
            return
        self._reported[name] = set(losses)
        for loss in sorted(losses.keys() - reported):
            for job, task in {task.job: task for task in losses[loss] if task.job is not None}.items():
                about, message = reference_of(job), warning(loss, task)
                self._cache.outbox.send(Event(about=about, type="Warning", reason=REASON_DEVICE_LOST, message=message))
