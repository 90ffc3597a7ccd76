"""A scheduler that dies, hands over or is told to change its mind loses no pod and breaks no gang."""

from collections import Counter

import pytest

from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.accounts import StartDaemon
from tests.support.e2e.cluster import Cluster
from tests.system.e2e.both_stages.survival import (
    SHORT_LEASE,
    test_a_changed_configuration_is_used_and_a_broken_one_is_not,
    test_a_leader_that_is_asked_to_stop_hands_the_lease_over,
    test_when_the_leader_dies_the_other_replica_goes_on,
    waiting,
)

__all__ = [
    "test_a_changed_configuration_is_used_and_a_broken_one_is_not",
    "test_a_leader_that_is_asked_to_stop_hands_the_lease_over",
    "test_when_the_leader_dies_the_other_replica_goes_on",
]

pytestmark = pytest.mark.controlplane


def bindings(plane: ControlPlane, cluster: Cluster) -> Counter[str]:
    """How often each pod of the test was bound, by the API server's own account."""
    return Counter(
        asked.name
        for asked in plane.asked()
        if asked.resource == "pods/binding" and asked.namespace == cluster.default_namespace and asked.code == 201
    )


def test_a_scheduler_killed_in_mid_burst_leaves_nothing_half_done(
    installed: ControlPlane, cluster: Cluster, daemon: StartDaemon
) -> None:
    cluster.nodes(30, cpu=20)  # room for 30 of the 50 gangs
    for number in range(50):
        cluster.gang(f"g{number}", pods=20, cpu=1)
    submitted = {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in cluster.submit() if pod["kind"] == "Pod"}
    slowly = "--kube-api-qps=50", "--kube-api-burst=200"  # all 600 binds would take 8 s
    first = daemon(*SHORT_LEASE, *slowly, ready="/healthz")
    cluster.wait(lambda: cluster.bound() >= 100)

    first.kill()

    assert cluster.bound() < 600
    daemon(*SHORT_LEASE)
    cluster.wait(lambda: cluster.bound() == 600)
    cluster.wait(lambda: all(cluster.why(gang) or cluster.events(gang) for gang in waiting(cluster)))
    assert set(cluster.bound_of_gangs().values()) == {20}
    assert {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in cluster.pods()} == submitted
    assert bindings(installed, cluster).most_common(1)[0][1] == 1
    assert cluster.overfilled() == []
