"""Queues, GPU types and request pods on a cluster that scales."""

import pytest

from tests.support.autoscaling import scaled_pools
from tests.support.autoscaling.scaled_pools import DEADLINE_S, PURCHASE_S, has_pods, running, settled_size, zonal
from tests.support.autoscaling.scaled_queues import EACH_PLUGIN, cluster_with, conf, forbid_request_pods
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.objects import GPU
from tests.system.week.scaling.cloud import Pool

__all__ = ["cluster_with", "conf"]

pytestmark = pytest.mark.slow


@EACH_PLUGIN
def test_a_guarantee_is_lent_while_the_pool_can_grow_and_reclaimed_at_its_maximum(cluster_with):
    cluster = cluster_with(Pool("gpu", 2))
    cluster.set_guarantee("b", 8)
    cluster.workloads.vcjob("borrower", "a", size=2, gpus=8)
    assert has_pods(cluster, "borrower", 2, PURCHASE_S)

    assert cluster.starts(cluster.submit("owner", "b", gpus=8), PURCHASE_S)


@pytest.mark.parametrize("conf", ["shipped"], indirect=True)
def test_a_queue_that_is_refused_its_guarantee_gets_the_next_free_gpus(cluster_with):
    cluster = cluster_with(Pool("gpu", 1))
    cluster.set_guarantee("b", 8)
    cluster.submit_array("sweep", "a", [3 * MINUTE + 20 * n for n in range(12)], gpus=2)
    cluster.run(PURCHASE_S)

    owner = cluster.submit("owner", "b", gpus=8)

    assert cluster.starts(owner, 400), cluster.why(owner)  # the longest task


@EACH_PLUGIN
def test_a_guarantee_in_a_fixed_pool_stays_free_beside_a_pool_that_scales(cluster_with):
    cluster = cluster_with(Pool("cpu", 8, model=""))
    cluster.set_guarantee("b", 8)
    for name in "h0", "h1":
        cluster.nodes.add(name, "h100", zone="a")
    running(cluster, "etl", cpu=20)

    jobs = [cluster.submit(f"train-{number}", "a", gpus=8) for number in range(2)]
    cluster.run(PURCHASE_S)

    assert sum(job.is_running for job in jobs) == 1


