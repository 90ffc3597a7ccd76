"""Columns: limits, shares, reclaim and admission count what a pod takes, however it asks for it."""

import pytest

from tests.matrix.columns import column
from tests.matrix.constraints import LocalVolumes
from tests.matrix.rows import NODES, QUOTA_ROWS, ROWS, Row
from tests.matrix.situations import SHARE_PLUGINS, assert_big_gang_runs, draft_big_gang, fill, small_jobs


@pytest.mark.limit
@column("limit", rows=QUOTA_ROWS, shares=SHARE_PLUGINS)
def test_a_queue_that_is_limited_to_two_units_gets_one_node(row: Row, shares: str) -> None:
    cluster = row.cluster(shares=shares)
    row.add_queue(cluster, "a", capability=row.need.quota(2))

    for job in small_jobs(4):
        row.add_big_gang(cluster, job, nodes=1, queue="a")
    cluster.step(times=5)

    assert cluster.count_running(small_jobs(4)) == 1


@pytest.mark.limit
@column("limit-under-other-name", rows=["dra-template", "dra-extended"])
def test_a_limit_holds_under_both_names_of_a_class_that_backs_an_extended_resource(row: Row) -> None:
    by_class, by_resource = ROWS["dra-template"], ROWS["dra-extended"]
    limited = by_resource if row is by_class else by_class
    cluster = by_resource.cluster(shares="capacity")
    by_class.prepare(cluster)
    cluster.queue("a", capability=limited.need.quota(2))

    for job in small_jobs(4):
        row.add_big_gang(cluster, job, nodes=1, queue="a")
    cluster.step(times=5)

    assert cluster.count_pods_on_nodes() == 1


def fits_only_half_of_the_nodes(row: Row, _shares: str) -> bool:
    return isinstance(row.constraint, LocalVolumes)


@column("fair-share", rows=QUOTA_ROWS, without=fits_only_half_of_the_nodes, shares=SHARE_PLUGINS)
def test_two_equal_queues_that_each_want_everything_get_half(row: Row, shares: str) -> None:
    """The jobs of queue `a` are older, and need no more CPU than those of queue `c`."""
    cluster = row.cluster(nodes=(), shares=shares)
    jobs_of = {queue: [queue + job for job in small_jobs(4)] for queue in ("a", "c")}
    for queue, jobs in jobs_of.items():
        row.add_queue(cluster, queue, deserved=row.need.quota(4))
        for job in jobs:
            row.add_big_gang(cluster, job, nodes=1, queue=queue, min_resources=None)
        cluster.step()

    row.add_nodes(cluster, *NODES)
    cluster.step(times=5)

    assert {queue: cluster.count_running(jobs) for queue, jobs in jobs_of.items()} == {"a": 2, "c": 2}


@pytest.mark.slow
@column("reclaim", rows=QUOTA_ROWS, action=("reclaim", "gangreclaim"), shares=SHARE_PLUGINS)
def test_a_queue_reclaims_its_half_from_one_that_has_everything(row: Row, action: str, shares: str) -> None:
    cluster = row.cluster(nodes=(), evicts=action, shares=shares)
    for queue in ("a", "b"):
        row.add_queue(cluster, queue, deserved=row.need.quota(4))
    fill(row, cluster, lambda _: {"queue": "a"})

    row.add_big_gang(cluster, queue="b")
    cluster.settle()

    assert_big_gang_runs(row, cluster, evicted_jobs=4)


def has_no_share_to_reclaim(row: Row, action: str) -> bool:
    return action == "reclaim" and row.name not in QUOTA_ROWS


@column("admission", without=has_no_share_to_reclaim, action=("preempt", "reclaim"))
def test_a_gang_that_may_evict_is_admitted_to_a_full_cluster_before_it_has_pods(row: Row, action: str) -> None:
    """The controller of a vcjob creates the pods only after the PodGroup is admitted."""
    cluster = row.cluster(nodes=(), evicts=action)
    row.add_queue(cluster, "b")
    fill(row, cluster)
    options = {"priority_class": "high"} if action == "preempt" else {"queue": "b"}
    (group,) = [obj for obj in draft_big_gang(row, **options) if obj["kind"] == "PodGroup"]

    cluster.add(group)
    cluster.step(times=3)

    assert group.get("status", {}).get("phase") == "Inqueue", cluster.why("big")
