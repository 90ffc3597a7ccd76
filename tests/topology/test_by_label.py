"""Topology by node label: required and preferred domains, segments and ranks (docs/scheduling/placement.md)."""

import pytest

from tests.support.racks import (
    BLOCK,
    GPU,
    LEVELS,
    RACK,
    WHOLE_NODE,
    add_node,
    busy,
    gang,
    nodes_of,
    racks,
    racks_of,
    replace_pod,
    settle,
)
from vcsched.kube import keys
from vcsched.model.load import NodeLoad

IN_ONE_RACK = {keys.TOPOLOGY_REQUIRED: RACK}
OWN_PODS = {"labelSelector": {"matchLabels": {keys.JOB_NAME: "train"}}, "topologyKey": RACK}
SPELLINGS = {
    "ours": {"annotations": IN_ONE_RACK},
    "on the PodGroup": {"group_annotations": IN_ONE_RACK},
    "Kueue": {"annotations": {keys.KUEUE_TOPOLOGY_REQUIRED: RACK}},
    "KAI": {"annotations": {keys.KAI_TOPOLOGY_REQUIRED: RACK, "kai.scheduler/topology": "any"}},
    "pod affinity": {"affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [OWN_PODS]}}},
}
spellings = pytest.mark.parametrize("asked", SPELLINGS.values(), ids=SPELLINGS)


@pytest.fixture(params=["", LEVELS], ids=["no configuration", "levels"])
def world(request):
    return racks(more=request.param)


def train(world, pods, annotations=IN_ONE_RACK, **options):
    return world.gang("train", pods=pods, **{"annotations": annotations, **WHOLE_NODE, **options})


@spellings
def test_t1_a_gang_lands_in_a_rack_that_holds_it(world, asked):
    busy(world, "A0", "A1")
    train(world, 4, **{"annotations": {}, **asked})
    world.session()
    assert racks_of(world, "train") in ("BBBB", "CCCC")


@spellings
def test_t2_a_small_gang_leaves_large_racks_whole(world, asked):
    busy(world, "B0", "B1")
    train(world, 2, **{"annotations": {}, **asked})
    world.session()
    assert racks_of(world, "train") == "BB"


@spellings
def test_t3_a_gang_waits_for_a_rack_and_asks_for_no_nodes(world, asked):
    busy(world, "A0", "B0", "C0")
    train(world, 4, **{"annotations": {}, **asked})
    world.session()
    assert world.why("train") == f"needs 4 nodes with 4 free {GPU} in one rack; the best, A, has 3"
    assert {mark.conditions[0].reason for mark in world.marks().values()} == {"Topology"}

    world.delete(world.get("Pod", "on-b0-0"))
    world.session()
    assert racks_of(world, "train") == "BBBB"


def test_a_gang_asks_for_nodes_if_all_racks_together_have_too_few(world):
    busy(world, *(f"{rack}{number}" for rack in "ABC" for number in range(3)))
    train(world, 4, min_resources=None)
    world.session()
    assert "in one rack; the best, A, has 1" in world.why("train")
    assert {mark.conditions[0].reason for mark in world.marks().values()} == {"Unschedulable"}


def test_t4_a_preference_takes_the_fewest_racks_of_the_required_block(world):
    busy(world, "A0", "B0", "C0")
    train(world, 4, {keys.TOPOLOGY_PREFERRED: RACK, keys.TOPOLOGY_REQUIRED: BLOCK})
    world.session()
    assert racks_of(world, "train") == "AAAB"


@pytest.mark.parametrize(
    ("size", "level"),
    [
        (keys.SEGMENT_SIZE, keys.SEGMENT_TOPOLOGY_REQUIRED),
        (keys.KUEUE_SLICE_SIZE, keys.KUEUE_SLICE_TOPOLOGY_REQUIRED),
        (keys.KAI_SEGMENT_SIZE, keys.KAI_SEGMENT_TOPOLOGY_REQUIRED),
    ],
)
def test_t5_each_segment_is_in_one_rack(world, size, level):
    busy(world, "A0")
    train(world, 10, {size: "4", level: RACK})
    world.session()
    assert racks_of(world, "train") in ("BBBBCCCCAA", "CCCCBBBBAA")


def test_segments_stay_in_the_block_that_the_gang_requires(world):
    busy(world, "A0")
    train(world, 8, {keys.SEGMENT_SIZE: "4", keys.SEGMENT_TOPOLOGY_REQUIRED: RACK, keys.TOPOLOGY_REQUIRED: BLOCK})
    world.session()
    assert world.why("train") == f"needs 8 nodes with 4 free {GPU} in one block; the best, 1, has 7"


def test_a_segment_without_a_rack_is_named(world):
    busy(world, "A0", "B0")
    train(world, 8, {keys.SEGMENT_SIZE: "4", keys.SEGMENT_TOPOLOGY_REQUIRED: RACK})
    world.session()
    assert world.why("train") == f"segment 1 needs 4 nodes with 4 free {GPU} in one rack; the best, A, has 3"
    assert not world.binds()


def test_an_elastic_job_grows_by_whole_segments(world):
    busy(world, "A0", "B0")
    train(world, 12, {keys.SEGMENT_SIZE: "4", keys.SEGMENT_TOPOLOGY_REQUIRED: RACK}, min_member=2)
    world.session()
    assert racks_of(world, "train") == "CCCC"


def test_t6_a_ring_crosses_a_border_twice(world):
    train(world, 6, {keys.TOPOLOGY_PREFERRED: RACK})
    world.session()
    ring = racks_of(world, "train")
    assert len(ring) == 6
    assert sum(a != b for a, b in zip(ring, ring[1:] + ring[0], strict=True)) == 2


def test_neighbours_in_rank_share_a_node_whatever_their_names(world):
    pods = train(world, 8, requests={GPU: 2}).pods
    ranks = [5, 2, 7, 0, 3, 6, 1, 4]
    for pod, rank in zip(pods, ranks, strict=True):
        pod["metadata"]["labels"][keys.COMPLETION_INDEX] = str(rank)
    world.session()
    by_rank = [node for _, node in sorted(zip(ranks, nodes_of(world, "train"), strict=True))]
    assert by_rank == sorted(by_rank)
    assert len(set(by_rank)) == 4


@pytest.mark.parametrize("restart", [False, True])
def test_t7_a_new_pod_waits_for_the_rack_of_its_gang(world, restart):
    train(world, 4)
    settle(world, 2)
    node = world.get("Node", nodes_of(world, "train")[0])
    node["spec"]["unschedulable"] = True
    world.upsert([node])
    replace_pod(world, "train-0")
    if restart:
        world.restart()
    world.writes.clear()
    world.session()
    rack = node["metadata"]["labels"][RACK]
    assert world.why("train") == (
        f"needs 1 node with 4 free {GPU} in rack {rack}, where its other pods run; it has 0 and is too small even when "
        "empty: it needs more nodes in service, or the whole job must move"
    )

    add_node(world, "new", resources={GPU: 4}, labels=node["metadata"]["labels"] | {keys.HOSTNAME: "new"})
    world.session()
    assert nodes_of(world, "train") == ["new"]


@pytest.mark.parametrize("action", ["preempt", "gangpreempt"])
def test_t8_one_lower_job_goes_and_the_gang_starts_in_its_rack(action):
    world = racks(f"enqueue, allocate, {action}, backfill")
    busy(world, "A0", "C0", priority_class="middle")
    busy(world, "B0", priority_class="low")
    train(world, 4, priority_class="high")
    assert settle(world) == ["on-b0-0"]
    assert racks_of(world, "train") == "BBBB"


@pytest.mark.parametrize("action", ["preempt", "gangpreempt"])
def test_a_new_pod_preempts_in_the_rack_of_its_gang(action):
    world = racks(f"enqueue, allocate, {action}, backfill")
    busy(world, "B3", priority_class="middle")
    busy(world, "A0", priority_class="low")
    train(world, 4, priority_class="high", on=["B0", "B1", "B2"], phase="Running")
    assert settle(world) == ["on-b3-0"]
    assert nodes_of(world, "train") == ["B3"]


@pytest.mark.parametrize("action", ["preempt", "gangpreempt"])
def test_each_segment_evicts_in_one_rack(action):
    world = racks(f"enqueue, allocate, {action}, backfill")
    busy(world, "A0", "A1", "A2", "B0", "C0", "C1", priority_class="low")
    train(world, 8, {keys.SEGMENT_SIZE: "4", keys.SEGMENT_TOPOLOGY_REQUIRED: RACK}, priority_class="high")
    assert sorted(settle(world)) == ["on-b0-0", "on-c0-0", "on-c1-0"]
    assert racks_of(world, "train") == "BBBBCCCC"


@pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])
def test_a_queue_reclaims_inside_one_rack(action):
    world = racks(f"enqueue, allocate, {action}, backfill")
    world.queue("other")
    busy(
        world, *(f"{rack}{number}" for rack in "ABC" for number in range(4) if f"{rack}{number}" != "B2"), queue="other"
    )
    train(world, 4)
    assert sorted(settle(world)) == ["on-b0-0", "on-b1-0", "on-b3-0"]
    assert racks_of(world, "train") == "BBBB"


