"""The nodes that a trial adds to the cluster."""

from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from vcsched.autoscaling.node_pools import limits_of, rows_of, size_of
from vcsched.kube.keys import HOSTNAME, MAINTENANCE
from vcsched.model.podflags import is_daemon
from vcsched.model.rules.node_affinity import rule_of
from vcsched.model.rules.taints import untolerated
from vcsched.policies.autoscaler.autoscaler import Autoscaler

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import IntArray
    from vcsched.kube.link import NodePool
    from vcsched.kube.objects import Object
    from vcsched.model.node import Node
    from vcsched.model.task import Task


def smallest_fitting_node(cluster_state: ClusterState, task: Task, rows: IntArray) -> tuple[Node | None, int]:
    """Return the smallest node in `rows` that a pod can run on, and how many such pods fit on that node when the node
    is empty.

    Return (None, 0) if there is no such node.
    """
    table, spec = cluster_state.nodes, task.pod.spec
    holds = np.full(len(rows), float(1 << 20))
    for column, amount in task.request.items:
        if amount > 0:
            np.minimum(holds, table.alloc[column, rows] // amount, out=holds)
    for place in np.argsort(holds, kind="stable").tolist():
        node = cluster_state.node_at[rows[place]]
        if holds[place] < 1 or node is None or node.obj.spec.unschedulable:
            continue
        if not untolerated(node.obj.spec.taints, spec.tolerations) and rule_of(task.form).matches(node.labels, ""):
            return node, int(holds[place])
    return None, 0


def unused_limits(state: ClusterState, pool: NodePool, task: Task) -> dict[str, float]:
    """Return how much of each limit of a node pool is still available for new nodes for the pod `task`.

    Two kinds of existing nodes do not count against the limits:

    - empty nodes that do not suit the pod, since the autoscaler would remove them;
    - nodes that are still booting, since a trial adds simulated nodes in their place.
    """
    unused = limits_of(pool)
    for row in rows_of(state, pool).tolist() if unused else ():
        node = state.node_at[row]
        if node is None or node.name in state.part(Autoscaler).leaving:
            continue
        if (
            not all(is_daemon(each.pod) for each in node.tasks.values())
            or smallest_fitting_node(state, task, np.array([row]))[0]
        ):
            size = size_of(node)
            unused = {name: amount - size.get(name, 0.0) for name, amount in unused.items()}
    return unused


def copies_of(node: Node, count: int, infix: str = "more") -> list[Object]:
    """Return nodes like this one, each with the DaemonSet pods and static pods that a new node would get."""
    copies: list[Object] = []
    meta = node.obj.metadata
    meta = replace(meta, annotations={key: text for key, text in meta.annotations.items() if key != MAINTENANCE})
    pods = [task.pod for task in node.tasks.values() if is_daemon(task.pod)]
    for number in range(count):
        name = f"{node.name}-{infix}-{number}"
        labels = {**meta.labels, HOSTNAME: name} if HOSTNAME in meta.labels else meta.labels
        copies.append(replace(node.obj, metadata=replace(meta, name=name, uid=name, labels=labels)))
        for pod in pods:
            own = replace(pod.metadata, name=f"{pod.metadata.name}-{name}", uid=f"{pod.metadata.uid}-{name}")
            copies.append(replace(pod, metadata=own, spec=replace(pod.spec, node_name=name)))
    return copies
