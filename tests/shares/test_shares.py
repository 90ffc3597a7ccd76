"""Shares are computed from capacity that can be used and from demand that can be met."""

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.situations.loading import conf_of, load

CASE = "cordoned-node-in-the-shares"
CONTROL_PLANE = "node-role.kubernetes.io/control-plane:NoSchedule"
ALLOCATE_ONLY = conf_of(CASE).replace("reclaim, ", "")


def two_queues(conf=ALLOCATE_ONLY):
    world = LiveWorld(conf)
    world.queue("a")
    world.queue("b")
    return world


def test_an_idle_cordoned_node_does_not_keep_a_queue_at_nothing():
    world = load(CASE)

    world.play_until_quiet()

    assert len(world.victims()) == 1
    assert world.placed("b0") + world.placed("b1") == 1


def test_with_the_switch_the_cordoned_node_is_divided_too():
    world = load(CASE, compatibility="sharesCountAll: true")

    world.play(4)

    assert world.victims() == []


@pytest.mark.parametrize("plugin", ["proportion", "capacity", "drf"])
def test_a_tainted_control_plane_node_is_not_divided(plugin):
    conf = conf_of(CASE).replace("proportion", plugin)
    if plugin == "drf":
        conf = conf.replace("  - name: drf\n    enablePreemptable: false\n", "")
        conf = conf.replace("name: drf\n", "name: drf\n    enableHierarchy: true\n")
    world = LiveWorld(conf)
    world.nodes(1, cpu=4)
    world.node("control-plane", cpu=4, taints=[CONTROL_PLANE])
    for name in "ab":
        queue = world.queue(name)
        queue["spec"]["deserved"] = {"cpu": "4"}
        tree = {"volcano.sh/hierarchy": f"root/{name}", "volcano.sh/hierarchy-weights": "1/1"}
        queue["metadata"]["annotations"] = tree
    world.running("first", on="n-0", pods=4, cpu=1, queue="a")
    for number in range(4):
        world.gang(f"second-{number}", min_resources=None, cpu=1, queue="b")

    world.play_until_quiet()

    assert (world.placed("first"), sum(world.placed(f"second-{number}") for number in range(4))) == (2, 2)


def test_a_tainted_pool_is_divided_among_the_queues_that_tolerate_it():
    world = two_queues()
    world.nodes(2, cpu=4, taints=["pool=batch:NoSchedule"])
    for name, pods in (("a", 8), ("b", 30)):
        world.gang(name, pods=pods, min_member=1, cpu=1, queue=name, tolerations=["pool"])

    world.play(2)

    assert (world.placed("a"), world.placed("b")) == (4, 4)


@pytest.mark.parametrize("are_limits", ["true", "false"])
def test_free_resources_go_by_weight_whatever_is_cordoned(are_limits):
    world = two_queues(f"{ALLOCATE_ONLY}\ncompatibility: {{sharesAreLimits: {are_limits}}}")
    world.nodes(1, cpu=8)
    world.node("out", cpu=100, unschedulable=True)
    for name, pods in (("a", 8), ("b", 40)):
        world.gang(name, pods=pods, min_member=1, cpu=1, queue=name)

    world.play(2)

    assert (world.placed("a"), world.placed("b")) == (4, 4)
    assert world.why("b") == (
        "no CPU is free on the only node that it can use; one more pod needs 1; 1 more node is cordoned or not ready"
    )
    assert world.marks()["default/b-39"].conditions[0].reason == "Unschedulable"


@pytest.mark.parametrize(
    "impossible",
    [
        {"pods": 8, "min_member": 1, "cpu": 1, "node_selector": {"pool": "none"}},
        {"pods": 8, "min_member": 1, "cpu": 1, "gates": ["example.com/wait"]},
        {"pods": 1, "cpu": 5},
        {"pods": 3, "cpu": 3},
    ],
    ids=["selector", "gates", "pod too large", "gang too large"],
)
def test_no_share_idles_for_pods_that_cannot_start(impossible):
    world = two_queues()
    world.nodes(2, cpu=4)
    world.gang("never", queue="b", min_resources=None, **impossible)
    world.gang("work", pods=8, min_member=1, cpu=1, queue="a")

    world.play(2)

    assert world.placed("work") == 8


def test_pods_confined_to_a_small_pool_claim_no_more_than_it_holds():
    world = two_queues()
    world.nodes(1, cpu=7)
    world.node("small", cpu=1, labels={"pool": "small"})
    world.gang("confined", pods=8, min_member=1, cpu=1, queue="b", node_selector={"pool": "small"}, on=["small"])
    world.gang("work", pods=6, min_member=1, cpu=1, queue="a")

    world.play(2)

    assert (world.placed("confined"), world.placed("work")) == (1, 6)


def test_demand_counts_again_when_a_node_for_it_comes():
    world = two_queues(conf_of(CASE))
    world.nodes(1, cpu=4)
    world.gang("picky", pods=2, min_resources=None, cpu=1, queue="b", node_selector={"pool": "x"})
    world.gang("work", pods=4, min_member=1, cpu=1, queue="a")
    world.play(2)
    assert world.placed("work") == 4

    node = world.get("Node", "n-0")
    node["metadata"]["labels"]["pool"] = "x"
    world.show(node)
    world.play_until_quiet()

    assert (world.placed("picky"), world.placed("work")) == (2, 2)


def test_a_cordoned_node_does_not_let_a_full_cluster_admit_its_backlog():
    world = LiveWorld(ALLOCATE_ONLY)
    world.nodes(1, cpu=4)
    world.node("out", cpu=4, unschedulable=True)
    world.running("full", on="n-0", pods=4, min_member=4, cpu=1)
    for number in range(20):
        world.gang(f"job-{number}", cpu=1)

    world.play(10)

    assert sum(world.job(f"job-{number}").phase == "Inqueue" for number in range(20)) <= 6
