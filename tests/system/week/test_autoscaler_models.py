"""The models of the autoscalers do what the real ones do. No scheduler takes part."""

import itertools

import pytest

from tests.system.week.clock import HOUR, MINUTE, Clock
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import Api
from tests.system.week.cluster.nodes import Nodes
from tests.system.week.objects import GPU, ZONE, Job
from tests.system.week.scaling.cloud import NOT_READY, Cloud, Pool
from tests.system.week.scaling.cluster import AUTOSCALERS

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


class Bench:
    """An API server, a cloud and an autoscaler whose idle timer is one minute."""

    def __init__(self, name, pools):
        self.clock, self.is_karpenter, self._numbers = Clock(), name == "karpenter", itertools.count()
        self.api = Api(self.clock, 0)
        self.api.create(manifests.namespace("kube-system"))
        for priority, value in ("high", 1), ("normal", 0), ("scavenger", -100):
            self.api.create(manifests.priority_class(priority, value))
        self.cloud = Cloud(self.api, self.clock, Nodes(self.api, self.clock, None, {}), pools)
        self.autoscaler = AUTOSCALERS[name](self.api, self.clock, self.cloud)
        self.autoscaler.idle_s = MINUTE

    def pod(self, reason="Unschedulable", spec=None, nominated=None, **options):
        pod = manifests.pod_template(Job("", "", **{"gpus": 8} | options))
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": "job"}
        meta = {"name": f"pod-{next(self._numbers)}", "namespace": "kube-system", "ownerReferences": [owner]}
        meta["labels"] = {"app": "x"}
        spec = pod["spec"] | {"schedulerName": "nobody"} | (spec or {})
        pod = self.api.create(manifests.api_object("v1", "Pod", pod["metadata"] | meta, spec=spec))
        self.api.set_status(pod, {"PodScheduled": "False"}, reason, nominatedNodeName=nominated)
        return pod

    def pods(self, count, **options):
        return [self.pod(**options) for _ in range(count)]

    def run(self, seconds, until=lambda: False):
        end = self.clock.now + seconds
        while self.clock.now < end and not until():
            self.clock.advance(end)

    def nodes(self):
        return list(self.api.list("v1", "Node").values())

    def events(self, pod):
        events = self.api.list("v1", "Event").values()
        return [each for each in events if each["involvedObject"]["uid"] == pod["metadata"]["uid"]]


@pytest.fixture(params=AUTOSCALERS)
def bench_of(request):
    return lambda *pools: Bench(request.param, pools)


def outside(zone):
    term = {"matchExpressions": [{"key": ZONE, "operator": "NotIn", "values": [zone]}]}
    return {"affinity": {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [term]}}}}


def one_on_each_node():
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "x"}}}
    return {"affinity": {"podAntiAffinity": {REQUIRED: [term]}}}


@pytest.mark.parametrize(
    ("options", "zones"),
    [
        ({}, "aabb"),
        ({"gpus": 2}, "a"),
        ({"gpus": 2, "spec": one_on_each_node()}, "aabb"),
        ({"gpus": 2, "cpu": 16}, "aabb"),  # the DaemonSet pod takes one of the 32 CPUs
        ({"zone": "b"}, "bbb"),
        ({"spec": outside("a")}, "bbb"),
        ({"model": "a100"}, ""),
        ({"tolerates": False}, ""),
        ({"reason": "Topology"}, ""),
        ({"nominated": "other"}, ""),
    ],
)
def test_it_buys_once_for_unschedulable_pods_and_keeps_the_nodes(bench_of, options, zones):
    bench = bench_of(Pool("a", 3), Pool("b", 3, zones=("b",)))
    bench.pods(4, **options)

    bench.run(10 * MINUTE)

    assert "".join(sorted(node["metadata"]["labels"][ZONE] for node in bench.nodes())) == zones
    assert len(bench.cloud.bought) == len(zones)


def test_a_node_is_tainted_at_first_and_gets_its_gpus_last(bench_of):
    bench, steps = bench_of(Pool("gpu", 1)), []
    bench.pod()
    bench.run(MINUTE, lambda: bench.cloud.bought)
    assert bench.clock.elapsed_s == (5 if bench.is_karpenter else 30)

    for _ in range(3):
        bench.run(30)
        (node,) = bench.nodes()
        steps.append((NOT_READY in str(node["spec"]["taints"]), GPU in node["status"]["allocatable"]))

    assert steps == [(True, False), (False, False), (False, True)]


def test_idle_nodes_are_tainted_and_removed_down_to_the_minimum(bench_of):
    bench = bench_of(Pool("gpu", 4, minimum=1))
    pods = bench.pods(3)
    bench.run(3 * MINUTE)

    for pod in pods:
        bench.api.delete(pod)
    bench.run(80)
    assert str(bench.nodes()).count(bench.autoscaler.REMOVAL_TAINT) == 2
    bench.run(HOUR)

    assert len(bench.nodes()) == 1


def test_only_cluster_autoscaler_keeps_a_nominated_node(bench_of):
    bench = bench_of(Pool("gpu", 1))
    pod = bench.pod()
    bench.run(3 * MINUTE)

    bench.api.set_status(pod, nominatedNodeName="gpu-0")
    bench.run(3 * MINUTE)

    assert len(bench.nodes()) == (0 if bench.is_karpenter else 1)


