"""Each container gets from its device plugin the cards that the scheduler chose for it (spec 07 §6.6).

`CardWorld` admits the pods that are bound together in reverse order, as a kubelet may.
"""

from typing import Any

import pytest

from tests.plugins.deviceshare.npus import NPU, NPU_MEMORY, RING
from tests.support.device_plugins.kubelet import WrongCards
from tests.support.device_plugins.plugins import AllocateFailed, Share, notes
from tests.support.plugins.deviceshare_worlds import CardWorld, vgpu
from vcsched.kube import keys
from vcsched.kube.link import LockNode, Wrote

VGPU, SHARE, NUMBER = "VGPUEnable", "GPUSharingEnable", "GPUNumberEnable"
HAMI, MINDCLUSTER = "AscendHAMiVNPUEnable", "AscendMindClusterVNPUEnable"
MOST_OF_A_CARD = {
    VGPU: (vgpu(9000, cores=30), [Share(f"GPU-n-{index}", 9000, 30) for index in (2, 1, 0)]),
    SHARE: ({keys.GPU_SHARE_MEMORY: 9000}, [Share(card, 9000) for card in "012"]),
    NUMBER: ({keys.GPU_SHARE_NUMBER: 1}, [Share(card) for card in "012"]),
    HAMI: ({NPU: 1, NPU_MEMORY: 12000}, [Share(f"NPU-n-{index}", template="vir04") for index in range(3)]),
    MINDCLUSTER: ({keys.NPU_CORE: 8}, [Share(chip, cores=8) for chip in "012"]),
}
"""By argument: a request, and the shares of three such pods."""


def three_cards(kind: str, *, locks: bool = False) -> CardWorld:
    world = CardWorld(**{kind: True}, NodeLockEnable=locks)
    equip = {VGPU: world.vgpus, HAMI: world.hami_npus, MINDCLUSTER: world.mindcluster_npus}.get(kind, world.shared_gpus)
    equip(world.node("n"), 3)
    return world


def container(name: str, amounts: dict[str, int], **fields: str) -> dict[str, Any]:
    limits = {resource: str(amount) for resource, amount in amounts.items()}
    return {"name": name, "resources": {"limits": limits, "requests": limits}, **fields}


@pytest.mark.parametrize("locks", [False, True])
@pytest.mark.parametrize("kind", MOST_OF_A_CARD)
def test_pods_that_are_placed_in_one_second_get_their_own_cards(kind: str, locks: bool) -> None:
    world, (requests, shares) = three_cards(kind, locks=locks), MOST_OF_A_CARD[kind]
    world.gang("serve", pods=3, requests=requests, labels=RING)
    world.run()

    assert list(world.given.values()) == [[share] for share in shares]
    assert bool(world.of_type(LockNode)) == (kind == HAMI or (locks and kind in (VGPU, SHARE)))


@pytest.mark.parametrize("kind", MOST_OF_A_CARD)
def test_pods_that_are_bound_together_as_in_volcano_can_swap_their_cards(kind: str) -> None:
    world = three_cards(kind)
    world.switch(ignores_device_plugins=True)
    world.gang("serve", pods=3, requests=MOST_OF_A_CARD[kind][0], labels=RING)

    with pytest.raises(WrongCards, match="gets the cards of serve-0"):
        world.run()


@pytest.mark.parametrize("kind", MOST_OF_A_CARD)
def test_containers_without_cards_keep_their_positions(kind: str) -> None:
    world, (requests, shares) = three_cards(kind), MOST_OF_A_CARD[kind]
    containers = [container("log", {}), container("model", requests), container("proxy", {})]
    world.gang("serve", labels=RING, spec={"initContainers": [container("fetch", {})], "containers": containers})
    world.run()

    assert world.given == {"serve-0/model": shares[:1]}


def test_hami_serves_several_containers_and_finds_their_pod_by_the_lock() -> None:
    world = three_cards(HAMI)
    small, large = {NPU: 1, NPU_MEMORY: 3000}, {NPU: 1, NPU_MEMORY: 6000}
    world.gang("serve", spec={"containers": [container("a", small), container("log", {}), container("b", large)]})
    world.run()

    assert world.of_type(LockNode)[0].value == "2027-01-15T08:00:00.000000Z,default,serve-0"
    assert world.given == {
        "serve-0/a": [Share("NPU-n-0", template="vir01")],
        "serve-0/b": [Share("NPU-n-1", template="vir02")],
    }


def two_containers(kind: str) -> dict[str, Any]:
    return {"containers": [container(name, MOST_OF_A_CARD[kind][0]) for name in "ab"]}


def with_sidecar(amounts: dict[str, int]) -> dict[str, Any]:
    return {
        "initContainers": [container("a", amounts, restartPolicy="Always")],
        "containers": [container("b", amounts)],
    }


UNSERVABLE = [
    (VGPU, {"containers": [container("a", {keys.VGPU_MEMORY: 1000})]}, f"but none for {keys.VGPU_NUMBER}; add one"),
    (HAMI, {"containers": [container("a", {NPU_MEMORY: 1000})]}, f"but none for {NPU}; add one"),
    (VGPU, two_containers(VGPU), f"several containers have a limit for {keys.VGPU_NUMBER}"),
    (NUMBER, two_containers(NUMBER), f"several containers have a limit for {keys.GPU_SHARE_NUMBER}"),
    (MINDCLUSTER, two_containers(MINDCLUSTER), f"several containers have a limit for {keys.NPU_CORE}"),
    (SHARE, with_sidecar({keys.GPU_SHARE_MEMORY: 1000}), f"sidecar has a limit for {keys.GPU_SHARE_MEMORY}"),
]


