"""Pods whose CPUs are pinned go where the kubelet will find them side by side."""

import json

import msgspec
import pytest

from tests.support.plugins.numa_aware_worlds import CONF, SINGLE, NumaWorld
from vcsched.answers.questions.explain import explain
from vcsched.client.explain import podgroup
from vcsched.kube import keys
from vcsched.kube.link import Bind


def test_pods_get_the_cpus_of_one_numa_node_each() -> None:
    world = NumaWorld()
    world.machines(2)
    world.pinned("train", pods=4, cpu=3)

    world.session()

    assert sorted(world.cpus().values()) == ["n-0 0-2", "n-0 4-6", "n-1 0-2", "n-1 4-6"]


def test_what_is_left_over_in_two_numa_nodes_takes_no_pod_that_wants_one() -> None:
    world = NumaWorld()
    world.machines(1)
    world.pinned("train", pods=2, cpu=3)
    world.pinned("late", cpu=2)

    world.session()

    assert (world.bound("train"), world.bound("late")) == (2, 0)
    assert "1 container main cannot be assigned by numa" in world.why("late")


def test_the_decision_stands_on_the_pod() -> None:
    world = NumaWorld()
    world.machines(1, policy="best-effort")
    world.pinned("wide", cpu=6, policy="best-effort")

    world.session()

    (bind,) = world.of_type(Bind)
    assert json.loads(bind.annotations[keys.TOPOLOGY_DECISION]) == {"numa": {"0": {"cpu": "4"}, "1": {"cpu": "2"}}}
    assert bind.annotations[keys.NUMA_CPUS] == "0-5"


@pytest.mark.parametrize(
    ("policy", "cpu", "bound"),
    [
        pytest.param(SINGLE, 5, 0, id="single-numa-node: never two"),
        pytest.param("restricted", 5, 1, id="restricted: two if one is too small"),
        pytest.param("restricted", 4, 0, id="restricted: not two if one would do when empty"),
        pytest.param("best-effort", 4, 1, id="best-effort: two if it must be"),
        pytest.param("best-effort", 7, 0, id="best-effort: not where the kubelet would fail the pod"),
    ],
)
def test_policies(policy: str, cpu: int, bound: int) -> None:
    world = NumaWorld()
    world.machines(1, policy=policy, free="1-3,5-7")
    world.pinned("train", cpu=cpu, policy=policy)

    world.session()

    assert world.bound("train") == bound


def test_the_reference_sends_pods_where_cpus_are_lacking() -> None:
    world = NumaWorld(CONF + "compatibility: {numaLoose: true}\n")
    world.machines(1, policy="best-effort", free="1-3,5-7")
    world.pinned("train", cpu=7, policy="best-effort")

    world.session()

    assert world.bound("train") == 1


@pytest.mark.parametrize(
    ("policy", "of_node", "why"),
    [
        (SINGLE, "best-effort", "task topology policy[single-numa-node] is different with node[best-effort]"),
        (SINGLE, None, "numa info is empty"),
        ("", None, ""),
        ("", "none", ""),
        ("none", SINGLE, ""),
    ],
)
def test_a_pod_goes_to_nodes_with_its_policy_and_one_without_a_policy_anywhere(
    policy: str, of_node: str | None, why: str
) -> None:
    world = NumaWorld()
    world.nodes(1, cpu=8)
    if of_node is not None:
        world.numa_topology("n-0", policy=of_node)
    world.pinned("train", cpu=4, policy=policy)

    world.session()

    assert world.bound("train") == (0 if why else 1)
    assert why in world.why("train")


def test_a_pod_without_a_policy_is_held_to_that_of_its_node() -> None:
    world = NumaWorld()
    world.machines(1, free="1-3,5-7")
    world.pinned("train", cpu=4, policy="")
    world.gang("shares", cpu=4)

    world.session()

    assert (world.bound("train"), world.bound("shares")) == (0, 1)


def test_cpus_that_need_fewer_numa_nodes_are_better() -> None:
    world = NumaWorld()
    world.machines(1, policy="best-effort", free="2-5")
    world.machines(1, policy="best-effort")
    world.pinned("train", cpu=4, policy="best-effort")

    world.session()

    assert world.cpus() == {"train-0": "n-1 0-3"}


