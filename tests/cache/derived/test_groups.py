"""Gangs of `scheduling.k8s.io` and of scheduler-plugins."""

import pytest

from tests.support.workloads.operators import QUEUE, group, made, members, pod, template
from tests.support.workloads.owned_jobs import EVICTING
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube import keys
from vcsched.kube.link import GroupConditions


def conditions(world):
    return [(each.type, each.status) for write in world.of_type(GroupConditions) for each in write.conditions]


def test_pods_wait_for_their_group_and_its_condition_stays_true(world):
    world.nodes(1, cpu=3)
    pods = members("g", 3)
    assert world.create(*pods[:2]) == 0
    assert world.reason() == "PodGroup default/g of scheduling.k8s.io does not exist; create it"
    assert world.create(group("v1beta1", "g", 3)) == 0
    assert world.reason().startswith("2 of 3 pods")
    assert world.create(pods[2]) == 3

    world.delete(pods[0])
    world.now += 600
    world.session(2)
    assert conditions(world)[-1] == (keys.GROUP_SCHEDULED, "True")
    assert conditions(world).count((keys.GROUP_SCHEDULED, "True")) == 1


@pytest.mark.parametrize(("minimum", "bound"), [(3, 0), (2, 2), (None, 2)])
def test_the_policy_decides_how_many_start(world, minimum, bound):
    world.nodes(1, cpu=2)

    assert world.create(group("v1alpha2", "g", minimum), *members("g", 3)) == bound
    assert conditions(world)[-1] == (keys.OLD_GROUP_SCHEDULED, str(bool(bound)))


def test_an_unknown_policy_is_basic_and_says_so(world):
    world.nodes(1, cpu=2)

    assert world.create(group("v1beta1", "g", None, schedulingPolicy={"swarm": {}}), *members("g", 3)) == 2
    assert "policy swarm is not known" in world.events("Invalid")[0].message


def test_shared_claims_hold_the_group_back(world):
    world.nodes(1, cpu=2)

    assert world.create(group("v1beta1", "g", 1, resourceClaims=[{"name": "a"}]), *members("g", 1)) == 0
    assert "spec.resourceClaims is not supported" in world.marks()["default/g-0"].conditions[0].message


def test_pods_that_name_different_queues_are_refused(world):
    pods = members("g", 2)
    for each, queue in zip(pods, "ab", strict=True):
        each["metadata"]["annotations"][QUEUE] = queue
    world.create(group("v1beta1", "g", 2), *pods)

    assert "name the queues a and b" in world.reason()


@pytest.mark.parametrize(("mode", "evicted"), [("PodGroup", 3), ({"all": {}}, 3), ({"single": {}}, 1)])
@pytest.mark.parametrize("minimum", [1, 2])
def test_the_disruption_mode_decides_what_a_preemption_takes(mode, evicted, minimum):
    world = WorkloadWorld(EVICTING)
    world.nodes(3, cpu=1)
    world.priority_class("high", 10)
    world.create(group("v1beta1", "g", minimum, disruptionMode=mode), *members("g", 3))
    world.gang("urgent", cpu=1, priority_class="high", min_resources=None)
    world.session(2)

    assert len(world.evicted()) == evicted
    assert ((keys.DISRUPTION_TARGET, "True") in conditions(world)) == (evicted == 3)


@pytest.mark.parametrize(("policy", "evicted"), [("Never", 0), ("PreemptLowerPriority", 1)])
def test_the_group_s_priority_and_preemption_policy_count(policy, evicted):
    world = WorkloadWorld(EVICTING)
    world.nodes(1, cpu=1)
    world.priority_class("high", 10)
    world.running("low", on="n-0", cpu=1)
    world.create(group("v1beta1", "g", 1, priorityClassName="high", preemptionPolicy=policy), *members("g", 1))

    assert len(world.evicted()) == evicted


def test_the_topology_key_becomes_our_annotation(world):
    world.create(group("v1beta1", "g", 1, schedulingConstraints={"topology": [{"key": "rack"}]}), *members("g", 1))

    assert world.gang_of().obj.metadata.annotations == {keys.TOPOLOGY_REQUIRED: "rack"}


def test_each_replica_key_of_a_workload_is_a_gang(world):
    world.nodes(1, cpu=3)
    spec = {"podGroups": [{"name": "w", "policy": {"gang": {"minCount": 2}}}]}
    pods = [
        pod(f"{key}{index}", template(workloadRef={"name": "wl", "podGroup": "w", "podGroupReplicaKey": key}))
        for key in "ab"
        for index in range(2)
    ]

    assert world.create(made("scheduling.k8s.io/v1alpha1", "Workload", "wl", spec), *pods) == 2
    assert not conditions(world)


def test_the_children_of_a_composite_start_together(world):
    world.nodes(1, cpu=3)
    root = group("v1alpha3", "root", 2, "CompositePodGroup")
    first, second = (group("v1beta1", name, 2, parentCompositePodGroupName="root") for name in "ab")

    assert world.create(first, *members("a", 2)) == 0
    assert "CompositePodGroup default/root of scheduling.k8s.io does not exist" in world.reason()
    assert world.create(root) == 0
    assert world.reason().startswith("1 of 2 groups")
    assert world.create(second, *members("b", 2)) == 0
    world.nodes(1, cpu=1, prefix="more")
    assert world.create() == 4
    assert {each.name for each in world.of_type(GroupConditions) if each.conditions[0].status == "True"} == {"a", "b"}


def test_the_children_of_a_basic_composite_are_independent(world):
    world.nodes(1, cpu=3)
    children = [group("v1beta1", name, 2, parentCompositePodGroupName="root") for name in "ab"]

    assert (
        world.create(
            group("v1alpha3", "root", None, "CompositePodGroup"), *children, *members("a", 2), *members("b", 2)
        )
        == 2
    )


def test_a_podgroup_of_scheduler_plugins_is_a_gang_apart_from_others_of_its_name(world):
    world.nodes(1, cpu=2)
    spec = {"minMember": 3, "minResources": {"cpu": "3"}}
    pods = [pod(f"p{index}", template(), labels={keys.PLUGINS_GROUP: "g"}) for index in range(3)]

    assert (
        world.create(group("v1beta1", "g", 1), made("scheduling.x-k8s.io/v1alpha1", "PodGroup", "g", spec), *pods) == 0
    )
    assert (world.gang_of().min_available, world.gang_of().min_resources) == (3, {"cpu": 3000})
