"""Columns: an urgent gang evicts as few jobs as it needs, and none if it cannot start."""

import pytest

from tests.matrix.columns import column
from tests.matrix.rows import ROWS, Row
from tests.matrix.situations import PREEMPT_ACTIONS, assert_big_gang_runs, finish, full_cluster, small_jobs, state_of
from vcsched.kube import keys


@pytest.mark.slow
@column("preempt", action=PREEMPT_ACTIONS, course=("plain", "restart", "replaced-at-once"))
def test_an_urgent_gang_starts_with_the_fewest_victims(row: Row, action: str, course: str) -> None:
    """Each node of rack B has one small job, so two victims suffice."""
    cluster = full_cluster(row, evicts=action)
    finish(cluster, "s5", "s7")
    if course == "replaced-at-once":
        cluster.jobs.replaces_at_once = True
        cluster.kubelets.cleanup_s = 1  # a session sees the failed victims beside their replacements

    row.add_big_gang(cluster, priority_class="high")
    if course == "restart":
        for _ in range(6):
            cluster.step()
            cluster.restart()
    cluster.settle()

    assert_big_gang_runs(row, cluster, evicted_jobs=2)


@pytest.mark.slow
@column("no-needless-eviction", action=PREEMPT_ACTIONS)
def test_no_job_is_evicted_if_only_one_node_can_be_emptied(row: Row, action: str) -> None:
    protected = {"annotations": {keys.PREEMPTABLE: "false"}}
    cluster = full_cluster(row, evicts=action, options_of=lambda number: protected if number in (0, 2, 4) else {})

    row.add_big_gang(cluster, priority_class="high")
    cluster.settle()

    assert not cluster.victims, state_of(cluster)
    assert not cluster.nodes_of("big")


@column("preempt-among-cards", rows=["vgpu"], action=PREEMPT_ACTIONS, size=("one-pod", "two-pods"))
def test_each_urgent_pod_evicts_one_job_on_a_node_with_several_cards(row: Row, action: str, size: str) -> None:
    """Each of 8 cards of 16,000 MiB has a job of 9,000 MiB, and an urgent pod needs 12,000 MiB."""
    pods = 1 if size == "one-pod" else 2
    cluster = row.cluster(nodes=(), evicts=action)
    cluster.kubelets.shutdown_s = 30
    for node in ("n0", "n1"):
        cluster.vgpus(cluster.node(node, cpu=64), 4)
    for job in small_jobs(8):
        cluster.gang(job, cpu=1, requests={keys.VGPU_NUMBER: 1, keys.VGPU_MEMORY: 9000}, priority_class="low")
    cluster.step(times=2)

    requests = {keys.VGPU_NUMBER: 1, keys.VGPU_MEMORY: 12_000}
    cluster.gang("big", pods=pods, cpu=1, requests=requests, priority_class="high")
    cluster.step(times=36)

    assert len(cluster.nodes_of("big")) == pods, state_of(cluster)
    assert len(cluster.victims) == pods, state_of(cluster)


@column("preempt-for-one-claim", rows=["dra-shared"], action=PREEMPT_ACTIONS)
def test_two_pods_that_share_a_claim_evict_the_two_jobs_of_one_node(row: Row, action: str) -> None:
    cluster = full_cluster(ROWS["dra-template"], evicts=action)

    row.add_big_gang(cluster, nodes=1, priority_class="high")
    cluster.settle()

    assert len(cluster.nodes_of("big")) == 2, state_of(cluster)
    assert len(cluster.victims) == 2, state_of(cluster)


@column("preempt-for-alignment", rows=["pinned"], action=PREEMPT_ACTIONS)
def test_each_urgent_pod_evicts_one_job_if_the_free_cpus_are_not_aligned(row: Row, action: str) -> None:
    """Each NUMA node of 8 CPUs has a job of 5. A node has 6 free CPUs, but an urgent pod needs 6 on one NUMA node."""
    pinned = {"memory": "1Gi", "guaranteed": True, "annotations": {keys.NUMA_TOPOLOGY_POLICY: "single-numa-node"}}
    cluster = row.cluster(nodes=(), evicts=action)
    cluster.jobs.replaces_at_once = True
    for node in ("n0", "n1"):
        cluster.node(node, cpu=16)
        cluster.numa_topology(node, cpus=16)
    for job in small_jobs(4):
        cluster.gang(job, cpu=5, priority_class="low", **pinned)
    cluster.step(times=3)

    cluster.gang("big", pods=2, cpu=6, priority_class="high", **pinned)
    cluster.settle()

    assert len(cluster.nodes_of("big")) == 2, state_of(cluster)
    assert len(cluster.victims) == 2, state_of(cluster)


@column("preempt-in-node-group", rows=["node-group"])
def test_a_gang_preempts_in_the_node_group_of_its_queue_although_another_is_idle(row: Row) -> None:
    cluster = row.cluster(evicts="preempt")
    row.add_queue(cluster, "b")
    for job in small_jobs(4):
        row.add_small_job(cluster, job, queue="b", priority_class="low")
    cluster.step(times=2)

    row.add_big_gang(cluster, queue="b", priority_class="high")
    cluster.settle()

    assert cluster.nodes_of("big") == ["B0", "B1"], state_of(cluster)
    assert cluster.count_pods_on_nodes() == 2
    assert len(cluster.victims) == 4, state_of(cluster)
