"""Columns: a gang is placed whole, and keeps its place when it loses a pod, a node or a ResourceSlice."""

import pytest

from tests.matrix.columns import column
from tests.matrix.incidents import lose_node, urgent_gang_in_rack_a
from tests.matrix.objects import allocated_devices, name_of
from tests.matrix.rows import RACK_ROWS, Row
from tests.matrix.situations import assert_big_gang_runs, require, small_jobs, state_of

SCHEDULERS = ("plain", "restart")


@column("allocate")
def test_a_gang_starts_whole_or_takes_nothing_and_small_jobs_get_the_rest(row: Row) -> None:
    cluster = row.cluster()
    row.add_big_gang(cluster, "huge", nodes=5)
    cluster.step(times=3)
    assert not cluster.nodes_of("huge")
    assert not any(allocated_devices(claim) for claim in cluster.of("ResourceClaim"))

    cluster.jobs.delete("huge")
    row.add_big_gang(cluster)
    cluster.step(times=3)
    assert_big_gang_runs(row, cluster)

    for job in small_jobs(6):
        row.add_small_job(cluster, job)
    cluster.step(times=3)
    assert cluster.count_running(small_jobs(6)) == 4


@pytest.mark.slow
@column("repair", scheduler=SCHEDULERS)
def test_the_replacement_of_a_lost_pod_gets_its_node_although_small_jobs_wait(row: Row, scheduler: str) -> None:
    cluster = row.cluster()
    row.add_big_gang(cluster)
    cluster.step(times=3)
    for job in small_jobs(8):
        row.add_small_job(cluster, job)
    cluster.step(times=3)
    nodes = cluster.nodes_of("big")
    require(row.is_valid_placement(nodes), f"the gang runs on {nodes}")

    lost = cluster.pods_of("big")[-row.need.pods_per_member :]
    for pod in lost:
        cluster.delete(pod)
    if scheduler == "restart":
        cluster.restart()
    cluster.step(times=5)
    for pod in lost:
        cluster.replace_pod(pod, suffix="r")
    cluster.step(times=4)

    assert cluster.nodes_of("big") == nodes, state_of(cluster)


@column("repair-in-rack", rows=RACK_ROWS, scheduler=SCHEDULERS)
def test_a_gang_that_loses_a_node_preempts_in_its_rack_although_another_is_idle(row: Row, scheduler: str) -> None:
    cluster = urgent_gang_in_rack_a(row)
    row.add_nodes(cluster, "A2")
    for job in small_jobs(2):
        row.add_small_job(cluster, job, priority_class="low")
    cluster.step(times=2)
    row.add_nodes(cluster, "B0", "B1")

    lose_node(cluster, "A1")
    if scheduler == "restart":
        cluster.restart()
    cluster.settle()

    assert cluster.nodes_of("big") == ["A0", "A2"], state_of(cluster)
    assert len(cluster.victims) == 2, state_of(cluster)


@column("rack-too-small", rows=["rack"])
def test_a_gang_whose_rack_has_become_too_small_moves_or_is_told_no_start_time(row: Row) -> None:
    cluster = urgent_gang_in_rack_a(row)
    row.add_nodes(cluster, "B0", "B1")

    lose_node(cluster, "A1")
    cluster.settle()
    cluster.step(240, times=30)

    assert cluster.nodes_of("big") != ["A0"] or "expected to be free" not in cluster.why("big"), state_of(cluster)


@pytest.mark.limit
@column("slice-returns", rows=["rack+dra-template"])
def test_devices_stay_taken_and_charged_while_their_slice_is_missing(row: Row) -> None:
    cluster = row.cluster(shares="capacity")
    row.add_queue(cluster, "a", capability=row.need.quota(4))
    row.add_big_gang(cluster, queue="a")
    cluster.step(times=3)
    slices = [each for each in cluster.of("ResourceSlice") if each["spec"]["nodeName"] in cluster.nodes_of("big")]
    require(len(slices) == 2, "the gang does not run on two nodes")

    for resource_slice in slices:
        cluster.delete(resource_slice)
    row.add_small_job(cluster, "over-limit", queue="a")
    for job in small_jobs(6):
        row.add_small_job(cluster, job)
    cluster.step(times=3)
    cluster.restart()
    cluster.step(times=2)
    for resource_slice in slices:
        cluster.add(resource_slice | {"metadata": {"name": name_of(resource_slice)}})
    cluster.step(times=3)

    assert not cluster.nodes_of("over-limit")
    assert cluster.count_running(small_jobs(6)) == 4
