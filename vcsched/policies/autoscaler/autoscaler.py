"""Whether the cluster has a node autoscaler, which resources it adds, and what it has answered."""

import logging
import re
from collections import Counter
from math import inf
from typing import TYPE_CHECKING, Any, Final, override

import numpy as np

from vcsched.cache.policy import Policy
from vcsched.kube import keys, objects
from vcsched.kube.link import Autoscalers, Deleted, ScaleUpAnswer
from vcsched.model.amounts.gpu_types import is_gpu
from vcsched.model.amounts.resources import costliest_first
from vcsched.model.outages import unready_condition
from vcsched.policies.autoscaler.request_pods import RequestPods
from vcsched.queues.demand import costliest_resource
from vcsched.resources.gpu_types.charges import GpuTypes

if TYPE_CHECKING:
    from collections.abc import Collection

    from vcsched.cache.cache import SchedulerCache
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.conf.configuration import Configuration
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
LOWEST_PRIORITY: Final = -10  # by default, pods below it do not exist for the Cluster Autoscaler
IGNORED: Final = (
    f"its priority is below {LOWEST_PRIORITY}, so by default the Cluster Autoscaler buys no node for it, and removes "
    "nodes on which only such pods run"
)
_INITIALIZED: Final = "karpenter.sh/initialized"
_ACCELERATOR: Final = re.compile(r"(?:.*[/-])?accelerator")  # the label of a node that will have GPUs, in each cloud
_EKS_GROUP: Final = "eks.amazonaws.com/nodegroup"
_STEM: Final = re.compile(r"eks-(.*)-[\da-f]{8}(?:-[\da-f]+){4}|(?:.*/)?(.*?)(?:-grp)?")
_SKEW_S: Final = 60.0  # users can write events too, and one that is dated ahead would hide all later ones


def is_leaving(node: Node) -> bool:
    """Return whether a node is being deleted, is marked for removal, or is a spot node with a termination notice."""
    obj = node.obj
    return obj.metadata.deletion_timestamp is not None or any(each.key in REMOVAL_TAINTS for each in obj.spec.taints)


def removal_warning(name: str) -> str:
    """Return the warning for the users whose pods run on the node `name`, which is marked for removal."""
    return f"node {name} is marked for removal; delete the job's pods there to move them"


def created(node: Node) -> float:
    at = node.obj.metadata.creation_timestamp
    return 0.0 if at is None else at.timestamp()


def _is_unready(node: Node) -> bool:
    return (ready := unready_condition(node.obj)) is not None and ready.status == "False"  # a dead node has Unknown


def _awaits_gpus(node: Node) -> bool:
    if keys.KARPENTER_POOL in node.labels:
        return _INITIALIZED not in node.labels
    has_gpus = any(map(is_gpu, node.obj.status.allocatable))
    return not has_gpus and (keys.GPU_PRODUCT in node.labels or any(map(_ACCELERATOR.fullmatch, node.labels)))


def _stem(group: str) -> str:
    """Return the part of a node group's name that also appears in the names of the group's nodes.

    On EKS, the part is found in a node's label `eks.amazonaws.com/nodegroup`, and not in the node's name.
    """
    found = _STEM.fullmatch(group)
    return group if found is None else found[1] or found[2]


