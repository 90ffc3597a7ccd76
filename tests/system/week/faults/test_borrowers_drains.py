"""Nodes are drained for a borrower only while that costs the other teams little."""

import pytest

from tests.system.week.clock import DAY, HOUR, MINUTE

pytestmark = pytest.mark.slow


def test_a_borrower_that_needs_few_of_the_nodes_reserves_further_ahead(cluster_of):
    cluster = cluster_of("shipped", h100=24, period_s=30 * MINUTE)
    cluster.submit("owner", "b", size=22, gpus=8, estimate_s=30 * DAY)
    cluster.set_weight("b", 100)
    for hours in 1, 5:
        cluster.submit(f"ends-{hours}", "a", gpus=8, work_s=hours * HOUR, estimate_s=hours * HOUR)
    cluster.run(MINUTE)
    gang = cluster.submit("gang", "a", size=2, gpus=8)
    cluster.submit("small", "a", gpus=4)

    assert cluster.starts(gang, 5 * HOUR), cluster.why(gang)


@pytest.mark.parametrize(("jobs", "is_drained"), [(1, True), (3, False)])
def test_the_last_of_several_jobs_is_expected_to_end_later_than_one(cluster_of, jobs, is_drained):
    cluster = cluster_of("shipped", h100=4)
    for number in range(jobs):
        cluster.submit(f"unknown-{number}", "b", size=3 // jobs, gpus=8)
    cluster.run(HOUR)
    cluster.submit("gang", "a", size=4, gpus=8)
    cluster.run(20 * MINUTE)

    assert cluster.starts(cluster.submit("other", "b", gpus=4), MINUTE) != is_drained


@pytest.fixture
def draining(cluster_of):
    """A borrower has reserved two nodes, of which one idles, and the other runs a job of 12 hours that states none."""
    cluster = cluster_of("shipped", h100=2)
    cluster.submit("unknown", "b", gpus=8, work_s=12 * HOUR)
    cluster.run(HOUR)
    gang = cluster.submit("gang", "a", size=2, gpus=8)
    cluster.run(20 * MINUTE)
    assert cluster.explain(gang).reservation
    return cluster, gang


def test_a_borrower_keeps_its_drained_node_over_a_restart(draining):
    cluster, gang = draining
    other = cluster.submit("other", "b", gpus=8, work_s=HOUR)
    cluster.restart_scheduler()

    assert not cluster.starts(other, 2 * HOUR)
    assert cluster.starts(gang, 10 * HOUR), cluster.why(gang)


def test_a_borrower_gives_its_nodes_up_when_its_start_recedes_and_still_starts(draining):
    cluster, gang = draining
    other = cluster.submit("other", "b", gpus=8, work_s=HOUR)

    assert not cluster.starts(other, 2 * HOUR)
    assert cluster.starts(other, 2 * HOUR), cluster.why(other)
    assert cluster.starts(gang, 8 * HOUR), cluster.why(gang)
