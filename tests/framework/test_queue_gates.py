"""Admission by scheduling gate (spec 08 §10.7)."""

import pytest

from tests.support.plugins.configuring import WorldWithOptions, conf, entry
from vcsched.kube.keys import QUEUE_ALLOCATION_GATE as GATE
from vcsched.kube.link import RemoveGate

GATED = {"gates": [GATE], "annotations": {GATE: "true"}, "cpu": 1, "queue": "q", "min_resources": None}


@pytest.fixture(params=["capacity", "proportion"])
def world(request):
    return limited(request.param)


def limited(plugin="capacity", cpu=2, at_a_time=5):
    world = WorldWithOptions(conf(["priority", "gang"], ["predicates", plugin]), gate_removals=at_a_time)
    world.nodes(1, cpu=16)
    world.queue("q", capability={"cpu": cpu})
    return world


def settle(world):
    """Run sessions, and remove gates as the API server would. Returns the pods that lost theirs."""
    names = []
    for _ in range(3):
        seen = len(world.of_type(RemoveGate))
        world.session()
        for removal in world.of_type(RemoveGate)[seen:]:
            pod = world.get("Pod", removal.name)
            del pod["spec"]["schedulingGates"]
            world.upsert([pod])
            names.append(removal.name)
        world.reply()
    return sorted(names)


def test_gates_are_removed_as_far_as_the_queue_can_hold_the_pods(world):
    world.gang("job", pods=3, min_member=1, **GATED)
    assert settle(world) == ["job-0", "job-1"]
    assert world.bound("job") == 2
    assert "queue q cannot hold its next pod yet, so the gate stays" in world.why("job")


def test_a_pod_that_fits_no_node_loses_its_gate_and_holds_its_quota(world):
    stuck = world.gang("stuck", pods=2, node_selector={"pool": "new"}, **GATED)
    assert settle(world) == ["stuck-0", "stuck-1"]
    world.gang("next", **GATED)
    world.gang("plain", cpu=1, queue="q", min_resources=None)
    assert settle(world) == []
    assert "held for other pods, which have lost their gates" in world.why("plain")
    for obj in (stuck.group, *stuck.pods):
        world.delete(obj)
    assert settle(world) == ["next-0"]
    assert (world.bound("next"), world.bound("plain")) == (1, 1)


@pytest.mark.limit
@pytest.mark.parametrize("plugin", ["proportion", "capacity", entry("capacity", enableHierarchy=True)], ids=str)
@pytest.mark.parametrize("nodes", [0, 1])
@pytest.mark.parametrize(("capability", "pods"), [({"cpu": 3}, 3), (None, 4)])
def test_gates_go_beyond_the_size_of_the_cluster_so_that_it_grows(plugin, nodes, capability, pods):
    world = WorldWithOptions(conf(["gang"], ["overcommit", "predicates", plugin]), gate_removals=5)
    world.nodes(nodes, cpu=1)
    world.queue("root")
    world.queue("q", capability=capability)
    world.gang("job", pods=4, min_member=1, **GATED)
    assert len(settle(world)) == pods
    assert [mark.conditions[0].reason for mark in world.marks().values()].count("Unschedulable") >= pods - nodes
    world.nodes(4, cpu=1)
    settle(world)
    assert world.bound("job") == pods


def test_a_pod_that_fits_no_node_holds_no_more_than_its_quota(world):
    world.gang("stuck", node_selector={"pool": "new"}, **GATED)
    settle(world)
    world.gang("next", **GATED)
    assert settle(world) == ["next-0"]
    assert world.bound("next") == 1


def test_a_gang_loses_its_gates_together_or_not_at_all(world):
    world.gang("large", pods=3, **GATED)
    world.gang("small", pods=2, **GATED)
    assert settle(world) == ["small-0", "small-1"]
    assert "cannot hold the 3 pods that it needs" in world.why("large")


@pytest.mark.limit
def test_an_important_gated_job_comes_before_one_without_gates():
    world = limited(cpu=1)
    world.priority_class("high", 100)
    world.gang("plain", cpu=1, queue="q", phase="Inqueue")
    world.gang("urgent", priority_class="high", phase="Inqueue", **GATED)
    settle(world)
    assert (world.bound("urgent"), world.bound("plain")) == (1, 0)


@pytest.mark.limit
@pytest.mark.parametrize("change", [{"gates": [GATE, "other"]}, {"annotations": {}}])
def test_the_gate_stays_beside_another_gate_and_without_the_annotation(change):
    world = limited()
    world.gang("job", **GATED | change)
    assert settle(world) == []


@pytest.mark.limit
def test_the_gate_stays_while_the_feature_is_off():
    world = limited(at_a_time=0)
    world.gang("job", **GATED)
    assert settle(world) == []


@pytest.mark.limit
def test_each_gate_is_removed_once_and_only_so_many_at_a_time():
    world = limited(cpu=10, at_a_time=2)
    world.gang("job", pods=3, **GATED)
    world.session(3)
    assert len(world.of_type(RemoveGate)) == 2
    world.reply()
    world.session(2)
    assert [each.name for each in world.of_type(RemoveGate)] == ["job-0", "job-1", "job-2"]


@pytest.mark.limit
def test_a_refused_removal_is_explained_and_tried_again_later():
    world = limited()
    world.gang("job", **GATED)
    world.session()
    world.reply(ok=False, status=403, reason="pods is forbidden")
    world.session(2)
    assert world.why("job") == "the gate of pod default/job-0 could not be removed: pods is forbidden"
    assert len(world.of_type(RemoveGate)) == 1
    world.now += 11
    assert settle(world) == ["job-0"]


def evicting(action, plugin):
    world = WorldWithOptions(
        f'actions: "enqueue, allocate, {action}"\ntiers: [{{plugins: [{{name: priority}}, {{name: gang}}]}}, '
        f"{{plugins: [{{name: predicates}}, {plugin}]}}]",
        gate_removals=5,
    )
    world.nodes(1, cpu=16)
    world.priority_class("high", 100)
    return world


def end_victims(world):
    for victim in world.evicted():
        world.delete(world.get("Pod", victim.removeprefix("default/")))
    settle(world)


@pytest.mark.limit
@pytest.mark.parametrize("plugin", ["capacity", "proportion"])
def test_a_gated_pod_preempts_at_the_limit_of_its_queue(plugin):
    world = evicting("preempt", f"{{name: {plugin}}}")
    world.queue("q", capability={"cpu": 2})
    world.gang("low", pods=2, min_member=1, cpu=1, queue="q", on=["n-0", "n-0"])
    world.gang("equal", **GATED)
    world.gang("too-large", priority_class="high", **GATED | {"cpu": 3})
    world.gang("high", priority_class="high", **GATED)

    assert settle(world) == ["high-0"]
    end_victims(world)
    assert (len(world.evicted()), world.bound("high")) == (1, 1)


def test_a_gated_pod_reclaims_at_the_limit_of_its_parent_queue():
    world = evicting("reclaim", "{name: capacity, enableHierarchy: true}")
    world.queue("root")
    world.queue("department", parent="root", capability={"cpu": 2}, deserved={"cpu": 2})
    for team in ("other", "q"):
        world.queue(team, parent="department", deserved={"cpu": 1})
    world.gang("borrower", pods=2, min_member=1, cpu=1, queue="other", on=["n-0", "n-0"])
    world.gang("owner", pods=2, min_member=1, **GATED)

    assert settle(world) == ["owner-0"]
    end_victims(world)
    assert (len(world.evicted()), world.bound("owner")) == (1, 1)
