"""What would let a waiting job start, each change tried by real sessions."""

import re
from functools import partial

import pytest

from tests.support import racks
from tests.support.answers.helps import helps
from tests.support.harness import SessionWorld
from tests.support.mixed_gpus import DEAD, GPU, GUIDE, Mixed
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.outcome import what_helps
from vcsched.client.explain import words

pytestmark = pytest.mark.slow


def test_fewer_pods_another_node_or_the_end_of_somebody_else(world: SessionWorld) -> None:
    world.nodes(2, cpu=4)
    world.gang("runs", pods=1, cpu=4)
    world.session()
    world.confirm()
    world.session()
    world.gang("wide", pods=2, cpu=4, min_resources=None)
    world.session()

    assert helps(world, "wide") == [
        "minMember 1 instead of 2",
        "one more node like n-0",
        "wait for default/runs to end",
    ]
    assert not world.job("wide").is_ready()


@pytest.mark.limit(parent=False)
def test_a_queue_with_more_room(world: SessionWorld) -> None:
    world.nodes(4, cpu=4)
    world.queue("small", capability={"cpu": 4})
    world.gang("first", pods=1, cpu=3, queue="small")
    world.session()
    world.confirm()
    world.session()
    world.gang("second", pods=1, cpu=3, queue="small")
    world.session()

    assert helps(world, "second") == [
        "raise the capability of queue small (cpu from 4 to 6)",
        "wait for default/first to end",
    ]


def test_what_keeps_the_pods_off_the_nodes(world: SessionWorld) -> None:
    world.nodes(1, cpu=4, taints=["dedicated=infer:NoSchedule"])
    world.nodes(1, cpu=4, prefix="busy", labels={"zone": "a"})
    world.gang("there", pods=1, cpu=4, node_selector={"zone": "a"})
    world.session()
    world.confirm()
    world.session()
    world.gang("plain", pods=1, cpu=4)
    world.gang("picky", pods=1, cpu=0, node_selector={"zone": "b"})
    world.session()

    assert helps(world, "plain")[0] == "tolerate the taint dedicated=infer"
    assert helps(world, "picky")[0] == "remove the node selector zone=b"


def test_nobody_is_advised_to_tolerate_a_dead_node(world: SessionWorld) -> None:
    world.nodes(2, cpu=4, prefix="dead", taints=["node.kubernetes.io/unreachable:NoSchedule"])
    world.nodes(1, cpu=4, taints=["dedicated:NoSchedule"])
    world.gang("plain", pods=1, cpu=4)
    world.session()

    assert [each for each in helps(world, "plain") if "taint" in each] == ["tolerate the taint dedicated"]


def test_nothing_helps_a_pod_without_requests_that_stays_without_a_node(world: SessionWorld) -> None:
    world.nodes(1, cpu=4, taints=["dedicated=infer:NoSchedule"])
    world.gang("picky", pods=1, cpu=0, node_selector={"zone": "b"})
    world.session()

    assert helps(world, "picky") == []


