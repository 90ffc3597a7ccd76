"""Evictions, admission, reservations and `when` lead to a start also where several sessions lie between them."""

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.objects import name_of
from tests.matrix.situations import PREEMPT_ACTIONS, state_of
from vcsched.answers.recorder import Recorder
from vcsched.answers.trials.when import GRAIN, when
from vcsched.cli.when import _lines
from vcsched.kube import keys
from vcsched.simulator.volumes import PROVISIONER

pytestmark = pytest.mark.slow

PROTECTED = {"annotations": {keys.PREEMPTABLE: "false"}}
ONE_HOUR = {"annotations": {keys.RUNNING_ESTIMATE: "1h"}}


def lasts(seconds: int) -> dict:
    return {"run_seconds": seconds, "spec": {"activeDeadlineSeconds": seconds}}


@pytest.mark.parametrize("action", PREEMPT_ACTIONS)
def test_the_replacement_of_a_victim_does_not_take_back_its_attach_slot(action):
    cluster = Cluster(configuration(evicts=action))
    cluster.jobs.replaces_at_once = True
    cluster.storage_class()
    cluster.node("n", cpu=8, labels={keys.ZONE: "z"})
    drivers = [{"name": PROVISIONER, "nodeID": "n", "allocatable": {"count": 1}}]
    cluster.add(
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": "n"}, "spec": {"drivers": drivers}}
    )
    cluster.gang("old", cpu=1, priority_class="low", claims={"data": {"zone": "z"}})
    cluster.step(times=2)

    cluster.gang("big", cpu=1, priority_class="high", claims={"data": {"zone": "z"}})
    cluster.step(times=8)

    assert (cluster.nodes_of("big"), len(cluster.victims)) == (["n"], 1), state_of(cluster)


def two_nodes_of_which_one_is_free_after_100_s(**first) -> Cluster:
    cluster = Cluster(configuration(evicts="preempt"))
    cluster.nodes(2, cpu=2)
    cluster.gang("first", cpu=2, **lasts(100), **first)
    cluster.gang("victim", cpu=2, priority_class="low", **lasts(86_400))
    cluster.step()
    return cluster


@pytest.mark.parametrize("first", [PROTECTED, {"priority_class": "high"}], ids=["protected", "important"])
def test_a_gang_is_admitted_when_preemption_has_become_enough(first):
    cluster = two_nodes_of_which_one_is_free_after_100_s(**first)
    cluster.gang("big", pods=2, cpu=2, priority_class="high")
    cluster.step(10, times=9)
    assert cluster.job("big").phase == "Pending"

    cluster.step(10, times=5)

    assert (len(cluster.nodes_of("big")), len(cluster.victims)) == (2, 1), state_of(cluster)


@pytest.mark.parametrize("options", [{}, {"min_resources": None}], ids=["to admit", "admitted"])
def test_when_counts_an_eviction_that_follows_the_end_of_a_pod(options):
    cluster = two_nodes_of_which_one_is_free_after_100_s(**PROTECTED)
    cluster.gang("big", pods=2, cpu=2, priority_class="high", **options)
    cluster.step(times=2)

    assert 90 <= cluster.ask(when, key="default/big")["seconds"] <= 100


@pytest.mark.parametrize(("first_end_s", "start_s"), [(500, 20_500), (900, 1_500)])
def test_when_counts_a_reservation_that_is_made_between_the_ends_of_pods(first_end_s, start_s):
    cluster = Cluster(configuration())
    cluster.nodes(2, cpu=2)
    cluster.gang("first", cpu=2, **lasts(first_end_s))
    cluster.gang("second", cpu=2, **lasts(1_500))
    cluster.step()
    cluster.gang("big", pods=2, cpu=2)
    cluster.gang("small", cpu=2, **lasts(20_000))
    cluster.step()

    assert cluster.ask(when, key="default/big")["seconds"] == pytest.approx(start_s, abs=5)


@pytest.mark.parametrize("run_s", [10, 3600])
def test_when_finds_the_start_of_each_job_in_a_line(run_s):
    cluster = Cluster(configuration())
    cluster.node("n", cpu=4)
    for name in "abcd":
        cluster.gang(name, cpu=4, **lasts(run_s))
    cluster.step()

    starts = [cluster.ask(when, key=f"default/{name}")["seconds"] for name in "bcd"]

    assert starts == pytest.approx([run_s, 2 * run_s, 3 * run_s], abs=2)


def test_when_does_not_call_a_job_hopeless_that_gets_its_pods_after_admission():
    cluster = two_nodes_of_which_one_is_free_after_100_s(**PROTECTED)
    cluster.gang("vcjob", pods=0, min_member=1, min_resources={"cpu": 2})
    cluster.step()

    (line,) = _lines(cluster.ask(when, key="default/vcjob"), wide=False)

    assert line == "default/vcjob: no estimate; it has no pods yet, so its requests are unknown"


def test_when_answers_during_a_recording(tmp_path):
    cluster = two_nodes_of_which_one_is_free_after_100_s(**PROTECTED)
    cluster.gang("waits", cpu=2, priority_class="low")
    Recorder(str(tmp_path)).begin(cluster.cache, cluster.scheduler, {"seconds": 60})
    cluster.step()

    assert 90 <= cluster.ask(when, key="default/waits")["seconds"] <= 100
    cluster.step(60)  # the recording ends


def add_gang_that_has_lost_a_node(cluster: Cluster, **options) -> None:
    cluster.nodes(2, cpu=4)
    lost = cluster.gang("big", pods=2, cpu=4, **options).pods[0]
    cluster.step(times=2)
    cluster.delete(cluster.get("Node", lost["spec"]["nodeName"]))
    cluster.delete(lost)
    cluster.replace_pod(lost)


