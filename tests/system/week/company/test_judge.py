"""The company's judge finds planted evictions and facts that are wrong, and no flaw in right ones."""

from itertools import pairwise

import pytest

from tests.system.week.clock import MINUTE
from tests.system.week.cluster.answers import Answers
from tests.system.week.company import evictions
from tests.system.week.company.judge import CompanyJudge
from tests.system.week.judge.findings import Findings
from tests.system.week.planted import PlantedCluster


def let_time_pass(cluster, seconds):
    end = cluster.clock.now + seconds
    while cluster.clock.now < end:
        cluster.clock.advance(end)


def judged(cluster, action, victim, preemptor, starts=True):
    """Evict a job for another, let that start in time or not, and return the findings."""
    findings, evicted = Findings(), list(victim.pods)
    for pod in evicted:
        cluster.evict(pod, action)
    evictions.Evictions(cluster, findings).judge(evicted, preemptor.pods)
    let_time_pass(cluster, MINUTE)
    if starts:
        cluster.bind(preemptor, "h0")
    let_time_pass(cluster, 5 * MINUTE)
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


@pytest.mark.parametrize(("minutes", "count"), [(59, 1), (60, 0)])
def test_the_eviction_of_a_job_that_has_evicted_another_within_the_hour_is_found(minutes, count):
    cluster, findings = PlantedCluster(), Findings()
    judge = evictions.Evictions(cluster, findings)
    jobs = cluster.submit("a", "h0", gpus=8), cluster.submit("b", gpus=8), cluster.submit("a", gpus=8)

    for victim, preemptor in pairwise(jobs):
        evicted = list(victim.pods)
        cluster.evict(*evicted, "reclaim")
        judge.judge(evicted, preemptor.pods)
        cluster.bind(preemptor, "h1")
        let_time_pass(cluster, minutes * MINUTE)

    assert findings.sums["evictions"][evictions.IN_TURN] == count


def test_an_eviction_for_a_job_that_does_not_start_is_found():
    cluster = PlantedCluster()
    victim, preemptor = cluster.submit("a", "h0", gpus=8), cluster.submit("b", gpus=8)

    assert judged(cluster, "reclaim", victim, preemptor, starts=False) == {evictions.RECLAIMED, evictions.USELESS}


@pytest.mark.slow
@pytest.mark.parametrize(("added", "faults"), [(0, {}), (1, {"answer.gang.needs": 3})])
def test_a_false_fact_is_found_for_a_vcjob_a_notebook_and_a_server(company_of, monkeypatch, added, faults):
    cluster, findings, explain = company_of(1, a=8), Findings(), Answers.explain
    cluster.add_server("first", "a", 1, gpus=8)
    cluster.run(29 * MINUTE)
    cluster.submit_vcjob("vcjob", "a", gpus=1)
    cluster.add_notebook("notebook", "a", gpus=1)
    cluster.add_server("server", "a", 1, gpus=1)

    def falsified(answers, key):
        answer = explain(answers, key)
        answer["gang"]["needs"] += added
        return answer

    monkeypatch.setattr(Answers, "explain", falsified)
    CompanyJudge(cluster, findings)
    cluster.run(6 * MINUTE)

    assert (findings.sums["explain"]["samples"], findings.sums["explain faults"]) == (3, faults)
