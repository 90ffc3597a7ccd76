"""A queue is charged for what its pods take, also where that depends on the node, the partition or other pods."""

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.needs import DEVICE_CLASS, VgpuMemory
from tests.matrix.situations import SHARE_PLUGINS, small_jobs, state_of
from vcsched.kube import keys
from vcsched.simulator.devices import DRIVER

BY_CLAIM, BY_RESOURCE = {"devices": {"gpu": "one"}}, {"requests": {keys.NVIDIA_GPU: 1}}
BOTH_WAYS = pytest.mark.parametrize(
    ("one_way", "other_way"), [(BY_CLAIM, BY_RESOURCE), (BY_RESOURCE, BY_CLAIM)], ids=["claim", "resource"]
)
MIG = "mig.example.com"
SLICES = {"whole": range(8), "half-0": range(4), "half-1": range(4, 8)} | {f"eighth-{n}": [n] for n in range(8)}


def with_two_names(gpus: int, **options: str) -> Cluster:
    """Return a cluster of one node, whose device class also backs `nvidia.com/gpu`."""
    cluster = Cluster(configuration(**options))
    cluster.device_class(extended_resource=keys.NVIDIA_GPU)
    cluster.claim_template("one")
    cluster.node("n", cpu=64)
    cluster.devices("n", gpus)
    return cluster


def with_partitions(**options: str) -> Cluster:
    """Return a cluster of one GPU, whose driver lists it whole in one class and all its partitions in another."""
    cluster = Cluster(configuration(**options))
    size = f'device.attributes["{DRIVER}"].size'
    cluster.device_class(selector=f"{size} == 8")
    cluster.device_class(MIG, selector=f"{size} < 8")
    cluster.claim_template("whole")
    for name, slices in (("half", 4), ("eighth", 1)):
        cluster.claim_template(name, device_class=MIG, selector=f"{size} == {slices}")
    cluster.node("n", cpu=64)
    spec = cluster.devices("n", 1)["spec"]

    def counters(slices):
        return {f"slice-{number}": {"value": "1"} for number in slices}

    spec["sharedCounters"] = [{"name": "gpu", "counters": counters(range(8))}]
    spec["devices"] = [
        {
            "name": name,
            "attributes": {"size": {"int": len(slices)}},
            "consumesCounters": [{"counterSet": "gpu", "counters": counters(slices)}],
        }
        for name, slices in SLICES.items()
    ]
    return cluster


@pytest.mark.slow
@BOTH_WAYS
@pytest.mark.parametrize("shares", SHARE_PLUGINS)
def test_a_queue_reclaims_gpus_that_were_asked_for_under_the_other_name(one_way, other_way, shares):
    cluster = with_two_names(2, evicts="reclaim", shares=shares)
    for queue in "ab":
        cluster.queue(queue, deserved={keys.NVIDIA_GPU: 1})
    cluster.gang("a", pods=2, min_member=1, queue="a", cpu=1, **one_way)
    cluster.step(times=2)

    cluster.gang("b", queue="b", cpu=1, **other_way)
    cluster.settle()

    assert (cluster.nodes_of("a"), cluster.nodes_of("b"), len(cluster.victims)) == (["n"], ["n"], 1)


@pytest.mark.slow
@BOTH_WAYS
def test_reserved_gpus_are_kept_from_requests_under_the_other_name(one_way, other_way):
    cluster = with_two_names(2)
    cluster.gang("s0", cpu=1, spec={"activeDeadlineSeconds": 3600}, **other_way)
    cluster.step()
    cluster.gang("big", pods=2, cpu=1, **one_way)
    cluster.step(100, times=8)

    cluster.gang("s1", cpu=1, **other_way)
    cluster.step(times=2)
    cluster.jobs.finish("s0")
    cluster.step(times=3)

    assert (cluster.nodes_of("big"), cluster.nodes_of("s1")) == (["n", "n"], [])


