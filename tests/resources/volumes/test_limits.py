"""A node takes no more volumes of a driver than its CSINode says (spec 06 §2.13)."""

import pytest

from tests.resources.volumes.attachments import attachment, limit
from tests.support.actions.situations import SHIPPED
from tests.support.harness import SessionWorld
from vcsched.simulator.volumes import PROVISIONER

EBS = "ebs.csi.aws.com"


@pytest.fixture
def world() -> SessionWorld:
    """Two nodes with room for many pods; the first takes two volumes."""
    made = SessionWorld()
    made.nodes(2, cpu=10)
    made.storage_class()
    for index in range(8):
        made.volume(f"disk-{index}")
        made.claim(f"data-{index}", volume=f"disk-{index}")
    made.sync()
    made.upsert([limit("n-0", 2), limit("n-1", 0)])
    return made


def test_a_node_is_full_when_it_has_as_many_volumes_as_it_takes(world: SessionWorld) -> None:
    for index in range(3):
        world.pod(f"web-{index}", cpu=1, claims=[f"data-{index}"])

    world.session()

    assert list(world.binds().values()) == ["n-0", "n-0"]
    waiting = next(task for task in world.cache.cluster_state.tasks.values() if not task.node)
    assert "node(s) exceed max volume count" in world.marks()[waiting.key].conditions[0].message


def test_a_volume_that_pods_share_counts_once_on_a_node(world: SessionWorld) -> None:
    for index in range(4):
        world.pod(f"web-{index}", cpu=1, claims=["data-0"])

    world.session()

    assert list(world.binds().values()) == ["n-0"] * 4


def test_a_volume_that_is_still_attached_takes_a_place_until_it_is_detached(world: SessionWorld) -> None:
    left = attachment("n-0", "disk-7")
    world.upsert([left, attachment("n-0", "disk-6")])
    world.gang("web", pods=1, cpu=1, claims=["data-0"])
    world.session()
    assert world.binds() == {}

    world.delete(left)
    world.session()

    assert world.binds() == {"default/web-0": "n-0"}


def test_two_volumes_that_are_one_to_their_driver_count_once(world: SessionWorld) -> None:
    twin = world.get("PersistentVolume", "disk-1", "")
    twin["spec"]["csi"]["volumeHandle"] = "disk-0"
    world.upsert([twin])
    for index in range(3):
        world.pod(f"web-{index}", cpu=1, claims=[f"data-{index}"])

    world.session()

    assert list(world.binds().values()) == ["n-0"] * 3


def test_a_disk_that_a_pod_names_itself_counts_as_a_volume_of_the_driver_of_its_kind() -> None:
    world = SessionWorld()
    world.nodes(1, cpu=10)
    world.sync()
    world.upsert([limit("n-0", 2, driver="disk.csi.azure.com")])
    for index, disk in enumerate("aabc"):
        pod = world.pod(f"web-{index}", cpu=1)
        pod["spec"]["volumes"] = [{"name": "disk", "azureDisk": {"diskName": disk, "diskURI": f"/disks/{disk}"}}]

    world.session()

    assert list(world.binds()) == ["default/web-0", "default/web-1", "default/web-2"]


def test_a_volume_of_an_old_kind_that_is_still_attached_takes_a_place(world: SessionWorld) -> None:
    for name in ("disk-0", "disk-1"):
        volume = world.get("PersistentVolume", name, "")
        del volume["spec"]["csi"]
        volume["spec"]["awsElasticBlockStore"] = {"volumeID": f"aws://a/vol-{name}"}
        world.upsert([volume])
    left = attachment("n-0", "disk-1", driver=EBS)
    world.upsert([limit("n-0", 1, driver=EBS), limit("n-1", 0, driver=EBS), left])
    world.gang("web", pods=1, cpu=1, claims=["data-0"])
    world.session()
    assert world.binds() == {}

    world.delete(left)
    world.session()

    assert world.binds() == {"default/web-0": "n-0"}


def test_a_driver_without_a_limit_takes_any_number(world: SessionWorld) -> None:
    world.delete(limit("n-1", 0))
    for index in range(5):
        world.pod(f"web-{index}", cpu=1, claims=[f"data-{index}"])

    world.session()

    assert len(world.binds()) == 5


def test_a_pod_of_higher_priority_takes_the_place_of_a_volume() -> None:
    world = SessionWorld(SHIPPED)
    world.nodes(1, cpu=10)
    world.storage_class()
    world.priority_class("low", 1)
    world.priority_class("high", 100)
    for name in ("old", "new"):
        world.volume(f"disk-{name}")
        world.claim(name, volume=f"disk-{name}")
    world.running("old", on="n-0", cpu=1, claims=["old"], priority_class="low")
    world.gang("new", pods=1, cpu=1, claims=["new"], priority_class="high")
    world.sync()
    world.upsert([limit("n-0", 1)])

    world.session()

    assert world.evicted() == ["default/old-0"]


def test_a_node_takes_no_volume_of_a_driver_that_its_csi_node_lacks_until_the_driver_is_installed(
    world: SessionWorld,
) -> None:
    world.upsert([limit("n-1", 8, driver=EBS)])
    world.gang("web", pods=1, cpu=1, claims=["data-0"], node_selector={"kubernetes.io/hostname": "n-1"})
    world.session()
    assert f"without the CSI driver {PROVISIONER}" in world.why("web")

    world.upsert([limit("n-1", 8)])
    world.session()

    assert world.binds() == {"default/web-0": "n-1"}


def test_no_node_takes_a_volume_of_a_declared_driver_that_is_installed_nowhere() -> None:
    world = SessionWorld()
    world.node("n", cpu=8)
    world.storage_class()
    world.volume("disk")
    world.claim("data", volume="disk")
    world.add(limit("n", 8, driver=EBS))
    world.add({"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": {"name": PROVISIONER}, "spec": {}})
    world.gang("web", cpu=1, claims=["data"])

    world.session()

    assert f"without the CSI driver {PROVISIONER}" in world.why("web")


@pytest.mark.parametrize("conf", [SHIPPED, SHIPPED + "compatibility: {ignoresMissingDrivers: true}\n"])
@pytest.mark.parametrize("remedy", ["installed", "not required"])
def test_a_node_without_a_csi_node_takes_no_volume_of_a_driver_that_prevents_it(conf: str, remedy: str) -> None:
    world = SessionWorld(conf)
    world.node("n", cpu=8)
    world.storage_class()
    world.volume("disk")
    world.claim("data", volume="disk")
    driver = {"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": {"name": PROVISIONER}, "spec": {}}
    world.add(driver | {"spec": {"preventPodSchedulingIfMissing": True}})
    world.gang("web", cpu=1, claims=["data"])
    world.session(2)
    assert f"without the CSI driver {PROVISIONER}" in world.why("web")

    world.upsert([limit("n", 8) if remedy == "installed" else driver])
    world.session()

    assert world.bound("web") == 1