def test_nothing_is_evicted_for_a_gang_that_no_rack_could_hold():
    world = racks("enqueue, allocate, preempt, backfill")
    busy(world, "A0", "B0", "C0", priority_class="low")
    train(world, 5, priority_class="high")
    assert settle(world) == []


def test_t9_a_label_that_no_node_has_is_named(world):
    train(world, 2, {keys.TOPOLOGY_REQUIRED: "example.com/row"})
    world.session()
    assert world.why("train") == "no node has the label example.com/row"

    for name in ("C0", "C1"):
        node = world.get("Node", name)
        node["metadata"]["labels"]["example.com/row"] = "7"
        world.upsert([node])
    world.session()
    assert nodes_of(world, "train") == ["C0", "C1"]


@pytest.mark.parametrize("size", ["0", "four", "-1", "", "9" * 30])
def test_t10_a_bad_segment_size_stops_that_job_alone(world, size):
    train(world, 4, {keys.SEGMENT_SIZE: size, keys.SEGMENT_TOPOLOGY_REQUIRED: RACK})
    world.gang("other", pods=2, **WHOLE_NODE)
    world.session()
    assert world.why("train") == f'annotation {keys.SEGMENT_SIZE} is "{size}"; write a whole number of pods, 1 or more'
    assert (world.bound("train"), world.bound("other")) == (0, 2)


