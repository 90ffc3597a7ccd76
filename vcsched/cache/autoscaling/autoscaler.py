"""Whether the cluster has a node autoscaler, which resources it adds, and what it has answered."""

from __future__ import annotations

import logging
from math import inf
from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.cache.autoscaling.request_pods import RequestPods
from vcsched.kube import keys
from vcsched.kube.link import Autoscalers, ScaleUpAnswer
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.amounts.resources import dearest_first
from vcsched.model.outages import unready_condition
from vcsched.queues.demand import dearest_resource

if TYPE_CHECKING:
    from collections.abc import Collection

    from vcsched.cache.cache import SchedulerCache
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task

log = logging.getLogger(__name__)

REMOVAL_TAINTS: Final = frozenset({
    "ToBeDeletedByClusterAutoscaler",
    "karpenter.sh/disrupted",
    "aws-node-termination-handler/spot-itn",
    "aws-node-termination-handler/asg-lifecycle-termination",
    "cloud.google.com/impending-node-termination",
    "remediator.kubernetes.azure.com/unschedulable",
})  # fmt: skip
_QUIET_S: Final = 300.0  # an ordered node registers, and a ready one gets its GPUs, within this time
_IDLE_TAINT: Final = "DeletionCandidateOfClusterAutoscaler"  # only in node groups above their minimum
_SKEW_S: Final = 60.0  # users can write events too, and one that is dated ahead would hide all later ones


def is_leaving(node: Node) -> bool:
    """Return whether a node is marked for removal, or is a spot node that has got its notice."""
    obj = node.obj
    return obj.metadata.deletion_timestamp is not None or any(each.key in REMOVAL_TAINTS for each in obj.spec.taints)


def removal_warning(name: str) -> str:
    """Return what the owner of a job on a leaving node is told."""
    return f"node {name} is marked for removal; delete the job's pods there to move them"


def created(node: Node) -> float:
    at = node.obj.metadata.creation_timestamp
    return 0.0 if at is None else at.timestamp()


