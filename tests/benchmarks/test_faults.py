"""The benchmark of node faults, on three nodes of which one is down for ten hours."""

import pytest

from benchmarks.faults.cluster import NOT_READY_S, Cluster
from benchmarks.faults.inputs import DAY_S, DAYS, HOUR_S, NODE_GPUS, Arrival, Outage, arrivals
from benchmarks.faults.play import Outcome, Play, configuration
from tests.support.verify import verify

GANG = Arrival(at_s=60, pods=2, gpus=8, work_s=3 * HOUR_S)
OUTAGES = [Outage(node=2, down_s=0, up_s=100), Outage(node=0, down_s=HOUR_S, up_s=11 * HOUR_S)]  # node 2 is the spare


def played(*jobs: Arrival, opts_in: bool) -> Outcome:
    play = Play(Cluster(range(3), OUTAGES, list(jobs), opts_in=opts_in), configuration())
    outcome = play.run(DAY_S)
    verify(play.cache)
    assert not play.cache.cluster_state.tasks  # all jobs have ended
    return outcome


def test_a_gang_that_opts_in_is_whole_on_the_spare_node_within_two_minutes_of_not_ready() -> None:
    (recovery_s,) = played(GANG, opts_in=True).recoveries_s

    assert NOT_READY_S < recovery_s <= NOT_READY_S + 120


@pytest.mark.slow
def test_another_gang_holds_its_node_until_the_repair_if_no_job_waits() -> None:
    outcome = played(GANG, opts_in=False)

    assert outcome.recoveries_s == [10 * HOUR_S + 10]
    assert (outcome.held_gpu_h, outcome.waiting_gpu_h) == (pytest.approx(80, abs=0.1), 0)


@pytest.mark.slow
def test_it_holds_the_node_for_minutes_if_a_job_lacks_it() -> None:
    outcome = played(GANG, GANG._replace(at_s=120), opts_in=False)

    assert 5 < outcome.waiting_gpu_h / 8 * 60 < 10
    assert outcome.blocked_gpu_h == outcome.waiting_gpu_h


def test_the_generated_jobs_have_the_stated_load() -> None:
    gpu_s = sum(job.pods * job.gpus * job.work_s for job in arrivals(100, seed=0, load=0.8))

    assert gpu_s == pytest.approx(0.8 * 100 * NODE_GPUS * DAYS * DAY_S)
