"""What is answered about pods, queues, and everything that waits."""

import pytest

from tests.support.answers.explaining import ask
from tests.support.harness import SessionWorld
from vcsched.cli.explain import node, queue, waiting
from vcsched.client.explain import pod, podgroup
from vcsched.simulator.minting import owner_reference


def test_a_pod_is_explained_by_its_gang_and_what_stands_against_it(world: SessionWorld) -> None:
    world.nodes(2, cpu=3)
    world.gang("wide", pods=3, cpu=2)
    world.session()

    told = [ask(world, "pod", f"default/wide-{number}") for number in range(3)]

    assert {each["why"]["stage"] for each in told} == {"does not fit"}
    assert [each["fitsOn"] is not None for each in told] == [True, True, False]
    assert told[2]["nodes"] == {
        "examined": 2,
        "reasons": [{"reason": "Insufficient cpu", "nodes": 2}],
        "remarks": [],
    }
    assert "3 pods created, 0 placed, needs 3" in "\n".join(pod.lines(told[2]))


def test_a_pod_without_a_podgroup_is_asked_for_by_its_own_name(world: SessionWorld) -> None:
    world.nodes(3, cpu=2)
    world.pod("solo", cpu=3)
    world.pod("runs", cpu=1, node="n-0")
    world.pod("gated", cpu=1, gates=["team/quota"])
    world.session()

    assert "the largest node has 2" in ask(world, "pod", "default/solo")["why"]["sentence"]
    assert ask(world, "pod", "default/runs")["why"] is None
    assert "team/quota" in ask(world, "pod", "default/gated")["why"]["sentence"]
    assert ask(world, "pod", "default/nobody") is None


def test_labels_that_no_node_has_are_named(world: SessionWorld) -> None:
    world.node("a", cpu=4, labels={"gpu": "a100", "zone": "z"})
    world.pod("picky", cpu=1, node_selector={"gpu": "h100", "zone": "z"})
    world.session()

    assert "no node has gpu=h100, which its nodeSelector asks for" in "\n".join(
        pod.lines(ask(world, "pod", "default/picky"))
    )


def test_everything_that_waits_is_listed_the_oldest_first(world: SessionWorld) -> None:
    world.nodes(3, cpu=2)
    world.queue("small", capability={"cpu": 1})
    world.gang("runs", pods=1, cpu=1)
    world.gang("limited", pods=2, cpu=1, queue="small")
    world.gang("lost", pods=1, cpu=1, queue="nowhere", namespace="team")
    world.pod("solo", cpu=3)
    world.session()

    told = ask(world, "waiting")

    names = [line.split()[0] for line in waiting.lines(told)]
    assert names == ["NAME", "default/limited", "team/lost", "default/solo"]
    sentences = [each["why"]["sentence"] for each in told["first"]]
    assert all(
        part in said for part, said in zip(("queue small", "does not exist", "largest node"), sentences, strict=True)
    )
    assert [each["podGroup"] for each in ask(world, "waiting", "team")["first"]] == ["team/lost"]
    assert waiting.lines(ask(world, "waiting", "nobody")) == ["Nothing waits."]


