"""HyperNodes: the table of spec 08 §10.5 row by row, the members of a tree, and broken trees."""

from collections import Counter

import pytest

from tests.support.racks import AWARE, add_node, empty, gang, nodes_of, replace_pod, settle, switches
from vcsched.kube import keys

ALL = "01234567"
# fillers as (CPUs, nodes); the job as pods, CPUs, minimum, tier, partitions; its pods by tier-1 HyperNode, or nodes
TABLE = {
    "1.1": ([(1, "23")], (2, 2, None, 1, None), "23"),
    "1.2": ([(4, "23"), (1, "4")], (2, 4, None, 1, None), "45"),
    "1.3": ([(4, "0346"), (4, "27"), (3, "26")], (2, 2, None, 1, None), "0145"),
    "2.1": ([(4, "0246"), (1, "5")], (2, 2, None, 2, None), "57"),
    "2.2": ([(4, "0124"), (1, "56")], (2, 2, None, 2, None), "01"),
    "2.3": ([(1, "0")], (2, 2, None, 1, None), "01"),
    "3.1": ([(6, "0246"), (4, "137"), (5, "5")], (2, 2, None, "soft", None), "57"),
    "4.1": ([(1, "23")], (4, 2, None, 1, (2, 0, 1)), "23"),
    "4.2": ([(6, ALL)], (2, 4, None, 1, (1, 0, 1)), ""),
    "4.3": ([(6, "0246"), (2, "1357")], (2, 4, None, 1, (1, 0, 1)), ""),
    "5.1": ([(1, "23")], (4, 2, None, 2, (2, 0, 1)), "23"),
    "5.2": ([(3, "02"), (6, "4567")], (4, 3, None, 2, (2, 0, 1)), {0: 2, 1: 2}),
    "5.3": ([(1, "67")], (4, 2, None, 2, (2, 0, 1)), "67"),
    "5.4": ([(6, "01"), (1, "23")], (4, 2, None, 2, (2, 0, 1)), "23"),
    "5.5": ([(6, ALL)], (2, 4, None, 2, (1, 0, 1)), ""),
    "5.6": ([(4, ALL)], (2, 4, None, 2, (1, 0, 1)), ""),
    "6.1": ([(1, "23")], (4, 2, None, 2, (2, 0, "soft")), "23"),
    "6.2": ([(3, "012"), (5, "3"), (2, "46")], (4, 4, None, 2, (2, 0, "soft")), "4567"),
    "6.3": ([(6, "04"), (2, "123567")], (4, 4, None, 2, (2, 0, "soft")), ""),
    "7.1": ([(4, "04"), (6, "2367")], (4, 3, None, "soft", (2, 0, 1)), {0: 2, 2: 2}),
    "7.2": ([(2, ALL)], (3, 4, None, "soft", (1, 0, 1)), "0123"),
    "8.1": ([(4, "04"), (6, "2367")], (4, 3, None, None, (2, 0, 1)), {0: 2, 2: 2}),
    "9.1": ([(1, "23")], (4, 3, 4, 1, (2, 2, 1)), "23"),
    "9.2": ([(1, "23")], (8, 3, 4, 2, (2, 4, 1)), {0: 4, 1: 4}),
    "9.3": ([], (12, 3, 6, 1, (2, 2, None)), ""),
    "9.4": ([], (12, 3, 4, 1, (2, 4, None)), ""),
    "9.5": ([(1, "67")], (4, 3, None, 2, (2, 2, 1)), "67"),
    "9.6": ([(1, "67")], (8, 3, 4, 1, (2, 2, 1)), {3: 4}),
}
KILLED = {"2.3": [0], "5.3": [1], "9.5": [2], "9.6": [0, 1]}