def test_kueues_roles_have_a_rack_each_unless_they_share_a_group_name(world):
    asked = {keys.KUEUE_TOPOLOGY_REQUIRED: RACK}
    train(world, 0, asked, roles={"a": 3, "b": 3})
    world.gang("joint", roles={"a": 3, "b": 2}, annotations=asked | {keys.KUEUE_PODSET_GROUP: "g"}, **WHOLE_NODE)
    world.session()
    a, b = racks_of(world, "train")[:3], racks_of(world, "train")[3:]
    assert len(set(a)) == len(set(b)) == 1
    assert a != b
    assert "needs 5 nodes" in world.why("joint")


def test_equal_rack_names_in_two_blocks_are_two_racks():
    world = racks(more=LEVELS)
    for number in range(4):
        world.get("Node", f"C{number}")["metadata"]["labels"][RACK] = "A"
    train(world, 5)
    world.session()
    assert "the best, A, has 4" in world.why("train")


@pytest.mark.parametrize("tier", [1, "rack", RACK])
def test_a_pod_group_may_name_a_configured_level(tier):
    world = racks(more=LEVELS)
    busy(world, "A0", "B0")
    gang(world, "train", 4, tier, **WHOLE_NODE)
    world.session()
    assert racks_of(world, "train") == "CCCC"


def test_an_elastic_gang_takes_the_rack_in_which_it_can_grow_most(world):
    busy(world, "A0", "A1", "B0", "C0", "C1")
    train(world, 6, min_member=2)
    world.session(2)
    assert racks_of(world, "train") == "BBB"


def test_pods_of_different_sizes_are_tried_in_another_order(world):
    world.running("half", on=["A0", "A1", "A2"], cpu=1, requests={GPU: 2})
    busy(world, *(f"{rack}{number}" for rack in "BC" for number in range(4)))
    pods = train(world, 0, roles={"a": 3, "b": 1}, requests={GPU: 2}).pods
    pods[-1]["spec"]["containers"][0]["resources"] = {"requests": {GPU: "4"}, "limits": {GPU: "4"}}
    world.session()
    assert racks_of(world, "train") == "AAAA"


def test_a_rack_that_is_free_now_wins_over_one_whose_pods_terminate(world):
    busy(world, "A0", "B0", "B1")
    world.get("Pod", "on-b0-0")["metadata"]["deletionTimestamp"] = "2027-01-15T08:00:00Z"
    world.running("cpu-only", on="C0", cpu=1)
    busy(world, "A1")
    train(world, 3)
    world.session()
    assert racks_of(world, "train") == "CCC"


