"""vGPU: which card a pod gets, and what its device plugin reads (spec 07 §8, §9, §13.6)."""

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.deviceshare_worlds import PLUGINS, CardWorld, configuration, vgpu
from tests.support.plugins.mig import MIG
from vcsched.answers.questions.node import node as about_node
from vcsched.conf.arguments import Arguments
from vcsched.conf.reader import parse
from vcsched.kube import keys
from vcsched.kube.link import Bind, QueueStatus
from vcsched.plugins.deviceshare import DeviceShare


def test_the_bind_has_what_the_device_plugin_reads() -> None:
    world = CardWorld()
    world.switch(ignores_device_plugins=True)  # or a second container with cards is refused
    world.has_kubelets = False
    world.vgpus(world.node("n"), 2)
    world.gang("serve", requests=vgpu(3000, cards=2, cores=30))
    containers = world.get("Pod", "serve-0", "default")["spec"]["containers"]
    half = {keys.VGPU_NUMBER: "1", keys.VGPU_MEMORY_PERCENTAGE: "50"}
    containers += [{"name": "log"}, {"name": "second", "resources": {"limits": half, "requests": half}}]
    world.run()

    cards = "GPU-n-1,NVIDIA,3000,30:GPU-n-0,NVIDIA,3000,30:;;GPU-n-1,NVIDIA,8000,0:"
    assert world.of_type(Bind)[0].annotations == {
        "volcano.sh/vgpu-node": "n",
        "volcano.sh/vgpu-time": "1800000000000000000",
        "volcano.sh/bind-time": "1800000000",
        "volcano.sh/vgpu-ids-new": cards,
        "volcano.sh/devices-to-allocate": cards,
        "volcano.sh/bind-phase": "allocating",
    }


@pytest.mark.parametrize(("policy", "cards"), [("", "222"), ("binpack", "000"), ("spread", "012")])
def test_the_policy_orders_the_cards(policy: str, cards: str) -> None:
    world = CardWorld(VGPUEnable=True, SchedulePolicy=policy)
    world.vgpus(world.node("n"), 3)
    world.gang("serve", pods=3, requests=vgpu(4000))
    world.run()

    assert world.cards() == [f"GPU-n-{index}" for index in cards]


@pytest.mark.parametrize(("policy", "node"), [("binpack", "n"), ("spread", "empty")])
def test_with_a_weight_the_policy_orders_the_nodes(policy: str, node: str) -> None:
    world = CardWorld(VGPUEnable=True, SchedulePolicy=policy, ScheduleWeight=10)
    for name in ("empty", "n") if node == "n" else ("n", "empty"):
        world.vgpus(world.node(name))
    world.holder("old", "GPU-n-0", 4000)
    world.gang("serve", requests=vgpu(4000))
    world.run()

    assert world.binds() == {"default/serve-0": node}


@pytest.mark.parametrize(
    ("first", "second", "slots", "shares"),
    [
        (vgpu(8000, cores=50), vgpu(8000, cores=50), 10, True),
        (vgpu(9000), vgpu(9000), 10, False),
        (vgpu(1000, cores=60), vgpu(1000, cores=60), 10, False),
        (vgpu(1000), vgpu(1000, cores=100), 10, False),
        (vgpu(1000, cores=100), vgpu(1000), 10, False),
        (vgpu(), vgpu(1), 10, False),
        (vgpu(1000), vgpu(1000), 1, False),
    ],
)
def test_memory_cores_and_slots_decide_whether_pods_share_a_card(first, second, slots, shares) -> None:
    world = CardWorld()
    world.vgpus(world.node("n"), 2, slots=slots)
    world.gang("a", requests=first)
    world.gang("b", requests=second)
    world.run()

    assert world.cards() == ["GPU-n-1", "GPU-n-1" if shares else "GPU-n-0"]


