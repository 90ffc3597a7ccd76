"""The tables of spec 08 §11 as pure decisions, and the discovery of HyperNodes."""

import pytest

from tests.support.controller_objects import BOTH_TIERS, hypernode, obj, pod_spec, queue, shares
from vcsched.controllers import kinds, min_runtime, podgroup, quota
from vcsched.controllers.admission import pods, queues
from vcsched.controllers.hypernode import discover, node_count, read_conf
from vcsched.controllers.job.manifests import annotation_changes
from vcsched.controllers.objects import name_of
from vcsched.controllers.queue import next_state
from vcsched.controllers.settings import QueueRules
from vcsched.kube import keys


def in_state(state, name="q", **annotations):
    return queue(name, annotations) | {"status": {"state": state}}


@pytest.mark.parametrize(
    ("state", "row"),
    [  # open; close without and with PodGroups; no command without and with PodGroups
        ("", "Open Closed Closing Open Open"),
        ("Open", "Open Closed Closing Open Open"),
        ("Closed", "Open Closed Closed Closed Closed"),
        ("Closing", "Open Closed Closing Closed Closing"),
        ("Unknown", "Open Closed Closing Unknown Unknown"),
    ],
)
def test_q1_to_q3_the_states_of_a_queue(state, row):
    inputs = [(3, "OpenQueue"), (0, "CloseQueue"), (3, "CloseQueue"), (0, ""), (3, "")]
    assert [next_state(in_state(state), None, *one).state for one in inputs] == row.split()


def test_root_cannot_be_closed():
    outcome = next_state(in_state("Open", "root"), None, 0, "CloseQueue")
    assert (outcome.state, outcome.note.message) == ("Open", "Root queue cannot be closed")


def tree(*listed):
    by_name = {name_of(one): one for one in listed}
    return queues.Tree(by_name, lambda name: [one for one in listed if one["spec"].get("parent") == name])


CHAIN = queue("a", **shares(cpu="10")), queue("b", parent="a"), queue("c", parent="b", capability={"cpu": "25"})
BUSY = queue("busy") | {"status": {"allocated": {"pods": "2"}}}
DEEP = queue("deep", {keys.HIERARCHY: "root/x/y", keys.HIERARCHY_WEIGHTS: "1/1/1"})


@pytest.mark.parametrize(
    ("old", "new", "rules", "expected"),
    [
        (None, queue("x", parent="b"), QueueRules(3), []),
        (None, queue("x", parent="b"), QueueRules(2), ["maximum allowed depth of 2"]),
        (CHAIN[0], queue("a", capability={"cpu": "20"}), QueueRules(), ["descendants' max capability=25"]),
        (CHAIN[0], queue("a", parent="c"), QueueRules(), ["descendant c as parent"]),
        (
            None,
            queue("x", parent="a", **shares(cpu="11")),
            QueueRules(),
            ["children's guarantee", "children's deserved"],
        ),
        (None, queue("x", parent="a", deserved={"gpu": "1"}), QueueRules(), ["children's deserved"]),
        (None, queue("x", guarantee={"resource": {"cpu": "1"}}), QueueRules(), ["deserved[cpu] must be"]),
        (None, queue("x", guarantee={"resource": {"cpu": "-1"}}), QueueRules(), ["or equal to 0", "deserved[cpu]"]),
        (None, queue("x", parent="busy"), QueueRules(), ["allocated Pods: 2"]),
        (None, queue("x", {keys.HIERARCHY: "root/x", keys.HIERARCHY_WEIGHTS: "1/1"}), QueueRules(), ["sub path"]),
        (queue("root"), queue("root", capability={"cpu": "1"}), QueueRules(), ["cannot be modified"]),
        (queue("root"), queue("root", capability={"cpu": "1"}), QueueRules(protect_root=False), []),
    ],
)
def test_w1_to_w10_the_rules_of_the_queue_tree(old, new, rules, expected):
    found = tree(*CHAIN, BUSY, DEEP).refusals(old, new, rules)
    assert len(found) == len(expected)
    assert all(text in message for text, message in zip(expected, found, strict=True))


def test_a_queue_with_pods_is_kept_only_if_asked():
    assert tree().deletion_refusal(BUSY, QueueRules()) == ""
    assert "allocated Pods: 2" in tree().deletion_refusal(BUSY, QueueRules(keep_allocated=True))


def test_a_cycle_of_parents_is_found_from_within_only():
    listed = queue("a", parent="b"), queue("b", parent="a"), queue("c", parent="a")
    assert [tree(*listed).is_in_cycle(one) for one in listed] == [True, True, False]


def test_g3_all_flaws_of_a_podgroup_are_named():
    group = obj(kinds.POD_GROUP, "g", {"queue": "q", "networkTopology": BOTH_TIERS})
    assert len(queues.group_flaws(group, {"q": in_state("Closed")})) == 2


def plain(annotations=None, **fields):
    return obj(
        kinds.POD, "p", pod_spec({"cpu": "500m"}, **fields), namespace="n", uid="u", annotations=annotations or {}
    )


@pytest.mark.parametrize(("text", "least"), [("2", 2), ("0", 0), ("-1", 1), ("x", 1), ("9", 4)])
def test_p3_p7_p8_a_group_inherits_from_the_owner(text, least):
    annotations = {keys.GROUP_MIN_MEMBER: text, keys.JDB_MAX_UNAVAILABLE: "20%", keys.QUEUE_NAME: "not-inherited"}
    group = podgroup.pod_group(plain(), obj(kinds.REPLICA_SET, "r", {"replicas": 4}, annotations=annotations))

    assert (group["spec"]["minMember"], group["spec"].get("queue")) == (least, None)
    assert group["metadata"]["annotations"] == {keys.JDB_MAX_UNAVAILABLE: "20%"}
    assert podgroup.pod_group(plain(), None)["spec"]["minMember"] == 1


