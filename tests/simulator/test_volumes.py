"""The stand-in for volume controllers and provisioners, and pods that wait for their volumes."""

from typing import Any

from tests.simulator.pods import bind, phases
from tests.support.polling import eventually
from vcsched.kube import keys
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World


def choose_node(server: ApiServer, claim: str, node: str) -> None:
    """What a scheduler writes on a claim."""
    annotate = {"metadata": {"annotations": {keys.SELECTED_NODE: node}}}
    found = next(each for each in server.objects("PersistentVolumeClaim") if each["metadata"]["name"] == claim)
    server.load([{**found, "metadata": {**found["metadata"], **annotate["metadata"]}}])


def claims(server: ApiServer) -> dict[str, str]:
    return {each["metadata"]["name"]: each["status"]["phase"] for each in server.objects("PersistentVolumeClaim")}


def volume_of(server: ApiServer, claim: str) -> dict[str, Any]:
    owned = {each["spec"].get("claimRef", {}).get("name"): each for each in server.objects("PersistentVolume")}
    return owned[claim]


def test_a_claim_that_waits_for_a_pod_gets_a_volume_in_the_zone_of_its_node(server: ApiServer) -> None:
    world = World()
    world.nodes(2, labels={keys.ZONE: ["a", "b"]})
    world.storage_class()
    world.claim("data", size="10Gi")
    world.pod("reader", claims=["data"])
    server.load(world.objects())
    bind(server, "reader", "n-1")

    choose_node(server, "data", "n-1")

    eventually(lambda: claims(server), {"data": "Bound"})
    spec = volume_of(server, "data")["spec"]
    assert spec["capacity"] == {"storage": "10Gi"}
    assert spec["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0]["values"] == ["b"]
    eventually(lambda: phases(server), {"reader": "Running"})


def test_a_claim_that_does_not_wait_takes_the_smallest_volume_that_will_do(server: ApiServer) -> None:
    world = World()
    world.storage_class(binding="Immediate")
    for size in (1, 50, 20):
        world.volume(f"v-{size}", size=f"{size}Gi")
    world.claim("data", size="5Gi")
    world.claim("more", size="100Gi")
    server.load(world.objects())

    eventually(lambda: claims(server), {"data": "Bound", "more": "Bound"})
    assert volume_of(server, "data")["metadata"]["name"] == "v-20"
    assert volume_of(server, "more")["spec"]["capacity"] == {"storage": "100Gi"}


def test_a_class_that_refuses_takes_the_node_off_the_claim_and_says_why(server: ApiServer) -> None:
    world = World()
    world.storage_class(parameters={"refuses": "no quota left"})
    world.claim("data")
    server.load(world.objects())

    choose_node(server, "data", "n-0")

    eventually(lambda: [event["message"] for event in server.objects("Event")], ["no quota left"])
    eventually(lambda: server.objects("PersistentVolumeClaim")[0]["metadata"]["annotations"], {})


def test_the_pods_of_a_stateful_set_get_claims_that_stay(server: ApiServer) -> None:
    world = World()
    world.nodes(1)
    world.storage_class(binding="Immediate")
    server.load(world.objects())
    template = {"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [{"name": "main", "image": "i"}]}}
    wanted = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    data = {"metadata": {"name": "data"}, "spec": {**wanted, "storageClassName": "standard"}}
    spec = {"replicas": 2, "podManagementPolicy": "Parallel", "template": template, "volumeClaimTemplates": [data]}
    server.create({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec})

    eventually(lambda: claims(server), {"data-db-0": "Bound", "data-db-1": "Bound"})
    server.delete("pods", "db-0")
    eventually(lambda: sorted(phases(server)), ["db-0", "db-1"])
    assert len(server.objects("PersistentVolume")) == 2


def test_a_claim_that_a_pod_describes_goes_with_it_and_takes_its_volume_along(server: ApiServer) -> None:
    world = World()
    world.storage_class(binding="Immediate")
    wanted = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    template = {"spec": {**wanted, "storageClassName": "standard"}}
    world.pod("worker", spec={"volumes": [{"name": "scratch", "ephemeral": {"volumeClaimTemplate": template}}]})
    server.load(world.objects())
    eventually(lambda: claims(server), {"worker-scratch": "Bound"})

    server.delete("pods", "worker")

    eventually(lambda: claims(server), {})
    eventually(lambda: server.objects("PersistentVolume"), [])


def test_a_claim_that_cannot_be_read_holds_up_no_other(server: ApiServer) -> None:
    world = World()
    world.storage_class(binding="Immediate")
    world.claim("broken", size="much")
    world.claim("empty")["spec"] = {"storageClassName": "standard"}
    world.claim("data")
    server.load(world.objects())

    eventually(lambda: claims(server), {"broken": "Pending", "data": "Bound", "empty": "Pending"})


def test_a_volume_waits_for_the_claim_that_it_names(server: ApiServer) -> None:
    world = World()
    world.storage_class(binding="Immediate")
    world.volume("reserved")["spec"]["claimRef"] = {"namespace": "default", "name": "late"}
    world.claim("other")
    server.load(world.objects())
    eventually(lambda: claims(server), {"other": "Bound"})

    server.load([world.claim("late")])

    eventually(lambda: claims(server), {"other": "Bound", "late": "Bound"})
    assert volume_of(server, "late")["metadata"]["name"] == "reserved"
