"""Pods that exclude each other beyond one node: by anti-affinity across a zone, or by an exclusive claim."""

from itertools import count

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.situations import PREEMPT_ACTIONS, state_of
from vcsched.simulator.gangs import role

pytestmark = pytest.mark.slow

ZONE = "topology.kubernetes.io/zone"


def avoiding(app: str) -> dict:
    term = {"labelSelector": {"matchLabels": {"app": app}}, "topologyKey": ZONE}
    return {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}


BIG, SMALL = {"labels": {"app": "big"}}, {"labels": {"app": "small"}}
WHO_AVOIDS = pytest.mark.parametrize(
    ("big", "small"), [(BIG | avoiding("small"), SMALL), (BIG, SMALL | avoiding("big"))], ids=["gang", "small-jobs"]
)


def two_full_zones(small: dict, run_seconds) -> Cluster:
    """Return zones A and B of three nodes, each with two small jobs. `s0` and `s1` run on A0, and so on."""
    cluster = Cluster(configuration())
    for index, node in enumerate(["A0", "A1", "A2", "B0", "B1", "B2"]):
        cluster.node(node, cpu=2, labels={ZONE: node[0]})
        for number in (2 * index, 2 * index + 1):
            cluster.gang(f"s{number}", cpu=1, run_seconds=run_seconds(number), **small)
        cluster.step(times=2)
    return cluster


@WHO_AVOIDS
@pytest.mark.parametrize("restart_at", [0, 14])
def test_a_gang_that_needs_a_zone_without_small_jobs_starts_although_they_keep_arriving(big, small, restart_at):
    """It reserves after 10 minutes, and again at a later restart. Each further job runs for 12 minutes."""
    cluster = two_full_zones(small, lambda number: 60 * (1 + (5 * number) % 12))
    cluster.gang("big", pods=2, cpu=2, **big)

    numbers = count(12)
    for minute in range(max(10, restart_at) + 14):
        waiting = sum(1 for group in cluster.of("PodGroup") if group.get("status", {}).get("phase") != "Running")
        for _ in range(4 - waiting):
            cluster.gang(f"s{next(numbers)}", cpu=1, run_seconds=720, **small)
        if minute == restart_at:
            cluster.restart()
        cluster.step(30, times=2)

    assert len(cluster.nodes_of("big")) == 2, state_of(cluster)


@WHO_AVOIDS
def test_only_the_pods_that_would_exclude_the_gang_are_kept_out_of_its_zone(big, small):
    cluster = two_full_zones(small, lambda number: 3600)
    cluster.gang("big", pods=2, cpu=2, **big)
    cluster.step(100, times=8)
    reserved = set(cluster.job("big").reserved[0])
    (beside,) = {f"{node[0]}{index}" for node in reserved for index in range(3)} - reserved
    there = {"cpu": 1, "node_selector": {"kubernetes.io/hostname": beside}}
    for job in [f"s{number}" for number in range(12) if cluster.nodes_of(f"s{number}") == [beside]]:
        cluster.jobs.finish(job)

    cluster.gang("excludes", **there, **small)
    cluster.gang("harmless", **there)
    cluster.step(times=3)

    assert (cluster.nodes_of("excludes"), cluster.nodes_of("harmless")) == ([], [beside])
    assert "anti-affinity" in cluster.why("excludes")


@WHO_AVOIDS
def test_no_zone_is_reserved_in_which_a_service_excludes_the_gang_for_ever(big, small):
    cluster = two_full_zones(small, lambda number: 3600)
    cluster.node("A3", cpu=1, labels={ZONE: "A"})
    service = cluster.gang("service", cpu=1, **small).pods[0]
    cluster.step(times=2)
    service = cluster.get("Pod", service["metadata"]["name"])
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "service", "uid": "service", "controller": True}
    service["metadata"]["ownerReferences"] = [owner]
    cluster.update(service)

    cluster.gang("big", pods=2, cpu=2, **big)
    cluster.step(100, times=8)

    assert {node[0] for node in cluster.job("big").reserved[0]} == {"B"}


def exclusively(name: str) -> dict:
    """Return the options of JobSet's exclusive placement: one zone, which no other JobSet uses."""

    def term(*expressions):
        selector = {"matchExpressions": [{"key": "job-key"} | each for each in expressions]}
        return {"requiredDuringSchedulingIgnoredDuringExecution": [{"labelSelector": selector, "topologyKey": ZONE}]}

    own, others = {"operator": "In", "values": [name]}, {"operator": "NotIn", "values": [name]}
    affinity = {"podAffinity": term(own), "podAntiAffinity": term({"operator": "Exists"}, others)}
    return {"labels": {"job-key": name}, "affinity": affinity}


@pytest.mark.parametrize("action", PREEMPT_ACTIONS)
@pytest.mark.parametrize("pods", [1, 2])
def test_an_exclusive_gang_evicts_one_zone_and_waits_for_all_its_pods_to_terminate(action, pods):
    cluster = Cluster(configuration(evicts=action))
    cluster.kubelets.shutdown_s = 6
    for zone in "abc":
        nodes = [cluster.node(f"{zone}{index}", cpu=4, labels={ZONE: zone})["metadata"]["name"] for index in range(2)]
        cluster.running(zone, on=nodes, min_member=2, cpu=4, priority_class="low", **exclusively(zone))
    cluster.step()

    cluster.gang("big", pods=pods, cpu=4, priority_class="high", **exclusively("big"))
    cluster.step(times=10)

    assert (len(cluster.nodes_of("big")), len(cluster.victims)) == (pods, 2), state_of(cluster)


def test_two_exclusive_gangs_reserve_different_zones():
    cluster = Cluster(configuration())
    for zone, run_s in (("a", 2000), ("b", 3000)):
        for index in range(4):
            cluster.node(f"{zone}{index}", cpu=4, labels={ZONE: zone})
            cluster.running(f"{zone}{index}", on=f"{zone}{index}", cpu=4, spec={"activeDeadlineSeconds": run_s})
    for name in ("first", "second"):
        cluster.queue(name)
        cluster.gang(name, pods=2, cpu=4, queue=name, **exclusively(name))

    cluster.step(50, times=15)

    zones = [{node[0] for node in cluster.job(name).reserved.nodes} for name in ("first", "second")]
    assert zones in ([{"a"}, {"b"}], [{"b"}, {"a"}])


def test_a_gang_gets_its_exclusive_claim_although_small_jobs_keep_using_it_on_another_node():
    cluster = Cluster(configuration())
    cluster.storage_class()
    for node, cpu in (("n0", 4), ("n1", 4), ("small", 1)):
        cluster.node(node, cpu=cpu, labels={ZONE: "z"})
    cluster.claim("once", zone="z", modes=["ReadWriteOncePod"])
    small = {"cpu": 1, "claims": ["once"], "run_seconds": 200, "node_selector": {"kubernetes.io/hostname": "small"}}
    cluster.gang("first", **small)
    cluster.step()
    cluster.gang("big", roles={"master": role(1, claims=["once"]), "worker": 1}, cpu=4)

    for number in range(15):
        cluster.gang(f"s{number}", **small)
        cluster.step(30, times=2)

    assert cluster.nodes_of("big") == ["n0", "n1"], state_of(cluster)
