"""nodegroup over several sessions; the recorded cases have its single answers."""

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf, entry, warnings_in
from vcsched.conf.reader import parse
from vcsched.kube.keys import NODE_GROUP, NODE_GROUP_LIMITS

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


def groups(*plugins, **more):
    world = SessionWorld(conf(["priority", "gang"], [*(plugins or ["nodegroup"]), "predicates"], **more))
    for name in "ab":
        world.node(name, cpu=4, labels={NODE_GROUP: name})
    return world


def queue(world, name, *allowed, limits=None, **options):
    made = world.queue(name, annotations={NODE_GROUP_LIMITS: limits} if limits else None, **options)
    if allowed:
        made["spec"]["affinity"] = {"nodeGroupAffinity": {REQUIRED: list(allowed)}}
    return made


def test_equal_pods_of_two_queues_do_not_share_answers():
    world = groups()
    for name in "ab":
        queue(world, name, name)
    world.gang("too-big", pods=5, cpu=1, queue="a")
    world.gang("fits", pods=4, cpu=1, queue="b")
    world.session()
    assert (world.bound("too-big"), set(world.binds().values())) == (0, {"b"})


def test_a_waiting_job_follows_a_change_of_its_queue_and_of_a_label():
    world = groups()
    changed = queue(world, "q", "a")
    world.gang("first", pods=8, cpu=1, queue="q")
    world.session(2)
    changed["spec"]["affinity"]["nodeGroupAffinity"][REQUIRED] = ["a", "c"]
    world.upsert([changed])
    world.session(2)
    assert world.bound("first") == 0
    node = world.get("Node", "b")
    node["metadata"]["labels"][NODE_GROUP] = "c"
    world.upsert([node])
    world.session()
    assert world.bound("first") == 8


def test_a_child_inherits_the_affinity_of_its_parent():
    world = groups(entry("nodegroup", enableHierarchy=True))
    queue(world, "parent", "b")
    queue(world, "child", parent="parent")
    world.gang("job", cpu=1, queue="child")
    world.session()
    assert world.binds() == {"default/job-0": "b"}


def test_a_limit_holds_across_sessions_and_frees_up_when_a_pod_ends():
    world = groups()
    queue(world, "q", "a", limits='{"a": {"cpu": "2"}}')
    world.gang("too-big", pods=3, cpu=1, queue="q")
    first = world.gang("first", pods=2, cpu=1, queue="q")
    world.session()
    world.confirm()
    world.gang("second", cpu=1, queue="q")
    world.session(2)
    assert [world.bound(name) for name in ("too-big", "first", "second")] == [0, 2, 0]
    plugin = {opening.plugin: plugin for opening, plugin in world.scheduler.plugins}["nodegroup"]
    assert plugin.explain(world.task("second-0")) == "queue q may use cpu 2 in node group a and uses 2"
    for obj in (first.group, *first.pods):
        world.delete(obj)
    world.session()
    assert world.bound("second") == 1


def test_a_queue_whose_limits_cannot_be_read_gets_no_node_until_they_are_corrected(caplog):
    world = groups()
    changed = queue(world, "q", "a", limits='{"a": {"cpu": "many"}}')
    world.gang("job", pods=4, min_member=1, cpu=1, queue="q")
    world.session()
    world.queue("another")
    world.session()
    plugin = {opening.plugin: plugin for opening, plugin in world.scheduler.plugins}["nodegroup"]
    assert (world.bound("job"), NODE_GROUP_LIMITS in plugin.explain(world.task("job-0"))) == (0, True)
    assert "limit annotation invalid" in world.why("job")
    assert [NODE_GROUP_LIMITS in warning for warning in warnings_in(caplog)] == [True]

    changed["metadata"]["annotations"][NODE_GROUP_LIMITS] = '{"a": {"cpu": "2"}}'
    world.upsert([changed])
    world.session()
    assert world.bound("job") == 2


def test_a_group_without_nodes_is_reported_once(caplog):
    world = groups()
    queue(world, "q", "a", "gpus")
    world.session()
    world.node("c", labels={NODE_GROUP: "c"})
    world.session()
    (warning,) = warnings_in(caplog)
    assert f"queue q names the node group gpus, which has no nodes; label nodes with {NODE_GROUP}=gpus" in warning


@pytest.mark.parametrize("profile", ["default", "reference"])
def test_a_gang_gets_the_hypernode_in_which_its_queues_group_has_enough_nodes(profile):
    plugins = ["gang", "nodegroup", "predicates", "network-topology-aware"]
    world = SessionWorld(conf(plugins, compatibility={"profile": profile}))
    for rack, members in {"x": "abb", "y": "aab"}.items():
        for number, group in enumerate(members):
            world.node(f"{rack}{number}", cpu=1, labels={NODE_GROUP: group})
        world.hypernode(rack, 1, pattern=f"^{rack}")
    for name in "ab":
        queue(world, name, name)
        spec = world.gang(name, pods=2, cpu=1, queue=name).group["spec"]
        spec["networkTopology"] = {"mode": "hard", "highestTierAllowed": 1}

    world.session()

    assert {node: pod.removeprefix("default/")[0] for pod, node in world.binds().items()} == {
        "y0": "a", "y1": "a", "x1": "b", "x2": "b",
    }  # fmt: skip


def test_the_switch_of_volcanos_queue_filter_is_reported_and_leaves_the_groups_in_force():
    plugin = entry("nodegroup", enableQueueNodeFilter=False)
    world = groups(plugin)
    queue(world, "q", "b")
    world.gang("job", pods=8, min_member=1, cpu=1, queue="q")

    world.session()

    assert list(world.binds().values()) == ["b"] * 4
    (finding,) = [each for each in parse(conf([plugin])).findings if "enableQueueNodeFilter" in each.message]
    assert (finding.refuses, "enablePredicate" in finding.message) == (False, True)