@pytest.mark.parametrize(
    ("annotations", "card"),
    [
        ({keys.USE_GPU_TYPE: "h100, t4"}, "GPU-b-1"),
        ({keys.NO_USE_GPU_TYPE: "a100"}, "GPU-b-1"),
        ({keys.USE_GPU_TYPE: "T4", keys.NO_USE_GPU_TYPE: "T4"}, "GPU-b-1"),
        ({keys.VGPU_USE_UUID: " GPU-b-0 , GPU-x"}, "GPU-b-0"),
        ({keys.VGPU_USE_UUID: "GPU-a-0,GPU-a-1", keys.VGPU_NO_USE_UUID: "GPU-a-1"}, "GPU-a-0"),
        ({keys.VGPU_USE_UUID: " , "}, "GPU-a-1"),
    ],
)
def test_a_pod_chooses_by_type_or_uuid(annotations: dict[str, str], card: str) -> None:
    world = CardWorld()
    world.vgpus(world.node("a"), 2)
    world.vgpus(world.node("b"), 2, model="T4")
    world.gang("serve", pods=2, requests=vgpu(1000), annotations=annotations)
    world.run()

    assert world.cards() == [card, card]


def test_explain_names_the_selector_that_matches_nothing() -> None:
    world = CardWorld()
    world.vgpus(world.node("n"), 2)
    world.gang("serve", requests=vgpu(1000), annotations={keys.USE_GPU_TYPE: "H100"})
    world.run()

    assert "too few healthy GPUs of the requested type" in world.why("serve")
    assert world.explained("serve-0") == "none of 2 vgpu cards is healthy and has type H100 (types: NVIDIA-A100)"


def test_a_spread_group_has_one_pod_a_card_and_shares_with_other_groups() -> None:
    world = CardWorld()
    world.vgpus(world.node("n"), 2)
    for name, pods in (("a", 2), ("too-many", 3), ("b", 2)):
        world.gang(name, pods=pods, requests=vgpu(1000), annotations={keys.VGPU_GROUP_POLICY: "spread"})
    world.run()

    assert world.cards() == ["GPU-n-1", "GPU-n-0"] * 2
    assert world.bound("too-many") == 0


def test_pods_of_one_exclusivity_rule_never_share_a_card_also_after_a_restart() -> None:
    world = CardWorld(VGPUEnable=True, GPUExclusiveRules=[{"app": "train"}, {"app": "batch"}])
    world.vgpus(world.node("n"), 2)
    world.holder("old", "GPU-n-1", 1000, labels={"app": "train"})
    for name, app in (("same", "train"), ("other", "batch"), ("none", "web"), ("third", "train")):
        world.gang(name, requests=vgpu(1000), labels={"app": app})
    world.run()

    assert world.cards() == ["GPU-n-0", "GPU-n-1", "GPU-n-1"]
    assert world.bound("third") == 0


def test_mig_pods_get_the_smallest_free_instance_of_the_geometry_in_use() -> None:
    world = CardWorld()
    world.device_config(MIG % 0)
    world.vgpus(world.node("n"), memory=40960, mig=True)
    world.gang("large", pods=2, requests=vgpu(8000))
    world.gang("small", pods=3, min_member=1, requests=vgpu(1000))
    world.run()

    assert world.written() == [
        "GPU-n-0[group2-0],NVIDIA,8000,0:",
        "GPU-n-0[group2-1],NVIDIA,8000,0:",
        "GPU-n-0[group2-3],NVIDIA,1000,0:",
        "GPU-n-0[group2-2],NVIDIA,1000,0:",
    ]


@pytest.mark.parametrize(("held", "wanted", "slots"), [(0, 1000, [3, 1, 2]), (3, 8000, [0, 1, 2])])
def test_a_mig_card_offers_its_other_profiles_beside_the_one_in_use(held: int, wanted: int, slots: list[int]) -> None:
    world = CardWorld()
    world.device_config(MIG % 0)
    world.vgpus(world.node("n"), memory=40960, mig=True)
    world.holder("old", f"GPU-n-0[group2-{held}]", 1000)
    world.gang("new", pods=4, min_member=1, requests=vgpu(wanted))
    world.run()

    assert world.cards() == [f"GPU-n-0[group2-{slot}]" for slot in slots]


