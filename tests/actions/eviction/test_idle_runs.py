"""An eviction action skips its jobs in quiet sessions, which delays no eviction."""

from unittest.mock import patch

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from vcsched.actions.eviction.retry.idle_runs import MAX_AGE_S
from vcsched.actions.eviction.search.victim_search import VictimSearch


@pytest.fixture(params=["preempt", "gangpreempt", "reclaim", "gangreclaim"])
def cluster(request):
    """A full cluster, and a job that may evict but selects a label that no node with victims has."""
    cluster = Cluster(configuration(evicts=request.param, reclaims_gangs=True))
    cluster.queue("a")
    cluster.queue("b")
    cluster.nodes(4, cpu=1)
    for number in range(4):
        cluster.gang(f"busy{number}", cpu=1, queue="a", priority_class="low")
    cluster.step(times=3)
    cluster.node("taken", cpu=1, labels={"pool": "x"})
    cluster.pod("foreign", scheduler="other", node="taken", cpu=1)
    queue = "b" if "reclaim" in request.param else "a"
    cluster.gang("train", cpu=1, queue=queue, priority_class="high", min_resources=None, node_selector={"pool": "x"})
    cluster.step(0, times=5)
    return cluster


def judges_a_job(cluster, seconds):
    with patch.object(VictimSearch, "could_help", autospec=True, side_effect=VictimSearch.could_help) as could_help:
        cluster.step(seconds)
    return could_help.called


@pytest.mark.inside
def test_quiet_sessions_judge_the_jobs_only_at_intervals(cluster):
    assert [judges_a_job(cluster, seconds) for seconds in (1, 1, MAX_AGE_S, 1)] == [False, False, True, False]


@pytest.mark.slow
def test_the_first_session_after_a_change_evicts(cluster):
    node = cluster.get("Node", "n-2")
    node["metadata"]["labels"]["pool"] = "x"
    cluster.update(node)

    cluster.step(0)
    assert [victim.node for victim in cluster.victims] == ["n-2"]
    cluster.settle()

    assert cluster.nodes_of("train") == ["n-2"]