@pytest.mark.limit(parent=False)
def test_two_things_at_once_where_neither_helps_alone(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.queue("small", capability={"cpu": 2})
    world.gang("runs", pods=1, cpu=2)
    world.session()
    world.confirm()
    world.session()
    world.gang("wide", pods=1, cpu=4, queue="small", min_resources=None)
    world.session()

    assert "raise the capability of queue small (cpu from 2 to 4), and one more node like n-0" in helps(world, "wide")


def test_a_change_that_would_start_another_job_is_no_advice(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.queue("other", priority=1)
    world.running("runs", on="n-0", cpu=4)
    world.gang("theirs", cpu=4, queue="other", min_resources=None)
    world.gang("mine", cpu=4, min_resources=None)
    world.session()

    assert helps(world, "mine") == ["2 more nodes like n-0 (other waiting jobs would take 1)"]


def test_a_pod_that_only_waits_for_its_victims_gets_no_advice() -> None:
    world = racks.empty("enqueue, allocate, preempt")
    world.nodes(1, cpu=4)
    world.running("low", on="n-0", cpu=4, priority_class="low")
    world.gang("high", cpu=4, min_resources=None, priority_class="high")
    world.session()

    assert world.evicted() == ["default/low-0"]
    assert helps(world, "high") == []


def test_drained_nodes_are_to_be_uncordoned_and_not_tolerated(world: SessionWorld) -> None:
    for node in world.nodes(2, cpu=4, taints=["node.kubernetes.io/unschedulable:NoSchedule"]):
        node["spec"]["unschedulable"] = True
    world.gang("one", pods=1, cpu=1)
    world.gang("two", pods=2, cpu=3)
    world.session()

    assert (helps(world, "one")[0], helps(world, "two")[0]) == ("uncordon node n-0", "uncordon the 2 cordoned nodes")


@pytest.mark.parametrize(("ahead", "advice"), [(0, "one more node"), (2, "3 more nodes"), (4, "5 more nodes")])
def test_no_more_nodes_are_advised_than_start_the_job(world: SessionWorld, ahead: int, advice: str) -> None:
    world.nodes(1, cpu=4)
    for number in range(ahead):
        world.gang(f"ahead-{number}", cpu=4, min_resources=None)
    world.gang("mine", pods=2, cpu=4)
    world.session()

    assert any(each.startswith(f"{advice} like n-0") for each in helps(world, "mine"))
    world.upsert(world.nodes(ahead + 1, cpu=4, prefix="new"))
    world.session()
    assert world.bound("mine") == 2


@pytest.mark.parametrize(("ahead", "numbers"), [(3, [["4", "3"]]), (9, [])])
def test_nodes_for_a_whole_backlog_are_no_advice_for_one_pod(world: SessionWorld, ahead: int, numbers: list) -> None:
    world.nodes(1, cpu=4)
    world.running("runs", on="n-0", cpu=4)
    for number in range(ahead):
        world.gang(f"ahead-{number}", cpu=4, min_resources=None)
    world.gang("mine", cpu=4, min_resources=None)
    world.session()

    assert [re.findall(r"(?<!-)\d+", each) for each in helps(world, "mine")] == numbers


def test_further_nodes_get_the_pods_of_daemon_sets(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    agent = world.pod("agent", cpu=1)
    agent["metadata"]["ownerReferences"] = [{"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "d", "uid": "d"}]
    agent["spec"] |= {"nodeName": "n-0", "schedulerName": "default-scheduler"}
    world.gang("halves", pods=3, cpu=2, min_resources=None)
    world.session()

    assert "2 more nodes like n-0" in helps(world, "halves")


def test_advice_is_reported_as_it_is_found(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.running("runs", on="n-0", cpu=4)
    world.gang("waits", cpu=4, min_resources=None)
    world.session()
    reports = []

    Branch(partial(what_helps, world.cache, world.scheduler, {"key": "default/waits"})).answer(120.0, reports.append)

    assert [(each["tried"], len(each["found"])) for each in reports] == [(0, 0), (1, 0), (2, 1)]


@pytest.mark.limit
def test_nobody_is_told_to_wait_for_a_job_on_a_dead_node() -> None:
    world = Mixed(conf=GUIDE, evicts="reclaim,", h100=3).teams(capability={GPU: 16})
    world.submit("a-lost", on=["h100-0"])
    world.submit("a-runs")
    world.add_node("h100", 0, **DEAD)
    world.submit("a-waits")

    assert [each for each in helps(world, "a-waits") if "wait for" in each] == ["wait for default/a-runs to end"]
    world.stop("a-runs-0")
    world.wait()
    assert world.placed("a-waits") == 1


@pytest.mark.limit(parent=False)
def test_a_capability_is_raised_by_no_more_than_starts_the_job(world: SessionWorld) -> None:
    world.nodes(4, cpu=4)
    world.queue("small", capability={"cpu": 4})
    world.gang("grows", pods=2, min_member=1, cpu=3, queue="small", on=["n-0"], phase="Running")
    world.gang("admitted", pods=0, min_member=1, min_resources={"cpu": 1}, queue="small", phase="Inqueue")
    world.session()

    assert helps(world, "grows")[0] == "raise the capability of queue small (cpu from 4 to 6)"


@pytest.mark.parametrize("wide", [False, True])
def test_advice_that_works_by_evicting_names_the_victims(wide: bool) -> None:
    found = [
        {"change": "this", "nodes": [("n-0", 1)], "evicts": [("default/low", 2)]},
        {"change": "that", "nodes": [("n-0", 1)], "evicts": []},
    ]

    evicting, other = words.helps({"found": found, "untried": 0}, wide)

    assert "2 pods of default/low" in evicting
    assert "evict" not in other
    assert ("n-0" in evicting) == wide