def test_cards_and_their_pods_count_if_they_were_known_before_the_configuration() -> None:
    world = CardWorld(VGPUEnable=False)
    world.vgpus(world.node("n"))
    world.holder("old", "GPU-n-0", 10000)
    world.gang("large", requests=vgpu(8000))
    world.gang("small", requests=vgpu(4000))
    world.run()

    world.scheduler.configure(parse(configuration(VGPUEnable=True)))
    world.run()

    assert (world.bound("large"), world.cards()) == (0, ["GPU-n-0"])


def test_a_mig_card_changes_its_geometry_when_its_last_pod_is_gone() -> None:
    world = CardWorld()
    world.device_config(MIG % 2)
    world.vgpus(world.node("n"), memory=20480, mig=True)
    old = world.holder("old", "GPU-n-0[group1-4]", 100)
    world.gang("large", requests=vgpu(3000), annotations={keys.VGPU_MODE: "mig"})
    world.run()
    assert world.cards() == []
    assert about_node(world.cache, world.scheduler, {"key": "n"}).cards[0].memory_used == 2560

    world.delete(old)
    world.run()

    assert world.cards() == ["GPU-n-0[group2-0]"]


def test_a_changed_device_configuration_applies_and_a_broken_one_does_not() -> None:
    world = CardWorld()
    world.vgpus(world.node("n"), memory=40960, mig=True)
    world.gang("a", requests=vgpu(1000), annotations={keys.VGPU_MODE: "mig"})
    world.run()
    assert world.cards() == []

    for name, text in (("b", MIG % 0), ("c", "nvidia: {gpuMemoryFactor: [}")):
        world.now += 61
        world.device_config(text)
        world.gang(name, requests=vgpu(1000))
        world.run()

    assert world.cards() == [f"GPU-n-0[group1-{slot}]" for slot in range(3)]
    assert "stays in force" in world.cache.refused["ConfigMap", "kube-system/volcano-vgpu-device-config"]


def test_pods_wait_until_the_device_configuration_has_been_read() -> None:
    world = CardWorld()
    world.vgpus(world.node("n"))
    world.gang("serve", requests=vgpu(1000))
    world.gang("plain", cpu=1)
    world.session()
    assert list(world.binds()) == ["default/plain-0"]

    world.reply(ok=False, status=403, reason="forbidden")
    world.session()

    assert world.bound("serve") == 1


@pytest.mark.parametrize("text", ["GPU-0,10,16000:", "GPU-0,10,-1,NVIDIA,true,mig:", "a,1,1,NVIDIA,true,x:" * 2, "?"])
def test_a_senseless_registration_costs_its_node_one_reason(text: str) -> None:
    world = CardWorld()
    world.vgpus(world.node("bad"))["metadata"]["annotations"][keys.VGPU_REGISTER] = text
    world.vgpus(world.node("good"))
    world.gang("serve", pods=2, min_member=1, requests=vgpu(9000))
    world.gang("plain", cpu=8, pods=2)
    world.run()

    assert (world.cards()[0], world.bound("serve"), world.bound("plain")) == ("GPU-good-0", 1, 2)
    assert keys.VGPU_REGISTER in world.cache.refused["Node", "bad"]
    assert len(world.events(keys.REASON_INVALID)) == 1


def test_a_card_that_vanishes_under_a_pod_is_named_and_the_others_are_used() -> None:
    world = CardWorld()
    node = world.vgpus(world.node("n"), 3)
    world.holder("old", "GPU-n-0", 16000)
    world.holder("stays", "GPU-n-2", 16000)
    world.run()
    annotations = node["metadata"]["annotations"]
    annotations[keys.VGPU_REGISTER] = annotations[keys.VGPU_REGISTER].partition(":")[2]
    world.upsert([node])
    world.gang("serve", requests=vgpu(1000))
    world.run()

    assert world.cards() == ["GPU-n-1"]
    assert world.cache.refused["Node", "n"] == "vgpu card 'GPU-n-0' is held by a pod but no longer registered"


def test_an_unhealthy_card_gets_no_pod() -> None:
    world = CardWorld()
    text = "GPU-1,10,16000,NVIDIA-A100,true,hami-core:GPU-10,10,16000,NVIDIA-A100,false,hami-core:"
    world.vgpus(world.node("n"), 2)["metadata"]["annotations"][keys.VGPU_REGISTER] = text
    world.holder("old", "junk:x,y,-1,0:GPU-10", 16000)
    world.gang("serve", requests=vgpu(16000))
    world.run()

    assert world.cards() == ["GPU-1"]