@pytest.mark.parametrize(
    ("annotations", "expected"),
    [
        ({keys.TOPOLOGY_MODE: "hard", keys.TOPOLOGY_HIGHEST_TIER: "2"}, {"mode": "hard", "highestTierAllowed": 2}),
        ({keys.TOPOLOGY_MODE: "Soft"}, {"mode": "soft"}),
        ({keys.TOPOLOGY_MODE: "bogus", keys.TOPOLOGY_HIGHEST_TIER: "x"}, {"mode": "hard"}),
        ({}, None),
    ],
)
def test_p9_topology_annotations(annotations, expected):
    assert podgroup.pod_group(plain(annotations), None)["spec"].get("networkTopology") == expected


def test_a_group_inherits_the_topology_annotations_of_the_owner():
    annotations = {keys.TOPOLOGY_REQUIRED: "example.com/rack"}
    group = podgroup.pod_group(plain(), obj(kinds.REPLICA_SET, "r", {"replicas": 4}, annotations=annotations))
    assert group["metadata"]["annotations"] == annotations


def test_an_update_of_a_group_keeps_its_queue_and_what_others_wrote():
    group = podgroup.pod_group(plain({keys.QUEUE_NAME: "q", keys.PREEMPTABLE: "true"}), None)
    assert podgroup.changes(group, podgroup.pod_group(plain(), None)) == {}


def test_a_minimum_run_time_that_was_set_on_the_group_itself_stays():
    group = obj(kinds.POD_GROUP, "g", annotations={keys.MIN_RUNTIME: "1h"})
    assert min_runtime.changes(group, obj(kinds.BATCH_JOB, "j")) == {}


def test_the_group_of_a_running_vcjob_follows_its_annotations_about_node_failures():
    stated = {keys.SAFE_TO_FORCE_DELETE: "true", keys.KEEP_BROKEN_GANG: "false"}
    job = obj(kinds.JOB, "j", annotations=stated)

    assert annotation_changes(obj(kinds.POD_GROUP, "g"), job) == {"metadata": {"annotations": stated}}
    assert annotation_changes(obj(kinds.POD_GROUP, "g", annotations=stated), job) == {}


def test_a_pod_with_a_scheduling_group_is_left_alone():
    assert podgroup.has_own_group(plain(schedulingGroup={"podGroupName": "g"}))
    assert not podgroup.has_own_group(plain())


def test_quota_usage_counts_sidecars_init_containers_and_overhead():
    sidecar = {"restartPolicy": "Always", "resources": {"limits": {"cpu": "1", "memory": "1Gi"}}}
    spec = pod_spec({"cpu": "1", "memory": "1Gi"}, overhead={"cpu": "250m"})
    usage = quota.quantities(
        quota.pod_usage(spec | {"initContainers": [sidecar, {"resources": {"requests": {"cpu": 3}}}]})
    )

    assert (usage["cpu"], usage["requests.memory"], usage["limits.cpu"]) == ("4250m", "2Gi", "1250m")


def test_d2_the_first_matching_resource_group_changes_a_pod():
    groups = pods.read_groups("""
        resourceGroups:
        - {object: {key: annotation, value: ["team: a"]}, schedulerName: first}
        - {object: {key: namespace, value: [n]}, affinity: '{"nodeAffinity": {}}', tolerations: [{key: new}]}
    """)
    own = plain(affinity={"podAffinity": {}}, tolerations=[{"key": "old"}])

    assert pods.spec_changes(plain({"team": "a"}), groups, ()) == {"schedulerName": "first"}
    assert pods.spec_changes(plain(), groups, ())["affinity"] == {"nodeAffinity": {}}
    assert pods.spec_changes(own, groups, ()) == {"tolerations": [{"key": "old"}, {"key": "new"}]}
    assert pods.spec_changes(plain({keys.QUEUE_ALLOCATION_GATE: "true"}, schedulerName="other"), (), ["volcano"]) == {}


LABELS = {"n0": {"rack": "a", "row": "1"}, "n1": {"rack": "b"}, "n2": {"row": "2"}}
NODES = {name: obj(kinds.NODE, name, labels=labels) for name, labels in LABELS.items()}


def test_discovery_stops_at_a_missing_level_and_keeps_the_names_of_volcano():
    theirs = obj(kinds.HYPER_NODE, "hypernode-t-tier1-x7k2p", labels={"rack": "a"})
    found = discover({"t": ["rack", "row"]}, NODES, [theirs])

    members = [[m["selector"]["exactMatch"]["name"] for m in one["spec"]["members"]] for one in found.values()]
    assert members == [["n0"], [name_of(theirs)], ["n1"]]
    assert discover({"t": ["rack", "row"]}, NODES, found.values()) == found


def test_members_are_counted_once():
    selectors = (
        {"exactMatch": {"name": "gone"}},
        {"regexMatch": {"pattern": "0"}},
        {"labelMatch": {"matchLabels": {"row": "1"}}},
    )
    assert node_count(hypernode("h", *selectors), NODES) == 2


@pytest.mark.parametrize(
    "sources",
    [
        "[",
        "7",
        "[{source: ufm, enabled: true}]",
        "[{source: label, enabled: true, config: {networkTopologyTypes: {t: [{nodeLabel: a}, {nodeLabel: a}]}}}]",
    ],
)
def test_an_unusable_discovery_configuration_is_reported_and_deletes_nothing(sources):
    topologies, problems = read_conf(f"networkTopologyDiscovery: {sources}")
    assert (topologies, len(problems)) == (None, 1)