def test_sidecars_get_cpus_of_their_own() -> None:
    world = NumaWorld()
    world.machines(1)
    gang = world.pinned("train", cpu=3)
    (main,) = gang.pods[0]["spec"]["containers"]
    gang.pods[0]["spec"]["initContainers"] = [{**main, "name": "proxy", "restartPolicy": "Always"}]

    world.session()

    assert world.cpus() == {"train-0": "n-0 0-2,4-6"}


def test_a_gang_that_does_not_come_off_leaves_no_cpu_behind() -> None:
    world = NumaWorld()
    world.machines(2)
    world.pinned("huge", pods=5, cpu=4)
    world.pinned("small", pods=4, cpu=4)

    world.session()

    assert (world.bound("huge"), world.bound("small")) == (0, 4)
    assert [world.free("n-0"), world.free("n-1")] == ["", ""]


def test_nothing_is_held_after_a_session_that_bound_nothing() -> None:
    world = NumaWorld()
    world.machines(2)
    world.pinned("huge", pods=5, cpu=4)

    world.session()

    assert [world.free("n-0"), world.free("n-1")] == ["0-7", "0-7"]


def test_a_bind_that_is_refused_gives_its_cpus_back() -> None:
    world = NumaWorld()
    world.machines(1)
    world.pinned("train", cpu=4)
    world.session()
    assert world.free("n-0") == "4-7"

    world.reply(ok=False, status=404, reason="not found")

    assert world.free("n-0") == "0-7"


@pytest.mark.parametrize("profile", ["default", "reference"])
@pytest.mark.parametrize("end", ["deleted", "failed", "bound elsewhere"])
def test_the_cpus_of_a_bind_that_the_watch_never_confirms_go_to_the_next_pod(end: str, profile: str) -> None:
    world = NumaWorld(CONF + f"compatibility: {{profile: {profile}}}")
    world.machines(1)
    (pod,) = world.pinned("first", cpu=4).pods
    world.pinned("second", cpu=4)
    world.pinned("next", cpu=4)
    world.session()
    assert sorted(world.cpus()) == ["first-0", "second-0"]

    if end == "deleted":
        world.delete(pod)
    else:
        world.node("other", cpu=4)
        pod["spec"]["nodeName"], pod["status"]["phase"] = ("n-0", "Failed") if end == "failed" else ("other", "Pending")
        world.upsert([pod])
    world.session()

    assert world.cpus()["next-0"] == world.cpus()["first-0"]


@pytest.mark.parametrize("profile", ["default", "reference"])
def test_a_pod_that_waits_for_a_terminating_one_keeps_no_cpus_after_its_deletion(profile: str) -> None:
    world = NumaWorld(CONF + f"compatibility: {{profile: {profile}}}")
    world.machines(1)
    world.pod("old", node="n-0", cpu=6)["metadata"]["deletionTimestamp"] = "2027-01-01T00:00:00Z"
    (pod,) = world.pinned("waits", cpu=4).pods
    world.session(2)

    world.delete(pod)
    world.session()

    assert (world.binds(), world.free("n-0")) == ({}, "0-7")


@pytest.mark.parametrize(
    ("policy", "cpu", "told"),
    [
        (SINGLE, 7, "no NUMA node of n-1 has 7 free CPUs: 6 and 5"),
        ("restricted", 12, "no 2 NUMA nodes of n-1 have 12 free CPUs: 6 and 5"),
    ],
)
def test_explain_names_the_node_that_comes_nearest(policy: str, cpu: int, told: str) -> None:
    world = NumaWorld()
    for free in ("0-4,8-12", "0-5,8-12", "0-1,8-13"):
        world.machines(1, cpus=16, policy=policy, free=free)
    world.pinned("solver", cpu=cpu, policy=policy)
    world.session()

    answer = explain(world.cache, world.scheduler, {"kind": "podgroup", "key": "default/solver"})

    assert told in "\n".join(podgroup.lines(msgspec.to_builtins(answer)))
