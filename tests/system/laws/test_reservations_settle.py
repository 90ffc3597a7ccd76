"""Law: reservations do not displace each other in a circle, and no team passes another for ever.

Owners, priorities and ages each order the jobs, and together they are not transitive. Such a circle would let the
clock decide who starts.
"""

import random
from contextlib import closing
from itertools import pairwise

import pytest

from tests.system.laws.configurations import configuration, seeds_of
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.company.cluster import CompanyCluster
from tests.system.week.company.scenario import gpus

STARVING_S = 2 * HOUR
TEAMS = {"a": 2, "b": 2, "c": 2}  # the nodes that each deserves
NODES = sum(TEAMS.values())


def cluster_of(rng):
    """Return a cluster and its configuration. In a tree, `a` and `b` or `b` and `c` have a parent in common."""
    conf = configuration(rng, plugins=["reservation"], arguments={"reservation": {"starving-after": f"{STARVING_S}s"}})
    cluster = CompanyCluster(conf)
    for number in range(NODES):
        cluster.nodes.add(f"h{number}", "h100")
    siblings = rng.choice(["ab", "bc"]) if "enableHierarchy" in conf else ""
    if siblings:
        cluster.add_queue("division", gpus(h100=8 * sum(TEAMS[team] for team in siblings)), limits_protections=False)
    for team, nodes in TEAMS.items():
        cluster.add_queue(
            team, gpus(h100=8 * nodes), "division" if team in siblings else "root", limits_protections=False
        )
    return cluster, conf


def submit(cluster, name, team, size, hours, **options):
    seconds = round(hours * HOUR)
    return cluster.submit(name, team, size=size, gpus=8, work_s=seconds, estimate_s=seconds + 60, **options)


def reserved(cluster):
    waiting = [job for job in cluster.jobs.values() if job.is_waiting]
    return frozenset(job.name for job in waiting if cluster.explain(job).reservation)


def check_settles(seed):
    """Jobs of all teams, sizes, ages and priorities wait for a job that nobody can evict."""
    rng = random.Random(seed)
    cluster, conf = cluster_of(rng)
    with closing(cluster):
        submit(cluster, "full", rng.choice("abc"), NODES, 7, is_protected=True)
        cluster.run(MINUTE)
        submit(cluster, "first", "a", rng.choice([2, NODES]), 1, priority="low")
        for number in range(rng.randint(3, 7)):
            cluster.run(rng.uniform(1, 30) * MINUTE)
            size, priority = rng.choice([1, 2, 2, 4, 6]), rng.choice(["low", "normal", "high"])
            submit(cluster, f"job-{number}", rng.choice("abc"), size, 1, priority=priority)
        cluster.run(rng.uniform(15, 150) * MINUTE)
        seen = []
        for _ in range(15):
            cluster.run(MINUTE)
            seen.append(reserved(cluster))

        changes = [now for before, now in pairwise(seen) if now != before]
        assert len(changes) == len(set(changes)), f"seed {seed}: {list(map(sorted, changes))}\n{conf}"


def check_starts(seed):
    """Team `a` has an old job of low priority and a stream of urgent ones. The scheduler restarts once."""
    rng = random.Random(seed)
    cluster, conf = cluster_of(rng)
    with closing(cluster):
        submit(cluster, "full", "a", NODES, 3.5, is_protected=True)
        cluster.run(MINUTE)
        old = submit(cluster, "old", "a", rng.choice([2, NODES]), 1, priority="low")
        cluster.run(STARVING_S + 30 * MINUTE)
        size = rng.choice([1, 2, 4, 6])

        def submit_urgent(number):
            submit(cluster, f"urgent-{number}", "a", size, 1, priority="high", is_protected=True)
            cluster.clock.after(rng.uniform(30, 55) * MINUTE, submit_urgent, number + 1)

        cluster.clock.after(rng.uniform(0, 58) * MINUTE, submit_urgent, 0)
        nodes, priority = rng.choice([(2, "normal"), (NODES, "high")])  # priorities do count among borrowers
        other = submit(cluster, "other", "b", nodes, 1, priority=priority)
        cluster.run(rng.uniform(10, 55) * MINUTE)
        rng.choice([cluster.restart_scheduler, cluster.reload_configuration])()

        story = f"seed {seed}: {other.size} nodes behind {old.size} and a stream of {size}\n{conf}"
        assert cluster.starts(other, STARVING_S + 4 * HOUR), f"{cluster.why(other)}\n{story}"


@pytest.mark.slow
@seeds_of(16, 300)
def test_the_same_jobs_keep_their_reservations_while_nothing_happens(seeds):
    for seed in seeds:
        check_settles(seed)


@pytest.mark.slow
@seeds_of(16, 300)
def test_a_job_starts_although_an_older_jobs_team_keeps_submitting(seeds):
    for seed in seeds:
        check_starts(seed)
