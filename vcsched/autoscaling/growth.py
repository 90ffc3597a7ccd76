"""Tells whether nodes are on their way for a pod, from the autoscaler's status and events.

The status says which pools are growing. Events cannot say how many nodes are coming, because they are rate-limited and
name different pods in each loop of the autoscaler. An event only shows that the autoscaler has seen a job, which pool
it chose, or why it refused.
"""

import re
from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.autoscaling.competing_requests import compete, could_use
from vcsched.autoscaling.node_pools import pools_for
from vcsched.kube.keys import KARPENTER_MISMATCHES
from vcsched.model.waiting import codes
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import costliest_resource

if TYPE_CHECKING:
    from vcsched.autoscaling.shortfall import Shortfall
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.link import NodePool
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.scale_up import ScaleUp
    from vcsched.model.task import Task

_AT_LIMIT: Final = codes.as_reason(codes.LIMIT)
_POOL: Final = re.compile(r"NodePool=([\w.-]+)")
_QUIET_S: Final = 300.0  # without a status, an order counts as growth for so long


class Growth:
    """Tracks which node pools are growing, and which pods their new nodes will suit.

    The Cluster Autoscaler does not publish the labels of a node group. So this class remembers the pods for which each
    group was scaled up, and assumes that the group suits similar pods.
    """

    def __init__(self) -> None:
        self._pools: set[str] = set()
        self._buyers: dict[str, dict[Form, Task]] = {}  # by pool
        self._suits: dict[tuple[Form, bool], bool] = {}  # until `update` or a new buyer
        self._ordered_at = -inf

    def update(self, cluster_state: ClusterState, now: float) -> None:
        """Read from the autoscaler's status which pools are growing.

        An autoscaler without a status is treated as having one pool, named "". That pool counts as growing while nodes
        are starting, and for some minutes after an order.
        """
        pools, autoscaler = cluster_state.part(Autoscaler).growing_pools(), cluster_state.part(Autoscaler)
        has_order = now < self._ordered_at + _QUIET_S
        if not autoscaler.found.pools and (has_order or autoscaler.unfinished_nodes()):
            pools = {""}
        for name in (self._pools if has_order else set(self._buyers)) - pools:  # an order may precede its status
            self._buyers.pop(name, None)
        self._pools, self._suits = pools, {}

    def suits(self, cluster_state: ClusterState, task: Task, *, is_refused: bool) -> bool:
        """Return whether some growing node pool can be expected to bring nodes for this pod.

        If no event has shown for which pods a node group is growing, it is assumed to suit every pod that the
        autoscaler has not refused. `is_refused` says whether the autoscaler has refused this pod.

        The answer is cached by the pod's form and `is_refused`, until the next `update` or order of nodes.
        """
        if (key := (task.form, is_refused)) not in self._suits:
            unknown = set() if is_refused else set(cluster_state.part(Autoscaler).found.groups).difference(self._buyers)
            names = unknown.union([pool.name for pool in pools_for(cluster_state, task)]) if self._pools else set()
            self._suits[key] = any(
                name in names or any(compete(task, buyer) for buyer in self._buyers.get(name, {}).values())
                for name in self._pools
            )
        return self._suits[key]

    def read_answers(self, cluster_state: ClusterState, job: Job, state: ScaleUp, shortfall: Shortfall) -> bool:
        """Record in `state` the autoscaler's new events about a job's pods: orders of nodes, and refusals.

        Return whether the autoscaler has ordered nodes for the job's most expensive resource, such as its GPUs.
        """
        autoscaler, main = cluster_state.part(Autoscaler), shortfall.task
        pods = {pod: task for pod, task in autoscaler.request_pods.of(job).items() if task.node is None}
        if not shortfall.is_steered:
            pods |= {(task.namespace, task.uid): task for task in job.pending.values() if _asks(task)}
        has_order, ordered_at, refused_at = False, -inf, inf
        refused: tuple[str, Task] | None = None
        for pod, task in pods.items():
            if (answer := autoscaler.answers.get(pod)) is None or answer.at <= state.answered_at:
                continue
            if not answer.is_purchase:
                refused, refused_at = refused or (answer.text, task), min(refused_at, answer.at)
                continue
            has_order = has_order or costliest_resource(task) == costliest_resource(main)
            ordered_at = max(ordered_at, answer.at)
            for name in answer.pools:
                if name in autoscaler.found.groups or name in autoscaler.found.claims:
                    self._buyers.setdefault(name, {})[main.form], self._suits = main, {}
        self._ordered_at = max(self._ordered_at, ordered_at)
        if state.is_open:
            state.active_at = max(state.active_at, ordered_at, refused_at if refused else -inf)
            state.refusal = _relevant(*refused, autoscaler.found.pools, state.has_pool or has_order) if refused else ""
        return has_order


def _relevant(text: str, task: Task, pools: tuple[NodePool, ...], has_pool: bool) -> str:
    """Return a sentence that quotes the autoscaler's refusal `text`, without the parts that do not concern the pod.

    Karpenter names every full NodePool, so the parts about pools that the pod cannot use are dropped. If some pool is
    known to suit the pod (`has_pool`), complaints that the pod does not match a pool are dropped too, because they
    concern other pools.
    """
    others = {pool.name for pool in pools if not could_use(task, pool.labels)}
    causes = [cause for cause in text.split("; ") if others.isdisjoint(_POOL.findall(cause))]
    for mismatch in KARPENTER_MISMATCHES if has_pool else ():
        causes = [cause for cause in causes if not cause.startswith(mismatch)] or causes
    return f'the autoscaler says "{"; ".join(causes) or text}"'


def _asks(task: Task) -> bool:
    return not (task.is_placeholder or task.gated) and (task.marked is None or task.marked.reason != _AT_LIMIT)