@pytest.mark.limit
def test_a_limit_on_a_class_counts_only_the_nodes_without_a_device_plugin():
    cluster = with_two_names(4, shares="capacity")
    cluster.node("with-plugin", cpu=64, resources={keys.NVIDIA_GPU: 2})
    cluster.queue("a", capability={DEVICE_CLASS: 1})

    cluster.gang("a", pods=6, min_member=1, queue="a", cpu=1, **BY_RESOURCE)
    cluster.step(times=3)

    assert cluster.nodes_of("a") == ["n", "with-plugin", "with-plugin"]


@pytest.mark.limit
def test_a_root_queue_that_names_neither_name_of_a_class_does_not_exclude_its_claims():
    cluster = with_two_names(1, shares="{name: capacity, enableHierarchy: true}")
    cluster.queue("root", capability={"cpu": 64, "memory": "1Ti"})
    cluster.queue("a", parent="root")

    cluster.gang("a", queue="a", cpu=1, **BY_CLAIM)
    cluster.step(times=2)

    assert cluster.nodes_of("a") == ["n"]


@pytest.mark.limit
@pytest.mark.parametrize("shares", [*SHARE_PLUGINS, "{name: capacity, enableHierarchy: true}"])
def test_a_claim_for_all_devices_gets_the_node_that_the_limit_allows(shares):
    cluster = Cluster(configuration(shares=shares))
    cluster.device_class()
    cluster.claim_template("all", count=None)
    for node, gpus in (("n0", 8), ("n1", 2), ("n2", 8), ("n3", 4)):
        cluster.node(node, cpu=64)
        cluster.devices(node, gpus)
    cluster.queue("root")
    cluster.queue("a", parent="root", capability={DEVICE_CLASS: 7})

    cluster.gang("a", pods=4, min_member=2, queue="a", cpu=1, devices={"gpu": "all"})
    cluster.step(times=3)

    assert cluster.nodes_of("a") == ["n1", "n3"]


@pytest.mark.limit
@pytest.mark.parametrize("shares", SHARE_PLUGINS)
def test_a_percentage_of_a_card_counts_by_the_card_that_it_gets(shares):
    cluster = Cluster(configuration(shares=shares, plugins=VgpuMemory.plugins))
    cluster.vgpus(cluster.node("large", cpu=64), 2, memory=80_000)
    cluster.vgpus(cluster.node("small", cpu=64), 1, memory=16_000)
    cluster.queue("a", capability={keys.VGPU_MEMORY: 20_000})
    half = {keys.VGPU_NUMBER: 1, keys.VGPU_MEMORY_PERCENTAGE: 50}

    cluster.gang("a", pods=2, queue="a", cpu=1, requests=half)
    cluster.step(times=2)
    cluster.gang("more", queue="a", cpu=1, requests=half)
    cluster.step(times=3)

    assert (cluster.nodes_of("a"), cluster.nodes_of("more")) == (["small", "small"], [])


def test_a_whole_card_is_given_out_where_the_kubelet_advertises_no_memory():
    cluster = Cluster(configuration(plugins=VgpuMemory.plugins))
    cluster.vgpus(cluster.node("n", cpu=64), 1)["status"]["allocatable"][keys.VGPU_MEMORY] = "0"

    cluster.gang("a", cpu=1, requests={keys.VGPU_NUMBER: 1})
    cluster.step(times=2)

    assert cluster.nodes_of("a") == ["n"]


@pytest.mark.limit
def test_pending_pods_that_name_a_claim_do_not_lower_what_it_costs():
    cluster = with_two_names(4, shares="capacity")
    cluster.queue("a", capability={DEVICE_CLASS: 2})
    cluster.resource_claim("common", count=2)
    cluster.gang("runs", queue="a", cpu=1, devices=["common"])
    cluster.gang("stuck", pods=3, queue="a", cpu=1, devices=["common"], node_selector={"pool": "none"})
    cluster.step(times=2)

    cluster.gang("more", queue="a", cpu=1, **BY_CLAIM)
    cluster.step(times=2)

    assert (cluster.nodes_of("runs"), cluster.nodes_of("more")) == (["n"], [])


