"""Tests of volume claims that run on both API servers."""

from typing import Any

from tests.support.e2e.accounts import StartDaemon
from tests.support.e2e.cluster import Cluster
from tests.support.e2e.evicting import PREEMPT
from tests.system.e2e.both_stages.survival import SHORT_LEASE
from tests.system.e2e.volumes.laws import cut_off
from vcsched.kube import keys
from vcsched.simulator.volumes import PROVISIONER

ZONES = {keys.ZONE: ["a", "b", "c"]}


def claim(cluster: Cluster, name: str) -> dict[str, Any]:
    """A claim as the server has it."""
    return cluster.api.get("PersistentVolumeClaim", name, cluster.default_namespace)


def nodes_of(cluster: Cluster, gang: str) -> set[str]:
    return {pod["spec"]["nodeName"] for pod in cluster.pods(gang) if "nodeName" in pod["spec"]}


def test_a_gang_of_a_hundred_gets_a_volume_for_each_pod(cluster: Cluster, daemon: StartDaemon) -> None:
    cluster.nodes(6, cpu=20, labels=ZONES)
    cluster.storage_class()
    cluster.gang("train", pods=100, cpu=1, claims={"data": {}})
    cluster.submit()

    daemon()

    cluster.wait(lambda: cluster.bound("train") == 100)
    assert cut_off(cluster) == []


def test_a_pod_goes_where_its_volume_is_and_waits_while_there_is_no_room(cluster: Cluster, daemon: StartDaemon) -> None:
    cluster.nodes(3, cpu=2, labels=ZONES)
    for name in ("first", "second"):
        cluster.claim(f"of-{name}", zone="b")
        cluster.gang(name, pods=1, cpu=2, claims=[f"of-{name}"])
    cluster.submit()

    daemon()

    cluster.wait(lambda: cluster.bound() == 1)
    cluster.wait(lambda: cluster.why("first") or cluster.why("second"))
    cluster.wait(lambda: cluster.bound() == 1)
    assert cut_off(cluster) == []


def test_a_node_takes_no_more_volumes_than_its_driver_attaches(cluster: Cluster, daemon: StartDaemon) -> None:
    for node in cluster.nodes(2, cpu=10):
        describe_driver(cluster, node["metadata"]["name"], allocatable={"count": 2})
    cluster.storage_class()
    cluster.gang("five", pods=5, min_member=1, min_resources=None, cpu=1, claims={"data": {}})
    cluster.submit()

    daemon()

    cluster.wait(lambda: cluster.bound("five") == 4)
    cluster.wait(lambda: any("max volume count" in told for told in refusals(cluster, "five")))
    assert cluster.bound("five") == 4
    assert cut_off(cluster) == []


def describe_driver(cluster: Cluster, node: str, **says: Any) -> None:
    """What the driver of all classes here says on a node."""
    driver = {"name": PROVISIONER, "nodeID": node, **says}
    spec, metadata = {"drivers": [driver]}, {"name": node}
    cluster.add({"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": metadata, "spec": spec})


def refusals(cluster: Cluster, gang: str) -> list[str]:
    """What the pods of a gang are told."""
    names = [pod["metadata"]["name"] for pod in cluster.pods(gang)]
    return [str(cluster.condition(name).get("message", "")) for name in names]


def test_a_class_that_makes_no_volumes_holds_up_nobody_else(cluster: Cluster, daemon: StartDaemon) -> None:
    cluster.nodes(1, cpu=4)
    cluster.storage_class("empty", parameters={"refuses": "no quota left"})
    cluster.storage_class()
    cluster.gang("unlucky", pods=1, cpu=1, claims={"data": {"storage_class": "empty"}})
    cluster.gang("lucky", pods=2, cpu=1, claims={"data": {}})
    cluster.submit()

    daemon()

    cluster.wait(lambda: cluster.bound("lucky") == 2)
    cluster.wait(lambda: any("binding volumes" in told for told in refusals(cluster, "unlucky")))
    assert cluster.bound("unlucky") == 0


