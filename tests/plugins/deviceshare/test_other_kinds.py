"""gpu-share, and Ascend through HAMi and MindCluster (spec 07 §7, §10, §11)."""

import json

import pytest

from tests.plugins.deviceshare.npus import NPU, NPU_MEMORY, RING
from tests.support.harness import SessionWorld
from tests.support.plugins.deviceshare_worlds import PLUGINS, CardWorld
from vcsched.kube import keys
from vcsched.kube.link import Bind

ALLOCATED = "hami.io/Ascend310P-devices-allocated"


def test_gpu_share_gives_memory_of_the_lowest_healthy_card() -> None:
    world = CardWorld(GPUSharingEnable=True)
    world.shared_gpus(world.node("n", annotations={keys.GPU_UNHEALTHY_IDS: "x,0"}), 3, memory=1000)
    world.running("old", on="n", pods=1, requests={keys.GPU_SHARE_MEMORY: 500}, annotations={keys.GPU_INDEX: "1"})
    world.gang("serve", pods=4, min_member=1, requests={keys.GPU_SHARE_MEMORY: 400})
    world.run()

    assert world.written(keys.GPU_INDEX) == ["1", "2", "2"]
    assert world.written(keys.GPU_PREDICATE_TIME) == [f"180000000000000000{n}" for n in range(3)]


def test_gpu_number_gives_whole_cards() -> None:
    world = CardWorld(GPUNumberEnable=True)
    world.shared_gpus(world.node("n"), 4)
    world.running("old", on="n", pods=1, requests={keys.GPU_SHARE_NUMBER: 1}, annotations={keys.GPU_INDEX: "1"})
    world.gang("train", requests={keys.GPU_SHARE_NUMBER: 2})
    world.run()

    assert world.written(keys.GPU_INDEX) == ["0,2"]


@pytest.mark.parametrize(
    ("memory", "granted", "template"),
    [(3072, 3072, "vir01"), (3073, 6144, "vir02"), (6145, 12288, "vir04"), (24576, 21527, ""), (0, 21527, "")],
)
def test_hami_rounds_memory_up_to_a_template(memory: int, granted: int, template: str) -> None:
    world = CardWorld("enqueue, allocate", (*PLUGINS, "proportion", "overcommit"), AscendHAMiVNPUEnable=True)
    world.hami_npus(world.node("n"))
    world.gang("serve", requests={NPU: 1, NPU_MEMORY: memory})
    world.run()

    cards = f"NPU-n-0,Ascend310P,{granted},0:;"
    assert world.of_type(Bind)[0].annotations == {
        "hami.io/Ascend310P-devices-to-allocate": cards,
        ALLOCATED: cards,
        "predicate-time": "1800000000",
        NPU: f'[{{"UUID":"NPU-n-0","temp":"{template}"}}]' if template else '[{"UUID":"NPU-n-0"}]',
        "hami.io/vgpu-node": "n",
        "hami.io/vgpu-time": "1800000000",
        "hami.io/bind-phase": "allocating",
        "hami.io/bind-time": "1800000000",
    }


@pytest.mark.parametrize(("cards", "memory", "said"), [(1, 24577, "a card has 24576"), (2, 3000, "whole cards")])
def test_hami_refuses_what_no_template_serves(cards: int, memory: int, said: str) -> None:
    world = CardWorld(AscendHAMiVNPUEnable=True)
    world.hami_npus(world.node("n"), 2)
    world.gang("serve", requests={NPU: cards, NPU_MEMORY: memory})
    world.run()

    assert said in world.why("serve")


def test_hami_counts_every_container_of_a_running_pod() -> None:
    world = CardWorld(AscendHAMiVNPUEnable=True)
    world.hami_npus(world.node("n"), 3)
    held = {ALLOCATED: "NPU-n-0,Ascend310P,12288,0:;NPU-n-1,Ascend310P,12288,0:;"}
    world.running("old", on="n", pods=1, requests={NPU: 1, NPU_MEMORY: 12288}, annotations=held)
    world.gang("serve", requests={NPU: 1, NPU_MEMORY: 12288})
    world.run()

    assert world.written(ALLOCATED) == ["NPU-n-2,Ascend310P,12288,0:;"]


def test_hami_core_mode_needs_a_node_that_has_it() -> None:
    world = CardWorld(AscendHAMiVNPUEnable=True)
    world.hami_npus(world.node("plain"))
    world.hami_npus(world.node("n", annotations={keys.HAMI_VNPU_CORE: "true"}))
    world.gang(
        "serve", requests={NPU: 1, NPU_MEMORY: 1000, f"{NPU}-core": 40}, annotations={keys.VNPU_MODE: "hami-core"}
    )
    world.run()

    assert world.written(NPU) == ['[{"UUID":"NPU-n-0","memory":1000,"core":40}]']


