"""Free volumes: who gets which (spec 06 §2.15, "Static match")."""

from typing import Any

import pytest

from tests.resources.volumes.storage_world import StorageWorld
from vcsched.kube import keys
from vcsched.kube.link import KeepVolume

Obj = dict[str, Any]


def test_a_free_volume_is_taken_where_it_can_be_reached() -> None:
    world = StorageWorld()
    world.nodes(1, prefix="a", cpu=1, labels={keys.ZONE: "a"})
    world.nodes(1, prefix="b", cpu=1, labels={keys.ZONE: "b"})
    world.storage_class("local", provisioner="kubernetes.io/no-provisioner")
    world.volume("large", size="9Gi", storage_class="local", zone="b")
    world.volume("small", size="2Gi", storage_class="local", zone="b")
    world.volume("tiny", size="1Mi", storage_class="local", zone="a")
    world.claim("data", storage_class="local", size="1Gi")
    world.gang("web", pods=1, cpu=1, claims=["data"])

    world.session()
    assert [(m.name, m.claim_name) for m in world.of_type(KeepVolume)] == [("small", "data")]
    world.written()
    world.bind_claim("data", "small")

    assert world.binds() == {"default/web-0": "b-0"}


@pytest.mark.parametrize(
    ("asked", "there"),
    [
        ({"volumeMode": "Block"}, {"volumeMode": "Filesystem"}),
        ({"accessModes": ["ReadWriteMany"]}, {"accessModes": ["ReadWriteOnce"]}),
        ({"volumeAttributesClassName": "gold"}, {}),
        ({"selector": {"matchLabels": {"tier": "gold"}}}, {}),
        ({"resources": {"requests": {"storage": "2Gi"}}}, {"capacity": {"storage": "1Gi"}}),
    ],
    ids=["block or file", "access modes", "attributes", "labels", "size"],
)
def test_a_free_volume_serves_claims_that_ask_for_what_it_is(asked: Obj, there: Obj) -> None:
    world = StorageWorld()
    world.nodes(1, cpu=2)
    world.storage_class("local", provisioner=keys.NO_PROVISIONER)
    world.volume("disk", storage_class="local")["spec"] |= there
    world.claim("choosy", storage_class="local")["spec"] |= asked
    world.gang("choosy", pods=1, cpu=1, claims=["choosy"])
    world.session()
    assert world.of_type(KeepVolume) == []

    world.claim("plain", storage_class="local")
    world.gang("plain", pods=1, cpu=1, claims=["plain"])
    world.session()

    assert [message.claim_name for message in world.of_type(KeepVolume)] == ["plain"]


def test_two_pods_of_a_session_never_get_one_volume() -> None:
    world = StorageWorld()
    world.nodes(3, cpu=1)
    world.storage_class("local", provisioner="kubernetes.io/no-provisioner")
    for index in range(2):
        world.volume(f"disk-{index}", storage_class="local")
        world.claim(f"data-{index}", storage_class="local")
        world.pod(f"web-{index}", cpu=1, claims=[f"data-{index}"])

    world.session()

    assert {m.name for m in world.of_type(KeepVolume)} == {"disk-0", "disk-1"}


def test_a_volume_that_is_kept_for_a_claim_serves_it() -> None:
    world = StorageWorld()
    world.nodes(1, cpu=1)
    world.storage_class("local", provisioner="kubernetes.io/no-provisioner")
    world.volume("disk", storage_class="local")["spec"]["claimRef"] = {"namespace": "default", "name": "data"}
    world.claim("data", storage_class="local")
    pod = world.gang("web", pods=1, cpu=1, claims=["data"]).pods[0]
    world.session()
    assert [(m.name, m.claim_name) for m in world.of_type(KeepVolume)] == [("disk", "data")]

    world.delete(pod)
    world.session()  # the volume is the claim's again, and nobody else's
