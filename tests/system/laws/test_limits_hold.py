"""Law: no plugin overrules a ResourceQuota or a capability, whatever its tier."""

import random

import pytest

from tests.support.mixed_gpus import GPU
from tests.support.podless_jobs import add_without_pods
from tests.system.laws.configurations import cluster, configuration, seeds_of

QUOTA = f"requests.{GPU}"
OVERDUE = {"volcano.sh/sla-waiting-time": "1m"}


def set_quota(world, hard, used):
    world.quota("team", {QUOTA: hard})["status"] = {"hard": {QUOTA: str(hard)}, "used": {QUOTA: str(used)}}


def check(seed):
    """Gangs wait long enough for `sla` and `reservation` to favour them. Return whether a limit kept one out."""
    rng = random.Random(seed)
    world = cluster(configuration(rng, plugins=["resourcequota", "reservation", "sla"]), 4)
    most, used = rng.choice([8, 12, 16]), rng.randint(1, 8)
    world.queue("a", deserved={GPU: 16})
    world.queue("b", deserved={GPU: most}, capability={GPU: most})
    set_quota(world, most, used)
    world.running("a-old", on="h100-0", queue="a", cpu=1, requests={GPU: used})
    asked = {}
    for number in range(3):
        options = {"pods": 2, "gpus": rng.choice([2, 4, 6]), "group_annotations": rng.choice([OVERDUE, None])}
        add_without_pods(world, f"a{number}", priority_class=rng.choice(["high", ""]), **options)
        world.add_job(f"b{number}", namespace="other", **options)
        asked[number] = 2 * options["gpus"]

    world.wait()  # less than the time for which the quota is kept for missing pods

    story = f"seed {seed}: {used} of {most} used, {asked}{world.history()}\n{world.conf}"
    refused = [number for number in asked if world.job(f"a{number}").pending_phase]
    assert used + sum(asked[number] for number in asked if number not in refused) <= most, story
    assert sum(asked[number] for number in asked if world.placed(f"b{number}")) <= most, story
    return bool(refused)


@pytest.mark.slow
@seeds_of(30, 600)
def test_no_gang_is_admitted_beyond_its_quota_or_started_beyond_its_capability(seeds):
    assert sum(map(check, seeds)) > len(seeds) / 2
