"""Pods whose claims have volumes run where these can be reached; a claim that is no use keeps its pods, and no others
(spec 06 §2.14-2.15)."""

from collections.abc import Callable
from typing import Any

import pytest

from tests.support.actions.situations import SHIPPED
from tests.support.harness import SessionWorld
from vcsched.kube import keys

Obj = dict[str, Any]


@pytest.fixture
def world() -> SessionWorld:
    """Two nodes in zone a, one in zone b."""
    made = SessionWorld()
    made.nodes(2, prefix="a", cpu=1, labels={keys.ZONE: "a"})
    made.nodes(1, prefix="b", cpu=1, labels={keys.ZONE: "b"})
    return made


def test_a_pod_runs_in_the_zone_of_its_volume(world: SessionWorld) -> None:
    world.claim("data", zone="b")
    world.gang("web", pods=1, cpu=1, claims=["data"])

    world.session()

    assert world.binds() == {"default/web-0": "b-0"}


def test_labels_of_a_volume_say_its_zone_too() -> None:
    world = SessionWorld()
    world.node("old", labels={keys.OLD_ZONE: "a"})
    world.node("new", labels={keys.ZONE: "b"})
    world.volume("disk", labels={keys.OLD_ZONE: "b__c"})
    world.claim("data", volume="disk")
    world.gang("web", pods=1, cpu=1, claims=["data"])

    world.session()

    assert world.binds() == {"default/web-0": "new"}


def test_a_gang_whose_volumes_are_in_a_full_zone_waits_whole(world: SessionWorld) -> None:
    for index in range(2):
        world.claim(f"data-{index}", zone="b")
    gang = world.gang("web", pods=2, cpu=1)
    for index, pod in enumerate(gang.pods):
        pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": f"data-{index}"}}]

    world.session()

    assert world.binds() == {}
    assert "match PersistentVolume's node affinity" in world.why("web")


def _no_class(world: SessionWorld) -> None:
    world.claim("data")


def _immediate(world: SessionWorld) -> None:
    world.storage_class(binding="Immediate")
    world.claim("data")


def _without_mode(world: SessionWorld) -> None:
    del world.storage_class()["volumeBindingMode"]
    world.claim("data")


def _volume_gone(world: SessionWorld) -> None:
    world.volume("disk")
    world.claim("data", volume="disk")
    world.sync()
    world.delete(world.get("PersistentVolume", "disk", ""))


def _lost(world: SessionWorld) -> None:
    world.volume("disk")
    world.claim("data", volume="disk")["status"]["phase"] = "Lost"


def _leaving(world: SessionWorld) -> None:
    world.claim("data", zone="b")["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"


def _odd_size(world: SessionWorld) -> None:
    world.storage_class()
    world.claim("data", size="much")


def _odd_affinity(world: SessionWorld) -> None:
    world.volume("disk", zone="b")
    world.claim("data", volume="disk")
    affinity = world.get("PersistentVolume", "disk", "")["spec"]["nodeAffinity"]["required"]
    affinity["nodeSelectorTerms"][0]["matchExpressions"][0]["operator"] = "Near"


@pytest.mark.parametrize(
    ("situation", "reason"),
    [
        (lambda world: None, 'persistentvolumeclaim "data" not found'),
        (_no_class, "pod has unbound immediate PersistentVolumeClaims"),
        (_immediate, "pod has unbound immediate PersistentVolumeClaims"),
        (_without_mode, 'VolumeBindingMode not set for StorageClass "standard"'),
        (_volume_gone, 'persistentvolumeclaim "data" bound to non-existent persistentvolume "disk"'),
        (_lost, 'persistentvolumeclaim "data" bound to non-existent persistentvolume "disk"'),
        (_leaving, 'persistentvolumeclaim "data" is being deleted'),
        (_odd_size, "'much' is not a quantity"),
        (_odd_affinity, "operator is 'Near'"),
    ],
    ids=["none", "class", "immediate", "binding mode", "volume gone", "lost", "being deleted", "size", "affinity"],
)
def test_a_claim_that_is_no_use_keeps_its_pod_and_no_other(
    world: SessionWorld, situation: Callable[[SessionWorld], None], reason: str
) -> None:
    situation(world)
    world.gang("web", pods=1, cpu=1, claims=["data"])
    world.gang("other", pods=1, cpu=1)

    world.session()

    assert world.bound("web") == 0
    assert reason in world.why("web")
    assert world.bound("other") == 1


def test_a_pod_that_waits_for_its_claim_is_placed_when_that_and_its_volume_are_there(world: SessionWorld) -> None:
    world.gang("web", pods=1, cpu=1, claims=["data"])
    claim, volume = SessionWorld(), "PersistentVolume"
    made = claim.claim("data", zone="b")
    world.session()
    world.upsert([made])
    world.session()
    assert world.binds() == {}

    world.upsert(claim.of(volume))
    world.session()

    assert world.binds() == {"default/web-0": "b-0"}


def test_the_claim_of_an_ephemeral_volume_must_be_the_pods_own(world: SessionWorld) -> None:
    spec = {"volumes": [{"name": "scratch", "ephemeral": {"volumeClaimTemplate": {}}}]}
    pod = world.gang("web", pods=1, cpu=1, spec=spec).pods[0]
    world.session()
    assert 'create the persistentvolumeclaim "web-0-scratch"' in world.why("web")
    scratch = world.claim("web-0-scratch", zone="b")
    world.session()
    assert "pod is not owner" in world.why("web")

    scratch["metadata"]["ownerReferences"] = [{"uid": pod["metadata"]["uid"], "controller": True}]
    world.upsert([scratch])
    world.session()

    assert world.binds() == {"default/web-0": "b-0"}


@pytest.mark.parametrize("profile", ["default", "reference"])
@pytest.mark.parametrize("shares", ["proportion", "capacity"])
@pytest.mark.parametrize("used_cpus", [0, 2, 4])
def test_a_pod_that_needs_only_a_volume_starts_however_many_cpus_are_used(used_cpus, shares, profile) -> None:
    world = SessionWorld(SHIPPED.replace("proportion", shares) + f"compatibility: {{profile: {profile}}}")
    world.node("n", cpu=4)
    world.storage_class()
    world.volume("disk")
    world.claim("data", volume="disk")
    if used_cpus:
        world.running("busy", on="n", cpu=used_cpus)
    world.gang("copy", claims=["data"])

    world.session()

    assert world.binds() == {"default/copy-0": "n"}
