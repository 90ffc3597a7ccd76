"""Pods that want others near or far, or are spread (spec 06 §2.12, §2.16, §10.1)."""

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf
from tests.support.plugins.stage import Obj, Stage, affinity, node, pod, spread, term
from vcsched.kube.keys import HOSTNAME
from vcsched.model.status import RELEASING

WORKER = {"role": "worker"}


# -------------------------------------------------------------------- pod affinity


def test_an_anti_affine_pod_placed_a_moment_ago_keeps_others_off() -> None:
    stage = Stage()
    apart = affinity(term("zone", WORKER), anti=True)
    stage.add(node("n1", zone="a"), node("n2", zone="a"), node("n3", zone="b"))
    stage.add(pod("a", labels=WORKER, affinity=apart), pod("b", labels=WORKER), pod("c", affinity=apart))

    stage.move("ns1/a", "n1")
    refused = ["node(s) didn't satisfy existing pods anti-affinity rules"]
    assert stage.texts("ns1/b") == {"n1": refused, "n2": refused, "n3": []}
    refused = ["node(s) didn't match pod anti-affinity rules"]
    assert stage.texts("ns1/c") == {"n1": refused, "n2": refused, "n3": []}
    stage.move("ns1/a", "")
    assert stage.texts("ns1/b") == stage.texts("ns1/c") == {"n1": [], "n2": [], "n3": []}


@pytest.mark.parametrize("profile", ["default", "reference"])
@pytest.mark.parametrize("plugins", [["predicates", "nodeorder"], ["nodeorder", "predicates"]])
@pytest.mark.parametrize("is_required", [True, False])
@pytest.mark.parametrize("is_undone", [True, False])
def test_the_anti_affinity_of_a_pod_of_the_same_session_counts_unless_its_gang_was_undone(
    is_undone: bool, is_required: bool, plugins: list[str], profile: str
) -> None:
    world = SessionWorld(conf(["gang", *plugins], compatibility={"profile": profile}))
    world.node("large", cpu=100)
    world.node("small", cpu=4)
    workers = term(HOSTNAME, WORKER)
    apart = affinity(workers, anti=True) if is_required else affinity(preferred=[(100, workers)], anti=True)
    world.gang("first", pods=1 + is_undone, cpu=60 if is_undone else 5, affinity=apart, min_resources=None)
    world.gang("worker", cpu=2, labels=WORKER)

    world.session()

    assert (world.bound("first"), world.binds()["default/worker-0"]) == ((0, "large") if is_undone else (1, "small"))


def test_the_first_pod_of_a_group_that_wants_to_be_together_may_start_where_the_key_is() -> None:
    stage = Stage()
    together = affinity(term("zone", WORKER))
    stage.add(node("n1", zone="a"), node("n2", zone="b"), node("n3"))
    stage.add(pod("a", labels=WORKER, affinity=together), pod("b", labels=WORKER, affinity=together))
    stage.add(pod("other", affinity=together))

    refused = ["node(s) didn't match pod affinity rules"]
    assert stage.texts("ns1/a") == {"n1": [], "n2": [], "n3": refused}
    assert stage.texts("ns1/other") == {"n1": refused, "n2": refused, "n3": refused}
    stage.move("ns1/a", "n1")
    assert stage.texts("ns1/b") == {"n1": [], "n2": refused, "n3": refused}


def test_all_terms_of_a_pod_must_be_met_by_pods_that_meet_all_of_them() -> None:
    stage = Stage()
    both = {**WORKER, "app": "web"}
    stage.add(node("n1", zone="a", rack="x"), node("n2", zone="a", rack="y"), node("n3", zone="b", rack="x"))
    stage.add(pod("worker", on="n2", labels=WORKER), pod("both", on="n1", labels=both))
    stage.add(pod("a", affinity=affinity(term("rack", {"app": "web"}), term("zone", WORKER))))

    refused = ["node(s) didn't match pod affinity rules"]
    assert stage.texts("ns1/a") == {"n1": [], "n2": refused, "n3": refused}
    stage.add(pod("c", affinity=affinity(term("zone", WORKER), term("rack", {"app": "web"}))))
    assert stage.texts("ns1/c") == stage.texts("ns1/a")


def test_namespaces_chosen_by_label_follow_the_labels() -> None:
    stage = Stage()
    team = {"namespaceSelector": {"matchLabels": {"team": "a"}}}
    stage.add(node("n1"))
    stage.add(pod("theirs", namespace="ns2", labels=WORKER, on="n1"))
    stage.add(pod("a", affinity=affinity(term("host", WORKER, **team), anti=True)))
    stage.add(pod("b", namespace="ns2", labels=WORKER))

    def namespace(labels: dict[str, str]) -> Obj:
        return {"kind": "Namespace", "metadata": {"name": "ns2", "labels": labels}}

    assert stage.texts("ns1/a") == {"n1": []}
    stage.add(namespace({"team": "a"}))
    assert stage.texts("ns1/a") == {"n1": ["node(s) didn't match pod anti-affinity rules"]}
    stage.cluster_state.counters.verify()

    stage.evict("ns2/theirs")
    stage.move("ns1/a", "n1")
    assert stage.texts("ns2/b") == {"n1": ["node(s) didn't satisfy existing pods anti-affinity rules"]}
    stage.add(namespace({"team": "b"}))
    assert stage.texts("ns2/b") == {"n1": []}
    stage.cluster_state.counters.verify()


# -------------------------------------------------------------------- spread


