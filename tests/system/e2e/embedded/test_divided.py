"""Several schedulers divide a cluster by a hash: every pod is bound, no node is in two hands."""

import pytest

from tests.support.e2e.accounts import StartDaemon
from tests.support.e2e.cluster import SYSTEM, Cluster
from tests.support.e2e.daemon import Daemon
from vcsched.kube.watch.ring import Ring

pytestmark = pytest.mark.slow

BASE = "volcano-scheduler"
SHORT_LEASE = (
    "--leader-elect-lease-duration=6s",  # a busy machine may let a leader wait for seconds
    "--leader-elect-renew-deadline=5s",
    "--leader-elect-retry-period=300ms",
)


def start(daemon: StartDaemon, ordinal: int, count: int, ready: str = "/readyz") -> Daemon:
    environment = {
        "MULTI_SCHEDULER_ENABLE": "true",
        "SCHEDULER_NUM": str(count),
        "SCHEDULER_POD_NAME": f"{BASE}-{ordinal}",
    }
    return daemon(*SHORT_LEASE, environment=environment, ready=ready)


def scheduler_pod(ordinal: int) -> dict[str, object]:
    """What the StatefulSet controller makes."""
    meta = {"name": f"{BASE}-{ordinal}", "namespace": SYSTEM}
    containers = [{"name": "scheduler", "image": "vcsched"}]
    return {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": {"nodeName": "x", "containers": containers}}


def strangers(cluster: Cluster, count: int) -> list[str]:
    """Pods that run on a node of another scheduler than their job's."""
    owner = Ring(BASE, count).owner
    return [
        pod["metadata"]["name"]
        for gang in cluster.bound_of_gangs()
        for pod in cluster.pods(gang)
        if owner(pod["spec"]["nodeName"]) != owner(gang)
    ]


def test_one_of_three_is_killed_and_started_again(cluster: Cluster, daemon: StartDaemon) -> None:
    cluster.nodes(60, cpu=20)
    for number in range(30):
        cluster.gang(f"early{number}", pods=10, cpu=1)
    cluster.submit()
    first, *_ = [start(daemon, ordinal, 3, "/healthz") for ordinal in range(3)]
    cluster.wait(lambda: cluster.bound() == 300)

    first.kill()
    for number in range(30):
        cluster.gang(f"late{number}", pods=10, cpu=1)
    cluster.submit()
    start(daemon, 0, 3, "/healthz")

    cluster.wait(lambda: cluster.bound() == 600)
    assert strangers(cluster, 3) == []
    assert cluster.overfilled() == []
    assert cluster.allocated("default") == {}  # nobody knows the whole


def test_the_number_changes_while_they_work(cluster: Cluster, daemon: StartDaemon) -> None:
    cluster.nodes(20, cpu=20)
    cluster.api.create([scheduler_pod(0)])
    old = start(daemon, 0, 1)
    cluster.wait(lambda: "all initial lists were processed" in old.log)  # until then it would just take the new number
    cluster.api.create([scheduler_pod(1)])  # seconds later, so its number is the newer one

    start(daemon, 1, 2)  # ready when nobody decides with the old number any more

    assert old.wait() != 0
    assert "the number of schedulers is 2 now, not 1" in old.log
    assert cluster.api.get("Lease", f"{BASE}-number", SYSTEM)["spec"]["holderIdentity"] == "2"
    start(daemon, 0, 1)  # the kubelet starts it again as it was
    for number in range(10):
        cluster.gang(f"g{number}", pods=2, cpu=1)
    cluster.submit()
    cluster.wait(lambda: cluster.bound() == 20)
    assert strangers(cluster, 2) == []
