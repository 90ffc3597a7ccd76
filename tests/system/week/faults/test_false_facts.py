"""Facts in `explain` that the judge has found to be false."""

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.cluster.answers import Answers
from tests.system.week.company.scenario import gpus
from tests.system.week.faults.marks import require
from tests.system.week.judge import facts
from tests.system.week.judge.situation import Situation

pytestmark = pytest.mark.slow


def wrong_facts(cluster, job):
    answers, key = Answers(cluster), f"{job.team}/{job.name}"
    verdicts = facts.check_answer(Situation(cluster.api, cluster.clock.now, answers), key, answers.explain(key))
    return sorted(facts.wrong(verdicts))


@pytest.mark.parametrize("quota", [16, 8])
def test_a_job_is_told_its_priority_also_while_a_quota_refuses_its_pods(company_of, quota):
    cluster = company_of(1, a=8)
    cluster.add_quota("a", quota)
    cluster.submit("first", "a", gpus=8)
    cluster.run(MINUTE)
    job = cluster.submit("job", "a", gpus=8, priority="low")

    cluster.run(MINUTE)

    require(not job.starts, "the job waits")
    assert wrong_facts(cluster, job) == []


@pytest.mark.parametrize("kind", ["Job", "vcjob"])
def test_a_gang_is_told_only_of_the_free_gpus_of_the_type_that_it_selects(company_of, kind):
    cluster = company_of(2)
    cluster.nodes.add("a0", "a100")
    cluster.add_queue("a", gpus(h100=16, a100=8))
    cluster.submit("first", "a", size=2, gpus=8, model="h100")
    cluster.run(MINUTE)
    gang = (cluster.submit if kind == "Job" else cluster.submit_vcjob)("gang", "a", size=2, gpus=8, model="h100")

    cluster.run(MINUTE)

    require(cluster.explain(gang).why.stage == "no room", "the gang lacks GPUs")
    assert wrong_facts(cluster, gang) == []


@pytest.mark.parametrize("work_s", [3 * HOUR, 61 * MINUTE])
def test_a_reservation_that_waits_only_for_a_pod_beyond_its_estimate_states_no_certain_time(cluster_of, work_s):
    cluster = cluster_of("shipped", h100=2)
    cluster.submit("overdue", "a", gpus=8, estimate_s=HOUR)
    cluster.submit("last", "a", gpus=8, estimate_s=90 * MINUTE, work_s=work_s)
    cluster.run(MINUTE)
    gang = cluster.submit("gang", "a", size=2, gpus=8)

    cluster.run(64 * MINUTE)

    require(cluster.explain(gang).why.stage == "reserved", "the gang has a reservation")
    assert wrong_facts(cluster, gang) == [], cluster.why(gang)


def test_a_job_is_not_said_to_wait_for_its_own_reservation(cluster_of):
    cluster = cluster_of("shipped", h100=8)
    cluster.set_capability("a", 24)
    for hours in 1, 5, 6:
        cluster.submit(f"runs-{hours}", "a", gpus=8, work_s=hours * HOUR, estimate_s=hours * HOUR + MINUTE)
    cluster.run(MINUTE)
    older = cluster.submit("older", "a", gpus=8)
    cluster.run(20 * MINUTE)
    cluster.submit("urgent", "a", size=2, gpus=8, priority="high")
    cluster.submit("last", "a", gpus=1, priority="low")

    cluster.run(HOUR)

    assert ("urgent" in cluster.why(older), "older" in cluster.why(older)) == (True, False), cluster.why(older)


def test_the_pods_of_a_released_gang_lose_the_reason_from_before_the_release(cluster_of):
    cluster = cluster_of("shipped", h100=3)
    gang = cluster.submit("gang", "a", size=2, gpus=8)
    cluster.run(5)
    cluster.submit("runs", "a", gpus=8)
    cluster.submit("waits", "a", gpus=8)
    cluster.run(5)
    cluster.nodes.drain(gang.placed[0].node)
    require(cluster.run(10 * MINUTE, lambda: not gang.placed), "the gang is released")

    cluster.run(10)

    require(gang.pending and "released" in cluster.why(gang), "one of its pods waits for the others")
    assert cluster.why(gang).startswith(cluster.pod_reason(gang))


@pytest.mark.parametrize("early", ["h100", "a100"])
def test_the_time_of_any_reservation_follows_a_pod_that_ends_before_its_estimate(cluster_of, early):
    cluster, teams = cluster_of("shipped", h100=2, a100=2), {"h100": "a", "a100": "b"}
    for model, team in teams.items():
        work_s = 30 * MINUTE if model == early else 2 * HOUR
        cluster.submit(f"long-{team}", team, gpus=8, model=model, estimate_s=2 * HOUR, work_s=work_s)
        cluster.submit(f"short-{team}", team, gpus=8, model=model, estimate_s=HOUR, work_s=HOUR)
    cluster.run(MINUTE)
    jobs = {model: cluster.submit(f"gang-{team}", team, size=2, gpus=8, model=model) for model, team in teams.items()}
    cluster.run(20 * MINUTE)
    require(all(cluster.explain(job).reservation for job in jobs.values()), "both gangs have a reservation")

    cluster.run(29 * MINUTE)

    assert cluster.explain(jobs[early]).reservation.in_seconds == pytest.approx(10 * MINUTE, abs=MINUTE)
