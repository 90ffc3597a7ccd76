"""Admission, evictions and reservations agree with `allocate` on whether a gang fits, and see the same limits."""

import json

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.constraints import RACK
from tests.matrix.situations import PREEMPT_ACTIONS, SHARE_PLUGINS, require, small_jobs, state_of
from vcsched.kube import keys
from vcsched.simulator.gangs import role

GPU = keys.NVIDIA_GPU
EVICTING_ACTIONS = (*PREEMPT_ACTIONS, "reclaim", "gangreclaim")


def add_unequal_gang(cluster: Cluster, **options) -> None:
    """Add a gang whose first pod fits both of the nodes n0 and n1, and whose second pod fits only n0."""
    gang = cluster.gang("big", pods=2, cpu=4, **options)
    gang.pods[1]["spec"]["nodeSelector"] = {keys.HOSTNAME: "n0"}


@pytest.mark.parametrize("action", EVICTING_ACTIONS)
def test_pods_are_evicted_for_a_gang_of_unequal_pods_that_allocate_would_place(action):
    cluster = Cluster(configuration(evicts=action, shares="capacity"))
    cluster.queue("b", deserved={"cpu": 8})
    for node in ("n0", "n1"):
        cluster.node(node, cpu=4)
        cluster.gang(f"on-{node}", cpu=4, priority_class="low")
        cluster.step()

    add_unequal_gang(cluster, **({"priority_class": "high"} if "preempt" in action else {"queue": "b"}))
    cluster.settle()

    assert cluster.nodes_of("big") == ["n0", "n1"], state_of(cluster)


@pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])
def test_a_gang_with_a_launcher_reclaims_in_a_queue_that_deserves_only_gpus(action):
    cluster = Cluster(configuration(evicts=action, shares="capacity"))
    cluster.node("n", cpu=8, resources={GPU: 2})
    cluster.queue("b", deserved={GPU: 2})
    cluster.gang("borrower", pods=2, min_member=1, cpu=1, requests={GPU: 1})
    cluster.step()

    cluster.gang("big", queue="b", cpu=1, roles={"launcher": 1, "worker": role(1, requests={GPU: 2})})
    cluster.settle()

    assert cluster.nodes_of("big") == ["n", "n"], state_of(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("shares", SHARE_PLUGINS)
@pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])
@pytest.mark.parametrize("with_launcher", [("a",), ("b",), ("a", "b")], ids="+".join)
def test_a_launcher_without_gpus_hinders_reclaim_neither_in_the_victim_nor_in_the_winner(with_launcher, action, shares):
    cluster = Cluster(configuration(evicts=action, shares=shares))
    cluster.nodes(2, cpu=64, resources={GPU: 2})
    for queue in "ab":
        cluster.queue(queue, deserved={GPU: 2})

    for name, queue in (("x", "a"), ("y", "a"), ("big", "b")):
        roles = {"launcher": 1} if queue in with_launcher else {}
        cluster.gang(name, queue=queue, cpu=1, roles=roles | {"worker": role(2, requests={GPU: 1})})
        cluster.step(times=2)
    cluster.settle()

    assert len(cluster.nodes_of("big")) == 2 + ("b" in with_launcher), state_of(cluster)
    assert sorted(len(cluster.nodes_of(name)) for name in "xy") == [0, 2 + ("a" in with_launcher)]


@pytest.mark.slow
def test_nodes_are_reserved_for_a_gang_of_unequal_pods_that_allocate_would_place():
    cluster = Cluster(configuration())
    for node, seconds in (("n0", 1000), ("n1", 2000)):
        cluster.node(node, cpu=4)
        cluster.gang(f"on-{node}", cpu=4, run_seconds=seconds, spec={"activeDeadlineSeconds": seconds})
        cluster.step()
    add_unequal_gang(cluster)
    cluster.step(100, times=8)

    cluster.gang("endless", cpu=1)
    cluster.step(100, times=14)

    assert cluster.nodes_of("big") == ["n0", "n1"], state_of(cluster)


