"""A starving borrower holds nodes against owners. The later jobs of its queue must not use that to pass them."""

from functools import partial

import pytest

from tests.system.week.clock import DAY, HOUR, MINUTE
from tests.system.week.cluster.scheduler import TRUSTING
from tests.system.week.faults.marks import require

pytestmark = pytest.mark.slow


def known(hours):
    return {"gpus": 8, "work_s": round(hours * HOUR), "estimate_s": round(hours * HOUR)}


def submit_every(cluster, first_s, every_s, team, **options):
    for number in range(30):
        cluster.clock.after(first_s + number * every_s, partial(cluster.submit, f"{team}-{number}", team, **options))


def holders(cluster):
    return {job.name for job in cluster.jobs.values() if job.is_waiting and cluster.explain(job).reservation}


@pytest.fixture
def cluster(cluster_of):
    """Team `a` has all four nodes for 26 hours, and its gang of low priority waits for them."""
    cluster = cluster_of("shipped", h100=4)
    cluster.submit("full", "a", size=4, **known(26))
    cluster.run(MINUTE)
    cluster.submit("starving", "a", size=4, priority="low", **known(1))
    return cluster


def test_an_owner_keeps_its_reservation_while_nothing_changes(cluster):
    cluster.run(DAY + 30 * MINUTE)
    cluster.submit("later", "a", size=4, priority="high", **known(1))
    cluster.submit("owner", "b", size=2, gpus=8)
    cluster.run(30 * MINUTE)

    for _ in range(10):
        cluster.run(MINUTE)
        assert holders(cluster) == {"owner"}


@pytest.mark.parametrize(
    ("first_s", "every_s", "size", "hours", "within_s"),
    [
        pytest.param(DAY + 30 * MINUTE, HOUR, 4, 1, 2 * HOUR, id="gangs that reserve"),
        pytest.param(26 * HOUR - 5 * MINUTE, 40 * MINUTE, 1, 1, 2 * HOUR, id="pods that start at once"),
        pytest.param(MINUTE, 4 * HOUR, 4, 4, 30 * HOUR, id="gangs that starve too"),
    ],
)
def test_an_owner_starts_although_such_jobs_keep_arriving(cluster, first_s, every_s, size, hours, within_s):
    submit_every(cluster, first_s, every_s, "a", size=size, priority="high", **known(hours))
    cluster.run(DAY + 30 * MINUTE)

    owner = cluster.submit("owner", "b", size=2, gpus=8)

    assert cluster.starts(owner, within_s), cluster.why(owner)


def test_a_borrower_that_is_not_passed_goes_before_a_later_owner(cluster):
    cluster.run(DAY + 30 * MINUTE)
    owner = cluster.submit("owner", "b", size=2, gpus=8)

    assert cluster.starts(cluster.jobs["starving"], 2 * HOUR)
    assert owner.is_waiting


def test_a_passed_borrower_does_not_wait_for_a_whole_backlog_of_owners(cluster):
    cluster.run(DAY)
    for number in range(30):  # they end at different times, so one of them is always next within the share
        cluster.submit(f"b-{number}", "b", priority="low", **known(2 + number / 10))
        cluster.run(MINUTE)
    later = cluster.submit("later", "a", size=4, priority="high", **known(1))
    cluster.run(30 * MINUTE)
    cluster.cancel(later)
    cluster.run(90 * MINUTE)
    require(any(job.team == "b" and job.is_running for job in cluster.jobs.values()), "an owner has gone first")

    assert cluster.starts(cluster.jobs["starving"], 3 * HOUR), cluster.why(cluster.jobs["starving"])


def test_an_owner_that_its_own_queue_passes_lends_its_place_to_nobody_either(cluster):
    cluster.run(DAY + 30 * MINUTE)
    cluster.submit("owner", "b", size=2, gpus=8, priority="low")
    later = cluster.submit("later", "a", size=4, priority="high", **known(1))
    cluster.run(20 * MINUTE)
    cluster.cancel(later)
    cluster.submit("later-owner", "b", size=2, gpus=8, priority="high")
    cluster.run(30 * MINUTE)

    for _ in range(10):
        cluster.run(MINUTE)
        assert holders(cluster) == {"starving"}


@pytest.mark.parametrize("conf", ["shipped", pytest.param(TRUSTING, id="sharing")])
def test_a_gang_of_all_nodes_starts_beside_an_owner_that_its_own_queue_passes_for_ever(cluster_of, conf):
    cluster = cluster_of(conf, h100=4)
    submit_every(cluster, 0, 3 * HOUR, "a", size=4, priority="high", is_protected=True, **known(4))
    cluster.run(MINUTE)
    owner = cluster.submit("owner", "a", size=2, priority="low", **known(1))
    cluster.run(MINUTE)
    gang = cluster.submit("gang", "b", size=4, **known(1))
    cluster.run(DAY - HOUR)
    require(owner.is_waiting and gang.is_waiting, "the stream has passed both")

    assert cluster.starts(gang, DAY + 12 * HOUR), cluster.why(gang)
