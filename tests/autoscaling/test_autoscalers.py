"""A job that the pool could hold starts, no bought node stays empty for long, and the autoscaler breaks no gang.

Each test runs with both autoscalers, with and without team sharing. A node boots in 90 s, and goes after 30 s idle.
"""

import pytest

from tests.support.autoscaling.scaled_pools import (
    DEADLINE_S,
    PURCHASE_S,
    cluster_with,
    has_pods,
    running,
    settled_size,
    time_with_empty_nodes_s,
    zonal,
)
from tests.system.week.clock import DAY, HOUR, MINUTE
from tests.system.week.faults.marks import require
from tests.system.week.objects import GPU, ZONE
from tests.system.week.scaling.cloud import Pool
from tests.system.week.scaling.cluster import AUTOSCALERS

__all__ = ["cluster_with"]

pytestmark = pytest.mark.slow

PROTECTIONS = dict(kind.PROTECTION for kind in AUTOSCALERS.values())
WITH_RECLAIM = pytest.mark.parametrize("conf", ["sharing"])
ALSO_WITHOUT_EVENTS = pytest.mark.parametrize("is_silent", [False, True], ids=["events", "no events"])


@pytest.fixture(params=["shipped", "sharing"])
def conf(request):
    return request.param


def zones_of(cluster, job):
    return {cluster.nodes.list()[pod.node]["metadata"]["labels"][ZONE] for pod in job.placed}


# -- consolidation


def spread_over_two_nodes(cluster, submit):
    """Start two pods of 2 GPUs, and leave each alone on its node for five minutes."""
    filler = running(cluster, "filler", size=2, gpus=6)
    workload = submit()
    cluster.run(MINUTE)
    require([len(each.pods) for each in cluster.cloud.bought] == [2, 2], "each node has one of the pods")
    cluster.cancel(filler)
    cluster.run(5 * MINUTE)
    return workload


def test_scale_down_evicts_no_rank_of_a_running_gang(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))

    gang = spread_over_two_nodes(cluster, lambda: cluster.submit("train", "a", size=2, gpus=2))

    assert (gang.is_running, gang.failures) == (True, 0)
    assert all(PROTECTIONS.items() <= pod.obj["metadata"]["annotations"].items() for pod in gang.pods)


def test_scale_down_evicts_no_rank_of_a_vcjob(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))

    spread_over_two_nodes(cluster, lambda: cluster.workloads.vcjob("train", "a", size=2, gpus=2))

    assert cluster.autoscaler.evicted == []


def test_a_deployment_is_consolidated(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))

    spread_over_two_nodes(cluster, lambda: cluster.workloads.deployment("serve", "a", size=2, gpus=2))

    assert len(cluster.cloud.machines) == 1


def test_a_gang_whose_user_allows_it_is_consolidated(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    key, value = cluster.autoscaler.PROTECTION
    allowed = {key: "false" if value == "true" else "true"}

    gang = spread_over_two_nodes(cluster, lambda: cluster.submit("train", "a", size=2, gpus=2, annotations=allowed))

    assert (gang.is_running, len(cluster.cloud.machines)) == (True, 1)


# -- from zero


@ALSO_WITHOUT_EVENTS
def test_a_gang_is_bound_within_two_sessions_of_its_last_node(cluster_with, is_silent):
    cluster = cluster_with(Pool("gpu", 8, boots_s=(30, 60, 90, 400)), is_silent=is_silent)
    gang = cluster.submit("train", "a", size=4, gpus=8)

    assert cluster.starts(gang, 10 * MINUTE)
    assert gang.running_since <= cluster.cloud.bought[3].ready_at + 1
    assert settled_size(cluster) == len(cluster.cloud.bought) == 4


def test_a_vcjob_starts_from_zero(cluster_with):
    cluster = cluster_with(Pool("gpu", 16))

    cluster.workloads.vcjob("train", "a", size=2, gpus=8)

    assert has_pods(cluster, "train", 2, PURCHASE_S)
    assert settled_size(cluster) == len(cluster.cloud.bought) == 2


def test_a_vcjob_that_needs_the_whole_pool_starts_although_the_pool_shrinks(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))
    cluster.submit("long", "a", size=2, gpus=8, work_s=4 * MINUTE)
    running(cluster, "short", size=2, gpus=8, work_s=20)

    cluster.workloads.vcjob("train", "a", size=4, gpus=8)

    assert has_pods(cluster, "train", 4, 4 * MINUTE + PURCHASE_S)