@pytest.mark.limit
@pytest.mark.parametrize("shares", SHARE_PLUGINS)
@pytest.mark.parametrize(("holder", "limit", "bound"), [("a", 1, 0), ("a", 7, 0), ("a", 8, 3), ("b", 8, 3)])
def test_pods_join_a_claim_only_if_the_limit_of_their_queue_covers_all_of_it(shares, holder, limit, bound):
    cluster = with_two_names(8, shares=shares)
    cluster.resource_claim("common", count=8)
    cluster.queue("a")
    cluster.queue("b", capability={DEVICE_CLASS: limit})
    cluster.gang("first", queue=holder, cpu=1, devices=["common"])
    cluster.step(times=2)

    cluster.gang("joins", pods=3, queue="b", cpu=1, devices=["common"])
    cluster.step(times=3)

    assert len(cluster.nodes_of("joins")) == bound, state_of(cluster, "joins")
    assert bound or "limit of the queue" in cluster.why("joins")


def two_queues_on_a_claim_of_four(shares: str, **options) -> Cluster:
    """Each queue may use 5 of 16 devices, and has a job of its name on the claim."""
    cluster = with_two_names(16, shares=shares, **options)
    cluster.resource_claim("common", count=4)
    for queue in "ab":
        cluster.queue(queue, capability={DEVICE_CLASS: 5})
        cluster.gang(queue, queue=queue, cpu=1, devices=["common"], priority_class="high")
        cluster.step(times=2)
    return cluster


@pytest.mark.limit
@pytest.mark.slow
@pytest.mark.parametrize("shares", ["proportion", "capacity"])
@pytest.mark.parametrize("queue", ["a", "b"], ids=["first", "joined"])
@pytest.mark.parametrize("restarts", [False, True])
def test_a_queue_holds_its_limit_for_all_of_a_claim_until_it_leaves_it(shares, queue, restarts):
    cluster = two_queues_on_a_claim_of_four(shares)
    if restarts:
        cluster.restart()
    for name in "xyz":
        cluster.gang(name, queue=queue, cpu=1, **BY_CLAIM)
    cluster.step(times=3)
    assert (cluster.count_running("ab"), cluster.count_running("xyz")) == (2, 1)
    assert "2 more are held for devices that it shares with other queues" in cluster.why("z")

    cluster.jobs.finish(queue)
    cluster.step(times=3)

    assert cluster.count_running("xyz") == 3


@pytest.mark.limit
@pytest.mark.slow
@pytest.mark.parametrize("shares", ["proportion", "capacity"])
@pytest.mark.parametrize("action", ["preempt", "gangpreempt"])
@pytest.mark.parametrize(("pods", "evicted"), [(1, 1), (2, 0)])
def test_preemption_counts_the_limit_that_is_held_for_a_claim(shares, action, pods, evicted):
    cluster = two_queues_on_a_claim_of_four(shares, evicts=action)
    cluster.gang("old", queue="b", cpu=1, priority_class="low", **BY_CLAIM)
    cluster.step(times=2)

    cluster.gang("big", pods=pods, queue="b", cpu=1, priority_class="high", **BY_CLAIM)
    cluster.settle()

    assert len(cluster.victims) == len(cluster.nodes_of("big")) == evicted, state_of(cluster)


def test_devices_that_all_nodes_reach_are_divided_once():
    cluster = Cluster(configuration())
    cluster.device_class()
    cluster.claim_template("one")
    cluster.nodes(3, cpu=64)
    spec = cluster.devices("n-0", 4)["spec"]
    del spec["nodeName"]
    spec["allNodes"] = True
    for queue, weight in (("a", 1), ("b", 3)):
        cluster.queue(queue, weight=weight)
        cluster.gang(queue, pods=4, min_member=1, queue=queue, cpu=1, **BY_CLAIM)

    cluster.step(times=3)

    assert (len(cluster.nodes_of("a")), len(cluster.nodes_of("b"))) == (1, 3)