@EACH_PLUGIN
def test_a_vcjob_buys_nodes_when_its_queue_falls_below_its_capability(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_capability("a", 24)
    first = running(cluster, "first", gpus=8)
    cluster.workloads.vcjob("train", "a", size=3, gpus=8)
    assert settled_size(cluster) == 1

    cluster.cancel(first)

    assert has_pods(cluster, "train", 3, 2 * PURCHASE_S)


def test_a_job_without_a_type_buys_none_of_which_its_queue_has_enough(cluster_with):
    cluster = cluster_with(Pool("h100", 8), Pool("a100", 8, model="a100"))
    cluster.set_capability("a", 16, model="h100")
    cluster.set_capability("b", 8, model="a100")
    running(cluster, "first", gpus=8, model="h100")

    jobs = [cluster.submit("gang", "a", size=2, gpus=8), *cluster.submit_array("sweep", "a", [HOUR] * 3, gpus=8)]

    assert cluster.run(PURCHASE_S, lambda: all(job.is_running for job in jobs))
    assert len(cluster.cloud.bought) == 6


def test_a_capability_of_a_type_limits_purchases_from_zero(cluster_with):
    cluster = cluster_with(Pool("h100", 8), Pool("a100", 8, model="a100"))
    cluster.set_capability("a", 16, model="h100")

    jobs = [cluster.submit(f"train-{number}", "a", gpus=8, model="h100") for number in range(5)]
    cluster.run(2 * PURCHASE_S)

    assert (sum(job.is_running for job in jobs), len(cluster.cloud.bought)) == (2, 2)


@pytest.mark.parametrize(("conf", "team"), [("gangreclaim", "b"), ("preempt", "a")], indirect=["conf"])
@pytest.mark.parametrize("maximum", [2, 3])
def test_other_actions_evict_only_at_the_maximum(cluster_with, team, maximum):
    cluster = cluster_with(Pool("gpu", maximum))
    cluster.submit("one", "a", gpus=8)
    running(cluster, "two", gpus=8)

    assert cluster.starts(cluster.submit("urgent", team, gpus=8, priority="high"), PURCHASE_S)
    assert len(cluster.evicted) == 3 - maximum


@pytest.mark.parametrize("conf", ["preempt"], indirect=True)
def test_a_job_at_its_capability_preempts_without_a_wait(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_capability("a", 8)
    running(cluster, "first", gpus=8)

    cluster.submit("urgent", "a", gpus=8, priority="high")

    assert cluster.run(3, lambda: cluster.evicted)


@pytest.mark.parametrize("conf", ["shipped"], indirect=True)
def test_a_gang_of_the_whole_pool_starts_although_small_jobs_keep_arriving(cluster_with):
    cluster = cluster_with(Pool("gpu", 3))
    for at_s in range(1, HOUR, 3 * MINUTE):
        cluster.clock.after(at_s, lambda name: cluster.submit(name, "a", gpus=8, work_s=8 * MINUTE), f"small-{at_s}")
    cluster.run(10 * MINUTE)

    assert cluster.starts(cluster.submit("train", "b", size=3, gpus=8), 30 * MINUTE)


@pytest.mark.parametrize("conf", ["eager"], indirect=True)
def test_a_small_job_buys_elsewhere_and_leaves_a_reserved_gang_its_zone(cluster_with):
    cluster = cluster_with(*zonal(a=2, b=8), period_s=10)
    long = running(cluster, "long", gpus=8, zone="a")
    gang = cluster.submit("train", "a", size=2, gpus=8, zone="a")
    cluster.run(5 * MINUTE)

    assert cluster.starts(cluster.submit("small", "a", gpus=2), PURCHASE_S)
    cluster.cancel(long)
    assert cluster.starts(gang, MINUTE)


@pytest.mark.parametrize("conf", ["eager"], indirect=True)
def test_a_reservation_that_nobody_contests_gives_up_its_empty_node(cluster_with):
    cluster = cluster_with(Pool("gpu", 2))
    running(cluster, "long", gpus=8)
    cluster.submit("train", "a", size=2, gpus=8)

    cluster.run(6 * HOUR)

    assert scaled_pools.time_with_empty_nodes_s(cluster) <= HOUR


@pytest.mark.parametrize("min_runtime_s", [0, 40 * MINUTE])
def test_a_gang_buys_the_last_node_and_reclaims_the_rest_of_its_share(cluster_with, min_runtime_s):
    cluster = cluster_with(Pool("gpu", 4))
    for name in "xyz":
        running(cluster, name, gpus=8, min_runtime_s=min_runtime_s)

    assert cluster.starts(cluster.submit("train", "b", size=2, gpus=8), min_runtime_s + 2 * PURCHASE_S)
    assert len(cluster.evicted) == 1


def test_its_new_node_stays_while_the_victim_writes_a_checkpoint(cluster_with, monkeypatch):
    monkeypatch.setattr("tests.system.week.cluster.kubelets._SHUTDOWN_S", 2 * MINUTE)
    cluster = cluster_with(Pool("gpu", 4))
    for name in "xyz":
        running(cluster, name, gpus=8)
    gang = cluster.submit("train", "b", size=2, gpus=8)
    assert cluster.run(2 * PURCHASE_S, lambda: cluster.evicted)
    bought = len(cluster.cloud.bought)

    assert cluster.starts(gang, 130)
    assert (len(cluster.evicted), len(cluster.cloud.bought)) == (1, bought)


@pytest.mark.parametrize("conf", ["shipped"], indirect=True)
def test_a_reserved_gang_keeps_a_drained_node_for_hours_while_others_ask_for_it(cluster_with):
    cluster = cluster_with(Pool("gpu", 3), period_s=5 * MINUTE)
    for hours in 1, 3, 9:
        running(cluster, f"for-{hours}", gpus=8, work_s=hours * HOUR, estimate_s=hours * HOUR)
    gang = cluster.submit("train", "a", size=2, gpus=8)
    cluster.run(30 * MINUTE)
    cluster.submit_array("sweep", "a", [5 * HOUR] * 4, gpus=8)

    assert cluster.starts(gang, 3 * HOUR), cluster.why(gang)


def test_plan_names_the_victims_for_the_case_that_no_nodes_come(cluster_with):
    cluster = cluster_with(Pool("gpu", 2))
    running(cluster, "borrower", size=2, gpus=8)

    why = cluster.plan("owner", "b", gpus=8).why

    assert why.sentence == "it would ask the autoscaler for nodes; if none come, it evicts 2 pods of a/borrower"


@pytest.mark.parametrize("later_s", [0, 20])
def test_nobody_is_evicted_while_nodes_come_for_a_gang_above_the_maximum(cluster_with, later_s):
    cluster = cluster_with(Pool("gpu", 7))
    running(cluster, "borrower", size=4, gpus=8)
    cluster.submit("huge", "a", size=8, gpus=8, cpu=2)
    cluster.run(later_s)

    assert cluster.starts(cluster.submit("owner", "b", size=2, gpus=8), 2 * PURCHASE_S)
    assert cluster.evicted == []


def test_later_jobs_do_not_keep_a_gang_above_the_maximum_from_giving_up(cluster_with):
    cluster = cluster_with(Pool("h100", 3), Pool("a100", 8, model="a100", boots_s=(10 * MINUTE,)))
    gang = cluster.submit("big", "a", size=4, gpus=8, model="h100")
    cluster.submit("other", "b", size=2, gpus=8, model="a100")

    assert cluster.run(PURCHASE_S, lambda: "did not grow" in cluster.why(gang))


def test_a_gang_asks_with_its_own_pods_if_request_pods_are_forbidden(cluster_with, monkeypatch):
    forbid_request_pods(monkeypatch)
    cluster = cluster_with(*zonal(a=4))

    assert cluster.starts(cluster.submit("train", "a", size=2, gpus=8, one_zone=True), PURCHASE_S)


def test_a_job_that_needs_too_many_request_pods_gets_none_and_stops_no_other(cluster_with, monkeypatch):
    monkeypatch.setattr("vcsched.policies.autoscaler.request_pods.MOST", 4)
    cluster = cluster_with(*zonal(a=8))
    large = cluster.submit("large", "a", size=5, gpus=8, one_zone=True)

    running(cluster, "small", "a", size=2, gpus=8, one_zone=True)

    assert "may have only 4 request pods" in cluster.why(large)
    assert len(cluster.past_request_pods) == 2


@pytest.mark.parametrize("conf", ["reference"], indirect=True)
def test_the_reference_profile_detects_no_autoscaler(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))

    gang = cluster.submit("train", "a", size=2, gpus=8)
    cluster.run(10)

    assert f"no node offers {GPU}" in cluster.why(gang)


def test_a_quota_that_refuses_the_request_pods_of_one_gang_leaves_others_theirs(cluster_with, monkeypatch):
    forbid_request_pods(monkeypatch, containing=b'"cpu":"64"')
    cluster = cluster_with(*zonal(a=4, b=4))
    cluster.submit("large", "a", size=2, cpu=64, one_zone=True)
    cluster.run(20)

    running(cluster, "train", "b", size=3, gpus=8, one_zone=True)

    assert len(cluster.cloud.bought) == 3


@pytest.mark.parametrize("conf", ["shipped"], indirect=True)
def test_a_broken_gang_gets_its_one_new_node_before_a_queue_that_has_nothing(cluster_with):
    cluster = cluster_with(Pool("gpu", 3, boots_s=(90, 90, 90, 8 * MINUTE)))
    gang = running(cluster, "train", size=3, gpus=8)
    cluster.cloud.terminate(gang.pods[0].node)
    cluster.run(2 * MINUTE)

    cluster.submit("small", "b", gpus=1, priority="high")

    assert cluster.starts(gang, 8 * MINUTE)


def forge_purchase(cluster, pod, ahead_s=0):
    cluster.autoscaler.events.send(pod, "Normal", "TriggeredScaleUp", "forged", ahead_s)


def test_purchases_for_unknown_pods_do_not_delay_a_reclaim(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))
    running(cluster, "borrower", size=3, gpus=8)
    cluster.submit("huge", "a", size=8, gpus=8, cpu=2)
    cluster.run(MINUTE)
    for at_s in range(1, HOUR, MINUTE):
        cluster.clock.after(at_s, forge_purchase, cluster, {"metadata": {"namespace": "a", "name": "x", "uid": "x"}})

    assert cluster.starts(cluster.submit("owner", "b", size=2, gpus=6), 10 * MINUTE)


