"""Pods with volumes as Volcano's own suite has them (spec 08 §10.3), as far as nothing must be mounted."""

from typing import Any

import pytest

from tests.support.e2e.accounts import StartDaemon
from tests.support.e2e.cluster import Cluster
from tests.system.e2e.volumes.laws import cut_off
from vcsched.kube import keys

pytestmark = [pytest.mark.controlplane, pytest.mark.usefixtures("storage")]

Obj = dict[str, Any]


def stateful_set(cluster: Cluster, *, claims: int, affinity: str, policy: str) -> None:
    """Three pods of a database with so many claims each."""
    labels = {"app": "db"}
    term = {"labelSelector": {"matchLabels": labels}, "topologyKey": keys.HOSTNAME}
    spec = {
        "schedulerName": "volcano",
        "containers": [{"name": "main", "image": "i", "resources": {"requests": {"cpu": "1"}}}],
        "affinity": {affinity: {"requiredDuringSchedulingIgnoredDuringExecution": [term]}},
    }
    wanted = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    data = [
        {"metadata": {"name": f"data-{n}"}, "spec": wanted | {"storageClassName": "standard"}} for n in range(claims)
    ]
    whole = {"replicas": 3, "serviceName": "db", "podManagementPolicy": policy, "selector": {"matchLabels": labels}}
    whole |= {"template": {"metadata": {"labels": labels}, "spec": spec}, "volumeClaimTemplates": data}
    metadata = {"name": "db", "namespace": cluster.default_namespace}
    cluster.add({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata, "spec": whole})


@pytest.mark.parametrize(
    ("claims", "affinity", "policy", "nodes"),
    [
        pytest.param(6, "podAntiAffinity", "OrderedReady", 3, id="six volumes each, apart, in order"),
        pytest.param(2, "podAntiAffinity", "Parallel", 3, id="two volumes each, apart, at once"),
        pytest.param(1, "podAffinity", "OrderedReady", 1, id="one volume each, together, in order"),
        pytest.param(2, "podAffinity", "Parallel", 1, id="two volumes each, together, at once"),
    ],
)
def test_the_pods_of_a_stateful_set_run_with_their_volumes(
    cluster: Cluster, daemon: StartDaemon, claims: int, affinity: str, policy: str, nodes: int
) -> None:
    cluster.nodes(4, cpu=4, labels={keys.ZONE: ["a", "b"]})
    cluster.storage_class()
    stateful_set(cluster, claims=claims, affinity=affinity, policy=policy)
    cluster.submit()

    daemon()

    cluster.wait(lambda: cluster.bound() == 3)
    assert len({pod["spec"]["nodeName"] for pod in cluster.pods()}) == nodes
    assert len(cluster.api.list("PersistentVolumeClaim", cluster.default_namespace)) == 3 * claims
    assert cut_off(cluster) == []


def test_a_pod_that_comes_back_finds_its_volume_again(cluster: Cluster, daemon: StartDaemon) -> None:
    cluster.nodes(4, cpu=4, labels={keys.ZONE: ["a", "b"]})
    cluster.storage_class()
    stateful_set(cluster, claims=1, affinity="podAntiAffinity", policy="Parallel")
    cluster.submit()
    daemon()
    cluster.wait(lambda: cluster.bound() == 3)
    before = {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in cluster.pods()}

    cluster.api.delete("Pod", "db-1", cluster.default_namespace, gracePeriodSeconds="0")

    cluster.wait(lambda: cluster.bound() == 3 and uid_of(cluster, "db-1") != before["db-1"])
    assert cut_off(cluster) == []


def uid_of(cluster: Cluster, name: str) -> str:
    return next((pod["metadata"]["uid"] for pod in cluster.pods() if pod["metadata"]["name"] == name), "")


def test_two_pods_that_share_a_local_disk_run_on_its_node(cluster: Cluster, daemon: StartDaemon) -> None:
    _, second = cluster.nodes(2, cpu=2)
    cluster.claim("disk", node=second["metadata"]["name"])
    for name in ("writer", "reader"):
        cluster.pod(name, cpu=1, claims=["disk"])
    cluster.submit()

    daemon()

    cluster.wait(lambda: cluster.bound() == 2)
    assert {pod["spec"]["nodeName"] for pod in cluster.pods()} == {second["metadata"]["name"]}