def test_a_pod_without_requests_joins_its_gang(world):
    pods = train(world, 3).pods
    pods[0]["spec"]["containers"][0]["resources"] = {}
    busy(world, "C0", "C1")
    world.session()
    assert racks_of(world, "train") == "CCC"


def test_a_taint_is_reported_and_not_the_topology(world):
    train(world, 2, node_selector={"pool": "none"})
    world.session()
    assert "no node matches its node selector pool=none" in world.why("train")


def test_waiting_gangs_are_not_tried_again_until_a_rack_could_hold_one(world):
    busy(world, "A0", "A1", "B0", "C0")
    for number in range(3):
        world.gang(f"g{number}", pods=4, annotations=IN_ONE_RACK, min_resources=None, **WHOLE_NODE)
    world.session(2)
    blocked = [world.job(f"g{number}").blocked for number in range(3)]
    assert len({each.conditions for each in blocked}) == 1
    world.delete(world.get("Pod", "on-a0-0"))
    world.session()
    assert all(world.job(f"g{number}").blocked is blocked[number] for number in range(3))


@pytest.mark.parametrize(
    ("pods", "asked", "drained"),
    [(4, IN_ONE_RACK, "B"), (8, {keys.SEGMENT_SIZE: "4", keys.SEGMENT_TOPOLOGY_REQUIRED: RACK}, "BC")],
    ids=["gang", "segments"],
)
def test_a_reservation_drains_the_rack_that_is_free_soonest(pods, asked, drained):
    world = racks(first="  - name: reservation")
    for node, estimate in (("A0", "9h"), ("B0", "1h"), ("B1", "1h"), ("C0", "2h")):
        busy(world, node, annotations={keys.RUNNING_ESTIMATE: estimate})
        world.get("Pod", f"on-{node.lower()}-0")["status"]["startTime"] = "2027-01-15T08:00:00Z"
    train(world, pods, asked)
    settle(world, 2)
    world.now += 60
    settle(world, 2)
    assert sorted(world.job("train").reserved.nodes) == [f"{rack}{number}" for rack in drained for number in range(4)]

    world.gang("small", pods=4, min_member=1, **WHOLE_NODE)
    settle(world, 1)
    for node in ("b0", "b1", "c0"):
        world.delete(world.get("Pod", f"on-{node}-0"))
    settle(world, 2)
    assert "".join(sorted(set(racks_of(world, "train")))) == drained


def test_rescheduling_moves_no_pod_to_another_rack():
    params = "{thresholds: {cpu: 30, memory: 100}, targetThresholds: {cpu: 60, memory: 100}}"
    arguments = f"{{interval: 1m, strategies: [{{name: lowNodeUtilization, params: {params}}}]}}"
    world = racks("allocate, shuffle", f"  - name: rescheduling\n    arguments: {arguments}")
    for name, node, asked in (("tied", "A0", IN_ONE_RACK), ("free", "A1", {})):
        world.running(name, on=node, cpu=1, memory="1Gi", annotations=asked)
    world.session()
    world.now += 60
    loads = {"A0": 90.0, "A1": 90.0, "B0": 1.0}
    world.cache.cluster_state.loads.update({node: NodeLoad(load, 20.0, world.now) for node, load in loads.items()})
    world.session()
    assert world.evicted() == ["default/free-0"]


def test_a_gang_that_waits_for_its_victims_starts_in_a_rack_that_becomes_free():
    world = racks("enqueue, allocate, gangpreempt")
    busy(world, "A0", priority_class="low")
    busy(world, "B0", "C0", priority_class="high")
    train(world, 4, priority_class="middle")
    world.session(2)
    assert world.evicted() == ["default/on-a0-0"]
    assert not world.binds()

    world.delete(world.get("Pod", "on-c0-0"))
    world.session()
    assert racks_of(world, "train") == "CCCC"


def test_a_gang_that_kueue_has_admitted_by_quota_alone_still_needs_one_rack(world):
    train(world, 6, {keys.TOPOLOGY_REQUIRED: RACK, keys.KUEUE_WORKLOAD: "job-train-1a2b3"}, node_selector={BLOCK: "1"})
    world.session()
    assert not world.binds()


def test_a_pod_that_kueue_has_admitted_follows_its_node_selector(world):
    asked = {keys.KUEUE_TOPOLOGY_REQUIRED: RACK, keys.KUEUE_WORKLOAD: "job-train-1a2b3"}
    train(world, 6, asked, node_selector={BLOCK: "1"})
    world.session()
    assert set(racks_of(world, "train")) == {"A", "B"}