@pytest.mark.parametrize(("gangs", "ahead_s", "within_s"), [(1, HOUR, 10 * MINUTE), (9, 0, DEADLINE_S + PURCHASE_S)])
def test_forged_purchases_for_huge_gangs_do_not_prevent_a_reclaim(cluster_with, gangs, ahead_s, within_s):
    cluster = cluster_with(Pool("gpu", 2))
    running(cluster, "borrower", size=2, gpus=8)

    def submit(name):
        huge = cluster.submit(name, "a", size=3, gpus=8)
        cluster.clock.after(6, lambda: forge_purchase(cluster, huge.pods[0].obj, ahead_s))

    for number in range(gangs):
        cluster.clock.after(1 + number * 3 * MINUTE, submit, f"huge-{number}")
    cluster.run(MINUTE)

    assert cluster.starts(cluster.submit("owner", "b", gpus=8), within_s)


def test_a_job_does_not_wait_for_spare_nodes_that_its_affinity_excludes(cluster_with):
    cluster = cluster_with(Pool("a", 2), Pool("b", 1, zones=("b",), boots_s=(10 * MINUTE,)))
    running(cluster, "borrower", size=2, gpus=8, zone="a")
    cluster.submit("huge", "a", size=8, gpus=8, zones=("b", "c"))

    assert cluster.starts(cluster.submit("owner", "b", gpus=8, zones=("a",)), PURCHASE_S)


