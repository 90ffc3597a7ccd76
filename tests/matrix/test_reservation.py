"""Columns: a gang that has waited long reserves nodes, and small jobs do not take what it needs there."""

from itertools import count

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.columns import column
from tests.matrix.configuration import configuration
from tests.matrix.rows import NODES, Row
from tests.matrix.situations import assert_big_gang_runs, full_cluster, require, state_of

pytestmark = pytest.mark.slow

WAITING_JOBS = 5
"""So many jobs are pending at all times, the big gang included."""


@column("reservation")
def test_a_gang_starts_although_small_jobs_keep_arriving(row: Row) -> None:
    cluster = cluster_in_which_a_job_ends_every_minute(row)

    compete_with_small_jobs(row, cluster)

    assert_big_gang_runs(row, cluster)


@column("reservation-beside-deletions", rows=["gpu"])
def test_a_gang_starts_although_small_jobs_keep_arriving_and_end_by_deletion(row: Row) -> None:
    cluster = cluster_in_which_a_job_ends_every_minute(row)
    cluster.jobs.ends_by_deletion = True

    compete_with_small_jobs(row, cluster)

    assert_big_gang_runs(row, cluster)


@column("reservation-over-restart")
def test_a_free_unit_on_a_reserved_node_is_kept_from_small_jobs_also_after_a_restart(row: Row) -> None:
    cluster = full_cluster(row)
    row.add_big_gang(cluster, priority_class="low")
    cluster.step(100, times=8)
    require(cluster.job("big").reserved, "the gang has reserved no node")
    reserved_node = cluster.job("big").reserved[0][0]
    number = 2 * NODES.index(reserved_node)
    newcomer = f"s{number + 8}"  # of the same parity, so that it asks for the host port that becomes free

    cluster.jobs.finish(f"s{number}")
    row.add_small_job(cluster, newcomer, priority_class="low")
    cluster.step(times=3)
    assert not cluster.nodes_of(newcomer), f"the unit is taken before the restart; {state_of(cluster)}"

    cluster.restart()
    cluster.step(times=3)
    assert not cluster.nodes_of(newcomer), f"the unit is taken after the restart; {state_of(cluster)}"


def cluster_in_which_a_job_ends_every_minute(row: Row) -> Cluster:
    """Return a full cluster whose jobs end after 1 to 8 minutes, never two of one node in a row."""
    return full_cluster(row, options_of=lambda number: {"run_seconds": 60 * (1 + (3 * number) % 8)})


def compete_with_small_jobs(row: Row, cluster: Cluster) -> None:
    """Submit the big gang, and keep submitting jobs of 8 minutes until it starts or 35 minutes have passed.

    The gang reserves nodes after 10 minutes, so it can start after 18.
    """
    row.add_big_gang(cluster, priority_class="low")
    numbers = count(8)
    for _ in range(35 * 2):
        waiting = sum(1 for group in cluster.of("PodGroup") if group.get("status", {}).get("phase") != "Running")
        for _ in range(WAITING_JOBS - waiting):
            row.add_small_job(cluster, f"s{next(numbers)}", priority_class="low", run_seconds=480)
        cluster.step(29)
        cluster.step(1)
        if cluster.nodes_of("big"):
            return


def test_a_gang_starts_although_a_sibling_queue_keeps_filling_their_parents_capability() -> None:
    cluster = Cluster(configuration(shares="{name: capacity, enableHierarchy: true}"))
    cluster.nodes(4, cpu=8)
    cluster.queue("root")
    cluster.queue("lab", parent="root", capability={"cpu": 16}, deserved={"cpu": 16})
    cluster.queue("a", parent="lab", deserved={"cpu": 2})
    cluster.queue("b", parent="lab", deserved={"cpu": 14})

    for minute in range(30):
        cluster.gang(f"s{minute}", cpu=2, queue="a", run_seconds=300)
        if minute == 5:
            cluster.gang("big", pods=2, cpu=7, queue="b")
        cluster.step(20, times=3)

    assert len(cluster.nodes_of("big")) == 2, state_of(cluster)
