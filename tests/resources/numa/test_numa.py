"""Which CPUs are free: what agents report, less what was chosen for pods that they do not know yet."""

import json
import logging
from collections import Counter
from typing import Any

import msgspec
import pytest

from tests.support.plugins.numa_aware_worlds import NumaWorld
from vcsched.kube.link import Inbound, Unreadable, Upsert
from vcsched.kube.objects import Numatopology, decode
from vcsched.kube.watch.unreadable import explain
from vcsched.model.rules.numa import Cpus, Layout, Place
from vcsched.reporting.dump.nodes import node_document
from vcsched.reporting.dump.values import Resources
from vcsched.resources.numa.nodes import change


def reported(pod: dict[str, Any], cpus: str) -> dict[str, Any]:
    """An entry of `spec.podAllocations`."""
    meta = pod["metadata"]
    containers = [{"name": "main", "allocations": {"cpu": cpus}}]
    names = {"uid": meta["uid"], "name": meta["name"], "namespace": meta["namespace"]}
    return names | {"containerAllocations": containers}


def arrived(obj: dict[str, Any]) -> Inbound:
    """What the I/O side makes of an object."""
    raw = json.dumps(obj).encode()
    try:
        return Upsert(decode(Numatopology, raw))
    except msgspec.DecodeError as error:
        return Unreadable(Numatopology, obj["metadata"]["name"], obj["metadata"]["uid"], explain(error, raw))


def bound(world: NumaWorld, *, cpu: int = 2) -> list[dict[str, Any]]:
    """Two pods on the only node, which the watch has confirmed."""
    world.machines(1)
    pods = world.pinned("train", pods=2, cpu=cpu).pods
    world.session()
    world.reply()
    world.confirm()
    return pods


def test_chosen_cpus_are_kept_until_the_node_reports_what_the_kubelet_chose() -> None:
    world = NumaWorld()
    first, second = bound(world)
    assert world.free("n-0") == "4-7"

    world.upsert([world.numa_topology("n-0", free="0-5", pods=[reported(first, "6,7")])])
    assert world.free("n-0") in ("2-5", "0-1,4-5")  # the other pod's are still kept

    world.upsert([world.numa_topology("n-0", free="0-3", pods=[reported(first, "6,7"), reported(second, "4,5")])])
    assert world.free("n-0") == "0-3"


def test_an_agent_that_does_not_tell_pods_apart_is_believed_as_far_as_it_goes() -> None:
    world = NumaWorld()
    bound(world)

    world.upsert([world.numa_topology("n-0", free="4-7")])

    assert world.free("n-0") == "4-7"


def test_they_are_known_again_after_a_restart() -> None:
    world = NumaWorld()
    bound(world)
    objects = world.objects()

    for order in (objects, objects[::-1]):
        restarted = NumaWorld()
        restarted.upsert(order)
        assert restarted.free("n-0") == "4-7"


def test_a_pod_that_ends_gives_them_back() -> None:
    world = NumaWorld()
    first, second = bound(world)

    world.upsert([{**first, "status": {"phase": "Succeeded"}}])
    world.delete(second)

    assert world.free("n-0") == "0-7"


def test_a_node_that_comes_back_is_as_it_was() -> None:
    world = NumaWorld()
    bound(world)
    node = world.get("Node", "n-0")

    world.delete(node)
    world.upsert([node])

    assert world.free("n-0") == "4-7"


def test_waiting_pods_are_tried_again_when_cpus_become_free() -> None:
    world = NumaWorld()
    world.machines(1, free="3-5")
    world.pinned("train", cpu=4)
    world.session(2)
    assert world.bound("train") == 0

    world.upsert([world.numa_topology("n-0", free="3-7")])
    world.session()

    assert world.cpus() == {"train-0": "n-0 4-7"}


@pytest.mark.parametrize(
    ("free", "policy", "kind"), [(0b1110, "a", "more"), (0b0010, "a", "less"), (0b0110, "b", "reset")]
)
def test_changes_are_told_apart(free: int, policy: str, kind: str) -> None:
    layout = Layout({cpu: Place(0, 0, cpu) for cpu in range(4)})
    before = Cpus(layout, "static", "a", 0b0110, 0)

    assert change(before, Cpus(layout, "static", policy, free, 0)) == kind


@pytest.mark.parametrize(
    ("spec", "why"),
    [
        ({"cpuDetail": {"0": {"numa": "zero"}}}, "int"),
        ({"cpuDetail": {"x": {"numa": 0}}}, "'x' is no number of a CPU"),
        ({"cpuDetail": {"1": {"numa": 0}, "01": {"numa": 1}}}, "CPU 1 is in two places"),
        ({"numares": {"cpu": {"allocatable": "0-9"}}}, "does not say where CPU 8-9 is"),
        ({"numares": {"cpu": {"allocatable": "4-2"}}}, "'4-2' is no range of CPUs"),
        ({"numares": {"cpu": {"allocatable": "all"}}}, "'all' is no set of CPUs"),
        ({"resReserved": {"cpu": "-1"}}, "resReserved.cpu is -1"),
        ({"resReserved": {"cpu": "many"}}, "resReserved.cpu"),
        ({"podAllocations": [{"containerAllocations": [{"allocations": {"cpu": "3"}}]}]}, "CPU 3 is free or another"),
    ],
)
def test_a_senseless_report_is_one_warning_with_the_name_of_the_node(
    spec: dict[str, Any], why: str, caplog: pytest.LogCaptureFixture
) -> None:
    world = NumaWorld()
    world.machines(1)
    world.sync()
    bad = world.numa_topology("n-0")
    bad["spec"] |= spec

    with caplog.at_level(logging.WARNING):
        for _ in range(2):
            world.cache.link.put(arrived(bad))
            world.cache.drain()

    (warning,) = caplog.messages
    assert "Numatopology n-0" in warning
    assert why in warning
    assert world.free("n-0") == ("0-2,4-7" if "podAllocations" in spec else "0-7")


def test_a_dump_shows_what_is_reported_and_what_is_left() -> None:
    world = NumaWorld()
    (pod, _) = bound(world)
    cluster_state = world.cache.cluster_state

    fields = node_document(cluster_state, cluster_state.nodes_by_name["n-0"], Resources(cluster_state.space), Counter())

    assert fields["NumaInfo"]["NumaResMap"] == {"cpu": {"Allocatable": "0-7", "Capacity": 8}}
    assert fields["NumaSchedulerInfo"]["NumaResMap"] == {"cpu": {"Allocatable": "4-7", "Capacity": 8}}
    assert any(json.loads(key)["uid"] == pod["metadata"]["uid"] for key in fields["UnassignedNumaPods"])
    assert fields["Tasks"]["default/train-0"]["NumaInfo"]["ResMap"] == {"0": {"cpu": "2"}}