def test_nodes_are_bought_for_a_later_stage_and_kept_until_its_pods_exist(cluster_with):
    cluster = cluster_with(Pool("gpu", 16))

    cluster.workloads.spark("etl", "a", executors=3, gpus=8, late_s=5 * MINUTE)

    assert has_pods(cluster, "etl", 1, PURCHASE_S)
    assert has_pods(cluster, "etl", 4, 5 * MINUTE + 2)
    assert settled_size(cluster) == len(cluster.cloud.bought) == 3


def test_small_jobs_do_not_take_the_nodes_that_arrive_for_a_gang(cluster_with):
    cluster = cluster_with(Pool("gpu", 4, boots_s=(30, 60, 90, 120)), idle_s=10 * MINUTE)
    gang = cluster.submit("train", "a", size=4, gpus=8)
    for at_s in range(40, 200, 20):
        cluster.clock.after(at_s, lambda name: cluster.submit(name, "a", gpus=2, work_s=120), f"small-{at_s}")

    assert cluster.starts(gang, 200)
    assert gang.running_since <= cluster.cloud.bought[3].ready_at + 1


def test_the_commands_say_that_a_gang_waits_for_nodes_while_they_boot(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    gang = cluster.submit("train", "a", size=2, gpus=8)
    require(cluster.run(PURCHASE_S, lambda: len(cluster.nodes.list()) == 3), "the nodes have registered")

    cluster.run(15)

    assert "will not start" not in cluster.when(gang)
    assert "not-ready" not in f"{cluster.why(gang)} {cluster.helps(gang)}"
    assert "waiting for nodes" in str(cluster.explain(gang).why)
    assert cluster.capacity().marked == {"booting": ["gpu-0", "gpu-1"]}
    assert not any(group.down for group in cluster.capacity().groups)


# -- topology


def test_a_gang_gets_its_lost_node_replaced_in_its_zone(cluster_with):
    cluster = cluster_with(*zonal(a=8, b=8))
    gang = running(cluster, "train", size=3, gpus=8, one_zone=True)
    require(settled_size(cluster) == 3, "no node is spare")
    bought = len(cluster.cloud.bought)

    cluster.cloud.terminate(gang.pods[0].node)

    assert cluster.starts(gang, PURCHASE_S)
    assert (gang.failures, len(zones_of(cluster, gang))) == (1, 1)
    assert (settled_size(cluster), len(cluster.cloud.bought)) == (3, bought + 1)


def test_a_gang_gets_all_its_nodes_in_one_zone_from_zero(cluster_with):
    cluster = cluster_with(*zonal(a=4, b=4, c=4))
    gang = cluster.submit("train", "a", size=4, gpus=8, one_zone=True)

    assert cluster.starts(gang, 2 * PURCHASE_S)
    assert len(zones_of(cluster, gang)) == 1
    assert settled_size(cluster) == len(cluster.cloud.bought) == 4


def test_one_node_is_bought_for_a_gang_that_fits_only_across_zones(cluster_with):
    cluster = cluster_with(*zonal(a=4, b=4))
    cluster.submit("x", "a", gpus=4, zone="a")
    running(cluster, "y", gpus=4, zone="b")

    gang = cluster.submit("train", "a", size=2, gpus=4, one_zone=True)

    assert cluster.starts(gang, PURCHASE_S)
    assert settled_size(cluster) == len(cluster.cloud.bought) == 3


@ALSO_WITHOUT_EVENTS
def test_a_gang_moves_on_from_a_zone_that_is_full(cluster_with, is_silent):
    cluster = cluster_with(*zonal(a=2, b=4), is_silent=is_silent)
    running(cluster, "first", gpus=8, zone="a")

    gang = cluster.submit("train", "a", size=3, gpus=8, one_zone=True)

    assert cluster.starts(gang, 3 * PURCHASE_S)
    assert (zones_of(cluster, gang), settled_size(cluster)) == ({"b"}, 4)


def test_a_gang_moves_on_from_a_zone_that_is_sold_out(cluster_with):
    cluster = cluster_with(*zonal(a=4, b=4))
    cluster.cloud.sold_out.add("a")

    gang = cluster.submit("train", "a", size=3, gpus=8, one_zone=True)

    assert cluster.starts(gang, DEADLINE_S + 3 * PURCHASE_S)


def test_nodes_that_come_in_the_wrong_racks_are_released(cluster_with):
    cluster = cluster_with(Pool("gpu", 12, racks=("r0", "r1")), period_s=5 * MINUTE)
    running(cluster, "first", gpus=8)
    gang = cluster.submit("train", "a", size=4, gpus=8, one_rack=True)

    cluster.run(3 * HOUR)

    assert time_with_empty_nodes_s(cluster) <= 3 * DEADLINE_S
    assert gang.is_running or cluster.run(DEADLINE_S, lambda: "did not grow" in cluster.why(gang))


def test_pods_become_unschedulable_when_the_nodes_of_all_zones_are_gone(cluster_of, conf):
    """No autoscaler is detected here, but one that is hidden reads the same reason."""
    cluster = cluster_of(conf)
    for name, model, zone in ("system", "", "a"), ("n0", "h100", "a"), ("n1", "h100", "b"):
        cluster.nodes.add(name, model, zone=zone)
    gang = cluster.submit("train", "a", size=2, gpus=8, one_zone=True)
    cluster.run(25)

    cluster.nodes.remove("n0")
    cluster.nodes.remove("n1")
    cluster.run(15)

    assert {pod.condition("PodScheduled")["reason"] for pod in gang.pods} == {"Unschedulable"}


# -- the pool's maximum


@ALSO_WITHOUT_EVENTS
def test_a_gang_above_the_maximum_releases_its_nodes_and_says_why(cluster_with, is_silent):
    cluster = cluster_with(Pool("gpu", 4), is_silent=is_silent)
    gang = cluster.submit("big", "a", size=6, gpus=8)

    cluster.run((5 + is_silent) * MINUTE)

    assert cluster.cloud.machines == {}
    assert "did not grow" in cluster.why(gang)


@pytest.mark.parametrize(("conf", "is_silent"), [("shipped", True), ("sharing", False)])
def test_a_gang_above_the_maximum_keeps_nodes_empty_for_at_most_5_percent_of_a_day(cluster_with, is_silent):
    cluster = cluster_with(Pool("gpu", 4), is_silent=is_silent, period_s=5 * MINUTE)
    cluster.autoscaler.idle_s = cluster.autoscaler.IDLE_S
    cluster.submit("big", "a", size=6, gpus=8)

    cluster.run(DAY)

    assert time_with_empty_nodes_s(cluster) <= 0.05 * DAY


def test_two_gangs_of_which_the_pool_holds_one_run_in_turn_without_empty_nodes(cluster_with):
    cluster = cluster_with(Pool("gpu", 6))
    gangs = [cluster.submit(f"train-{team}", team, size=4, gpus=8, work_s=20 * MINUTE) for team in "ab"]

    assert cluster.run(PURCHASE_S, lambda: any(gang.starts for gang in gangs))
    assert cluster.run(20 * MINUTE + PURCHASE_S, lambda: all(gang.starts for gang in gangs))
    assert time_with_empty_nodes_s(cluster) <= 6 * MINUTE
    assert (settled_size(cluster), cluster.evicted) == (4, [])


def test_a_gang_asks_again_after_a_stock_out(cluster_with):
    cluster = cluster_with(Pool("gpu", 4), period_s=5 * MINUTE)
    cluster.cloud.sold_out.add("a")
    gang = cluster.submit("train", "a", size=2, gpus=8)
    cluster.run(DEADLINE_S + 2 * MINUTE)

    cluster.cloud.sold_out.clear()

    assert cluster.starts(gang, HOUR)


# -- queues


def test_a_capability_limits_purchases(cluster_with):
    cluster = cluster_with(Pool("gpu", 16))
    cluster.set_capability("a", 16)
    cluster.workloads.spark("etl", "a", executors=3, gpus=8)
    cluster.workloads.vcjob("vcjob", "a", size=3, gpus=8)
    gangs = [cluster.submit(f"train-{number}", "a", size=2, gpus=8, one_zone=number == 2) for number in range(3)]

    cluster.run(2 * PURCHASE_S)

    assert (sum(gang.is_running for gang in gangs), len(cluster.cloud.bought)) == (1, 2)


def test_the_guarantee_of_an_idle_queue_does_not_stop_a_gang(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_guarantee("b", 8)

    gang = cluster.submit("train", "a", size=2, gpus=8)

    assert cluster.starts(gang, PURCHASE_S)
    assert settled_size(cluster) == len(cluster.cloud.bought) == 2


def test_a_protected_job_is_not_limited_to_its_share_of_the_present_nodes(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.nodes.add("fixed", "a100", zone="a")
    cluster.set_protection_limit("a", "1h")
    cluster.set_weight("b", 3)
    running(cluster, "other", "b", gpus=8, model="h100")

    job = cluster.submit("train", "a", gpus=8, model="h100", is_protected=True)

    assert cluster.starts(job, PURCHASE_S)


def test_a_gang_that_has_waited_long_does_not_stop_purchases_for_others(cluster_with):
    cluster = cluster_with(*zonal(a=2, b=8))
    running(cluster, "long", gpus=8, zone="a")
    cluster.submit("train", "a", size=2, gpus=8, zone="a")
    cluster.run(12 * MINUTE)

    small = cluster.submit("small", "a", gpus=2)

    assert cluster.starts(small, PURCHASE_S)


def owner_beside_a_borrower(cluster, sold_out=(), **options):
    running(cluster, "borrower", "a", size=4, gpus=8, **options)
    cluster.run(10 if options else 150)
    cluster.cloud.sold_out.update(sold_out)
    return cluster.submit("owner", "b", size=2, gpus=8)


@pytest.mark.parametrize("options", [{}, {"min_runtime_s": MINUTE}], ids=["at once", "while nodes boot"])
def test_nobody_is_evicted_while_the_pool_can_grow(cluster_with, options):
    cluster = cluster_with(Pool("gpu", 8))

    owner = owner_beside_a_borrower(cluster, **options)

    assert cluster.starts(owner, PURCHASE_S)
    assert (cluster.evicted, settled_size(cluster)) == ([], 6)


@WITH_RECLAIM
def test_a_gang_reclaims_when_the_autoscaler_reports_its_maximum(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))

    assert cluster.starts(owner_beside_a_borrower(cluster), PURCHASE_S)


@WITH_RECLAIM
def test_a_gang_reclaims_at_the_deadline_if_its_nodes_never_come(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    owner = owner_beside_a_borrower(cluster, sold_out=["a"])

    assert not cluster.run(DEADLINE_S - MINUTE, lambda: cluster.evicted)
    assert cluster.starts(owner, 4 * MINUTE)


@WITH_RECLAIM
def test_a_fixed_gpu_pool_beside_a_cpu_pool_that_scales_does_not_wait_for_the_deadline(cluster_with):
    cluster = cluster_with(Pool("cpu", 8, model=""))
    for number in range(4):
        cluster.nodes.add(f"h{number}", "h100", zone="a")

    assert cluster.starts(owner_beside_a_borrower(cluster), PURCHASE_S)
    assert cluster.cloud.bought == []


# -- request pods and restarts


def test_request_pods_are_never_bound_and_carry_nothing_of_the_user(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))
    cluster.set_capability("a", 24)  # leaves nothing for request pods
    cluster.workloads.spark("etl", "a", executors=3, gpus=8)

    assert has_pods(cluster, "etl", 4, PURCHASE_S)
    assert cluster.past_request_pods
    for pod in cluster.past_request_pods.values():
        spec = pod["spec"]
        assert (spec.get("nodeName"), spec["automountServiceAccountToken"]) == (None, False)
        assert all(each["image"] != "work" and not each.keys() & {"command", "env"} for each in spec["containers"])
        assert "scheduling.k8s.io/group-name" not in pod["metadata"].get("annotations", {})


@pytest.mark.parametrize("one_zone", [False, True], ids=["any zone", "one zone"])
def test_a_restart_while_nodes_boot_loses_none_and_buys_none_twice(cluster_with, one_zone):
    cluster = cluster_with(*(Pool(f"gpu-{zone}", 4, zones=(zone,), boots_s=(60, 240, 240)) for zone in "ab"))
    gang = cluster.submit("train", "a", size=3, gpus=8, one_zone=one_zone)
    cluster.run(2 * MINUTE)

    cluster.restart_scheduler()

    assert cluster.starts(gang, 2 * PURCHASE_S)
    assert settled_size(cluster) == len(cluster.cloud.bought) == 3


def test_a_restart_removes_the_request_pods_of_a_job_that_has_gone(cluster_with):
    cluster = cluster_with(*zonal(a=4, b=4))
    gang = cluster.submit("train", "a", size=3, gpus=8, one_zone=True)
    require(cluster.run(MINUTE, cluster.request_pods), "request pods exist")

    cluster.cancel(gang)
    cluster.restart_scheduler()

    assert settled_size(cluster) == 0


def test_a_gang_above_the_maximum_releases_its_nodes_after_a_restart(cluster_with):
    """The autoscaler does not repeat its refusal for five minutes."""
    cluster = cluster_with(Pool("gpu", 4))
    cluster.submit("big", "a", size=6, gpus=8)
    cluster.run(MINUTE)

    cluster.restart_scheduler()
    cluster.run(9 * MINUTE)

    assert cluster.cloud.machines == {}


# -- nodes that are about to go


@pytest.mark.parametrize(("conf", "taint"), [("shipped", "REMOVAL_TAINT"), ("sharing", "SPOT_TAINT")])
def test_a_marked_node_takes_no_new_gang_even_if_it_tolerates_every_taint(cluster_with, taint):
    cluster = cluster_with(Pool("gpu", 4))
    marked = (first := running(cluster, "first", gpus=1)).pods[0].node
    cluster.cloud.mark(cluster.cloud.machines[marked], getattr(cluster.autoscaler, taint))

    gang = cluster.submit("train", "a", size=2, gpus=2, tolerates_all=True)

    assert cluster.starts(gang, PURCHASE_S)
    assert marked not in {pod.node for pod in gang.pods}
    assert f"node {marked} is marked for removal" in cluster.explain(first).warnings[0]
    assert (cluster.capacity().groups[-1].free[GPU], cluster.capacity().groups[-1].down) == ("4", 1)


def test_the_replacement_of_a_spot_node_is_bought_at_its_notice(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    gang = running(cluster, "train", size=3, gpus=8)

    cluster.autoscaler.interrupt(gang.pods[0].node)

    assert cluster.run(45, lambda: len(cluster.cloud.bought) == 4)
    assert cluster.starts(gang, 135)
    assert (gang.failures, settled_size(cluster), len(cluster.cloud.bought)) == (1, 3, 4)
