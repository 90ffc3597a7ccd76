"""Claims that wait for their first pod: volumes are chosen with the gang, written, and waited for before the bind."""

import pytest

from tests.resources.volumes.storage_world import StorageWorld
from vcsched.kube import keys
from vcsched.kube.link import KeepVolume, SelectNode
from vcsched.simulator.volumes import PROVISIONER


@pytest.fixture
def world() -> StorageWorld:
    made = StorageWorld()
    made.storage_class("fast")
    return made


def test_a_new_volume_is_made_where_the_pod_goes_and_the_bind_waits_for_it(world: StorageWorld) -> None:
    world.nodes(1, cpu=1)
    world.claim("data", storage_class="fast")
    world.gang("web", pods=1, cpu=1, claims=["data"])

    world.session()
    assert [(m.name, m.node) for m in world.of_type(SelectNode)] == [("data", "n-0")]
    world.written()
    world.session()
    assert world.binds() == {}

    world.bind_claim("data")

    assert world.binds() == {"default/web-0": "n-0"}
    (times,) = world.cache.binder.held_binds.times  # for the metrics of PreBind and PreBound
    assert times[0] >= 0


def test_volumes_chosen_for_a_gang_that_does_not_come_off_are_free_again_at_once(world: StorageWorld) -> None:
    world.nodes(4, cpu=1)
    world.storage_class("local", provisioner="kubernetes.io/no-provisioner")
    for index in range(2):
        world.volume(f"disk-{index}", storage_class="local")
    for name in ("x", "y", "z", "one"):
        world.claim(name, storage_class="local")
    for index, name in enumerate(("x", "y", "z")):
        world.gang("three", pods=3, cpu=1) if not index else None
        world.get("Pod", f"three-{index}")["spec"]["volumes"] = [
            {"name": name, "persistentVolumeClaim": {"claimName": name}}
        ]
    world.gang("one", pods=1, cpu=1, claims=["one"])

    world.session()

    assert [(m.name, m.claim_name) for m in world.of_type(KeepVolume)] == [("disk-0", "one")]
    assert "didn't find available persistent volumes" in world.why("three")


def test_a_claim_that_pods_share_puts_them_on_one_node(world: StorageWorld) -> None:
    world.nodes(3, cpu=2)
    world.claim("data", storage_class="fast", modes=["ReadWriteMany"])
    world.gang("web", pods=2, cpu=1, claims=["data"])

    world.session()
    assert len(world.of_type(SelectNode)) == 1
    world.written()
    world.bind_claim("data")

    assert len(world.binds()) == 2
    assert len(set(world.binds().values())) == 1


