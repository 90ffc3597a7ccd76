"""A bind that waits for volumes follows its node and has a time limit. CPUs are free once an agent has counted them."""

import pytest

from tests.support.situations.loading import load
from vcsched.kube.link import SelectNode
from vcsched.resources.numa.nodes import NumaNodes

CASE, NUMA = "node-leaves-while-a-volume-is-made", "numa-report-without-pods"


def waiting_for_its_volume():
    """The case once its claim has a selected node, and the name of that node."""
    world = load(CASE)
    effect = world._effect

    def select(write):
        if not isinstance(write, SelectNode):
            return effect(write)
        claim = world.get("PersistentVolumeClaim", "data")
        claim["metadata"]["annotations"] = {"volume.kubernetes.io/selected-node": write.node}
        world.show(claim)
        return True

    world._effect = select
    world.play(2)
    return world, world.of_type(SelectNode)[0].node


def provision(world):
    volume = world.volume("made")
    volume["spec"]["claimRef"] = {"namespace": "default", "name": "data"}
    claim = world.get("PersistentVolumeClaim", "data")
    claim["metadata"]["annotations"]["pv.kubernetes.io/bind-completed"] = "yes"
    claim["spec"]["volumeName"] = "made"
    claim["status"] = {"phase": "Bound"}
    world.sync()
    world.show(claim)


def test_a_pod_is_nominated_for_its_node_while_its_volume_is_made():
    world, node = waiting_for_its_volume()
    assert (world.nominated("g-0"), world.binds()) == (node, {})

    provision(world)
    world.play()

    assert world.binds() == {"default/g-0": node}


@pytest.mark.parametrize(
    "spec", [None, {"unschedulable": True}, {"taints": [{"key": "leaving", "effect": "NoSchedule"}]}]
)
def test_a_held_bind_is_given_up_when_its_node_no_longer_takes_the_pod(spec):
    world, node = waiting_for_its_volume()
    if spec is None:
        world.take("Node", node)
    else:
        world.get("Node", node)["spec"] = spec
        world.show(world.get("Node", node))
    world.play()
    assert world.nominated("g-0") == ""

    provision(world)
    world.play(2)

    assert set(world.binds().values()) == {"n-0", "n-1"} - {node}


def test_a_provisioner_that_never_answers_holds_nodes_for_one_timeout():
    world, _ = waiting_for_its_volume()
    world.now += 601
    world.play(3)

    world.gang("other", pods=2, cpu=2)
    world.play(2)

    assert world.placed("other") == 2
    assert "timed out" in world.why("g")


def test_a_provisioner_that_answers_late_ends_the_pause():
    world, _ = waiting_for_its_volume()
    world.now += 601
    world.play(3)

    provision(world)
    world.play(2)

    assert world.placed("g") == 1


@pytest.mark.slow
def test_a_report_that_names_no_pods_counts_for_those_bound_before_it():
    world = load(NUMA)

    world.play(2)

    assert world.placed("last") == 1


def test_it_does_not_count_for_a_pod_whose_cpus_it_still_shows_as_free():
    world = load(NUMA)
    report = world.get("Numatopology", "n-0")
    report["spec"]["numares"]["cpu"]["allocatable"] = "0-7"
    world.play(2)
    assert world.task("last-0").cpus.cpus == 0x0F

    report["spec"]["numares"]["cpu"]["allocatable"] = "4-7"  # one of the two pods has been given its CPUs
    world.show(report)

    assert world.cache.part(NumaNodes).told("n-0")[1].free == 0