@pytest.mark.parametrize("options", [{}, ONE_HOUR, lasts(3600)], ids=["assumed", "estimate", "deadline"])
def test_when_does_not_complete_a_gang_by_the_end_of_its_own_pods(options):
    cluster = Cluster(configuration())
    add_gang_that_has_lost_a_node(cluster, **options)
    cluster.step(times=2)

    answer = cluster.ask(when, key="default/big")

    assert answer["seconds"] is None
    assert answer["why"]


def test_when_lets_the_pods_of_an_incomplete_gang_end_once_it_is_complete():
    cluster = Cluster(configuration())
    cluster.node("other", cpu=4)
    cluster.gang("busy", cpu=4, **lasts(100))
    cluster.step()
    add_gang_that_has_lost_a_node(cluster, **ONE_HOUR)
    cluster.gang("next", pods=2, cpu=4)
    cluster.step(times=2)

    big, following = [cluster.ask(when, key=f"default/{name}")["seconds"] for name in ("big", "next")]

    assert [big, following] == pytest.approx([100, 3700], rel=GRAIN)


@pytest.mark.parametrize(("was_complete", "victims"), [(False, 1), (True, 0)])
def test_when_follows_an_incomplete_gang_whether_its_survivor_is_evicted_or_not(was_complete, victims):
    cluster = Cluster(configuration())
    cluster.node("other", cpu=4)
    cluster.gang("busy", cpu=4, **lasts(1000))
    cluster.step()
    if was_complete:
        add_gang_that_has_lost_a_node(cluster, **ONE_HOUR)
    else:
        cluster.node("only", cpu=4)
        cluster.gang("big", pods=2, cpu=4, on=["only"], phase="Inqueue", **ONE_HOUR)
    for pod in cluster.pods_of("big"):  # only a pod with an owner is expected to be replaced
        pod["metadata"]["ownerReferences"] = [{"apiVersion": "example.com/v1", "kind": "Run", "name": "r", "uid": "r"}]
        cluster.update(pod)
    cluster.gang("next", pods=2, cpu=4)
    cluster.step(times=2)

    big, following = [cluster.ask(when, key=f"default/{name}")["seconds"] for name in ("big", "next")]
    cluster.step(25, times=41)

    assert (len(cluster.victims), len(cluster.nodes_of("big"))) == (victims, 2)
    assert [big, following] == pytest.approx([1000, 4600], rel=GRAIN)


def test_a_gang_that_its_share_has_held_back_reserves_nodes_again_and_starts():
    cluster = Cluster(configuration())
    for name in "ab":
        cluster.queue(name)
    for node in ("A0", "A1", "B0", "B1"):
        cluster.node(node, cpu=2, labels={keys.ZONE: node[0]})
    cluster.storage_class()
    in_b = {"queue": "b", "node_selector": {keys.ZONE: "B"}}
    cluster.gang("own", cpu=1, queue="a", node_selector={keys.ZONE: "A"}, run_seconds=1200)
    cluster.gang("other", pods=2, cpu=2, run_seconds=800, **in_b)
    cluster.step()
    cluster.gang("big", pods=2, cpu=2, queue="a", claims={"data": {"zone": "B"}})
    cluster.step(30, times=22)

    number = 0
    for _ in range(25):
        for _ in range(6 - sum(not cluster.nodes_of(name_of(group)) for group in cluster.of("PodGroup"))):
            number += 1
            cluster.gang(f"s{number}", cpu=1, run_seconds=200 + 70 * (number % 5), **in_b)
        cluster.step(30, times=2)

    assert cluster.nodes_of("big") == ["B0", "B1"], state_of(cluster)


def test_a_gang_gets_what_its_guest_has_left_although_the_report_of_pinned_cpus_lags():
    cluster = Cluster(configuration(plugins=[{"name": "numa-aware"}], lends=True))
    pinned = {"guaranteed": True, "memory": "1Gi", "annotations": {keys.NUMA_TOPOLOGY_POLICY: "single-numa-node"}}
    for node, run_s in (("n0", 700), ("n1", 900)):
        cluster.node(node, cpu=8)
        cluster.numa_topology(node, cpus=8, numa_nodes=1)
        cluster.gang(node, cpu=8, run_seconds=run_s, node_selector={keys.HOSTNAME: node})
    cluster.step()
    cluster.gang("big", pods=2, cpu=5, **pinned)
    cluster.step(50, times=15)
    for name in ("guest-0", "guest-1"):
        (pod,) = cluster.gang(name, cpu=3, node_selector={keys.HOSTNAME: "n0"}, **pinned).pods
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": name, "controller": True}
        pod["metadata"]["ownerReferences"] = [owner]
        cluster.step()
    cluster.gang("young", pods=2, cpu=3)

    cluster.step(20, times=7)
    cluster.step(times=15)

    assert (cluster.nodes_of("big"), len(cluster.victims)) == (["n0", "n1"], 1), state_of(cluster)


def test_a_hold_for_a_bind_says_that_it_waits_for_devices():
    cluster = Cluster(configuration())
    cluster.node("n", cpu=2)
    cluster.device_class()
    cluster.devices("n", 1)
    cluster.claim_template("one")
    cluster.gang("gpu", cpu=2, devices={"gpu": "one"})
    cluster.gang("other", cpu=2)
    cluster.step()

    assert "held for default/gpu, which waits for devices, until" in cluster.why("other")
