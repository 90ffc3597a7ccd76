"""Law: a job that can ever fit is not overtaken for ever, whether nodes, a capability or a ResourceQuota limit it."""

import random
from contextlib import closing

import pytest

from tests.system.laws.configurations import configuration, seeds_of
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.company.cluster import CompanyCluster
from tests.system.week.company.scenario import gpus

STARVING_S = 2 * HOUR
LONGEST_S = HOUR


def submit(cluster, rng, name, **options):
    """Submit a vcjob, or a Job that waits without pods. Kubernetes gives a quota to any pod that is created at once."""
    if rng.random() < 0.5:
        return cluster.submit_vcjob(name, "a", **options)
    return cluster.submit(name, "a", is_deferred=True, **options)


def check(seed):
    """A gang needs all of a limit, of which a stream of small jobs always uses a part."""
    rng = random.Random(seed)
    arguments = {"reservation": {"starving-after": f"{STARVING_S}s"}}
    conf = configuration(rng, plugins=["reservation", "resourcequota"], arguments=arguments)
    limit, (size, each) = rng.choice(["nodes", "capability", "quota"]), rng.choice([(1, 8), (2, 4), (2, 8)])
    with closing(CompanyCluster(conf)) as cluster:
        for number in range(size * each // 8 if limit == "nodes" else 4):
            cluster.nodes.add(f"h{number}", "h100")
        cluster.add_queue("a", gpus(h100=size * each), capability={"": size * each} if limit == "capability" else None)
        if limit == "quota":
            cluster.add_quota("a", size * each)
        states_time = rng.random() < 0.5

        def submit_small(number):
            submit(cluster, rng, f"small-{number}", gpus=1, work_s=LONGEST_S, estimate_s=(LONGEST_S + 60) * states_time)
            cluster.clock.after(rng.uniform(15, 40) * MINUTE, submit_small, number + 1)

        submit_small(0)
        cluster.run(MINUTE)
        large = submit(cluster, rng, "large", size=size, gpus=each, priority=rng.choice(["normal", "high"]))

        story = f"seed {seed}: {size} x {each} under {limit}\n{conf}"
        assert cluster.starts(large, STARVING_S + LONGEST_S + 30 * MINUTE), f"{cluster.why(large)}\n{story}"


@pytest.mark.slow
@seeds_of(12, 300)
def test_a_gang_starts_although_small_jobs_keep_coming(seeds):
    for seed in seeds:
        check(seed)