@pytest.mark.parametrize(("is_protected", "gpus", "evicted"), [(False, 2, 1), (True, 2, 0), (False, 5, 0)])
def test_it_evicts_an_unprotected_pod_that_fits_another_node(bench_of, is_protected, gpus, evicted):
    bench = bench_of(Pool("gpu", 2))
    pods, annotations = bench.pods(2), dict([bench.autoscaler.PROTECTION] * is_protected)
    bench.run(3 * MINUTE)

    for pod, name in zip(pods, bench.cloud.machines, strict=True):
        bench.api.delete(pod)
        bench.pod(gpus=gpus, spec={"nodeName": name}, annotations=annotations)
    bench.run(10 * MINUTE)

    assert (len(bench.autoscaler.evicted), len(bench.nodes())) == (evicted, 2 - evicted)


def test_it_reports_a_purchase_and_repeats_a_refusal_every_five_minutes(bench_of):
    bench = bench_of(Pool("gpu", 1))
    served, refused = bench.pod(cpu=2, priority="high"), bench.pod()

    bench.run(12 * MINUTE)

    purchase, (refusal,) = bench.events(served)[0], bench.events(refused)
    assert (refusal["count"], refusal["source"]["component"]) == (3, bench.autoscaler.NAME)
    if bench.is_karpenter:
        assert purchase["message"] == "Pod should schedule on: nodeclaim/gpu-0"
        assert refusal["message"].endswith("exceed limits for nodepool (NodePool=gpu)")
    else:
        assert purchase["message"] == "pod triggered scale-up: [{gpu 0->1 (max: 1)}]"
        assert refusal["message"] == "pod didn't trigger scale-up: 1 max node group size reached"


def test_a_silent_autoscaler_still_publishes_its_maximum(bench_of):
    bench = bench_of(Pool("gpu", 2))
    bench.autoscaler.events.is_silent = True
    bench.pods(3)

    bench.run(MINUTE)

    assert bench.api.list("v1", "Event") == {}
    if bench.is_karpenter:
        assert bench.api.get("karpenter.sh/v1", "NodePool", "gpu")["spec"]["limits"] == {GPU: "16"}
    else:
        assert (
            "maxSize: 2"
            in bench.api.get("v1", "ConfigMap", "cluster-autoscaler-status", "kube-system")["data"]["status"]
        )


def test_a_stock_out_is_silent_until_the_purchase_is_tried_in_another_zone(bench_of):
    bench = bench_of(Pool("a", 1), Pool("b", 1, zones=("b",)))
    bench.cloud.sold_out.add("a")
    pod = bench.pod()

    bench.run(15 * MINUTE)
    assert bench.nodes() == []
    bench.run(3 * MINUTE)

    assert [node["metadata"]["name"] for node in bench.nodes()] == ["b-0"]
    assert {each["reason"] for each in bench.events(pod)} <= {"Nominated", "TriggeredScaleUp"}


def test_cluster_autoscaler_refuses_other_pods_in_other_loops():
    bench = Bench("cluster-autoscaler", [Pool("gpu", 4, boots_s=(4 * MINUTE,))])
    pods = bench.pods(5)

    bench.run(4 * MINUTE)

    assert sum(any(each["reason"] == "NotTriggerScaleUp" for each in bench.events(pod)) for pod in pods) > 1


def test_cluster_autoscaler_buys_in_one_group_and_returns_to_it_after_its_back_off():
    bench = Bench("cluster-autoscaler", [Pool("large", 1, cpu=64, zones=("b",)), Pool("small", 2)])
    bench.cloud.sold_out, bench.cloud.reports_stock_outs = {"a"}, True
    bench.pod()
    bench.run(6 * MINUTE)
    bench.cloud.sold_out.clear()
    bench.autoscaler.set_maximum(bench.cloud.pools[0], 2)

    bench.pod()
    bench.run(MINUTE)

    assert [machine.pool.name for machine in bench.cloud.bought] == ["small", "large", "small"]


def test_cluster_autoscaler_removes_the_node_of_a_protected_pod_below_its_cutoff():
    bench = Bench("cluster-autoscaler", [Pool("gpu", 1)])
    first = bench.pod()
    bench.run(3 * MINUTE)

    bench.api.delete(first)
    bench.pod(spec={"nodeName": "gpu-0"}, priority="scavenger", annotations=dict([bench.autoscaler.PROTECTION]))
    bench.run(3 * MINUTE)

    assert (len(bench.autoscaler.evicted), bench.nodes()) == (1, [])


def test_cluster_autoscaler_cannot_choose_the_zone_within_a_group():
    bench = Bench("cluster-autoscaler", [Pool("gpu", 2, zones=("a", "b"))])
    bench.pods(2, zone="a")

    bench.run(3 * MINUTE)

    assert [machine.zone for machine in bench.cloud.bought] == ["a", "b"]


def test_a_spot_node_goes_with_its_protected_pod_two_minutes_after_its_notice(bench_of):
    bench = bench_of(Pool("gpu", 1, minimum=1))
    bench.run(2 * MINUTE)
    bench.pod(spec={"nodeName": "gpu-0"}, annotations=dict([bench.autoscaler.PROTECTION]))

    bench.autoscaler.interrupt("gpu-0")
    bench.run(119)
    assert bench.autoscaler.SPOT_TAINT in str(bench.nodes())
    bench.run(1)

    assert (bench.nodes(), bench.api.list("v1", "Pod")) == ([], {})
    assert [end - start for _, start, end in bench.cloud.empty_periods()] == [30]
