"""The laws of reservations, on random small clusters with two GPU types. The fit is the judge's own."""

import random

import pytest

from tests.support.generators.effort import SEED
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.judge.view import View, released
from tests.system.week.objects import PRIORITIES

AFTER_S = 10 * MINUTE
SLACK_S = 15 * MINUTE  # three sessions: to be admitted, to reserve and to start
LONGEST_S = 90 * MINUTE

RUNS = pytest.mark.parametrize(
    "run", [pytest.param(n, marks=pytest.mark.slow if n < 6 else pytest.mark.fuzz) for n in range(100)]
)
pytestmark = pytest.mark.seeded


def flood(cluster, rng, team, priorities, stated):
    """Keep four small jobs of a team waiting, of which the fraction `stated` declare their run times."""

    def submit(number):
        waiting = sum(job.is_waiting and job.name.startswith(f"small-{team}") for job in cluster.jobs.values())
        for more in range(4 - waiting):
            work_s = rng.randint(30 * MINUTE, LONGEST_S)
            wishes = {"gpus": rng.choice((2, 4, 4, 8)), "model": rng.choice(("h100", "h100", ""))}
            times = {"work_s": work_s, "estimate_s": work_s * (rng.random() < stated)}
            cluster.submit(f"small-{team}-{number}-{more}", team, priority=rng.choice(priorities), **wishes, **times)
        cluster.clock.after(5 * MINUTE, submit, number + 1)

    submit(0)


def maybe_restart(cluster, rng):
    if rng.random() < 0.3:
        cluster.clock.after(rng.randint(AFTER_S, HOUR), cluster.restart_scheduler)


@RUNS
def test_no_later_borrower_delays_a_job_that_has_waited_within_its_share(cluster_of, run):
    rng = random.Random(f"{SEED} {run}")
    cluster = cluster_of(rng.choice(("shipped", "sharing")), h100=4, a100=rng.randint(0, 2))
    stated = rng.choice((0, 0.5, 1))
    flood(cluster, rng, "a", list(PRIORITIES), stated)
    cluster.run(rng.randint(20, 60) * MINUTE)
    if rng.random() < 0.5:
        times = {"work_s": HOUR, "estimate_s": HOUR * (rng.random() < stated), "min_runtime_s": HOUR * (run % 2)}
        cluster.submit("large", "a", size=3, gpus=8, model="h100", priority="high", **times)
        cluster.run(AFTER_S + SLACK_S)
    wishes = {"model": "h100", "priority": rng.choice(list(PRIORITIES))}
    shapes = rng.choice(([(1, 8)], [(2, 8)], [(3, 4)], [(1, 8), (2, 4)]))
    owners = [cluster.submit(f"own-{n}", "b", size=size, gpus=gpus, **wishes) for n, (size, gpus) in enumerate(shapes)]
    maybe_restart(cluster, rng)
    cluster.run(AFTER_S + SLACK_S)
    ends = [job.running_since + job.work_s for job in cluster.jobs.values() if job.is_running and job.team == "a"]

    cluster.run(max(ends, default=0) - cluster.clock.now + SLACK_S, lambda: all(job.starts for job in owners))

    assert [cluster.why(job) for job in owners if not job.starts] == []
    assert not set(owners) & set(cluster.evicted)


@RUNS
def test_a_gang_beyond_its_share_is_not_overtaken_for_ever(cluster_of, run):
    rng = random.Random(f"{SEED} {run}")
    cluster = cluster_of("shipped", h100=4, a100=rng.randint(0, 1))
    size = rng.randint(3, 4)
    if rng.random() < 0.5:
        cluster.set_capability("b", 8 * size)
    for team in rng.choice(("a", "b", "ab")):
        flood(cluster, rng, team, list(PRIORITIES) if team == "a" else ["low", "normal"], 0.5)
    cluster.run(rng.randint(20, 60) * MINUTE)

    gang = cluster.submit("gang", "b", size=size, gpus=8, model="h100")
    maybe_restart(cluster, rng)

    assert cluster.starts(gang, 24 * HOUR + 3 * LONGEST_S), cluster.why(gang)


@RUNS
def test_with_reclaim_no_job_is_overtaken_for_ever(cluster_of, run):
    rng = random.Random(f"{SEED} {run}")
    cluster = cluster_of("sharing", h100=4, a100=rng.randint(0, 1))
    for team in rng.choice(("b", "ab", "ab")):
        flood(cluster, rng, team, list(PRIORITIES) if team == "a" else ["low", "normal"], 0.5)
    cluster.run(rng.randint(20, 60) * MINUTE)

    size = rng.randint(1, 4)
    gang = cluster.submit("gang", "b", size=size, gpus=8, model="h100", min_runtime_s=rng.choice((0, 0, HOUR)))
    maybe_restart(cluster, rng)

    assert cluster.starts(gang, 24 * HOUR + 3 * LONGEST_S), cluster.why(gang)


def first_start(view, gang):
    """Return when the nodes and the capability first allow a gang, if no other job starts."""
    free, held, at = view.free, view.held[gang.team], view.now
    for job in sorted([job for job in view.jobs if job.is_running], key=lambda job: job.running_since + job.work_s):
        if view.fit(gang, free) and held + gang.pending_gpus <= view.capability(gang.team):
            break
        free, at = released(free, job.placed), job.running_since + job.work_s
        held -= job.gpus * (job.team == gang.team)
    return at


@RUNS
def test_a_reservation_withholds_nothing_from_work_that_ends_before_its_start(cluster_of, run):
    rng = random.Random(f"{SEED} {run}")
    cluster = cluster_of("shipped", h100=4, a100=2)
    cluster.set_weight("a", 5)
    cluster.set_capability("a", rng.choice((24, 28, 40)))

    def try_job(name, work_s):
        wishes = {"gpus": rng.choice((2, 4, 6)), "model": rng.choice(("h100", "h100", "a100"))}
        job = cluster.submit(name, rng.choice("ab"), work_s=work_s, estimate_s=work_s, **wishes)
        view = View(cluster)
        fits = view.causes(job) == ["fits"]
        if not cluster.starts(job, MINUTE):
            assert not (fits and view.now + work_s < at - MINUTE), cluster.why(job)
            cluster.cancel(job)

    cluster.submit("base", "b", size=2, gpus=5, model="h100", work_s=HOUR, estimate_s=HOUR)
    at = 0
    for number in range(5):
        try_job(f"first-{number}", rng.randint(HOUR, 2 * HOUR))
    gang = cluster.submit("gang", "a", size=3, gpus=8, model="h100")
    at = first_start(View(cluster), gang)
    cluster.run(AFTER_S + SLACK_S)
    maybe_restart(cluster, rng)

    while cluster.clock.now < at - 10 * MINUTE:
        try_job(f"later-{int(cluster.clock.now)}", rng.randint(5 * MINUTE, 2 * HOUR))
        cluster.run(5 * MINUTE)

    assert gang.starts or cluster.starts(gang, at - cluster.clock.now + MINUTE), cluster.why(gang)