def test_hard_spread_keeps_the_skew_and_counts_no_terminating_pod() -> None:
    stage = Stage()
    even = {"labels": WORKER, "topologySpreadConstraints": [spread("zone", WORKER)]}
    stage.add(node("n1", zone="a"), node("n2", zone="b"), node("n3"))
    stage.add(pod("old", on="n1", labels=WORKER), pod("new", **even))

    missing = ["node(s) didn't match pod topology spread constraints (missing required label)"]
    skewed = ["node(s) didn't match pod topology spread constraints"]
    assert stage.texts("ns1/new") == {"n1": skewed, "n2": [], "n3": missing}
    stage.pods["ns1/old"]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    stage.add(stage.pods["ns1/old"])
    assert stage.texts("ns1/new") == {"n1": [], "n2": [], "n3": missing}


def test_a_pod_that_waited_for_its_deletion_stops_counting_when_it_comes() -> None:
    stage = Stage()
    stage.add(node("n1", zone="a"), node("n2", zone="b"), pod("old", on="n1", labels=WORKER))
    stage.add(pod("new", labels=WORKER, topologySpreadConstraints=[spread("zone", WORKER)]))
    task = stage.task("ns1/old")
    stage.ssn.accounting.place(task, RELEASING, task.node)
    assert stage.texts("ns1/new")["n1"]

    stage.pods["ns1/old"]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    stage.add(stage.pods["ns1/old"])

    assert not stage.texts("ns1/new")["n1"]
    stage.cluster_state.counters.verify()


@pytest.mark.parametrize(
    ("policies", "fits"),
    [
        ({}, True),
        ({"nodeAffinityPolicy": "Ignore"}, False),
        ({"nodeAffinityPolicy": "Ignore", "minDomains": 3}, False),
        ({"minDomains": 2}, False),
    ],
    ids=["by default", "ignoring node affinity", "with too few zones", "with too few zones that count"],
)
def test_zones_that_the_pods_node_selector_excludes_are_no_measure(policies: Obj, fits: bool) -> None:
    stage = Stage()
    stage.add(node("n1", zone="a", pool="mine"), node("n2", zone="b", pool="other"))
    stage.add(pod("old", on="n1", labels=WORKER))
    constraint = spread("zone", WORKER, **policies)
    stage.add(pod("new", labels=WORKER, nodeSelector={"pool": "mine"}, topologySpreadConstraints=[constraint]))

    assert (stage.texts("ns1/new")["n1"] == []) is fits


def test_pods_with_other_node_selectors_are_measured_by_other_zones() -> None:
    stage = Stage()
    stage.add(node("n1", zone="a", pool="mine"), node("n2", zone="b", pool="other"))
    stage.add(pod("old", on="n1", labels=WORKER))
    for name, selector in (("mine", {"pool": "mine"}), ("any", {})):
        constraint = spread("zone", WORKER)
        stage.add(pod(name, labels=WORKER, nodeSelector=selector, topologySpreadConstraints=[constraint]))

    assert stage.texts("ns1/mine")["n1"] == []
    assert stage.texts("ns1/any")["n1"] != []


@pytest.mark.parametrize(("policy", "fits"), [("Honor", True), ("Ignore", False)])
def test_pods_on_tainted_nodes_count_unless_the_constraint_honours_taints(policy: str, fits: bool) -> None:
    stage = Stage()
    taint = {"key": "gpu", "effect": "NoSchedule"}
    stage.add(node("n1", zone="a"), node("n2", zone="b"), node("n3", zone="b", taints=[taint]))
    stage.add(pod("x", on="n3", labels=WORKER), pod("y", on="n3", labels=WORKER))
    constraint = spread("zone", WORKER, nodeTaintsPolicy=policy)
    stage.add(pod("new", labels=WORKER, topologySpreadConstraints=[constraint]))

    assert (stage.texts("ns1/new")["n2"] == []) is fits


def test_a_node_that_lacks_the_key_of_another_constraint_is_no_measure() -> None:
    stage = Stage()
    stage.add(node("n1", zone="a", rack="x"), node("n2", zone="b"), pod("old", on="n1", labels=WORKER))
    zone, rack = spread("zone", WORKER), spread("rack", {"app": "none"})
    stage.add(pod("one", labels=WORKER, topologySpreadConstraints=[zone]))
    stage.add(pod("two", labels=WORKER, topologySpreadConstraints=[zone, rack]))

    assert stage.texts("ns1/one")["n1"]
    assert not stage.texts("ns1/two")["n1"]


def test_a_zone_short_of_the_wanted_number_counts_as_empty() -> None:
    stage = Stage()
    stage.add(node("n1", zone="a"), node("n2", zone="b"))
    stage.add(pod("x", on="n1", labels=WORKER), pod("y", on="n2", labels=WORKER))
    for name, more in (("two", {"minDomains": 2}), ("three", {"minDomains": 3})):
        stage.add(pod(name, labels=WORKER, topologySpreadConstraints=[spread("zone", WORKER, **more)]))

    assert not stage.texts("ns1/two")["n1"]
    assert stage.texts("ns1/three")["n1"]


def test_pods_whose_spread_label_differs_are_counted_apart() -> None:
    stage = Stage()
    constraint = spread("zone", WORKER, matchLabelKeys=["version"])
    stage.add(node("n1", zone="a"), node("n2", zone="b"))
    for name, version, on in (("old", "1", "n1"), ("a", "1", ""), ("b", "2", "")):
        labels = {**WORKER, "version": version}
        stage.add(pod(name, on=on, labels=labels, topologySpreadConstraints=[constraint]))

    assert stage.texts("ns1/a")["n1"] == ["node(s) didn't match pod topology spread constraints"]
    assert stage.texts("ns1/b")["n1"] == []