@pytest.mark.slow
def test_a_queue_reclaims_half_of_a_partitioned_gpu():
    cluster = with_partitions(evicts="reclaim")
    for queue in "ab":
        cluster.queue(queue)
    cluster.gang("a", pods=2, min_member=1, queue="a", cpu=1, devices={"gpu": "half"})
    cluster.step(times=2)

    cluster.gang("b", queue="b", cpu=1, devices={"gpu": "half"})
    cluster.settle()

    assert (cluster.nodes_of("a"), cluster.nodes_of("b"), len(cluster.victims)) == (["n"], ["n"], 1), state_of(
        cluster, "b"
    )


@pytest.mark.limit
def test_a_limit_on_whole_gpus_holds_for_their_partitions():
    cluster = with_partitions(shares="capacity")
    cluster.queue("a", capability={DEVICE_CLASS: "250m"})

    for job in small_jobs(4):
        cluster.gang(job, queue="a", cpu=1, devices={"gpu": "eighth"})
    cluster.step(times=3)

    assert cluster.count_running(small_jobs(4)) == 2


def test_partitions_fill_their_gpu():
    cluster = with_partitions()

    cluster.gang("half", cpu=1, devices={"gpu": "half"})
    cluster.gang("eighths", pods=4, cpu=1, devices={"gpu": "eighth"})
    cluster.gang("whole", cpu=1, devices={"gpu": "whole"})
    cluster.step(times=3)

    assert [len(cluster.nodes_of(job)) for job in ("half", "eighths", "whole")] == [1, 4, 0]


@pytest.mark.limit
@pytest.mark.parametrize("shares", SHARE_PLUGINS)
@pytest.mark.parametrize("memory", [0, 12_289, 21_527])
def test_a_limit_on_npu_memory_counts_the_whole_cards_that_pods_are_granted(memory, shares):
    npu, card = "huawei.com/Ascend310P", 21_527
    plugin = {"name": "deviceshare", "arguments": {"deviceshare.AscendHAMiVNPUEnable": True}}
    cluster = Cluster(configuration(shares=shares, plugins=[plugin]))
    cluster.hami_npus(cluster.node("n", cpu=64, resources={f"{npu}-memory": 8 * card}), 8)
    cluster.queue("q", capability={f"{npu}-memory": 2 * card})

    for number in range(8):
        cluster.gang(f"j{number}", queue="q", cpu=1, requests={npu: 1} | ({f"{npu}-memory": memory} if memory else {}))
    cluster.step(times=3)

    assert cluster.count_pods_on_nodes() == 2


def with_unequal_nodes(action: str) -> Cluster:
    """Return a cluster in which a claim for all devices takes 2 on node n0, and 4 on n1 or n2."""
    cluster = Cluster(configuration(evicts=action))
    cluster.device_class()
    cluster.claim_template("one")
    cluster.claim_template("all", count=None)
    for node, devices in (("n0", 2), ("n1", 4), ("n2", 4)):
        cluster.node(node, cpu=64)
        cluster.devices(node, devices)
    return cluster


ALL_OF_N1 = {"cpu": 1, "devices": {"gpu": "all"}, "node_selector": {keys.HOSTNAME: "n1"}}


