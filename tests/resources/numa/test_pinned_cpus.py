"""Victims free their pinned CPUs, and CPUs are pinned for the containers for which the kubelet pins them."""

import pytest

from tests.support.plugins.numa_aware_worlds import NumaWorld
from tests.support.situations.loading import load
from vcsched.cache.gangs.lingering import OVERDUE_S

CASE = "numa-aware-stops-preemption"
CPUS = {"low0-0": "0-3", "low1-0": "4-7"}


def report_free(world, victim):
    report = world.get("Numatopology", "n-0")
    report["spec"]["numares"]["cpu"]["allocatable"] = CPUS[victim]
    report["spec"]["podAllocations"] = [pod for pod in report["spec"]["podAllocations"] if pod["name"] != victim]
    world.show(report)


@pytest.mark.parametrize("variant", ["", "names a policy", "restart", "report without pods"])
def test_one_victim_goes_and_the_preemptor_is_bound_when_its_cpus_are_reported_free(variant):
    world = load(CASE, come_back=False)
    if variant == "names a policy":
        world.get("Pod", "urgent-0")["metadata"]["annotations"]["volcano.sh/numa-topology-policy"] = "single-numa-node"
    if variant == "report without pods":
        world.get("Numatopology", "n-0")["spec"]["podAllocations"] = []
    world.play(4)
    if variant == "restart":
        world.restart()
    world.play(4)
    (victim,) = world.victims()
    assert (world.binds(), world.nominated("urgent-0")) == ({}, "n-0")

    report_free(world, victim)
    world.play()

    assert (world.victims(), world.placed("urgent")) == ([victim], 1)


def test_the_switch_evicts_nothing_for_pinned_cpus():
    world = load(CASE, compatibility="numaLoose: true")

    world.play(3)

    assert world.victims() == []


def test_an_agent_that_stops_reporting_is_not_waited_for():
    world = load(CASE, come_back=False)
    world.play(6)

    world.now += OVERDUE_S
    world.play(2)

    assert len(world.victims()) == 2


def test_nothing_is_evicted_for_a_pod_that_no_numa_node_could_hold():
    world = load(CASE)
    resources = world.get("Pod", "urgent-0")["spec"]["containers"][0]["resources"]
    resources["requests"]["cpu"] = resources["limits"]["cpu"] = "6"

    world.play(3)

    assert world.victims() == []


def init_container(cpu, **more):
    amounts = {"cpu": str(cpu), "memory": "1Gi"}
    return {"initContainers": [{"name": "init", "resources": {"requests": amounts, "limits": amounts}, **more}]}


@pytest.mark.parametrize(
    ("free", "cpu", "spec", "cpus"),
    [
        ("0-1,4-5", 1, init_container(3), None),
        ("0-3", 2, init_container(4), "n-0 0-3"),
        ("0-1,4-7", 4, init_container(2), None),  # the init container takes NUMA node 0, and ties the other to it
        ("0-1,4-7", 4, init_container(2, restartPolicy="Always"), "n-0 0-1,4-7"),
    ],
)
def test_init_containers_get_cpus_that_later_containers_use_again(free, cpu, spec, cpus):
    world = NumaWorld()
    world.machines(1, free=free)
    world.pinned("job", cpu=cpu, spec=spec)

    world.session()

    assert world.cpus().get("job-0") == cpus


def test_a_pod_with_pod_level_resources_gets_no_cpus_of_its_own():
    world = NumaWorld()
    world.machines(1)
    amounts = {"cpu": "6", "memory": "1Gi"}
    world.pinned("job", cpu=6, policy="", spec={"resources": {"requests": amounts, "limits": amounts}})

    world.session()

    assert (world.bound("job"), world.cpus()) == (1, {})