@pytest.mark.parametrize("repels", ["the gang", "the newcomer"])
@pytest.mark.parametrize("cpu", [1, None], ids=["with requests", "best effort"])
def test_a_reserved_node_takes_only_pods_that_anti_affinity_lets_the_gang_join(repels, cpu):
    def away_from(app):
        term = {"topologyKey": keys.HOSTNAME, "labelSelector": {"matchLabels": {"app": app}}}
        return {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}

    cluster = Cluster(configuration())
    cluster.nodes(2, cpu=8, resources={GPU: 1})
    cluster.gang("first", pods=2, cpu=1, requests={GPU: 1})
    cluster.step()
    of_gang, of_newcomer = (away_from("web"), {}) if repels == "the gang" else ({}, away_from("train"))
    cluster.gang("big", pods=2, cpu=1, requests={GPU: 1}, labels={"app": "train"}, **of_gang)
    cluster.step(100, times=8)
    require(cluster.job("big").reserved, "the gang has reserved no node")

    cluster.gang("hostile", cpu=cpu, labels={"app": "web"}, **of_newcomer)
    cluster.gang("harmless", cpu=cpu, labels={"app": "other"}, **away_from("nobody"))
    cluster.step(times=2)
    assert (len(cluster.nodes_of("hostile")), len(cluster.nodes_of("harmless"))) == (0, 1)

    cluster.jobs.finish("first")
    cluster.step(times=2)
    assert cluster.nodes_of("big") == ["n-0", "n-1"], state_of(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("action", EVICTING_ACTIONS)
@pytest.mark.parametrize("obstacle", ["selector", "size", "rack", "port"])
def test_a_gang_that_no_eviction_could_place_does_not_take_the_admission_of_one_that_can(action, obstacle):
    cluster = Cluster(configuration(evicts=action, shares="capacity"))
    cluster.queue("b", deserved={"cpu": 8})
    for node in ("A", "B"):
        cluster.node(node, cpu=4, labels={RACK: node})
        cluster.gang(f"on-{node}", cpu=4, priority_class="low")
        cluster.step()
    claimant = {"priority_class": "high"} if "preempt" in action else {"queue": "b"}
    options = {
        "selector": {"pods": 2, "cpu": 4, "spec": {"nodeSelector": {RACK: "C"}}},
        "size": {"pods": 1, "cpu": 8},
        "rack": {"pods": 2, "cpu": 4, "annotations": {keys.TOPOLOGY_REQUIRED: RACK}},
        "port": {"pods": 4, "cpu": 2},
    }[obstacle]
    hopeless = cluster.gang("hopeless", **options, **claimant)
    for pod in hopeless.pods if obstacle == "port" else ():
        pod["spec"]["containers"][0]["ports"] = [{"containerPort": 80, "hostPort": 80}]
    cluster.step(times=2)
    assert cluster.job("hopeless").phase == "Pending"

    cluster.gang("big", pods=2, cpu=4, **claimant)
    cluster.step(times=6)

    assert cluster.nodes_of("big") == ["A", "B"], state_of(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("shares", SHARE_PLUGINS)
def test_only_as_many_gangs_without_pods_are_admitted_as_their_queue_can_reclaim_for(shares):
    cluster = Cluster(configuration(evicts="reclaim", shares=shares))
    cluster.node("n", cpu=64, resources={GPU: 8})
    for queue in ("rich", "poor"):
        cluster.queue(queue, deserved={GPU: 4})
    cluster.gang("rich", pods=8, min_member=1, queue="rich", cpu=1, requests={GPU: 1})
    cluster.step(times=2)

    pods = {}
    for name in ("first", "second"):
        pods[name] = cluster.gang(name, pods=4, queue="poor", cpu=1, requests={GPU: 1}).pods
        for pod in pods[name]:
            cluster.delete(pod)
    cluster.step(times=3)
    assert [cluster.job(name).phase for name in pods] == ["Inqueue", "Pending"]

    for pod in pods["first"]:
        cluster.replace_pod(pod)
    cluster.settle()
    assert (len(cluster.nodes_of("first")), len(cluster.victims)) == (4, 4), state_of(cluster, "first")


@pytest.mark.parametrize("shares", SHARE_PLUGINS)
def test_a_gang_that_loses_several_pods_at_once_keeps_an_equal_one_from_admission(shares):
    cluster = Cluster(configuration(shares=shares))
    cluster.nodes(4, cpu=4)
    first = cluster.gang("first", pods=4, cpu="3500m")
    cluster.step(times=3)
    for pod in cluster.gang("second", pods=3, cpu="3500m").pods:
        cluster.delete(pod)
    cluster.step(times=2)

    for pod in first.pods[:3]:
        cluster.delete(pod)
    cluster.step(times=5)
    for pod in first.pods[:3]:
        cluster.replace_pod(pod)
    cluster.step(times=2)

    assert (len(cluster.nodes_of("first")), cluster.job("second").phase) == (4, "Pending")


@pytest.mark.slow
@pytest.mark.parametrize("action", PREEMPT_ACTIONS)
@pytest.mark.parametrize("nodes", [1, 2], ids=["on one node", "on two nodes"])
def test_a_limit_in_a_node_group_is_relieved_by_evicting_what_counts_against_it(action, nodes):
    cluster = Cluster(configuration(evicts=action, plugins=[{"name": "nodegroup"}]))
    queue = cluster.queue("a", annotations={keys.NODE_GROUP_LIMITS: json.dumps({"g": {"cpu": "4"}})})
    queue["spec"]["affinity"] = {"nodeGroupAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": ["g"]}}
    cluster.nodes(3, cpu=8, labels={keys.NODE_GROUP: "g"})
    for number, job in enumerate(small_jobs(2)):
        cluster.gang(job, queue="a", cpu=2, priority_class="low", node_selector={keys.HOSTNAME: f"n-{number % nodes}"})
    cluster.step(times=2)

    cluster.gang("big", queue="a", cpu=4, priority_class="high")
    cluster.settle()

    assert (len(cluster.nodes_of("big")), len(cluster.victims)) == (1, 2), state_of(cluster)


@pytest.mark.parametrize("action", EVICTING_ACTIONS)
@pytest.mark.parametrize("partitions", [3, 24])
def test_victims_come_from_one_sub_group_where_that_suffices(action, partitions):
    cluster = Cluster(configuration(evicts=action, shares="capacity"))
    cluster.queue("b", deserved={"cpu": 8})
    nodes = [node["metadata"]["name"] for node in cluster.nodes(2 * partitions, cpu=4)]
    low = cluster.gang("low", pods=len(nodes), min_member=2, cpu=4, priority_class="low", on=nodes)
    policy = {"name": "pair", "subGroupSize": 2, "minSubGroups": 1, "matchLabelKeys": ["pair"]}
    low.group["spec"]["subGroupPolicy"] = [policy]
    for number, pod in enumerate(low.pods):
        pod["metadata"]["labels"]["pair"] = str(number % partitions)
    cluster.step()

    cluster.gang("big", pods=2, cpu=4, **({"priority_class": "high"} if "preempt" in action else {"queue": "b"}))
    cluster.step(times=8)

    pairs = [int(victim.pod.rpartition("-")[2]) % partitions for victim in cluster.victims]
    assert (len(cluster.nodes_of("big")), len(pairs), len(set(pairs))) == (2, 2, 1), state_of(cluster)
