"""No job is ended early, unwarned or on missing data, none outlives its limit, and a stopped one stays stopped."""

from contextlib import closing
from random import Random

import pytest

from tests.support.generators.effort import SEED
from tests.system.lives.cluster import FaultyCluster
from tests.system.lives.interfaces import Interfaces
from tests.system.lives.life import Life
from tests.system.lives.operators import KINDS
from tests.system.week.clock import HOUR, MINUTE

pytestmark = pytest.mark.slow


def check(life):
    assert life.account.faults == [], "\n".join([*life.story, *life.account.faults])


def _refuse_the_ledger(method, path):
    return 503 * (method != "GET" and "/configmaps" in path)


@pytest.mark.seeded
@pytest.mark.parametrize("number", [*range(6), *(pytest.param(each, marks=pytest.mark.fuzz) for each in range(6, 200))])
def test_a_random_life_keeps_every_promise(number, monkeypatch, tmp_path):
    with closing(FaultyCluster(number, monkeypatch)) as cluster:
        (life := Life(cluster, Interfaces(cluster, tmp_path))).play(Random(f"{SEED} {number}"), steps=12)

    check(life)


@pytest.mark.parametrize("kind", KINDS)
def test_each_operated_kind_ends_at_its_limit_and_gets_no_further_pod(kind, monkeypatch, tmp_path):
    with closing(FaultyCluster(0, monkeypatch)) as cluster:
        life = Life(cluster, Interfaces(cluster, tmp_path))
        life.set_limit("lab", "default", "30m")
        job = life.submit(kind, "a")
        life.wait(40 * MINUTE)

    check(life)
    assert (life.account.ended, job.state, job.pods) == ([job], "Failed", [])


def test_a_limit_that_is_removed_while_a_new_scheduler_lacks_the_queues_is_new_when_it_returns(monkeypatch):
    with closing(FaultyCluster(0, monkeypatch)) as cluster:
        life = Life(cluster)
        life.set_limit("lab", "default", "30m")
        job = life.submit("Job", "a")
        with life.outage("queues not watched", 10 * MINUTE):
            life.set_limit("lab", "default", None)
            cluster.restart_scheduler()
        life.wait(10 * MINUTE)
        life.set_limit("lab", "default", "30m")
        life.wait(55 * MINUTE)
        assert life.account.ended == []
        life.wait(10 * MINUTE)

    check(life)
    assert life.account.ended == [job]


@pytest.mark.parametrize("before", [None, "1d"])
def test_a_limit_that_is_set_under_a_slow_clock_keeps_its_notice_when_the_clock_is_put_right(before, monkeypatch):
    with closing(FaultyCluster(0, monkeypatch)) as cluster:
        life = Life(cluster)
        cluster.refused = _refuse_the_ledger
        life.set_limit("lab", "default", before)
        job = life.submit("Job", "a")
        life.wait(40 * MINUTE)
        life.set_clock(-3 * HOUR)
        cluster.restart_scheduler()
        life.set_limit("lab", "default", "30m")
        life.wait(5 * MINUTE)
        life.set_clock(0)
        cluster.restart_scheduler()
        life.wait(50 * MINUTE)
        assert life.account.ended == []
        life.wait(10 * MINUTE)

    check(life)
    assert life.account.ended == [job]


def test_the_stored_time_of_a_removed_limit_does_not_count_against_a_new_one(monkeypatch):
    with closing(FaultyCluster(0, monkeypatch)) as cluster:
        life = Life(cluster)
        life.set_limit("lab", "default", "2h")
        job = life.submit("Job", "a")
        life.wait(50 * MINUTE)
        cluster.refused = _refuse_the_ledger
        life.set_limit("lab", "default", None)
        life.evict(job)
        life.wait(5 * MINUTE)
        life.set_limit("lab", "default", "1h")
        life.wait(2 * MINUTE)
        cluster.restart_scheduler()
        life.wait(55 * MINUTE)
        assert life.account.ended == []
        life.wait(10 * MINUTE)

    check(life)
    assert life.account.ended == [job]


@pytest.mark.parametrize("process", ["scheduler", "controllers"])
@pytest.mark.parametrize("kind", ["Job", "vcjob", "notebook", "JobSet", "RayJob"])
def test_a_job_ends_at_its_limit_despite_a_crash_after_any_single_write(kind, process, monkeypatch):
    def play(crash_after):
        """Return how many writes the process makes from shortly before the warning."""
        with closing(FaultyCluster(0, monkeypatch)) as cluster:
            cluster.period_s = 2 * MINUTE
            life = Life(cluster)
            life.set_limit("lab", "default", "30m")
            job = life.submit(kind, "a")
            life.wait(22 * MINUTE)
            client = getattr(cluster, f"{process}_client")
            before = client.writes
            life.crash_after(process, crash_after)
            life.wait(16 * MINUTE)

        check(life)
        assert life.account.ended == [job], crash_after
        return client.writes - before

    writes = play(10**6)

    assert writes > 0
    assert [play(number) for number in range(1, writes + 1)] == list(range(1, writes + 1))