@pytest.mark.slow
@pytest.mark.parametrize("case", TABLE)
def test_volcanos_hypernode_suite(case):
    fillers, (pods, cpu, minimum, tier, partitions), expected = TABLE[case]
    world = switches()
    for number, (size, nodes) in enumerate(fillers):
        world.running(f"fill{number}", on=[f"n{node}" for node in nodes], cpu=size, memory=f"{size}Gi")
    gang(world, "job", pods, tier, partitions=partitions, cpu=cpu, memory=f"{cpu}Gi", min_member=minimum)
    settle(world, 2)
    for index in KILLED.get(case, ()):
        replace_pod(world, f"job-{index}")
    settle(world, 2)

    nodes = [task.node.name[1] for task in world.job("job").tasks.values() if task.node]
    if isinstance(expected, dict):
        assert Counter(int(node) // 2 for node in nodes) == expected
    else:
        assert len(nodes) == (pods if expected else 0), world.why("job")
        assert set(nodes) <= set(expected)


@pytest.mark.slow
def test_the_domain_of_a_job_is_recorded_and_found_again_after_a_restart():
    world = switches()
    gang(world, "job", 3, "block", cpu=7)
    settle(world, 2)
    assert world.job("job").allocated_hypernode == "s4"
    assert any(m.annotations == {keys.JOB_ALLOCATED_HYPERNODE: "s4"} for m in world.writes if hasattr(m, "said"))
    world.restart()
    world.session()
    assert world.job("job").allocated_hypernode == "s4"


def test_members_by_pattern_and_label_follow_the_nodes():
    world = empty(more=AWARE)
    world.hypernode("by-pattern", 1, pattern="^gpu-[0-9]$")
    world.hypernode("by-label", 1, match_labels={"rack": "b"})
    add_node(world, "gpu-1")
    other = add_node(world, "x1", labels={"rack": "b"})
    gang(world, "one", 2, 1, cpu=7, min_resources=None)
    world.session()
    assert not world.binds()

    add_node(world, "gpu-2")
    settle(world, 1)
    assert nodes_of(world, "one") == ["gpu-1", "gpu-2"]

    other["metadata"]["labels"]["rack"] = "c"
    world.upsert([other])
    add_node(world, "x2", labels={"rack": "b"})
    gang(world, "two", 2, 1, cpu=7)
    world.session()
    assert world.why("two") == "needs 2 nodes with 7 free cpu in one HyperNode of tier 1; the best, by-label, has 1"


def test_a_tree_that_is_deleted_and_made_again_under_the_same_names_has_its_new_members():
    world = switches()
    world.session()
    for old in list(world.of("HyperNode")):
        world.delete(world.remove("HyperNode", old["metadata"]["name"]))
    world._sent = len(world)
    world.hypernode("s0", 1, nodes=["n1", "n4", "n7"])
    world.sync()
    world.delete({"kind": "HyperNode", "metadata": {"name": "s0", "uid": "of the old one"}})
    gang(world, "job", 3, 1, cpu=7)
    world.session()
    assert nodes_of(world, "job") == ["n1", "n4", "n7"]


BROKEN = {
    "cycle": ({"children": ["s2", "s3", "s6"]}, "HyperNodes s5, s6 are members of each other"),
    "missing member": ({"children": ["s2", "gone"]}, "its member HyperNode gone does not exist"),
    "bad pattern": ({"children": ["s2"], "pattern": "(?<=n)[67]"}, "regexMatch.pattern is invalid"),
    "two parents": ({"children": ["s2", "s1"]}, "HyperNode s1 is a member of both s4 and s5"),
}


@pytest.mark.parametrize("fault", BROKEN)
def test_a_broken_hypernode_stops_only_the_job_that_needs_it(fault):
    members, said = BROKEN[fault]
    world = switches()
    world.remove("HyperNode", "s5")
    world.hypernode("s5", 2, **members)
    for name, pods in (("first", 4), ("second", 4), ("small", 2)):
        gang(world, name, pods, 2, cpu=7, min_resources=None)
    world.session()
    assert (world.bound("first"), world.bound("second"), world.bound("small")) == (4, 0, 2)
    assert said in world.why("second")


def test_a_pattern_that_backtracking_could_not_finish_is_matched():
    world = empty(more=AWARE)
    add_node(world, "a" * 60 + "-b")
    world.hypernode("slow", 1, pattern="^(a+)+$")
    gang(world, "job", 1, 1, cpu=1)
    world.session()
    assert world.why("job") == "needs one HyperNode of tier 1, and none has a node"


@pytest.mark.parametrize(("more", "said"), [(AWARE, '"spine", which no tier has'), ("", "needs the plugin")])
def test_an_unresolved_topology_is_ignored_with_a_warning_or_waits(more, said):
    world = switches(more=more)
    gang(world, "job", 2, "spine", cpu=1)
    world.session(2)
    assert world.bound("job") == 2
    assert [said in event.message for event in world.events("TopologyIgnored")] == [True]

    world = switches(more=f"{more}\ncompatibility: {{unresolvedTopology: pend}}")
    gang(world, "job", 2, "spine", cpu=1)
    world.session()
    assert world.bound("job") == 0
    assert said in world.why("job")


def test_pods_without_a_topology_fill_the_fullest_domain():
    world = switches()
    world.running("fill", on="n5", cpu=7)
    world.gang("plain", cpu=4)
    world.session()
    assert nodes_of(world, "plain") == ["n4"]


def test_domains_that_offer_the_same_are_tried_once(monkeypatch):
    world = switches()
    gang(world, "job", 3, 1, cpu=1, ports=[8080])
    world.session()
    assert world.why("job").startswith("does not fit in one rack; the best is s0: 2 nodes: 2 node(s) didn't have free")
    assert len(world.scheduler.search._failed_now) == 1


def anti(world, name, kind, **term):
    group = gang(world, name, 2, 1, cpu=1, group_labels={"service": "chat"}).group
    term = {"podGroupSelector": {"matchLabels": {"service": "chat"}}, "topologyTierName": "block", **term}
    group["spec"]["topologyAffinity"] = {"podGroupAntiAffinity": {kind: [term]}}


def blocks(world, *names):
    return [{int(node[1]) // 4 for node in nodes_of(world, name)} for name in names]


def test_groups_with_required_anti_affinity_take_a_block_each():
    world = switches(more=f"{AWARE}\n  - name: group-topology-affinity")
    for name in "abc":
        anti(world, name, "required")
    settle(world, 2)
    assert blocks(world, *"abc") == [{0}, {1}, set()]
    assert "PodGroup that this one must avoid" in world.why("c")

    for pod in ("a-0", "a-1"):
        world.delete(world.get("Pod", pod))
    world.session()
    assert blocks(world, "c") == [{0}]


@pytest.mark.slow
def test_groups_with_preferred_anti_affinity_share_a_block_only_when_all_are_taken():
    world = switches(more=f"{AWARE}\n  - name: group-topology-affinity")
    for name in "abc":
        anti(world, name, "preferred", weight=100)
    world.session()
    assert blocks(world, *"abc") == [{0}, {1}, {0}]


def test_a_required_term_with_an_unknown_tier_is_named():
    world = switches(more=f"{AWARE}\n  - name: group-topology-affinity")
    anti(world, "a", "required", topologyTierName="hall")
    world.session()
    assert 'required[0] names the tier "hall"' in world.why("a")


def test_roles_that_attract_each_other_share_a_node_and_a_misspelt_role_is_reported():
    world = switches(more="  - name: task-topology\n    arguments: {task-topology.weight: 10}")
    asked = {keys.TASK_TOPOLOGY_AFFINITY: "ps,worker", keys.TASK_TOPOLOGY_ANTI_AFFINITY: "ps"}
    world.gang("tf", roles={"ps": 2, "worker": 4}, cpu=1, group_annotations=asked)
    world.gang("typo", roles={"ps": 1}, cpu=1, group_annotations={keys.TASK_TOPOLOGY_AFFINITY: "pz"})
    world.session(2)
    ps, workers = nodes_of(world, "tf-ps"), nodes_of(world, "tf-worker")
    assert len(set(ps)) == 2
    assert sorted(workers) == sorted(2 * ps)
    assert ['"pz"' in event.message for event in world.events("Invalid")] == [True]
