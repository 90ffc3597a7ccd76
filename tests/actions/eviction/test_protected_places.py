"""Protected pods within their queue's share of the cluster leave other queues their part of the nodes they need."""

import pytest

from tests.support.mixed_gpus import GPU, GUIDE, H100, T4, TREE, Mixed
from vcsched.answers.questions.podgroup import podgroup
from vcsched.kube import keys

PLUGINS = pytest.mark.parametrize("plugin", ["proportion", "capacity", TREE])
LIMITED = {"annotations": {keys.PROTECTION_LIMIT: "1h"}}
PROTECTED = {"annotations": {keys.PREEMPTABLE: "false"}}
SMALL = {"gpus": 0, "cpu": 4}
IN_POOL = SMALL | {"node_selector": {"pool": "cpu"}}


def with_pool(plugin, evicts="reclaim,", **of_gpu_nodes):
    """Return two equal teams, with a pool of 16 CPUs beside two large GPU nodes."""
    world = Mixed(plugin, evicts).teams(deserved={"cpu": 72, GPU: 8}, **LIMITED)
    for number in range(2):
        world.node(f"cpu-{number}", cpu=8, labels={"pool": "cpu"})
        world.add_node("h100", number, **of_gpu_nodes)
    return world


@pytest.mark.slow
@PLUGINS
@pytest.mark.parametrize(
    ("pods", "nodes"), [(IN_POOL, {}), (SMALL, {"taints": [{"key": "gpu", "effect": "NoSchedule"}]})]
)
def test_protected_pods_start_only_in_their_part_of_a_pool(plugin, pods, nodes):
    world = with_pool(plugin, **nodes)
    world.submit("a", jobs=4, **pods, **PROTECTED)
    assert "which is 8; protected pods use 8, and it needs 4" in world.why("a2")

    world.submit("b", pods=2, **pods)
    assert (world.placed("b"), world.victims(), world.events("ProtectionSuspended")) == (2, [], [])

    world.finish("a0-0")
    world.wait()
    assert (world.placed("a2"), world.placed("a3")) == (1, 0)

    world.node("cpu-2", cpu=8, labels={"pool": "cpu"})
    world.wait()
    assert world.placed("a3") == 1


def test_a_full_part_of_a_pool_stops_no_protected_pod_that_can_run_elsewhere():
    world = with_pool("proportion")
    for number in range(4):
        world.add_job(f"a{number}", **IN_POOL, **PROTECTED)

    world.submit("a9", **SMALL, **PROTECTED)

    assert world.placed("a9") == 1
    assert "own share of cpu on the nodes that it can use" in world.why("a3")


@pytest.mark.slow
@PLUGINS
@pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
def test_protected_pods_that_happen_to_fill_a_pool_stay_and_are_named_to_the_queue_that_needs_it(plugin, evicts):
    world = with_pool(plugin, evicts)
    for number in range(4):
        world.submit(f"a{number}", on=[f"cpu-{number % 2}"], **SMALL, **PROTECTED)

    world.submit("b", **IN_POOL)
    assert (world.placed("b"), world.victims()) == (0, [])
    assert "pods of queue a" in world.why("b")

    world.add_job("a-next", **SMALL, **PROTECTED)
    world.finish("a0-0")
    world.wait()
    assert (world.placed("b"), world.placed("a-next")) == (1, 1)


@PLUGINS
@pytest.mark.parametrize("gpus", [0, 1])
def test_protected_pods_leave_the_cpus_beside_the_gpus_of_others_in_a_cluster_of_one_type(plugin, gpus):
    world = Mixed(plugin, h100=2).teams(deserved={GPU: 8}, **LIMITED)
    world.node("cpu-0", cpu=512)
    world.submit("a", "h100", gpus=gpus, cpu=64, jobs=2, **PROTECTED)
    assert "remove the protection to borrow" in world.why("a1")

    world.submit("b")

    assert (world.placed("a0"), world.placed("b"), world.victims()) == (1, 1, [])


@pytest.mark.parametrize(
    ("deserved", "gpus", "starts"),
    [({T4: 16, "cpu": 128}, 0, 0), ({GPU: 16}, 0, 0), ({GPU: 16}, 1, 0), ({T4: 16, "cpu": 192}, 0, 1)],
)
def test_the_nodes_of_another_teams_type_take_only_protected_pods_whose_share_lies_nowhere_else(deserved, gpus, starts):
    world = Mixed("capacity", h100=2, t4=2).teams("a", deserved=deserved, **LIMITED).teams("b", deserved={H100: 16})

    world.submit("a", "h100", gpus=gpus, cpu=64, jobs=2, **PROTECTED)

    assert world.pods_by_type("a")["h100"] == starts