def test_a_senseless_request_is_said_to_its_pod_alone() -> None:
    world = CardWorld()
    world.vgpus(world.node("n"), 2)
    world.gang("bad", requests=vgpu(1000, cores=150))
    world.gang("good", requests=vgpu(1000))
    world.run()

    assert world.bound("good") == 1
    assert "vgpu-cores is 150; it is a percentage of one card, so at most 100" in world.why("bad")


@pytest.mark.parametrize(
    "resource", [keys.VGPU_NUMBER, keys.GPU_SHARE_MEMORY, keys.NPU_CORE, "huawei.com/Ascend310P-memory"]
)
@pytest.mark.parametrize("offered", [0, 8])
def test_without_the_plugin_a_pod_is_told_which_argument_it_needs(resource: str, offered: int) -> None:
    world = SessionWorld()
    world.node("n", resources={resource: offered})
    world.gang("serve", cpu=1, requests={resource: 1})
    world.session()

    assert world.binds() == {}
    assert f"{resource} needs the plugin deviceshare with deviceshare." in world.why("serve")


def test_switches_that_exclude_each_other_are_reported() -> None:
    said: list[str] = []
    values = {f"deviceshare.{name}Enable": True for name in ("GPUSharing", "GPUNumber", "VGPU")}
    settings = DeviceShare(Arguments(values, report=lambda key, _: said.append(key))).sharing

    assert (settings.gpu_memory, settings.gpu_number, settings.vgpu) == (True, False, False)
    assert said == ["deviceshare.GPUNumberEnable", "deviceshare.VGPUEnable"]


def test_metrics_and_the_queue_show_what_was_granted() -> None:
    world = CardWorld()
    node = world.vgpus(world.node("n"), 2)
    world.gang("serve", requests=vgpu(3000, cards=2, cores=20))
    world.run()

    lines = world.scheduler.metrics.exposition().decode().splitlines()
    card = 'NodeName="n",devID="GPU-n-0"'
    assert [line.removeprefix("volcano_vgpu_device_") for line in lines if card in line] == [
        f"shared_number{{{card}}} 1.0",
        f"allocated_memory{{{card}}} 3000.0",
        f"allocated_cores{{{card}}} 20.0",
        f"memory_limit{{{card}}} 16000.0",
        f'memory_allocation_for_a_certain_pod{{{card},podName="serve-0"}} 3000.0',
        f'core_allocation_for_a_certain_pod{{{card},podName="serve-0"}} 20.0',
    ]
    allocated = world.of_type(QueueStatus)[-1].allocated
    assert (allocated[keys.VGPU_MEMORY], allocated[keys.VGPU_CORES]) == ("6k", "40")

    world.delete(node)
    world.run()
    assert b"vgpu_device" not in world.scheduler.metrics.exposition()


@pytest.mark.parametrize(("plugins", "bound"), [(PLUGINS, 2), ((*PLUGINS, "fragmentation"), 3)])
def test_fragmentation_chooses_the_card_whose_rest_is_of_use(plugins: tuple[str, ...], bound: int) -> None:
    world = CardWorld(plugins=plugins)
    world.vgpus(world.node("n"), 3, memory=1000)
    world.holder("old", "GPU-n-0", 700)
    world.gang("small", requests=vgpu(300))
    world.gang("whole", pods=2, min_member=1, requests=vgpu())
    world.run()

    assert len(world.binds()) == bound


def test_fragmentation_leaves_a_rare_type_to_the_pods_that_need_it() -> None:
    world = CardWorld(plugins=(*PLUGINS, "fragmentation"))
    world.vgpus(world.node("rare"), model="H100")
    world.vgpus(world.node("common"))
    world.gang("any", requests=vgpu(8000))
    world.gang("picky", requests=vgpu(), annotations={keys.USE_GPU_TYPE: "H100"})
    world.run()

    assert world.binds() == {"default/any-0": "common", "default/picky-0": "rare"}