class Autoscaler:
    """`scaling` has the columns of the resources that bought nodes offer, or that no node offers. The others are those
    of fixed pools. `exhausted` are the columns of which a queue was refused nodes within its guarantee."""

    def __init__(self, cache: SchedulerCache) -> None:
        self._cache = cache
        self.is_allowed = True  # by the configuration
        self.is_on = False
        self.found = Autoscalers()
        self._gone_at = -inf  # the steady time until which `found` counts
        self.scaling: frozenset[int] = frozenset()
        self.exhausted: frozenset[int] = frozenset()
        self.removable_rows: IntArray = np.zeros(0, np.int64)  # those of the nodes that it `may_remove`
        self.leaving: dict[str, Node] = {}
        self.answers: dict[tuple[str, str], ScaleUpAnswer] = {}  # the latest, by the namespace and uid of the pod
        self.expected: frozenset[bool] = frozenset()  # whether the nodes that jobs await have GPUs
        self.last_removed: dict[str, Node] = {}  # by NodePool, which does not tell the size of its nodes
        self.request_pods = RequestPods(cache)
        self._expected_at: dict[str, frozenset[bool]] = {}  # by node name: `expected` when it appeared
        self._bought: dict[str, Node] = {}
        self._booting: dict[str, float] = {}  # by name: when a node that is not ready was created
        self._active_at = -inf  # the unix time at which a node was last ordered or became ready
        self._version: object = None

    def take(self, message: Autoscalers | ScaleUpAnswer) -> None:
        if isinstance(message, ScaleUpAnswer):
            self._take_answer(message)
        elif message.names:
            self.found, self._gone_at = message, inf
        else:  # the Cluster Autoscaler deletes its status whenever it restarts
            self._gone_at = self._cache.steady() + self._cache.options.node_wait_s

    def _take_answer(self, answer: ScaleUpAnswer) -> None:
        answer.at = min(answer.at, self._cache.clock() + _SKEW_S)
        known = self.answers.get(answer.pod)
        if known is not None and (known.at, not known.is_purchase) > (answer.at, not answer.is_purchase):
            return
        self.answers[answer.pod] = answer
        task = self._cache.cluster_state.tasks.get(answer.pod[1])
        job = self.request_pods.job_of(answer.pod[1]) if task is None else task.job
        if job is not None and job.scale_up is not None and (job.scale_up.is_open or answer.is_purchase):
            job.scale_up.due = 0.0

    def note_order(self, at: float) -> None:
        """Record that a node was ordered for a pending job at a unix time."""
        self._active_at = max(self._active_at, at)

    def expire_answers(self) -> None:
        oldest = self._cache.clock() - self._cache.options.node_wait_s
        self.answers = {pod: answer for pod, answer in self.answers.items() if answer.at >= oldest}

    def detect(self) -> bool:
        """Bring `is_on` up to date before a session, and return it."""
        mode = self._cache.options.node_autoscaling
        is_on = mode == "true" or (mode == "auto" and self.is_allowed and self._cache.steady() < self._gone_at)
        if is_on != self.is_on:
            self._switch(is_on)
        if not is_on:
            self.answers.clear()
        return is_on

    def refresh(self) -> None:
        """Bring `scaling` and `removable_rows` up to date. Call it only while `is_on`."""
        state = self._cache.cluster_state
        if self._version != (version := (state.epoch, state.node_log.position, state.space.width, self.found.names)):
            self._version = version
            nodes = self._bought if self.found.names else state.nodes_by_name
            self.removable_rows = np.array([node.row for node in nodes.values()], np.int64)
            scales = state.nodes.alloc[:, self.removable_rows].any(axis=1)
            scales |= (state.total("alloc") == 0) | (not self.found.names)
            if (scaling := frozenset(np.flatnonzero(scales).tolist())) != self.scaling:
                self.scaling = scaling
                state.global_version += 1

    def _switch(self, is_on: bool) -> None:
        state = self._cache.cluster_state
        log.info("node autoscaler: %s", (" and ".join(self.found.names) or "declared") if is_on else "none")
        self.is_on, self._version, self.scaling = is_on, None, frozenset()
        self.leaving, self._bought, self._expected_at, self._booting = {}, {}, {}, {}
        state.global_version += 1
        state.gpu_types.configure()
        state.queue_log.invalidate()
        state.touched.update(state.pending_jobs())
        of_pending = {job.created for job in state.pending_jobs().values()}
        for node in state.nodes_by_name.values() if is_on else ():
            own = [task.job.created for task in node.tasks.values() if task.job is not None]
            is_new = self._cache.clock() < created(node) + self._cache.options.node_wait_s
            waits_s = [created(node) - submitted for submitted in own or (of_pending if is_new else ())]
            if any(0 < each < self._cache.options.node_wait_s for each in waits_s):
                self._expected_at[node.name] = frozenset([True, False])  # it came in a job's first attempt
            self.node_changed(node)

    def node_changed(self, node: Node) -> None:
        """Record whether a node is booting or leaving, and whether it was bought. Call it only while `is_on`."""
        self.leaving.pop(node.name, None)
        if is_leaving(node):
            self.leaving[node.name] = node
        self._bought.pop(node.name, None)
        if self._is_bought(node):
            self._bought[node.name] = node
        if (ready := unready_condition(node.obj)) is not None and ready.status == "False":  # a dead node has Unknown
            self._booting[node.name] = created(node)
        elif self._booting.pop(node.name, None) is not None and ready is None:
            self._active_at = self._cache.clock()

    def _is_bought(self, node: Node) -> bool:
        """The Cluster Autoscaler labels no nodes, so those count that came while such nodes were awaited."""
        if keys.KARPENTER_POOL in node.labels:
            return node.labels[keys.KARPENTER_POOL] in self.found.labels.get(keys.KARPENTER_POOL, ())
        if keys.CLUSTER_AUTOSCALER not in self.found.names:
            return False
        if any(taint.key == _IDLE_TAINT for taint in node.obj.spec.taints):
            self._expected_at[node.name] = frozenset([True, False])
        has_gpus = any(is_gpu(name) for name in node.obj.status.allocatable)
        return has_gpus in self._expected_at.setdefault(node.name, self.expected)

    def node_gone(self, node: Node) -> None:
        if node.name in self._bought and keys.KARPENTER_POOL in node.labels:
            self.last_removed[node.labels[keys.KARPENTER_POOL]] = node
        for by_name in self.leaving, self._bought, self._expected_at, self._booting:
            by_name.pop(node.name, None)

    def is_growing(self) -> bool:
        """Return whether some node may be on its way."""
        return self._cache.clock() < self._active_at + _QUIET_S or any(map(self.is_booting, self._booting))

    def is_booting(self, name: str) -> bool:
        """Return whether a node is new and not ready yet."""
        return self._cache.clock() < self._booting.get(name, -inf) + self._cache.options.node_wait_s

    def pools_booting_since(self, at: float) -> set[str | None]:
        """Return the NodePools of the nodes that have been created since a unix time, and are not ready yet."""
        nodes = self._cache.cluster_state.nodes_by_name
        return {nodes[name].labels.get(keys.KARPENTER_POOL) for name, since in self._booting.items() if since >= at}

    def may_remove(self, node: Node) -> bool:
        """Return whether a node is not that of a fixed pool."""
        return node.name in self._bought or not self.found.names

    def adds_nodes_for(self, task: Task) -> bool:
        """Return whether a pod's main resource, and one of its GPU types, is not that of a fixed pool."""
        if not self.scaling or self._cache.cluster_state.space.index[dearest_resource(task)] not in self.scaling:
            return False
        types = task.request.types
        return types is None or not types.scope or not self.scaling.isdisjoint(types.scope)

    def adds_nodes_for_job(self, job: Job) -> bool:
        """Return the same for a job's dearest pods, or for its `minResources` while it has none."""
        if job.scale_up is not None and job.scale_up.task is not None:
            return self.adds_nodes_for(job.scale_up.task)
        if job.pending:  # it has not been judged yet
            return all(self.adds_nodes_for(task) for task in job.pending.values())
        names = dearest_first(job.min_resources or {})
        return bool(names) and self._cache.cluster_state.space.index.get(names[0]) in self.scaling

    def may_buy_for(self, job: Job) -> bool:
        """Return whether a job can count on new nodes: its resource scales, and no attempt of it has failed."""
        return self.is_on and not (job.scale_up is not None and job.scale_up.cause) and self.adds_nodes_for_job(job)

    def unbounded(self, total: FloatArray, but: Collection[int] = ()) -> FloatArray:
        """Return amounts of the cluster, with infinity for the resources that scale."""
        if self.scaling:
            total = total.copy()
            total[list(self.scaling.difference(but))] = inf
        return total