def test_a_team_that_owns_only_gpus_protects_no_cpu_job_in_the_share_of_another():
    world = Mixed("capacity", h100=1).teams("a", deserved={GPU: 8}, **LIMITED).teams("b", deserved={"cpu": 64})
    world.node("cpu-0", cpu=64)
    world.submit("a", gpus=0, cpu=64, jobs=2, **PROTECTED)

    world.submit("b", gpus=0, cpu=64)

    assert (world.placed("a0"), world.placed("b"), world.victims()) == (1, 1, [])


@pytest.mark.slow
@pytest.mark.parametrize("batches", [[1, 1, 1, 1], [4]])
def test_small_protected_pods_pack_together_so_that_the_owner_finds_whole_nodes(batches):
    world = Mixed(h100=4).teams(**LIMITED)
    for number, jobs in enumerate(batches):
        world.submit(f"a{number}-", gpus=1, jobs=jobs, **PROTECTED)

    world.submit("b", pods=3)

    assert (world.placed("b"), world.victims()) == (3, [])


@pytest.mark.slow
@pytest.mark.parametrize("minimum", [1, 4])
def test_a_running_job_that_is_protected_beyond_its_share_keeps_whole_nodes_and_gives_back_the_others(minimum):
    world = Mixed(h100=3).teams("abc", **LIMITED)
    world.submit("a", gpus=2, pods=12, min_member=minimum, on=[f"h100-{n % 3}" for n in range(12)], **PROTECTED)

    world.submit("b")
    world.submit("c")

    assert (world.placed("a"), world.placed("b"), world.placed("c"), len(world.victims())) == (4, 1, 1, 8)


@pytest.mark.slow
@pytest.mark.parametrize(("borrows", "pods", "is_named"), [(False, 1, True), (True, 1, True), (True, 2, False)])
def test_a_job_within_its_share_is_told_of_protected_pods_on_every_node(borrows, pods, is_named):
    world = Mixed(h100=3).teams("abc", **LIMITED)
    for number in range(3):
        world.submit(f"a{number}", gpus=1, on=[f"h100-{number}"], **PROTECTED)
    if borrows:
        world.submit("c", gpus=7, jobs=3)

    world.submit("b", pods=pods)

    assert ("have pods of queue a, which are within its share and protected by" in world.why("b")) == is_named
    assert not world.victims()


@pytest.mark.parametrize("plugin", ["proportion", "capacity"])
def test_a_team_may_protect_all_of_its_own_node_group(plugin):
    world = Mixed(plugin + "}, {name: nodegroup")
    for name, cpus in ("a", 16), ("b", 128):
        world.node(f"{name}-0", cpu=cpus, labels={keys.NODE_GROUP: name})
        groups = {"nodeGroupAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [name]}}
        world.queue(name, deserved={"cpu": cpus}, **LIMITED)["spec"]["affinity"] = groups

    world.submit("a", pods=4, **SMALL, **PROTECTED)

    assert world.placed("a") == 4


@pytest.mark.parametrize(("options", "types"), [(PROTECTED, 2), ({}, 1), (PROTECTED | {"min_member": 1}, 2)])
def test_a_gang_that_its_protection_puts_on_two_types_is_warned(options, types):
    world = Mixed(h100=2, t4=2).teams(**LIMITED)

    world.submit("a", pods=2, **options)

    warnings = podgroup(world.cache, world.scheduler, {"key": "default/a"}).warnings
    assert len(world.pods_by_type("a")) == types
    assert any("run on h100 and t4" in each for each in warnings) == (options == PROTECTED)


@pytest.mark.slow
@pytest.mark.parametrize("pods", [1, 2])
def test_a_stream_of_protected_pods_on_every_node_delays_an_owner_only_by_those_that_ran_before(pods):
    world = Mixed(conf=GUIDE, evicts="reclaim,", h100=4).teams(**LIMITED)

    def on_every_node(name):
        for number in range(4):
            world.add_job(f"{name}{number}", gpus=1, node_selector={keys.HOSTNAME: f"h100-{number}"}, **PROTECTED)
        world.wait()

    on_every_node("a-old")
    world.submit("b", pods=pods)
    for _ in range(3):
        world.wait()
    on_every_node("a-new")
    for number in range(4):
        world.finish(f"a-old{number}-0")
        world.wait()

    assert (world.placed("b"), world.victims()) == (pods, [])