@pytest.mark.limit
@pytest.mark.slow
@pytest.mark.parametrize("action", ["preempt", "gangpreempt"])
def test_a_limit_is_relieved_for_what_a_pod_takes_on_the_node_that_it_needs(action):
    cluster = with_unequal_nodes(action)
    cluster.queue("a", capability={DEVICE_CLASS: 5})
    for number in range(4):
        on_n2 = {"node_selector": {keys.HOSTNAME: "n2"}}
        cluster.gang(f"s{number}", queue="a", cpu=1, priority_class="low", **BY_CLAIM, **on_n2)
    cluster.step(times=2)

    cluster.gang("big", queue="a", priority_class="high", **ALL_OF_N1)
    cluster.settle()

    assert (cluster.nodes_of("big"), len(cluster.victims)) == (["n1"], 3), state_of(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])
def test_a_share_is_reclaimed_for_what_a_pod_takes_on_the_node_that_it_needs(action):
    cluster = with_unequal_nodes(action)
    for queue in "ab":
        cluster.queue(queue)
    for number in range(10):
        cluster.gang(f"s{number}", queue="a", cpu=1, **BY_CLAIM)
    cluster.step(times=2)

    cluster.gang("big", queue="b", **ALL_OF_N1)
    cluster.settle()

    assert (cluster.nodes_of("big"), len(cluster.victims)) == (["n1"], 4), state_of(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])
@pytest.mark.parametrize("shares", SHARE_PLUGINS)
def test_a_share_is_reclaimed_for_a_claim_whose_alternatives_are_of_different_classes(action, shares):
    cluster = Cluster(configuration(evicts=action, shares=shares))
    index = f'device.attributes["{DRIVER}"].index'
    cluster.device_class(selector=f"{index} < 2")
    cluster.device_class(MIG, selector=f"{index} >= 2")
    cluster.node("n", cpu=64)
    cluster.devices("n", 4)
    cluster.claim_template("first")
    cluster.claim_template("second", device_class=MIG)
    spec = cluster.claim_template("either")["spec"]["spec"]
    first = spec["devices"]["requests"][0].pop("exactly")
    spec["devices"]["requests"][0]["firstAvailable"] = [
        first | {"name": "first"},
        first | {"name": "second", "deviceClassName": MIG},
    ]
    for queue in "ab":
        cluster.queue(queue, deserved={DEVICE_CLASS: 1, f"deviceclass/{MIG}": 1})
    for template in ("first", "second"):
        cluster.gang(template, pods=2, min_member=1, queue="a", cpu=1, devices={"gpu": template})
    cluster.step(times=2)

    cluster.gang("big", queue="b", cpu=1, devices={"gpu": "either"})
    cluster.settle()

    assert (cluster.nodes_of("big"), len(cluster.victims)) == (["n"], 1), state_of(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("shares", SHARE_PLUGINS)
@pytest.mark.parametrize(
    "requests",
    [{keys.VGPU_NUMBER: 1, keys.VGPU_MEMORY_PERCENTAGE: 100}, {keys.NVIDIA_GPU: 1}],
    ids=["percentage", "extended resource"],
)
@pytest.mark.parametrize(("cards", "phase"), [(2, "Inqueue"), (3, "Pending")])
def test_a_job_without_pods_is_admitted_to_reclaim_a_share_that_is_stated_in_other_terms(
    shares, requests, cards, phase
):
    cluster = with_two_names(4, evicts="reclaim", shares=shares, plugins=VgpuMemory.plugins)
    cluster.vgpus(cluster.get("Node", "n"), 4, memory=16_000)
    for queue in "ab":
        cluster.queue(queue, deserved={keys.VGPU_MEMORY: 32_000, DEVICE_CLASS: 2})
    for name in small_jobs(4):
        cluster.gang(name, queue="a", cpu=1, requests=requests)
    cluster.settle()
    big = cluster.gang("big", pods=cards, queue="b", cpu=1, requests=requests)
    cluster.sync()
    for pod in big.pods:
        cluster.delete(pod)

    cluster.step(times=3)
    assert cluster.job("big").phase == phase
    for pod in big.pods:
        cluster.replace_pod(pod)
    cluster.settle()

    assert len(cluster.nodes_of("big")) == len(cluster.victims) == (cards if phase == "Inqueue" else 0)
