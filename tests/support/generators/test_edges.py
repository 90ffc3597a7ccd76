"""Edges that random situations reach rarely: made by hand, judged by the oracle."""

from typing import Any

import pytest

from tests.cases import product
from tests.cases.loader import Case
from tests.support.oracle import run as oracle

from .families import FAMILIES
from .judge import check, verdict
from .situations import Draw, Situation

Object = dict[str, Any]
PREEMPT = next(family for family in FAMILIES if family.name == "preempt")


def pod(name: str, job: str, requests: Object, node: str = "") -> Object:
    metadata = {"name": name, "namespace": "team", "uid": name}
    spec: Object = {"schedulerName": "volcano", "containers": [{"name": "main", "resources": {"requests": requests}}]}
    if node:
        spec["nodeName"] = node
    return {
        "kind": "Pod",
        "metadata": metadata | {"annotations": {"scheduling.k8s.io/group-name": job}},
        "spec": spec,
        "status": {"phase": "Running" if node else "Pending"},
    }


def group(name: str, phase: str) -> Object:
    metadata = {"name": name, "namespace": "team", "uid": f"group-{name}"}
    return {"kind": "PodGroup", "metadata": metadata, "spec": {"minMember": 1}, "status": {"phase": phase}}


def overdrawn_node(actions: list[str], requests: Object) -> Case:
    """A node on which more cpu is used than it has, and a pod that asks for none."""
    amounts = {"cpu": "2", "memory": "2Gi", "pods": "110"}
    situation = Situation(Draw(lambda strategy: 0), PREEMPT)
    objects: list[Object] = [
        {
            "kind": "Queue",
            "metadata": {"name": "default", "uid": "q"},
            "spec": {"weight": 1},
            "status": {"state": "Open"},
        },
        {
            "kind": "Node",
            "metadata": {"name": "node", "uid": "n"},
            "status": {"allocatable": amounts, "capacity": amounts},
        },
        group("old", "Running"),
        pod("old-0", "old", {"cpu": "3"}, "node"),
        group("new", "Inqueue"),
        pod("new-0", "new", requests),
    ]
    tiers = [{"plugins": [situation.entry(name) for name in tier]} for tier in PREEMPT.tiers[0]]
    data = {"name": "overdrawn", "scheduler": "volcano", "actions": actions, "objects": objects, "expect": {}}
    return Case("made/overdrawn", "overdrawn", data, tiers)


@pytest.mark.parametrize(
    ("actions", "requests"),
    [
        pytest.param(["allocate"], {"memory": "1Gi"}, id="allocate does not place a pod that asks for memory only"),
        pytest.param(["allocate", "preempt"], {}, id="preempt promises nothing to a pod that asks for nothing"),
        pytest.param(["allocate", "backfill"], {}, id="backfill does not ask and places it"),
    ],
)
def test_on_a_node_that_is_overdrawn(actions: list[str], requests: Object) -> None:
    """cpu and memory are compared also where they are not asked for (spec 04 §2.1)."""
    case = overdrawn_node(actions, requests)
    check(case, product.run(case, profile="reference"), "overdrawn")


def test_preempt_looks_again_at_nodes_that_refused_only_another_pod_of_the_role() -> None:
    """A node that no eviction opens to a pod is not looked at for it, so nothing is remembered of it (spec 04 §2.5)."""
    case = overdrawn_node(["allocate", "preempt"], {"cpu": "1"})
    amounts = {"cpu": "8", "memory": "8Gi", "pods": "110"}
    gang = [pod(f"new-{number}", "new", {"cpu": "1"}) for number in range(3)]
    for each in gang:
        each["metadata"]["annotations"]["volcano.sh/task-spec"] = "worker"
    gang[1]["spec"]["nodeSelector"] = {"no": "where"}
    objects = [obj for obj in case.objects if obj["kind"] != "Pod"]
    for obj in objects:
        if obj["kind"] == "Node":
            obj["status"] = {"allocatable": amounts, "capacity": amounts}
        elif obj["metadata"]["name"] == "new":
            obj["spec"]["minMember"] = 2
    case.data["objects"] = objects + gang

    outcome = product.run(case, profile="reference")

    check(case, outcome, "role")
    assert outcome.pipelined == {"team/new": ["node", "node"]}


def equal_racks(count: int) -> Case:
    """Racks of one node, and as many jobs that each fill one."""
    case = overdrawn_node(["allocate"], {})
    queue, node = case.objects[:2]
    objects = [queue]
    for name in map(str, range(count)):
        job = group(name, "Inqueue")
        job["spec"]["networkTopology"] = {"mode": "hard", "highestTierAllowed": 1}
        members = [{"type": "Node", "selector": {"exactMatch": {"name": name}}}]
        rack = {"kind": "HyperNode", "metadata": {"name": f"rack-{name}"}, "spec": {"tier": 1, "members": members}}
        objects += [node | {"metadata": {"name": name, "uid": name}}, rack, job, pod(name, name, {"cpu": "2"})]
    situation = Situation(Draw.again([]), PREEMPT)
    tiers = [{"plugins": [situation.entry(name) for name in ("gang", "predicates", "network-topology-aware")]}]
    return Case("made/racks", "racks", case.data | {"objects": objects}, tiers)


@pytest.mark.slow
def test_the_judge_permits_any_choice_among_equal_racks_but_no_full_rack() -> None:
    case = equal_racks(7)
    outcome = oracle.run(case.data, case.tiers, seed=1000)  # one of 5,040

    assert len(outcome.binds) == 7
    assert not verdict(case, outcome)[0]
    outcome.binds["team/0"] = outcome.placements["team/0"] = outcome.binds["team/1"]
    assert verdict(case, outcome)[0]


@pytest.mark.parametrize("phase", ["Succeeded", "Failed"])
@pytest.mark.parametrize("node", ["0", "1"])
def test_an_ended_pod_breaks_the_tie_between_equal_racks(phase: str, node: str) -> None:
    """The bonus counts the tasks of a sub-job in any status (spec 07 §5.3, §5.4)."""
    case = equal_racks(2)
    case.objects[-1] = pod("ended", "0", {"cpu": "2"}, node) | {"status": {"phase": phase}}
    spec = case.of_kind("PodGroup")[0]["spec"]
    part = {"name": "part", "matchLabelKeys": ["part"], "subGroupSize": 1}
    spec["subGroupPolicy"] = [part | {"networkTopology": spec.pop("networkTopology")}]
    for each in case.of_kind("Pod"):
        each["metadata"]["labels"] = {"part": "a"}

    outcome = product.run(case, profile="reference")

    check(case, outcome, "ended")
    assert outcome.binds == {"team/0": node}
