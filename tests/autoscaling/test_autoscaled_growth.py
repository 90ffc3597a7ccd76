"""A job waits while a pool that suits it grows, whatever the events say. Most cases come from the real autoscaler."""

import pytest

from tests.autoscaling.growing_pools import CLUSTER_AUTOSCALER
from tests.support.autoscaling import scaled_queues
from tests.support.autoscaling.scaled_pools import DEADLINE_S, PURCHASE_S, running, settled_size
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.scaling.cloud import Pool
from tests.system.week.scaling.cluster_autoscaler import ClusterAutoscaler
from vcsched.framework.session import Session

pytestmark = pytest.mark.slow

cluster_with, conf = scaled_queues.cluster_with, scaled_queues.conf


@CLUSTER_AUTOSCALER
@pytest.mark.parametrize(("is_reported", "within_s"), [(False, DEADLINE_S + PURCHASE_S), (True, PURCHASE_S)])
def test_a_gang_still_asks_when_the_autoscaler_turns_to_another_group(cluster_with, is_reported, within_s):
    cluster = cluster_with(Pool("dry", 8), Pool("wet", 8, cpu=64, zones=("b",)))
    cluster.cloud.sold_out, cluster.cloud.reports_stock_outs = {"a"}, is_reported
    cluster.autoscaler.new_pod_delay_s = 2 * MINUTE  # its own 15 minutes begin with its order

    assert cluster.starts(cluster.submit("train", "a", size=4, gpus=8), 2 * MINUTE + within_s)


@pytest.mark.parametrize("size", [1, 2])
def test_a_node_is_bought_in_place_of_an_empty_one_that_is_due_for_maintenance(cluster_with, size):
    cluster = cluster_with(Pool("gpu", 8))
    first = running(cluster, "first", size=size, gpus=8)
    cluster.nodes.announce_maintenance("gpu-0", 12 * HOUR, 4 * HOUR)
    cluster.cancel(first)
    job = cluster.submit("train", "a", size=size, gpus=8)

    assert cluster.run(MINUTE, lambda: "waits for nodes" in (why := cluster.why(job)) and "maintenance" in why)
    assert cluster.starts(job, 2 * PURCHASE_S)
    removed = size if cluster.autoscaler.NAME == "karpenter" else 1  # while Karpenter sees no pod, it keeps no node
    assert (settled_size(cluster), len(cluster.cloud.bought)) == (size, size + removed)


@CLUSTER_AUTOSCALER
def test_pods_below_the_cutoff_are_warned_and_stop_no_purchase(cluster_with, monkeypatch):
    events = []
    monkeypatch.setattr(Session, "event", lambda ssn, job, kind, reason, message: events.append((job.priority, reason)))
    cluster = cluster_with(Pool("gpu", 8), idle_s=10 * MINUTE)
    cluster.api.create(manifests.priority_class("scavenger", -100))
    cluster.cancel(running(cluster, "first", size=2, gpus=8))
    low = running(cluster, "low", size=2, gpus=8, priority="scavenger")

    assert events == [(-100, "Expendable")]
    assert "priority is below -10" in cluster.explain(low).warnings[0]
    assert cluster.starts(cluster.submit("train", "b", size=2, gpus=8), PURCHASE_S)
    assert cluster.evicted == []


def test_a_cpu_job_takes_no_node_whose_gpus_have_yet_to_appear(cluster_with):
    cluster = cluster_with(Pool("gpu", 2, boots_s=(9 * MINUTE,)), Pool("cpu", 2, model="", cpu=16))
    gang = cluster.submit("train", "a", size=2, gpus=8, cpu=28)
    cluster.run(7 * MINUTE)

    prep = cluster.submit("prep", "a", cpu=10, tolerates_all=True)

    assert cluster.run(7 * MINUTE, lambda: gang.is_running and prep.is_running)
    assert prep.pods[0].node == "cpu-0"


def test_a_pool_whose_only_node_is_older_than_any_job_scales(cluster_with):
    cluster = cluster_with(Pool("gpu", 8, minimum=1))
    cluster.set_guarantee("b", 8)
    cluster.run(HOUR)

    assert cluster.starts(cluster.submit("one", "a", gpus=8), 10)


@CLUSTER_AUTOSCALER
def test_nobody_is_evicted_from_a_warm_pool_while_the_autoscaler_delays_its_answer(cluster_with):
    cluster = cluster_with(Pool("gpu", 8, minimum=4))
    cluster.autoscaler.new_pod_delay_s = 2 * MINUTE
    cluster.run(HOUR)
    running(cluster, "vision", size=4, gpus=8)

    assert cluster.starts(cluster.submit("speech", "b", size=2, gpus=8), 2 * MINUTE + PURCHASE_S)
    assert cluster.evicted == []


@CLUSTER_AUTOSCALER
@pytest.mark.parametrize(
    ("group", "is_fixed"),
    [
        ("cpu", True),
        ("https://www.googleapis.com/compute/v1/projects/p/zones/a/instanceGroups/cpu-grp", True),
        ("named-otherwise", False),
    ],
)
def test_other_nodes_are_fixed_only_if_those_of_each_group_can_be_told_by_name(
    cluster_with, monkeypatch, group, is_fixed
):
    status = ClusterAutoscaler._status
    monkeypatch.setattr(ClusterAutoscaler, "_status", lambda self, pool: status(self, pool) | {"name": group})
    cluster = cluster_with(Pool("cpu", 8, minimum=1, model=""))
    cluster.nodes.add("owned", "h100", zone="a")
    cluster.set_guarantee("b", 8)
    cluster.run(PURCHASE_S)

    assert cluster.starts(cluster.submit("train", "a", gpus=8), MINUTE) != is_fixed


@CLUSTER_AUTOSCALER
def test_the_back_off_of_another_group_does_not_shorten_a_pause(cluster_with):
    cluster = cluster_with(Pool("h100", 4), Pool("a100", 1, model="a100", zones=("b",)))
    cluster.cloud.sold_out, cluster.cloud.reports_stock_outs = {"b"}, True
    cluster.submit("other", "b", gpus=8, model="a100")
    cluster.submit("big", "a", size=6, gpus=8, model="h100")

    cluster.run(100 * MINUTE)

    assert sum(machine.pool.name == "h100" for machine in cluster.cloud.bought) == 2 * 4


def test_a_pool_that_grows_for_other_pods_does_not_delay_a_reclaim(cluster_with):
    cluster = cluster_with(Pool("gpu", 2), Pool("cpu", 8, model="", boots_s=(12 * MINUTE,)))
    running(cluster, "borrower", size=2, gpus=8)
    cluster.submit("etl", "a", cpu=20)

    assert cluster.starts(cluster.submit("owner", "b", gpus=8), PURCHASE_S)


@pytest.mark.parametrize("cluster_with", ["karpenter"], indirect=True)
def test_the_refusal_of_eks_auto_mode_is_heard(cluster_with):
    cluster = cluster_with(Pool("gpu", 1))
    cluster.autoscaler.events.component = "eks-auto-mode/compute"
    gang = cluster.submit("train", "a", size=2, gpus=8)

    assert cluster.run(MINUTE, lambda: "exceed limits" in cluster.why(gang))