@pytest.mark.limit(parent=False)
def test_a_queue_tells_what_it_holds_and_what_waits_in_it(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.queue("small", capability={"cpu": 1})
    world.gang("first", pods=1, cpu=1, queue="small")
    world.gang("second", pods=1, cpu=1, queue="small")
    world.gang("lost", pods=1, cpu=1, queue="nowhere")
    world.session()

    told = ask(world, "queue", "small")

    assert {"resource": "cpu", "used": "1", "limit": "1", "deserved": "1"} in told["queueUsage"]["resources"]
    assert [each["podGroup"] for each in told["waiting"]["first"]] == ["default/second"]
    assert "jobs   2, 1 of them waiting" in queue.lines(told)
    assert "queue nowhere does not exist" in queue.lines(ask(world, "queue", "nowhere"))[0]
    assert ask(world, "queue", "nobody-asks") is None


def test_a_queue_tells_what_it_deserves_and_what_those_below_it_hold(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.queue("root")
    world.queue("a")
    world.queue("b")
    world.gang("many", pods=4, min_member=1, cpu=1, queue="a")
    world.gang("few", pods=4, min_member=1, cpu=1, queue="b")
    world.session()

    assert "       cpu 2 used (deserved 2)" in queue.lines(ask(world, "queue", "a"))
    assert "       cpu 4 used" in queue.lines(ask(world, "queue", "root"))


def test_a_node_tells_what_it_takes_and_who_is_there(world: SessionWorld) -> None:
    world.node("a", cpu=4, taints=["dedicated=infer:NoSchedule"], unschedulable=True)
    world.node("b", cpu=4)
    world.gang("runs", pods=2, cpu=1)
    world.session()

    told = ask(world, "node", "b")

    assert {"resource": "cpu", "free": "2", "of": "4"} in told["resources"]
    assert told["jobs"] == [{"job": "default/runs", "pods": 2}]
    assert "takes  any pod that fits" in node.lines(told)
    assert "cordoned · taint dedicated=infer:NoSchedule" in node.lines(ask(world, "node", "a"))[1]
    assert ask(world, "node", "nobody") is None


def test_a_job_is_explained_by_its_own_name(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    world.replica_set("train", replicas=2, cpu=1)
    world.replica_set("web-7f5580cb38", replicas=2, cpu=1)
    world.session()

    told = ask(world, "job", "default/train")

    assert told["inCacheOnly"]
    assert ask(world, "job", "default/web")["name"] == "default/web-7f5580cb38"  # a Deployment's
    assert ask(world, "job", "default/nobody") is None


def test_a_job_is_known_whose_podgroup_has_a_name_that_nobody_gave(world: SessionWorld) -> None:
    owner = world.replica_set("train", replicas=0, cpu=1)
    group = world.gang("podgroup-77", pods=1, cpu=1).group
    group["metadata"]["ownerReferences"] = [owner_reference(owner)]
    world.session()

    assert ask(world, "job", "default/train")["podGroup"] == "default/podgroup-77"


def test_the_numbers_of_a_reason_are_those_of_now(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.gang("first", pods=1, cpu=1)
    world.gang("large", pods=4, cpu=1, min_resources=None)
    world.session()
    assert "3 of 4 CPUs free" in ask(world, "podgroup", "default/large")["why"]["sentence"]

    world.gang("small", pods=1, cpu=1)
    world.session()

    assert "2 of 4 CPUs free" in ask(world, "podgroup", "default/large")["why"]["sentence"]


def test_what_is_too_large_for_each_node_is_said_once(world: SessionWorld) -> None:
    world.nodes(3, cpu=8)
    world.gang("huge", pods=2, cpu=64)
    world.session()

    shown = "\n".join(podgroup.lines(ask(world, "podgroup", "default/huge")))

    assert "why    pod huge-0 asks cpu 64; the largest node has 8: it can never start as it is\n" in shown
    assert "Insufficient" not in shown


def test_who_asks_for_the_podgroup_of_pods_without_one_is_shown_the_way(world: SessionWorld) -> None:
    world.replica_set("web", 2, cpu=1)
    world.session()

    answer = ask(world, "podgroup", "default/web")

    assert (answer.status, "vcsched explain pod default/web-0" in answer.reason) == (404, True)
    assert ask(world, "podgroup", "default/other") is None


def test_who_waits_since_the_last_session_is_listed_and_who_is_gone_is_not(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    pair = world.gang("pair", pods=2, cpu=1)
    gated = world.gang("gated", pods=1, cpu=1, gates=["example.com/later"])
    world.session()
    assert [each["podGroup"] for each in ask(world, "waiting")["first"]] == ["default/gated"]

    world.delete(pair.pods[0])
    for obj in (gated.pods[0], gated.group):
        world.delete(obj)

    assert [each["podGroup"] for each in ask(world, "waiting")["first"]] == ["default/pair"]


def test_pods_beyond_the_minimum_are_told_what_one_more_needs(world: SessionWorld) -> None:
    world.nodes(2, cpu=3)
    world.replica_set("web", 3, cpu=2)
    world.session(2)

    assert "at most 1 on one node; one more pod needs 2" in ask(world, "job", "default/web")["why"]["sentence"]


def test_a_gang_whose_pods_are_bound_but_do_not_start_is_sent_to_the_kubelet(world: SessionWorld) -> None:
    world.nodes(1, cpu=2)
    world.pod("no-image", cpu=1, node="n-0")["status"]["phase"] = "Pending"
    world.session()

    of_gang = "\n".join(podgroup.lines(ask(world, "job", "default/no-image")))
    of_pod = "\n".join(pod.lines(ask(world, "pod", "default/no-image")))

    assert "scheduled, but 1 pod not started by the kubelet yet" in of_gang
    assert "not started by the kubelet yet" in of_pod


def test_resources_that_only_system_pods_use_are_not_blamed_on_a_scheduler(world: SessionWorld) -> None:
    world.node("small", cpu=2)
    world.pod("dns", node="small", cpu=2, scheduler="default-scheduler")
    world.gang("job", cpu=1)

    world.session()

    assert "pods outside the queues, such as system pods, use 2 of 2" in world.why("job")