def test_no_pod_of_a_gang_is_bound_before_all_have_their_volumes(world: StorageWorld) -> None:
    world.nodes(3, cpu=1)
    world.claim("data", storage_class="fast")
    gang = world.gang("web", pods=3, cpu=1)
    gang.pods[1]["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]

    world.session()
    world.written()
    assert world.bound("web") == 0

    world.bind_claim("data")
    assert world.bound("web") == 3


def test_a_pod_beyond_the_minimum_holds_up_no_other(world: StorageWorld) -> None:
    world.nodes(3, cpu=1)
    world.claim("data", storage_class="fast")
    gang = world.gang("web", pods=3, min_member=2, cpu=1)
    gang.pods[1]["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]

    world.session()
    world.written()

    assert world.bound("web") == 2


def test_a_provisioner_that_gives_up_makes_the_whole_gang_wait_again(world: StorageWorld) -> None:
    world.nodes(3, cpu=1)
    world.claim("data", storage_class="fast")
    gang = world.gang("web", pods=2, cpu=1)
    gang.pods[1]["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    world.session()
    world.written()

    claim = world.get("PersistentVolumeClaim", "data")
    del claim["metadata"]["annotations"][keys.SELECTED_NODE]
    world.upsert([claim])
    world.take()

    assert world.bound("web") == 0
    assert world.job("web").pending.keys() == {pod["metadata"]["uid"] for pod in gang.pods}
    assert "provisioning failed for PVC" in world.why("web")
    world.session()
    assert len(world.of_type(SelectNode)) == 1


def test_a_claim_that_is_deleted_meanwhile_lets_its_pod_wait_again(world: StorageWorld) -> None:
    world.nodes(1, cpu=1)
    claim = world.claim("data", storage_class="fast")
    world.gang("web", pods=1, cpu=1, claims=["data"])
    world.session()
    world.written()

    world.delete(claim)
    world.session()

    assert world.binds() == {}
    assert 'persistentvolumeclaim "data" not found' in world.why("web")


def test_a_volume_that_was_made_elsewhere_lets_its_pod_wait_again(world: StorageWorld) -> None:
    world.nodes(2, cpu=1)
    world.claim("data", storage_class="fast")
    world.gang("web", pods=1, cpu=1, claims=["data"])
    world.session()
    world.written()
    chosen = world.get("PersistentVolumeClaim", "data")["metadata"]["annotations"][keys.SELECTED_NODE]
    other = "n-1" if chosen == "n-0" else "n-0"
    world.volume("there", node=other)

    world.bind_claim("data", "there")

    assert world.binds() == {}
    assert "node affinity doesn't match node" in world.why("web")
    world.session()
    assert world.binds() == {"default/web-0": other}


def test_a_volume_that_takes_too_long_lets_its_pod_wait_again(world: StorageWorld) -> None:
    world.nodes(1, cpu=1)
    world.claim("data", storage_class="fast")
    world.gang("web", pods=1, cpu=1, claims=["data"])
    world.session()
    world.written()

    world.now += 601
    world.take()

    assert "timed out" in world.marks()["default/web-0"].conditions[0].message


def test_after_a_restart_a_claim_keeps_the_node_that_was_selected(world: StorageWorld) -> None:
    world.nodes(3, cpu=1)
    claim = world.claim("data", storage_class="fast")
    claim["metadata"]["annotations"] = {keys.SELECTED_NODE: "n-2"}
    world.gang("web", pods=1, cpu=1, claims=["data"])

    world.session()
    assert world.of_type(SelectNode) == []
    world.bind_claim("data")

    assert world.binds() == {"default/web-0": "n-2"}


def test_a_pod_that_goes_while_it_waits_gives_its_volume_back(world: StorageWorld) -> None:
    world.nodes(2, cpu=1)
    world.storage_class("local", provisioner="kubernetes.io/no-provisioner")
    world.volume("disk", storage_class="local")
    for name in ("first", "second"):
        world.claim(name, storage_class="local")
    pod = world.gang("first", pods=1, cpu=1, claims=["first"]).pods[0]
    world.session()
    world.writes.clear()

    world.delete(pod)
    world.gang("second", pods=1, cpu=1, claims=["second"])
    world.session()

    assert [(m.name, m.claim_name) for m in world.of_type(KeepVolume)] == [("disk", "second")]


def test_a_gang_that_shares_a_new_volume_goes_to_all_nodes_that_will_reach_it(world: StorageWorld) -> None:
    for node in world.nodes(4, cpu=1, labels={keys.ZONE: ["a", "b"]}):
        driver = {"name": PROVISIONER, "nodeID": "n", "topologyKeys": [keys.ZONE]}
        metadata = {"name": node["metadata"]["name"]}
        world.add({"kind": "CSINode", "metadata": metadata, "spec": {"drivers": [driver]}})
    world.claim("data", storage_class="fast", modes=["ReadWriteMany"])
    world.gang("web", pods=2, cpu=1, claims=["data"])

    world.session()
    assert len(world.of_type(SelectNode)) == 1
    world.written()
    world.bind_claim("data")

    assert set(world.binds().values()) in ({"n-0", "n-2"}, {"n-1", "n-3"})