@pytest.mark.parametrize(("kind", "spec", "said"), UNSERVABLE)
def test_a_pod_that_its_plugin_cannot_serve_waits_with_a_reason(kind: str, spec: dict[str, Any], said: str) -> None:
    world, (requests, shares) = three_cards(kind), MOST_OF_A_CARD[kind]
    world.gang("bad", labels=RING, spec=spec)
    world.gang("good", labels=RING, requests=requests)
    world.run()

    assert said in world.why("bad")
    assert world.given == {"good-0/main": shares[:1]}


@pytest.mark.parametrize(("kind", "spec"), [each[:2] for each in UNSERVABLE])
def test_such_a_pod_is_not_served_if_it_is_bound_as_in_volcano(kind: str, spec: dict[str, Any]) -> None:
    world = three_cards(kind)
    world.switch(ignores_device_plugins=True)
    world.gang("bad", labels=RING, spec=spec)

    with pytest.raises((AllocateFailed, WrongCards)):
        world.run()


def test_such_a_pod_holds_its_cards_if_it_runs() -> None:
    world = three_cards(VGPU)
    held = {keys.VGPU_IDS: "GPU-n-2,NVIDIA,9000,30:;GPU-n-1,NVIDIA,9000,30:"}
    world.running("old", on="n", pods=1, spec=two_containers(VGPU), annotations=held)
    world.gang("serve", requests=vgpu(9000))
    world.run()

    assert world.given == {"serve-0/main": [Share("GPU-n-0", 9000)]}


@pytest.mark.parametrize(("is_sidecar", "card"), [(True, "2"), (False, "0")])
def test_a_sidecar_counts_beside_the_containers_of_a_gpu_share_pod(is_sidecar: bool, card: str) -> None:
    world, half = three_cards(SHARE), {keys.GPU_SHARE_MEMORY: 8000}
    world.switch(ignores_device_plugins=True)
    world.has_kubelets = False
    for index in "01":
        world.running(f"old{index}", on="n", pods=1, requests=half, annotations={keys.GPU_INDEX: index})
    spec = with_sidecar(half)
    if not is_sidecar:
        del spec["initContainers"][0]["restartPolicy"]
    world.gang("serve", spec=spec)
    world.run()

    assert world.written(keys.GPU_INDEX) == [card]


def behind_an_unadmitted_pod() -> tuple[CardWorld, dict[str, Any]]:
    """Return a world where a gang waits for a pod that an earlier scheduler has bound, and that pod."""
    world = three_cards(VGPU)
    old = world.holder("old", "GPU-n-0", 1000)
    old["status"] = {"phase": "Pending"}
    world.gang("serve", pods=2, requests=vgpu(1000))
    world.gang("plain", cpu=1)
    world.run()
    assert list(world.binds()) == ["default/plain-0"]
    return world, old


@pytest.mark.parametrize(
    "status", [{"phase": "Pending", "startTime": "2027-01-15T08:00:00Z"}, {"phase": "Failed"}, None]
)
def test_binds_go_on_when_the_earlier_pod_is_admitted_rejected_or_gone(status: dict[str, str] | None) -> None:
    world, old = behind_an_unadmitted_pod()
    if status is None:
        world.delete(old)
    else:
        world.upsert([old | {"status": status}])
    world.session()

    assert world.bound("serve") == 1


def test_pods_go_elsewhere_if_a_kubelet_admits_nothing() -> None:
    world, _ = behind_an_unadmitted_pod()
    world.vgpus(world.node("other"))
    world.now += 59
    world.run()
    assert world.given == {}

    world.now += 1
    world.run()
    assert "has not admitted an earlier pod" in world.marks()["default/serve-0"].conditions[0].message
    world.now += 2  # the job's back-off
    world.run()

    assert world.given == {f"serve-{index}/main": [Share("GPU-other-0", 1000)] for index in range(2)}


@pytest.mark.parametrize("locks", [False, True])
def test_a_waiting_bind_has_a_reason_and_later_gangs_avoid_a_kubelet_that_admits_nothing(locks: bool) -> None:
    world = three_cards(VGPU, locks=locks)
    world.has_kubelets = False
    world.gang("first", pods=2, requests=vgpu(1000))
    world.run()
    for lock in world.of_type(LockNode):
        world.cache.link.put(Wrote(lock.no, True, 200))
    world.session()
    assert "wait until earlier pods there" in world.why("first")

    world.now += 60
    world.vgpus(world.node("other"))
    world.gang("later", pods=2, requests=vgpu(9000))  # one card for each, so it would need both nodes
    world.run()

    assert "whose kubelet admits no pod" in world.why("later")


def test_a_failed_bind_gives_its_turn_to_the_next() -> None:
    world = three_cards(VGPU)
    world.has_kubelets = False
    world.gang("serve", pods=2, requests=vgpu(1000))
    world.run()
    world.cache.link.put(Wrote(world.task("serve-0").write, False, 500, "no"))
    world.session()

    assert list(world.binds()) == ["default/serve-0", "default/serve-1"]


def test_the_lock_of_a_pod_that_is_deleted_before_it_is_served_is_released() -> None:
    world = three_cards(HAMI)
    world.has_kubelets = False
    world.gang("first", requests={NPU: 1})
    world.run()
    (lock,) = world.of_type(LockNode)
    notes(world.get("Node", "n"))[lock.key] = lock.value
    world.reply()
    world.session()
    world.delete(world.get("Pod", "first-0", "default"))
    world.has_kubelets = True
    world.gang("second", requests={NPU: 1})
    world.run()

    assert list(world.given) == ["second-0/main"]
