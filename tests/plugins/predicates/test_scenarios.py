"""Situations of spec 06 §2 and §10.1, filter by filter."""

from typing import Any

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.stage import Obj, Stage, affinity, node, pod, spread, term
from vcsched.conf.arguments import Arguments
from vcsched.model.status import UNRESOLVABLE, UNSCHEDULABLE
from vcsched.plugins.predicates import Predicates

WORKER = {"role": "worker"}


# -------------------------------------------------------------------- nodes


def test_reasons_pile_up_until_one_that_evictions_cannot_help() -> None:
    stage = Stage()
    stage.add(
        node("full", pods=0),
        node("full-and-cordoned", pods=0, unschedulable=True, taints=[{"key": "x", "effect": "NoSchedule"}]),
        node("free"),
        pod("a"),
    )

    assert stage.reasons("ns1/a") == {
        "full": [(UNSCHEDULABLE, "node(s) pod number exceeded")],
        "full-and-cordoned": [
            (UNSCHEDULABLE, "node(s) pod number exceeded"),
            (UNRESOLVABLE, "node(s) were unschedulable"),
        ],
        "free": [],
    }


def test_pods_placed_in_this_session_count_and_evicted_ones_do_not() -> None:
    stage = Stage()
    stage.add(node("n1", pods=2), pod("running", on="n1"), pod("placed"), pod("waiting"))

    assert stage.texts("ns1/waiting") == {"n1": []}
    stage.move("ns1/placed", "n1")
    assert stage.texts("ns1/waiting") == {"n1": ["node(s) pod number exceeded"]}
    stage.evict("ns1/running")
    assert stage.texts("ns1/waiting") == {"n1": []}
    stage.evict("ns1/running", undo=True)
    assert stage.texts("ns1/waiting") == {"n1": ["node(s) pod number exceeded"]}


@pytest.mark.parametrize(
    ("switch", "spec", "made"),
    [
        ("NodeAffinityEnable", {"nodeSelector": {"zone": "b"}}, {"zone": "a"}),
        ("TaintTolerationEnable", {}, {"taints": [{"key": "gpu", "effect": "NoExecute"}]}),
        ("PodAffinityEnable", {"affinity": affinity(term("host", WORKER))}, {}),
        ("PodTopologySpreadEnable", {"topologySpreadConstraints": [spread("zone", WORKER)]}, {}),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_filter_that_is_switched_off_refuses_nothing(switch: str, spec: Obj, made: Any) -> None:
    for on in (True, False):
        stage = Stage(**{f"predicate.{switch}": on})
        stage.add(node("n1", **made), pod("a", **spec))
        assert bool(stage.texts("ns1/a")["n1"]) is on


def test_a_name_that_every_term_asks_differently_fails_before_any_node() -> None:
    stage = Stage()
    both = [{"key": "metadata.name", "operator": "In", "values": [name]} for name in ("n1", "n2")]
    required = {"nodeSelectorTerms": [{"matchFields": both}]}
    wish = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}}
    stage.add(node("n1"), pod("a", affinity=wish))

    assert stage.problem("ns1/a") == "plugin NodeAffinity pre-predicates failed pod affinity terms conflict"


def test_a_changed_node_is_asked_again() -> None:
    stage = Stage()
    stage.add(node("n1", zone="a"), pod("a", nodeSelector={"zone": "b"}))
    assert stage.texts("ns1/a") == {"n1": ["node(s) didn't match Pod's node affinity/selector"]}
    stage.add(node("n1", zone="b"))
    assert stage.texts("ns1/a") == {"n1": []}


# -------------------------------------------------------------------- what is not built or cannot be read


def test_a_pod_that_needs_what_is_not_built_waits_with_that_reason() -> None:
    stage = Stage()
    stage.add(node("n1"), pod("b", resourceClaims=[{"name": "gpu"}]))

    assert 'waiting for the ResourceClaim of "gpu"' in stage.problem("ns1/b")


def test_terms_that_cannot_be_read_are_told_once_for_all_nodes() -> None:
    stage = Stage()
    wrong = {"matchExpressions": [{"key": "app", "operator": "Near", "values": ["web"]}]}
    stage.add(
        node("n1"),
        pod("a", affinity=affinity({"topologyKey": "host", "labelSelector": wrong})),
        pod("b", topologySpreadConstraints=[spread("host", None, labelSelector=wrong)]),
    )

    assert stage.problem("ns1/a").startswith("plugin InterPodAffinity pre-predicates failed parsing pod: ")
    assert stage.problem("ns1/b").startswith("plugin PodTopologySpread pre-predicates failed ")
    assert "Near" in stage.problem("ns1/a")


def test_arguments_of_parts_that_are_not_built_are_known() -> None:
    arguments = Arguments({"predicate.CacheEnable": True, "volumebinding.weight": 2, "predicate.Typo": 1})
    Predicates(arguments)

    assert arguments.unasked() == ("predicate.Typo",)


# -------------------------------------------------------------------- ports


def test_a_host_port_in_use_is_free_again_when_its_pod_is_evicted() -> None:
    port = [{"name": "main", "ports": [{"containerPort": 80, "hostPort": 8080}]}]
    stage = Stage()
    stage.add(node("n1"), pod("a", on="n1", containers=port), pod("b", containers=port))

    assert stage.texts("ns1/b") == {"n1": ["node(s) didn't have free ports for the requested pod ports"]}
    stage.evict("ns1/a")
    assert stage.texts("ns1/b") == {"n1": []}


# -------------------------------------------------------------------- whole sessions (spec 06 §10.1)


def test_a_rolled_back_gang_leaves_no_anti_affinity_behind() -> None:
    world = SessionWorld()
    apart = affinity(term("kubernetes.io/hostname", WORKER), anti=True)
    world.node("node1", cpu=14, memory=14_000, pods=10, labels={"selector": "worker"})
    world.node("node2", cpu=3, memory=3_000, pods=10)
    world.priority_class("high", 2)
    world.priority_class("low", 1)
    world.gang("pg1", pods=0, min_member=2, priority_class="high")
    world.gang("pg2", pods=0, min_member=1, priority_class="low")
    for name, group, cpu, selector in (
        ("w1", "pg1", 3, {"selector": "worker"}),
        ("w2", "pg1", 5, {}),
        ("w3", "pg2", 4, {}),
    ):
        world.pod(name, gang=group, cpu=cpu, labels=WORKER, node_selector=selector, affinity=apart)

    world.session()

    assert world.binds() == {"default/w3": "node1"}


def test_best_effort_pods_placed_in_the_session_use_up_the_pod_number() -> None:
    world = SessionWorld()
    world.node("n1", cpu=4, memory=4_000, pods=2)
    world.priority_class("high", 2)
    world.priority_class("low", 1)
    world.gang("pg1", pods=2, min_member=0, priority_class="high")
    world.gang("pg2", pods=1, min_member=0, priority_class="low")

    world.session()

    assert world.bound("pg1") == 2
    assert world.bound("pg2") == 0