def test_a_scheduler_killed_between_claim_and_bind_goes_on_where_it_was(cluster: Cluster, daemon: StartDaemon) -> None:
    cluster.nodes(3, cpu=4, labels=ZONES)
    cluster.storage_class("slow", parameters={"seconds": "4"})
    cluster.gang("patient", pods=2, cpu=1, claims={"data": {"storage_class": "slow"}})
    cluster.submit()
    first = daemon(*SHORT_LEASE)
    cluster.wait(lambda: all(chosen(cluster, f"data-patient-{n}") for n in range(2)))

    first.kill()

    before = {chosen(cluster, f"data-patient-{n}") for n in range(2)}
    assert cluster.bound("patient") == 0
    daemon(*SHORT_LEASE)
    cluster.wait(lambda: cluster.bound("patient") == 2)
    assert nodes_of(cluster, "patient") == before
    assert cut_off(cluster) == []


def chosen(cluster: Cluster, name: str) -> str:
    """The node that a scheduler has written on a claim."""
    return str(claim(cluster, name)["metadata"].get("annotations", {}).get(keys.SELECTED_NODE, ""))


def test_a_claim_for_one_pod_serves_one_pod_and_the_more_important_takes_it(
    cluster: Cluster, daemon: StartDaemon
) -> None:
    cluster.nodes(2, cpu=4)
    cluster.priority_class("high", 1000)
    cluster.storage_class()
    cluster.claim("only", modes=["ReadWriteOncePod"])
    cluster.gang("first", pods=1, cpu=1, claims=["only"], grace_s=0, annotations={keys.PREEMPTABLE: "true"})
    cluster.submit()
    daemon(configuration=PREEMPT)
    cluster.wait(lambda: cluster.phase("first") == "Running")

    cluster.gang("equal", pods=1, cpu=1, claims=["only"])
    cluster.submit()
    cluster.wait(lambda: any("ReadWriteOncePod" in told for told in refusals(cluster, "equal")))
    assert cluster.bound("equal") == 0

    cluster.gang("urgent", pods=1, cpu=1, claims=["only"], priority_class="high")
    cluster.submit()
    cluster.wait(lambda: cluster.bound("urgent") == 1)
    assert cluster.bound("first") + cluster.bound("equal") == 0


def test_volumes_made_by_hand_go_whole_to_one_gang(cluster: Cluster, daemon: StartDaemon) -> None:
    nodes = cluster.nodes(3, cpu=4)
    cluster.storage_class("local", provisioner="kubernetes.io/no-provisioner")
    for number, node in enumerate(nodes):
        cluster.volume(f"disk-{number}", size="10Gi", storage_class="local", node=node["metadata"]["name"])
    own = {"data": {"storage_class": "local", "size": "5Gi"}}
    cluster.gang("wide", pods=4, cpu=1, min_resources=None, claims=own)  # one disk too few
    cluster.gang("fits", pods=3, cpu=1, claims=own)
    cluster.submit()

    daemon()

    cluster.wait(lambda: cluster.bound("fits") == 3)
    assert cluster.bound("wide") == 0
    assert len(nodes_of(cluster, "fits")) == 3
    assert cut_off(cluster) == []


def test_pods_that_share_a_claim_meet_where_its_volume_was_made(cluster: Cluster, daemon: StartDaemon) -> None:
    for node in cluster.nodes(6, cpu=2, labels=ZONES):
        describe_driver(cluster, node["metadata"]["name"], topologyKeys=[keys.ZONE])
    cluster.storage_class()
    cluster.claim("shared", modes=["ReadWriteMany"])
    cluster.gang("readers", pods=4, cpu=1, claims=["shared"])
    cluster.submit()

    daemon()

    cluster.wait(lambda: cluster.bound("readers") == 4)
    assert cut_off(cluster) == []


def test_a_pod_that_may_not_go_where_its_volume_is_waits_and_says_so(cluster: Cluster, daemon: StartDaemon) -> None:
    here, there = cluster.nodes(2, cpu=2)
    cluster.claim("disk", node=here["metadata"]["name"])
    elsewhere = {keys.HOSTNAME: there["metadata"]["name"]}
    cluster.gang("lost", pods=1, cpu=1, min_resources=None, claims=["disk"], node_selector=elsewhere)
    cluster.submit()

    daemon()

    cluster.wait(lambda: any("PersistentVolume's node affinity" in told for told in refusals(cluster, "lost")))
    assert cluster.bound("lost") == 0
