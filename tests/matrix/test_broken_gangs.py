"""A gang that has lost a node is whole again, or stands in nobody's way, soon after `complete-within`."""

from tests.matrix.cluster import Cluster
from tests.matrix.columns import column
from tests.matrix.objects import node_of
from tests.matrix.rows import ROWS, Row
from tests.matrix.situations import require, small_jobs, state_of
from vcsched.answers.trials.when import when
from vcsched.simulator.storage.registry import stamp_of

DOMAIN_ROWS = [name for name, row in ROWS.items() if row.constraint.name in ("rack", "hypernode", "sub-group")]


def gang_on_a_drained_node(row: Row, *, at_once: bool = False) -> Cluster:
    """Return a cluster in which the big gang, a vcjob, has run on B0 and B1, and B1 is being drained.
    `at_once`: no session has seen the gang run."""
    cluster = row.cluster(nodes=["B0", "B1"])
    owner = {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "name": "big", "uid": "big", "controller": True}
    for pod in row.add_big_gang(cluster).pods:
        pod["metadata"]["ownerReferences"] = [owner]
    for _ in range(3):
        if not (at_once and cluster.nodes_of("big")):
            cluster.step()
    require(row.is_valid_placement(cluster.nodes_of("big")), state_of(cluster))
    node = cluster.get("Node", "B1")
    node["spec"] = node.get("spec", {}) | {"unschedulable": True}
    cluster.update(node)
    for pod in [pod for pod in cluster.pods_of("big") if node_of(pod) == "B1"]:
        pod["metadata"] |= {"deletionTimestamp": stamp_of(cluster.now + 30), "deletionGracePeriodSeconds": 30}
        cluster.update(pod)
    return cluster


def wait_for_the_time_limit(cluster: Cluster) -> None:
    cluster.step(3, times=3)
    cluster.step(280)
    assert not cluster.victims
    cluster.step(30)


@column("release")
def test_a_broken_gang_makes_way_for_waiting_jobs(row: Row) -> None:
    cluster = gang_on_a_drained_node(row)
    for job in small_jobs(2):
        row.add_small_job(cluster, job)

    wait_for_the_time_limit(cluster)
    cluster.step(2, times=6)

    assert cluster.count_running(small_jobs(2)) == 2, state_of(cluster)


@column("lost-at-once", rows=["rack"])
def test_a_gang_that_loses_a_pod_right_after_its_start_keeps_the_others_if_nobody_waits(row: Row) -> None:
    cluster = gang_on_a_drained_node(row, at_once=True)

    wait_for_the_time_limit(cluster)
    cluster.step(2, times=6)

    assert (cluster.nodes_of("big"), cluster.victims) == (["B0"], []), state_of(cluster)


@column("move", rows=DOMAIN_ROWS)
def test_a_broken_gang_moves_to_an_empty_rack_although_small_jobs_arrive(row: Row) -> None:
    cluster = gang_on_a_drained_node(row)
    row.add_nodes(cluster, "A0", "A1")

    wait_for_the_time_limit(cluster)
    for job in small_jobs(4):
        row.add_small_job(cluster, job)
    cluster.step(2, times=6)

    assert cluster.nodes_of("big") == ["A0", "A1"], state_of(cluster)
    assert cluster.count_running(small_jobs(4)) == 2


@column("when-broken", rows=["rack"], asker=("big", "s0"))
def test_when_foresees_a_move_and_a_release(row: Row, asker: str) -> None:
    cluster = gang_on_a_drained_node(row)
    if asker == "big":
        row.add_nodes(cluster, "A0", "A1")
    else:
        row.add_small_job(cluster, "s0")
    cluster.step(3, times=3)

    assert 290 <= cluster.ask(when, key=f"default/{asker}")["seconds"] <= 330
