"""Who gets the last nodes of a pool, which boot for a gang of a queue that has all the others."""

import pytest

from tests.support.autoscaling import scaled_queues
from tests.support.autoscaling.scaled_pools import running
from tests.system.week.clock import MINUTE
from tests.system.week.scaling.cloud import Pool

pytestmark = pytest.mark.slow

cluster_with, conf = scaled_queues.cluster_with, scaled_queues.conf
BOOT_S = 5 * MINUTE
LEFT_S = 4 * MINUTE  # until the last node is ready, at most


@pytest.fixture
def booting(cluster_with):
    """Return a maker of a cluster in which team `a` uses four nodes, and of a gang whose second node still boots."""

    def make(team="a", maximum=6, first_s=60, **options):
        cluster = cluster_with(Pool("gpu", maximum, boots_s=(60, 60, 60, 60, first_s, BOOT_S)))
        for name in "xy":
            running(cluster, name, size=2, gpus=8)
        cluster.run(10 * MINUTE)
        cluster.add_team("c")
        gang = cluster.submit("new", team, size=2, gpus=8, **options)
        cluster.run(130)
        return cluster, gang

    return make


@pytest.mark.parametrize("conf", ["sharing", "gangreclaim"], indirect=True)
@pytest.mark.parametrize(
    ("gang", "owner"),
    [({"first_s": BOOT_S}, {"gpus": 1}), ({"one_zone": True}, {"gpus": 8, "cpu": 30}), ({}, {"size": 2, "gpus": 8})],
    ids=["the owner is refused", "the gang is refused", "two gangs"],
)
def test_the_owner_starts_on_them_and_the_borrower_after_it(booting, gang, owner):
    cluster, borrower = booting(**gang)

    assert cluster.starts(cluster.submit("owner", "b", work_s=10 * MINUTE, **owner), LEFT_S)
    assert cluster.run(90, lambda: "did not grow" in cluster.why(borrower))
    assert "is adding" not in cluster.why(borrower)
    assert cluster.starts(borrower, 17 * MINUTE)
    assert cluster.evicted == []


def test_the_owner_gets_them_after_a_restart(booting):
    cluster, _ = booting()
    owner = cluster.submit("owner", "b", gpus=1)
    cluster.run(MINUTE)

    cluster.restart_scheduler()

    assert cluster.starts(owner, LEFT_S)
    assert cluster.evicted == []


def test_an_owner_with_an_order_does_not_lose_its_node_to_the_borrower(booting):
    cluster, _ = booting(maximum=7)
    cluster.run(2 * MINUTE)
    owners = [cluster.submit("large", "b", gpus=8), cluster.submit("small", "c", gpus=1)]

    assert cluster.run(LEFT_S, lambda: all(job.is_running for job in owners))
    assert cluster.evicted == []


def test_of_two_gangs_that_borrow_only_together_the_second_gives_way(cluster_with):
    cluster = cluster_with(Pool("gpu", 4, boots_s=(BOOT_S,)))
    gangs = [cluster.submit(name, "a", size=2, gpus=8) for name in "xy"]
    cluster.run(2 * MINUTE)

    assert cluster.starts(cluster.submit("owner", "b", gpus=1), LEFT_S)
    cluster.run(MINUTE)
    assert [gang.starts for gang in gangs] == [1, 0]


def test_an_owner_that_needs_more_reclaims_only_the_rest(booting):
    cluster, _ = booting()

    assert cluster.starts(cluster.submit("owner", "b", size=3, gpus=8), LEFT_S + MINUTE)
    assert [job.name for job in cluster.evicted] == ["y"]


@pytest.mark.parametrize("conf", ["preempt"], indirect=True)
def test_a_job_of_a_higher_priority_starts_on_them_and_preempts_nobody(booting):
    cluster, _ = booting()

    assert cluster.starts(cluster.submit("urgent", "a", gpus=8, priority="high"), LEFT_S)
    assert cluster.evicted == []


@pytest.mark.parametrize(
    ("conf", "gang", "rival"),
    [
        ("shipped", {}, {}),
        ("sharing", {"maximum": 8}, {}),
        ("sharing", {"team": "c"}, {}),
        ("sharing", {}, {"cpu": 40}),
    ],
    ids=["no reclaim", "the pool can grow", "within its share", "the rival fits no node"],
    indirect=["conf"],
)
def test_the_gang_keeps_them(booting, gang, rival):
    cluster, new = booting(**gang)
    cluster.submit("rival", "b", gpus=8, **rival)

    assert cluster.starts(new, LEFT_S)
    cluster.run(5 * MINUTE)
    assert new not in cluster.evicted


def test_when_tells_the_owner_that_it_starts_on_them(booting):
    cluster, _ = booting(first_s=BOOT_S)
    owner = cluster.submit("owner", "b", gpus=1)
    assert cluster.run(90, lambda: "evicts nobody yet" in cluster.why(owner))

    assert "starts when its new nodes are ready: it can probably use those" in cluster.when(owner)
    assert cluster.listed(owner).starts_in_seconds is None


def test_a_job_that_cannot_claim_them_is_told_when_the_gang_ends(booting):
    cluster, _ = booting("c", first_s=BOOT_S, work_s=20 * MINUTE, estimate_s=20 * MINUTE)
    later = cluster.submit("later", "a", gpus=8)
    assert cluster.run(90, lambda: "evicts nobody yet" in cluster.why(later))

    assert "starts in about 20m" in cluster.when(later)
    assert not cluster.starts(later, 20 * MINUTE)
    assert cluster.starts(later, LEFT_S)


def test_the_list_of_jobs_keeps_saying_that_the_ready_one_is_held(booting):
    cluster, _ = booting()
    owner = cluster.submit("owner", "b", gpus=8)
    assert cluster.run(90, lambda: "evicts nobody yet" in cluster.why(owner))

    for _ in range(4):
        cluster.run(20)
        assert cluster.listed(owner).why.stage == "held"


def test_a_borrower_that_soon_buys_a_node_again_is_told_so(booting):
    cluster, borrower = booting()
    owner = running(cluster, "owner", "b", gpus=8)
    assert cluster.run(5 * MINUTE, lambda: len(cluster.cloud.machines) == 5)
    cluster.autoscaler.events.is_silent = cluster.autoscaler.NAME == "karpenter"  # as for two minutes after an order

    cluster.cancel(owner)

    assert cluster.run(MINUTE, lambda: cluster.explain(borrower).why.stage == "waiting for nodes")
    assert cluster.starts(borrower, BOOT_S)
