"""The company's judge finds each flaw of an eviction, and none in a right one. Each test plants the eviction."""

import pytest

from tests.week.clock import MINUTE
from tests.week.company import evictions
from tests.week.judge.findings import Findings
from tests.week.planted import PlantedCluster


def judged(cluster, action, victim, preemptor, starts=True):
    """Evict a job for another, let that start in time or not, and return the findings."""
    findings, evicted = Findings(), list(victim.pods)
    for pod in evicted:
        cluster.evict(pod, action)
    evictions.Evictions(cluster, findings).judge(evicted, preemptor.pods)
    cluster.clock.advance(cluster.clock.now + MINUTE)
    if starts:
        cluster.bind(preemptor, "h0")
    end = cluster.clock.now + 5 * MINUTE
    while cluster.clock.now < end:
        cluster.clock.advance(end)
    return set(findings.sums["evictions"])


@pytest.mark.parametrize(("priority", "flaws"), [("high", set()), ("normal", {evictions.NOT_OUTRANKED})])
def test_a_preemption_for_no_higher_priority_is_found(priority, flaws):
    cluster = PlantedCluster()
    victim, preemptor = cluster.submit("a", "h0", gpus=8), cluster.submit("a", gpus=8, priority=priority)

    assert judged(cluster, "preempt", victim, preemptor) == {evictions.PREEMPTED, *flaws}


@pytest.mark.parametrize(
    ("deserved", "flaws"),
    [({"h100": 7, "": 8}, set()), ({"h100": 8, "": 7}, set()), ({"h100": 8, "": 8}, {evictions.WITHIN_DESERVED})],
)
def test_a_reclaim_from_a_queue_within_its_deserved_amounts_is_found(deserved, flaws):
    cluster = PlantedCluster(a={"deserved": deserved})
    victim, preemptor = cluster.submit("a", "h0", gpus=8), cluster.submit("b", gpus=8)

    assert judged(cluster, "gangreclaim", victim, preemptor) == {evictions.RECLAIMED, *flaws}


def test_an_eviction_for_a_job_that_does_not_start_is_found():
    cluster = PlantedCluster()
    victim, preemptor = cluster.submit("a", "h0", gpus=8), cluster.submit("b", gpus=8)

    assert judged(cluster, "reclaim", victim, preemptor, starts=False) == {evictions.RECLAIMED, evictions.USELESS}
