"""A lost node and an urgent gang, for any row."""

from tests.matrix.cluster import Cluster
from tests.matrix.objects import name_of, node_of
from tests.matrix.rows import Row
from tests.matrix.situations import require


def urgent_gang_in_rack_a(row: Row) -> Cluster:
    """Return a cluster of the nodes A0 and A1, on which the big gang runs with high priority."""
    cluster = row.cluster(nodes=["A0", "A1"], evicts="preempt")
    row.add_big_gang(cluster, priority_class="high")
    cluster.step(times=3)
    require(cluster.nodes_of("big") == ["A0", "A1"], "the gang does not run in rack A")
    return cluster


def lose_node(cluster: Cluster, node: str) -> None:
    """Delete a node with its slices and its NUMA report. The big gang's pod there is replaced 40 s later."""
    (pod,) = [pod for pod in cluster.pods_of("big") if node_of(pod) == node]
    for obj in cluster.objects():
        if name_of(obj).startswith(node):
            cluster.delete(obj)
    cluster.step(20, times=2)
    cluster.delete(pod)
    cluster.replace_pod(pod)
