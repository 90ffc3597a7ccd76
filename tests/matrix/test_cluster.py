"""The cluster stand-in behaves like a real cluster where the columns rely on it, and runs its checks."""

import pytest

from tests.matrix import writes
from tests.matrix.checker import GivenTwice
from tests.matrix.cluster import CacheCorrupted, Cluster
from tests.matrix.configuration import configuration
from tests.matrix.objects import is_terminating, name_of, uid_of
from tests.matrix.rows import ROWS
from vcsched.kube import keys
from vcsched.kube.link import Bind, KeepVolume
from vcsched.simulator.storage.registry import stamp_of


@pytest.fixture
def cluster() -> Cluster:
    """A cluster of one node, which the job `victim` fills."""
    cluster = Cluster(configuration(evicts="preempt"))
    cluster.node("n", cpu=1)
    cluster.gang("victim", cpu=1, priority_class="low")
    cluster.step()
    return cluster


def test_a_bound_pod_has_a_start_time(cluster: Cluster) -> None:
    assert cluster.get("Pod", "victim-0")["status"]["startTime"] == stamp_of(cluster.now)


def test_a_victim_fails_as_a_disruption_target_before_it_is_deleted_and_created_again(cluster: Cluster) -> None:
    cluster.kubelets.cleanup_s = 1
    victim = cluster.get("Pod", "victim-0")
    cluster.gang("urgent", cpu=1, priority_class="high")

    cluster.step(times=3)
    assert is_terminating(victim)
    assert victim["status"]["phase"] == "Running"

    cluster.step()
    assert cluster.pods_of("victim") == [victim]
    assert victim["status"]["phase"] == "Failed"
    assert keys.DISRUPTION_TARGET in [condition["type"] for condition in victim["status"]["conditions"]]

    cluster.step()
    replacement = cluster.get("Pod", "victim-0")
    assert uid_of(replacement) != uid_of(victim)
    assert replacement["status"]["phase"] == "Pending"


def test_a_job_can_replace_a_victim_while_it_terminates(cluster: Cluster) -> None:
    cluster.jobs.replaces_at_once = True
    cluster.gang("urgent", cpu=1, priority_class="high")

    cluster.step(times=2)

    assert [name_of(pod) for pod in cluster.pods_of("victim")] == ["victim-0", "victim-0r"]


def test_a_step_runs_the_checker(cluster: Cluster) -> None:
    cluster.pod("intruder", node="n", cpu=1)

    with pytest.raises(GivenTwice, match="cpu of node n"):
        cluster.step()


def test_a_step_verifies_the_cache(cluster: Cluster) -> None:
    cluster.cache.cluster_state.nodes.releasing[:] += 1

    with pytest.raises(CacheCorrupted):
        cluster.step()


def test_a_second_bind_of_a_pod_is_found(cluster: Cluster) -> None:
    pod = cluster.get("Pod", "victim-0")

    with pytest.raises(GivenTwice, match="pod victim-0"):
        writes.apply(cluster, Bind(1, "default", "victim-0", uid_of(pod), "other"))


def test_a_write_that_gives_a_bound_volume_to_another_claim_is_found(cluster: Cluster) -> None:
    volume = cluster.volume("disk")
    cluster.claim("first", volume="disk")
    second = cluster.claim("second")

    with pytest.raises(GivenTwice, match="volume disk"):
        writes.apply(cluster, KeepVolume(1, "disk", uid_of(volume), "default", "second", uid_of(second)))


@pytest.mark.slow
def test_all_rows_can_share_one_cluster() -> None:
    plugins = {plugin["name"]: plugin for row in ROWS.values() for plugin in row.plugins}
    cluster = Cluster(configuration(plugins=plugins.values()))
    for index, row in enumerate(ROWS.values()):
        row.prepare(cluster)
        nodes = f"B{index}-0", f"B{index}-1"
        row.add_nodes(cluster, *nodes, labels={"row": str(index)})
        row.add_big_gang(cluster, f"gang-{index}", node_selector={"row": str(index)})

    cluster.step(times=3)

    waiting = [
        row.name
        for index, row in enumerate(ROWS.values())
        if not row.is_valid_placement(cluster.nodes_of(f"gang-{index}"))
    ]
    assert waiting == []
