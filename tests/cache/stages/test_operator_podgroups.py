"""Operators in their Volcano mode create a PodGroup that knows neither stages nor the owner's topology."""

import pytest

from tests.matrix.configuration import configuration
from tests.support.workloads.operator_podgroups import podgroup_for
from tests.support.workloads.operators import pod, template
from tests.support.workloads.staged import KINDS, add_cpus, placed, pods_in, staged
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube import keys


@pytest.mark.slow
@KINDS
@pytest.mark.parametrize("minimum", [1, 3])
@pytest.mark.parametrize("comes_first", [True, False])
def test_all_stages_start_or_none_in_the_queue_of_the_podgroup(world, kind, minimum, comes_first):
    obj, first, second = staged(kind)
    group = podgroup_for(obj, first + second, minMember=minimum, queue="team")
    world.queue("team")
    add_cpus(world, 2)
    for objects in ([obj, group], first) if comes_first else ([obj, *first], [group]):
        assert world.create(*objects) == 0

    add_cpus(world, 1, "more")
    world.create()
    world.restart()
    assert world.create(pod("other", template())) == len(pods_in(first))
    world.create(*second)

    assert placed(first + second) == 3
    job = world.job("a")
    assert (job.queue.name, job.phase, len(job.tasks)) == ("team", "Running", 3)


def test_a_podgroup_that_a_user_wrote_is_followed_as_written(world):
    obj, first, _ = staged("LeaderWorkerSet")
    group = podgroup_for(obj, first)
    del group["metadata"]["ownerReferences"]
    add_cpus(world, 2)

    assert world.create(obj, group, *first) == 1


@pytest.mark.parametrize("deleted", ["pod", "PodGroup"])
def test_nothing_stays_held_after_a_deletion(world, deleted):
    obj, first, _ = staged("LeaderWorkerSet")
    group = podgroup_for(obj, first)
    add_cpus(world, 3)
    world.create(obj, group, *first)

    world.delete(group if deleted == "PodGroup" else pods_in(first)[0])
    world.create(other := pod("other", template(2)))

    assert placed([other]) == 1


@pytest.mark.parametrize("policy", ["LeaderReady", "LeaderCreated"])
def test_the_topology_of_the_owner_applies(world, policy):
    obj, first, second = staged("LeaderWorkerSet")
    obj["metadata"]["annotations"] = {keys.TOPOLOGY_REQUIRED: "rack"}
    obj["spec"]["startupPolicy"] = policy
    group = podgroup_for(obj, first + second, minMember=1 if policy == "LeaderReady" else 3)
    for rack in "ab":
        world.node(rack, cpu=2, labels={"rack": rack})
    assert world.create(obj, group, *first, *second * (policy == "LeaderCreated")) == 0

    world.node("b2", cpu=1, labels={"rack": "b"})
    world.create()
    world.create(*second)

    assert {each["spec"]["nodeName"] for each in pods_in(first + second)} == {"b", "b2"}


@pytest.mark.parametrize("policy", ["LeaderReady", "LeaderCreated"])
def test_a_leader_worker_set_preempts_with_the_priority_of_its_pods(policy):
    world = WorkloadWorld(configuration(evicts="preempt"))
    world.priority_class("high", 100)
    add_cpus(world, 3)
    world.create(pod("low", template(3)))
    obj, first, second = staged("LeaderWorkerSet")
    obj["spec"]["startupPolicy"] = policy
    objects = first + second * (policy == "LeaderCreated")
    for each in pods_in(objects):
        each["spec"] |= {"priority": 100, "priorityClassName": "high"}

    world.create(obj, podgroup_for(obj, objects, minMember=len(pods_in(objects))), *objects)

    assert len(world.evicted()) == 1