class Autoscaler(Policy):
    """Tracks whether the cluster has a node autoscaler, and which nodes the autoscaler manages.

    The class also keeps the autoscaler's *answers*: the events in which it says whether it adds nodes for a pod.

    - `scaling`: the columns of the resources that the autoscaler can add. These are the resources that autoscaled nodes
      offer, and the ones that no node offers.
    - `exhausted`: the columns of the resources for which a queue got no new nodes, although the queue was within its
      guarantee.

    `scaling` is recomputed when a node or the detected autoscalers change.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self.is_allowed = True  # by the configuration
        self.is_on = False
        self.found = Autoscalers()
        self._gone_at = -inf  # the steady time until which `found` counts
        self.scaling: frozenset[int] = frozenset()
        self.exhausted: frozenset[int] = frozenset()
        self.removable_rows: IntArray = np.zeros(0, np.int64)  # those of the nodes that it `may_remove`
        self.leaving: dict[str, Node] = {}
        self.answers: dict[tuple[str, str], ScaleUpAnswer] = {}  # the latest, by the namespace and uid of the pod
        self.request_pods = RequestPods(cache)
        self.simulated: set[str] = set()  # the names of the nodes that a trial has bought
        self._stems: dict[str, str] = {}  # the names of node groups, by `_stem`
        self._is_seen: dict[str, bool] = {}  # by node group: whether a node has had its stem
        self._is_blind = False  # it is unknown which nodes are autoscaled, so all count as such
        self._unfinished: dict[str, Node] = {}  # those that are not ready, or may yet get GPUs
        self._ignored: tuple[int, list[int]] = (-1, [])  # the rows with ignored pods, at a number of changes
        self._bought: dict[str, Node] = {}
        self._version: object = None
        cache.receivers |= {Autoscalers: self.take, ScaleUpAnswer: self.take}

    @override
    def configure(self, configuration: Configuration) -> None:
        self.is_allowed = configuration.compatibility.profile != "reference"

    @override
    def arrived(self, obj: Any) -> None:
        if type(obj) is objects.Pod:
            name, options = obj.spec.scheduler_name, self._cache.options
            if name == options.request_scheduler and name not in options.scheduler_names:
                self.request_pods.seen(obj)
        elif self.is_on and type(obj) is objects.Node and (node := self._state.nodes_by_name.get(obj.metadata.name)):
            self._read_node(node)

    @override
    def leaves(self, message: Deleted) -> None:
        if message.kind is objects.Pod and message.uid not in self._state.tasks:
            self.request_pods.gone(message.uid)

    @override
    def node_changed(self, node: Node, *, is_gone: bool = False) -> None:
        if is_gone:
            self._forget_node(node)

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

    def expire_answers(self) -> None:
        oldest = self._cache.clock() - self._cache.options.node_wait_s
        self.answers = {pod: answer for pod, answer in self.answers.items() if answer.at >= oldest}

    def detect(self) -> bool:
        """Decide before a session whether the cluster counts as having an autoscaler. Store that in `is_on`, and return
        it.
        """
        mode = self._cache.options.node_autoscaling
        is_on = mode == "true" or (mode == "auto" and self.is_allowed and self._cache.steady() < self._gone_at)
        if is_on != self.is_on:
            self._switch(is_on)
        if not is_on:
            self.answers.clear()
        return is_on

    @override
    def nodes_settled(self) -> None:
        """Recompute which resources the autoscaler can add (`scaling`), and which nodes it may remove
        (`removable_rows`).
        """
        if not self.is_on:
            return
        state = self._cache.cluster_state
        found = self.found
        if found.pools and found.groups.keys() != self._is_seen.keys():  # it has no pools while it starts
            self._is_seen = {name: self._is_seen.get(name, False) for name in found.groups}
            self._stems, self._version = {_stem(name): name for name in found.groups}, None
            for node in state.nodes_by_name.values():
                self._read_node(node)
        self._is_blind = not found.names or any(n and not self._is_seen.get(name) for name, n in found.groups.items())
        if self._version != (version := (state.epoch, state.node_log.position, state.space.width, self._is_blind)):
            self._version = version
            nodes = state.nodes_by_name if self._is_blind else self._bought
            self.removable_rows = np.array([node.row for node in nodes.values()], np.int64)
            scales = state.nodes.alloc[:, self.removable_rows].any(axis=1)
            scales |= (state.total("alloc") == 0) | (not found.names)
            if (scaling := frozenset(np.flatnonzero(scales).tolist())) != self.scaling:
                self.scaling = scaling
                state.global_version += 1

    def _switch(self, is_on: bool) -> None:
        state = self._cache.cluster_state
        log.info("node autoscaler: %s", (" and ".join(self.found.names) or "declared") if is_on else "none")
        self.is_on, self._version, self.scaling = is_on, None, frozenset()
        self.leaving, self._bought, self._unfinished = {}, {}, {}
        state.global_version += 1
        state.part(GpuTypes).set_autoscaled(is_on)
        state.queue_log.invalidate()
        state.touched.update(state.pending_jobs())
        for node in state.nodes_by_name.values() if is_on else ():
            self._read_node(node)

    def _read_node(self, node: Node) -> None:
        """Record whether a node is booting, marked for removal, or autoscaled. Call it only while `is_on`."""
        self._forget_node(node)
        if is_leaving(node):
            self.leaving[node.name] = node
        if self._is_bought(node):
            self._bought[node.name] = node
        if node.name not in self.simulated and (_is_unready(node) or _awaits_gpus(node)):
            self._unfinished[node.name] = node

    def _is_bought(self, node: Node) -> bool:
        """Return whether the autoscaler manages a node.

        The Cluster Autoscaler does not label its nodes. They are recognised by name, since most clouds name a node
        after its node group.
        """
        if keys.KARPENTER_POOL in node.labels:
            return node.labels[keys.KARPENTER_POOL] in self.found.labels.get(keys.KARPENTER_POOL, ())
        stems = node.labels.get(_EKS_GROUP, ""), node.name.rpartition("-")[0], node.name[:-6]
        groups = [self._stems[stem] for stem in stems if stem in self._stems]
        self._is_seen.update(dict.fromkeys(groups, True))
        return bool(groups) or node.name in self.simulated

    def _forget_node(self, node: Node) -> None:
        for by_name in self.leaving, self._bought, self._unfinished:
            by_name.pop(node.name, None)

    def unfinished_nodes(self) -> list[Node]:
        """Return the new nodes that are not ready, or whose GPUs may yet appear."""
        oldest = self._cache.clock() - self._cache.options.node_wait_s
        self._unfinished = {name: node for name, node in self._unfinished.items() if created(node) > oldest}
        return [node for name, node in self._unfinished.items() if name not in self.leaving]

    def growing_pools(self) -> set[str]:
        """Return the names of the node groups and NodePools in which the autoscaler is adding nodes that are not usable
        yet.
        """
        coming, state = Counter(self.found.claims), self._cache.cluster_state
        if coming:
            column = state.label(keys.KARPENTER_POOL)
            counts = np.bincount(column.ids[: state.nodes.n][state.nodes.alive[: state.nodes.n]]).tolist()
            coming.subtract({value or "": count for value, count in zip(column.values, counts, strict=False)})
            coming.update([node.labels.get(keys.KARPENTER_POOL, "") for node in self.leaving.values()])
        new = {node.labels.get(keys.KARPENTER_POOL, "") for node in self.unfinished_nodes()}
        return {name for name in self.found.claims if coming[name] > 0 or name in new}.union(self.found.growing)

    def is_booting(self, name: str) -> bool:
        """Return whether a node is new and not ready yet."""
        node, oldest = self._unfinished.get(name), self._cache.clock() - self._cache.options.node_wait_s
        return node is not None and created(node) > oldest and _is_unready(node)

    def ignores(self, task: Task) -> bool:
        """Return whether the Cluster Autoscaler ignores a pod because of its low priority.

        The autoscaler adds no node for such a pod, and removes a node that runs only such pods.
        """
        return self.found.names == (keys.CLUSTER_AUTOSCALER,) and (task.pod.spec.priority or 0) < LOWEST_PRIORITY

    def rows_with_ignored_pods(self) -> list[int]:
        """Return the nodes with pods below the priority cutoff. They are cached until the cluster state changes."""
        state = self._cache.cluster_state
        if self._ignored[0] != state.changes:
            has_class = any(each.value < LOWEST_PRIORITY for each in state.priority_classes.values())
            jobs = [job for job in state.jobs.values() if job.priority < LOWEST_PRIORITY] if has_class else []
            rows = {task.node.row for job in jobs for task in job.tasks.values() if task.node and self.ignores(task)}
            self._ignored = state.changes, sorted(rows)
        return self._ignored[1]

    def may_remove(self, node: Node) -> bool:
        """Return whether the autoscaler may remove a node.

        If it is unknown which nodes the autoscaler manages, the answer is True for every node.
        """
        return node.name in self._bought or self._is_blind

    def adds_nodes_for(self, task: Task) -> bool:
        """Return whether the autoscaler can add nodes that have a pod's most valuable resource, such as GPUs.

        If the pod can use only some GPU types, the autoscaler must be able to add one of these types.
        """
        if not self.scaling or self._cache.cluster_state.space.index[costliest_resource(task)] not in self.scaling:
            return False
        types = task.request.types
        return types is None or not types.scope or not self.scaling.isdisjoint(types.scope)

    def adds_nodes_for_job(self, job: Job) -> bool:
        """Return whether the autoscaler can add nodes for a job.

        The job's most expensive pods decide. For a job without pods, its `minResources` decide.
        """
        if job.scale_up is not None and job.scale_up.task is not None:
            return self.adds_nodes_for(job.scale_up.task)
        if job.pending:  # it has not been judged yet
            return all(self.adds_nodes_for(task) for task in job.pending.values())
        names = costliest_first(job.min_resources or {})
        return bool(names) and self._cache.cluster_state.space.index.get(names[0]) in self.scaling

    def may_buy_for(self, job: Job) -> bool:
        """Return whether a job can count on new nodes: the autoscaler can add them, and no attempt has failed."""
        return self.is_on and not (job.scale_up is not None and job.scale_up.cause) and self.adds_nodes_for_job(job)

    def unbounded(self, total: FloatArray, but: Collection[int] = ()) -> FloatArray:
        """Return the cluster's `total` by resource column, with infinity for each resource that the autoscaler can add.

        The columns in `but` stay unchanged.
        """
        if self.scaling:
            total = total.copy()
            total[list(self.scaling.difference(but))] = inf
        return total