def test_ascend_910_cards_come_from_the_largest_network() -> None:
    world, name = CardWorld(AscendHAMiVNPUEnable=True), "huawei.com/Ascend910B"
    world.device_config(f"vnpus: {{configs: [{{commonWord: Ascend910B, resourceName: {name}, memoryAllocatable: 9}}]}}")
    world.hami_npus(world.node("n"), 4, model="Ascend910B", memory=9, networks=(0, 1, 1, 1))
    world.gang("train", requests={name: 2}, annotations={"hami.io/no-use-Ascend910B-uuid": "NPU-n-2"})
    world.run()

    assert json.loads(world.written(name)[0]) == [{"UUID": "NPU-n-1"}, {"UUID": "NPU-n-3"}]


def test_whole_npus_need_no_choice_unless_the_node_shares_them() -> None:
    for world in (SessionWorld(), CardWorld(AscendHAMiVNPUEnable=True)):
        world.hami_npus(world.node("shares"), model="Ascend910B")
        world.node("whole", resources={NPU: 1})
        world.gang("fits", requests={NPU: 1})
        world.gang("waits", requests={"huawei.com/Ascend910B": 1})
        world.session()
        world.reply()
        world.session()

        assert world.binds() == {"default/fits-0": "whole"}
        assert "node(s) share their NPUs, which needs the plugin deviceshare" in world.why("waits")


@pytest.mark.parametrize(("policy", "cards"), [("single-numa-node", [1]), ("best-effort", [1, 0])])
def test_cards_and_pinned_cpus_come_from_one_numa_node(policy: str, cards: list[int]) -> None:
    world = CardWorld(plugins=(*PLUGINS, "numa-aware"), AscendHAMiVNPUEnable=True)
    world.hami_npus(world.node("n", cpu=8), 3, numa=(1, 1, 1))
    world.numa_topology("n", cpus=8, policy=policy)
    world.gang("serve", pods=2, min_member=1, cpu=3, memory="1Gi", guaranteed=True, requests={NPU: 1})
    world.run()

    assert [int(next(iter(json.loads(text)["numa"]))) for text in world.written(keys.TOPOLOGY_DECISION)] == cards


def mindcluster(chips: int = 2) -> CardWorld:
    world = CardWorld(AscendMindClusterVNPUEnable=True)
    world.mindcluster_npus(world.node("n"), chips)
    return world


@pytest.mark.parametrize(
    ("cores", "labels", "written"),
    [
        (1, {}, "0-vir01"),
        (2, {}, "0-vir02_1c"),
        (2, {keys.VNPU_LEVEL: "high"}, "0-vir02"),
        (4, {}, "0-vir04_3c"),
        (4, {keys.VNPU_DVPP: "yes"}, "0-vir04_4c_dvpp"),
        (4, {keys.VNPU_DVPP: "no"}, "0-vir04_3c_ndvpp"),
        (16, {}, "0,1"),
    ],
)
def test_mindcluster_chooses_the_template_by_cores_and_labels(cores: int, labels: dict[str, str], written: str) -> None:
    world = mindcluster()
    world.gang("serve", requests={keys.NPU_CORE: cores}, labels=RING | labels)
    world.run()

    assert world.of_type(Bind)[0].annotations == {"predicate-time": "1800000000000000000", keys.NPU_CORE: written}


def test_mindcluster_waits_for_a_vnpu_in_flight_and_then_falls_back_to_fewer_cpus() -> None:
    world = mindcluster(1)
    world.gang("serve", pods=2, min_member=1, requests={keys.NPU_CORE: 4}, labels=RING | {keys.VNPU_LEVEL: "high"})
    world.run()
    world.confirm()
    world.run()
    assert world.written(keys.NPU_CORE) == ["0-vir04"]

    pod = world.get("Pod", "serve-0", "default")
    pod["metadata"]["annotations"][keys.ASCEND_REAL] = "Ascend310P-4c-100-0_0"
    world.upsert([pod])
    world.run()

    assert world.written(keys.NPU_CORE) == ["0-vir04", "0-vir04_3c"]


def test_mindcluster_avoids_the_chips_and_nodes_that_are_reported_as_faulty() -> None:
    world = mindcluster()
    world.mindcluster_npus(world.node("separated"), 4)
    lists = {"DeviceInfo": {"DeviceList": {f"{NPU}-Unhealthy": "Ascend310P-0"}}}
    world.maps["mindx-dl-deviceinfo-n"] = {"DeviceInfoCfg": json.dumps(lists)}
    world.maps["mindx-dl-nodeinfo-separated"] = {"NodeInfo": '{"NodeInfo": {"NodeStatus": "PreSeparate"}}'}
    world.gang("serve", pods=2, min_member=1, requests={keys.NPU_CORE: 8}, labels=RING)
    world.run()

    assert (world.written(keys.NPU_CORE), set(world.binds().values())) == (["1"], {"n"})


@pytest.mark.parametrize(("cores", "labels", "said"), [(3, RING, "request 1, 2, 4"), (1, {}, "needs the label")])
def test_mindcluster_says_what_is_wrong_with_a_request(cores: int, labels: dict[str, str], said: str) -> None:
    world = mindcluster()
    world.gang("serve", requests={keys.NPU_CORE: cores}, labels=labels)
    world.run()

    assert said in world.why("serve")