@pytest.mark.parametrize("conf", ["nodegroup"], indirect=True)
def test_each_queue_buys_only_in_its_node_group(cluster_with):
    cluster = cluster_with(*(Pool(team, 4, group=team) for team in "ab"))

    for team in "ba":
        cluster.set_node_groups(team, team)
        assert cluster.starts(cluster.submit("train", team, size=2, gpus=6), PURCHASE_S)

    assert [machine.pool.name for machine in cluster.cloud.bought] == ["b", "b", "a", "a"]


@pytest.mark.parametrize("conf", ["nodegroup"], indirect=True)
def test_a_gang_starts_although_the_autoscaler_does_not_know_its_node_group(cluster_with, monkeypatch):
    cluster = cluster_with(Pool("gpu", 4))
    cluster.set_node_groups("a", "a")
    buy, late = cluster.cloud.buy, Pool("gpu", 4, group="a").labels
    monkeypatch.setattr(cluster.cloud, "buy", lambda pool, zone, labels, final: buy(pool, zone, labels, final | late))

    assert cluster.starts(cluster.submit("train", "a", size=2, gpus=8), 10 * MINUTE)


@pytest.mark.parametrize("conf", ["shipped"], indirect=True)
def test_a_fixed_pool_that_was_extended_keeps_its_guarantee_over_a_restart(cluster_with):
    cluster = cluster_with(Pool("cpu", 8, model=""))
    cluster.set_guarantee("b", 8)
    cluster.nodes.add("h0", "h100", zone="a")
    gang = cluster.submit("train", "a", size=2, gpus=8)
    cluster.run(20 * MINUTE)
    for name in "h1", "h2":
        cluster.nodes.add(name, "h100", zone="a")
    assert cluster.starts(gang, MINUTE)

    cluster.restart_scheduler()

    assert not cluster.starts(cluster.submit("more", "a", gpus=8), PURCHASE_S)


@pytest.mark.parametrize("conf", ["shipped"], indirect=True)
def test_a_pool_that_scales_lends_a_guarantee_after_a_restart(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_guarantee("b", 8)
    running(cluster, "first", gpus=4)

    cluster.restart_scheduler()

    assert cluster.starts(cluster.submit("more", "a", gpus=4), 10)


def test_a_pod_that_seems_to_fit_the_nodes_of_a_booting_gang_evicts_nobody(cluster_with):
    cluster = cluster_with(Pool("gpu", 8, boots_s=(60, 60, 400, 500)))
    gang = cluster.submit("train", "a", size=3, gpus=8, one_zone=True)
    cluster.run(3 * MINUTE)
    small = cluster.submit("small", "b", gpus=1)

    assert cluster.run(15 * MINUTE, lambda: gang.is_running and small.is_running)
    assert cluster.evicted == []


@pytest.mark.parametrize("conf", ["sharing"], indirect=True)
@pytest.mark.parametrize("size", [1, 2])
def test_an_owner_evicts_nobody_while_the_last_nodes_boot_for_a_borrower(cluster_with, size):
    cluster = cluster_with(Pool("gpu", 2 + size, boots_s=(150,)))
    running(cluster, "old", size=2, gpus=8)
    cluster.run(HOUR)
    cluster.submit("new", "a", size=size, gpus=8)
    cluster.run(MINUTE)

    assert cluster.starts(cluster.submit("small", "b", gpus=1), 5 * MINUTE)
    assert cluster.evicted == []
