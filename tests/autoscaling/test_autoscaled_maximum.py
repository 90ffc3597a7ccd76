"""Guarantees, lost nodes and answers while a pool that scales is near its maximum."""

import pytest

from tests.support.autoscaling import scaled_queues
from tests.support.autoscaling.scaled_pools import DEADLINE_S, PURCHASE_S, running, zonal
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.objects import ZONE
from tests.system.week.scaling.cloud import Pool
from vcsched.model.scale_up import WASTE_PAUSE_S

pytestmark = pytest.mark.slow

cluster_with, conf = scaled_queues.cluster_with, scaled_queues.conf


@pytest.mark.parametrize(("dead", "force_deleted"), [(1, 1), (3, 0)])
def test_booting_nodes_are_no_outage_but_new_nodes_that_die_are(cluster_with, dead, force_deleted):
    cluster = cluster_with(Pool("gpu", 8, boots_s=(30, 30, 30, 600, 600, 600)))
    gang = running(cluster, "train", size=3, gpus=8, force_delete=True)
    cluster.submit("other", "b", size=3, gpus=8)
    cluster.run(10 * MINUTE, lambda: len(cluster.nodes.list()) == 7)

    for pod in gang.pods[:dead]:
        cluster.nodes.fail(pod.node)
    cluster.run(150)

    assert gang.failures == force_deleted


@pytest.mark.parametrize("one_zone", [False, True], ids=["any zone", "one zone"])
def test_a_gang_starts_although_a_small_job_takes_the_replacement_of_its_leaving_node(cluster_with, one_zone):
    cluster = cluster_with(Pool("gpu", 3))
    gang = running(cluster, "train", size=2, gpus=8, one_zone=one_zone)
    cluster.cloud.mark(machine := cluster.cloud.machines[gang.pods[0].node], cluster.autoscaler.SPOT_TAINT)
    cluster.run(PURCHASE_S)
    running(cluster, "small", gpus=1)

    cluster.cloud.terminate(machine.name)

    assert cluster.starts(gang, PURCHASE_S), cluster.why(gang)


def test_ranks_that_leave_in_two_zones_each_get_a_node_in_the_zone_of_their_segment(cluster_with):
    cluster = cluster_with(*(Pool(zone, 3, minimum=2, zones=(zone,)) for zone in "ab"))
    cluster.run(PURCHASE_S)
    segments = {"vcsched.io/segment-size": "2", "vcsched.io/segment-topology-required": ZONE}
    gang = running(cluster, "train", size=4, gpus=8, annotations=segments)
    for name in "a-0", "b-0":
        cluster.cloud.mark(cluster.cloud.machines[name], cluster.autoscaler.SPOT_TAINT)
    cluster.run(PURCHASE_S)

    for name in "a-0", "b-0":
        cluster.cloud.terminate(name)

    assert cluster.starts(gang, MINUTE)
    assert {pod.node for pod in gang.pods} == {"a-1", "a-2", "b-1", "b-2"}


@pytest.mark.parametrize("cluster_with", ["karpenter"], indirect=True)
def test_a_gang_asks_again_when_the_nodes_that_filled_the_pool_in_other_zones_are_gone(cluster_with):
    cluster = cluster_with(Pool("gpu", 2, zones=("a", "b")))
    for job in [running(cluster, zone, gpus=8, zone=zone) for zone in "ab"]:
        cluster.cancel(job)
    cluster.run(20)

    assert cluster.starts(cluster.submit("train", "a", size=2, gpus=8, one_zone=True), WASTE_PAUSE_S + 4 * MINUTE)


def test_a_gang_that_no_zone_can_hold_does_not_buy_again_and_again(cluster_with):
    cluster = cluster_with(*zonal(a=2, b=2), period_s=5 * MINUTE)
    cluster.submit("train", "a", size=3, gpus=8, one_zone=True)

    cluster.run(HOUR)

    assert len(cluster.cloud.bought) <= 8


def beside_a_guaranteed_borrower(cluster, guarantee):
    cluster.set_guarantee("a", 8)
    cluster.set_guarantee("b", guarantee)
    running(cluster, "borrower", size=4, gpus=8)
    return cluster.submit("owner", "b", size=2, gpus=8)


@scaled_queues.EACH_PLUGIN
def test_a_lent_guarantee_comes_back_from_a_gang_that_is_partly_guaranteed(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))

    assert cluster.starts(beside_a_guaranteed_borrower(cluster, 16), PURCHASE_S)
    cluster.run(DEADLINE_S)
    assert [job.name for job in cluster.evicted] == ["borrower"]


def test_a_job_above_its_guarantee_evicts_no_such_gang_and_is_told_why(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))
    owner = beside_a_guaranteed_borrower(cluster, 8)

    assert not cluster.run(PURCHASE_S, lambda: cluster.evicted)
    assert "without that gang, queue a would fall below its guarantee" in cluster.why(owner)


def test_the_answers_foresee_a_reclaim_that_the_last_node_allows(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))
    running(cluster, "borrower", size=3, gpus=8)
    assert "it may evict other jobs" in cluster.plan("owner", "b", size=2, gpus=8).why.sentence

    owner = cluster.submit("owner", "b", size=2, gpus=8)

    assert cluster.run(90, lambda: "they may be too few" in cluster.why(owner))
    assert "cannot reclaim" not in cluster.why(owner)
    assert cluster.starts(owner, PURCHASE_S)


def test_gangs_that_came_in_turn_do_not_keep_the_nodes_of_an_ended_job(cluster_with):
    cluster = cluster_with(Pool("gpu", 2), idle_s=10 * MINUTE)
    first = running(cluster, "first", size=2, gpus=8)
    for number in range(4):
        cluster.submit(f"big-{number}", "a", size=3, gpus=8)
        cluster.run(8 * MINUTE)
    cluster.run(HOUR)

    cluster.cancel(first)

    assert cluster.run(25 * MINUTE, lambda: not cluster.cloud.machines)


@pytest.mark.parametrize(("gangs", "idle_s"), [(1, 30 * MINUTE), (3, HOUR)])
def test_waiting_gangs_outlast_a_long_idle_time(cluster_with, gangs, idle_s):
    cluster = cluster_with(Pool("gpu", 2), idle_s=idle_s)
    first = running(cluster, "first", size=2, gpus=8)
    for number in range(gangs):
        cluster.submit(f"big-{number}", "a", size=3, gpus=8)
        cluster.run(20 * MINUTE)

    cluster.cancel(first)

    assert cluster.run(5 * idle_s, lambda: not cluster.cloud.machines)


def test_they_do_so_with_nodes_that_were_empty_before_a_restart(cluster_with):
    cluster = cluster_with(Pool("gpu", 2), idle_s=HOUR)
    cluster.submit("big", "a", size=3, gpus=8)
    cluster.run(10 * MINUTE)

    cluster.restart_scheduler()
    for name in cluster.cloud.machines if cluster.autoscaler.NAME != "karpenter" else ():
        cluster.nodes.set_taint(name, "DeletionCandidateOfClusterAutoscaler", ["PreferNoSchedule"])

    assert len(cluster.cloud.machines) == 2
    assert cluster.run(5 * HOUR, lambda: not cluster.cloud.machines)


def test_empty_nodes_of_a_fixed_pool_do_not_delay_the_attempt_after_a_stock_out(cluster_with):
    cluster = cluster_with(Pool("gpu", 2), period_s=5 * MINUTE)
    cluster.nodes.add("owned", "h100", zone="a")
    cluster.run(MINUTE)
    cluster.cloud.sold_out.add("a")
    gang = cluster.submit("train", "a", size=2, gpus=8)
    cluster.run(5 * HOUR)

    cluster.cloud.sold_out.clear()

    assert cluster.starts(gang, HOUR)


def test_a_gang_that_fits_a_freed_pool_does_not_wait_for_their_next_round(cluster_with):
    cluster = cluster_with(Pool("gpu", 2), idle_s=10 * MINUTE)
    first = running(cluster, "first", size=2, gpus=8)
    gangs = [cluster.submit(f"of-{size}", "a", size=size, gpus=8) for size in (4, 3)]
    cluster.run(8 * MINUTE)
    fitting = cluster.submit("fitting", "a", size=2, gpus=8)
    cluster.run(HOUR)

    cluster.cancel(first)
    for name in list(cluster.cloud.machines):
        cluster.cloud.terminate(name)

    assert cluster.starts(fitting, 2 * PURCHASE_S)
    assert not any(gang.starts for gang in gangs)


def test_a_gang_above_the_maximum_is_told_apart_from_one_with_a_typo(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))
    big, typo = (cluster.submit(model, "a", size=5, gpus=8, model=model) for model in ("h100", "h10o"))

    cluster.run(10 * MINUTE)

    assert cluster.why(big).startswith("its node pool has too few nodes for 5 pods, and has had nodes for at most 4;")
    limit = ["the limits of NodePool gpu allow at most 4 of its 5 pods"] * (cluster.autoscaler.NAME == "karpenter")
    assert (cluster.explain(big).warnings, cluster.explain(typo).why.stage) == (limit, "does not fit")
    assert "gpu.product=h10o" in cluster.explain(typo).warnings[0]


@pytest.mark.parametrize("cluster_with", ["karpenter"], indirect=True)
@pytest.mark.parametrize(("restart_after_s", "nodes"), [(3 * MINUTE, 4), (10 * MINUTE, 0)])
def test_that_holds_after_a_restart(cluster_with, restart_after_s, nodes):
    cluster = cluster_with(Pool("gpu", 4), idle_s=3 * MINUTE)
    big, typo = (cluster.submit(model, "a", size=5, gpus=8, model=model) for model in ("h100", "h10o"))
    cluster.run(restart_after_s)
    assert len(cluster.cloud.machines) == nodes

    cluster.restart_scheduler()
    cluster.run(10 * MINUTE)

    assert not cluster.cloud.machines
    assert cluster.why(big).startswith("its node pool has too few nodes for 5 pods")
    assert cluster.explain(typo).why.stage == "does not fit"


def test_that_holds_if_the_pool_was_full_when_the_gang_came(cluster_with):
    cluster = cluster_with(Pool("gpu", 2))
    first = running(cluster, "first", size=2, gpus=8)
    big = cluster.submit("big", "a", size=3, gpus=8, model="h100")
    cluster.run(MINUTE)

    cluster.cancel(first)
    cluster.run(3 * MINUTE)

    assert not cluster.cloud.machines
    assert cluster.why(big).startswith("its node pool has too few nodes for 3 pods")


def test_a_job_is_told_that_a_capability_keeps_it_from_the_type_that_could_grow(cluster_with):
    cluster = cluster_with(Pool("h100", 8), Pool("a100", 1, model="a100"))
    cluster.set_capability("a", 8, model="h100")
    for model in "h100", "a100":
        running(cluster, model, gpus=8, model=model)

    job = cluster.submit("any", "a", gpus=8)

    assert cluster.run(PURCHASE_S, lambda: "capability limits it on h100" in cluster.why(job))


def test_a_gang_that_every_zone_has_refused_stops_waiting_although_a_small_job_asks_too(cluster_with):
    cluster = cluster_with(Pool("gpu", 1, boots_s=(10 * MINUTE,)), period_s=5)
    gang = cluster.submit("train", "a", size=4, gpus=8, one_zone=True)
    cluster.run(MINUTE, lambda: cluster.cloud.bought)
    cluster.submit("small", "b", gpus=8)

    assert cluster.run(10 * MINUTE + PURCHASE_S, lambda: "did not grow enough" in cluster.why(gang)), cluster.why(gang)


@pytest.mark.parametrize("conf", ["eager"], indirect=True)
def test_a_pod_that_counted_on_a_booting_node_learns_that_a_gang_has_reserved_it(cluster_with):
    cluster = cluster_with(Pool("gpu", 3, boots_s=(30, 30, 6 * MINUTE)), period_s=10)
    running(cluster, "long", size=2, gpus=8)
    cluster.submit("train", "a", size=2, gpus=8)
    cluster.run(4 * MINUTE)
    cluster.autoscaler.events.is_silent = True
    small = cluster.submit("small", "a", gpus=8)

    assert cluster.run(5 * MINUTE, lambda: "held" in cluster.why(small)), cluster.why(small)


@pytest.mark.parametrize("cluster_with", ["karpenter"], indirect=True)
def test_a_refusal_names_no_pool_that_the_job_could_not_use(cluster_with):
    cluster = cluster_with(Pool("h100", 1), Pool("a100", 1, model="a100"))
    for model in "h100", "a100":
        running(cluster, model, gpus=8, model=model)
    job = cluster.submit("more", "a", gpus=8, model="a100")

    assert cluster.run(MINUTE, lambda: "NodePool=a100" in cluster.why(job))
    assert "h100)" not in cluster.why(job)


def run_until_a_long_pause(cluster):
    """Run until a gang that is refused a part of its nodes has made three attempts."""
    cluster.run(3 * HOUR)
    bought = len(cluster.cloud.bought)
    cluster.run(HOUR)
    assert len(cluster.cloud.bought) == bought


@pytest.mark.parametrize("one_zone", [False, True], ids=["any zone", "one zone"])
def test_a_gang_starts_in_a_freed_pool_whose_nodes_were_never_present_at_once(cluster_with, one_zone):
    cluster = cluster_with(Pool("gpu", 4, boots_s=(60, 180, 300)), idle_s=10, period_s=60)
    other = running(cluster, "other", "b", gpus=8)
    gang = cluster.submit("train", "a", size=4, gpus=8, one_zone=one_zone)
    run_until_a_long_pause(cluster)
    assert "at most" not in cluster.why(gang)

    cluster.cancel(other)

    assert cluster.starts(gang, 10 * MINUTE), cluster.why(gang)


def sold_out_when_the_pool_has_room(cluster_with):
    cluster = cluster_with(Pool("gpu", 3, boots_s=(120,)), period_s=60)
    other = running(cluster, "other", "b", gpus=8)
    gang = cluster.submit("train", "a", size=3, gpus=8)
    run_until_a_long_pause(cluster)
    cluster.cloud.sold_out.add("a")
    cluster.cancel(other)
    return cluster, gang


def test_a_brief_shortage_of_machines_does_not_cost_a_refused_gang_a_day(cluster_with):
    cluster, gang = sold_out_when_the_pool_has_room(cluster_with)
    cluster.run(5 * MINUTE)

    cluster.cloud.sold_out.clear()

    assert cluster.starts(gang, HOUR), cluster.why(gang)


def test_a_lasting_shortage_of_machines_does_not_keep_the_freed_node_empty(cluster_with):
    cluster, _ = sold_out_when_the_pool_has_room(cluster_with)

    assert cluster.run(2 * DEADLINE_S + 2 * PURCHASE_S, lambda: not cluster.cloud.machines)


@pytest.mark.parametrize("restarts", [False, True], ids=["no restart", "restart"])
@pytest.mark.parametrize("one_zone", [False, True], ids=["any zone", "one zone"])
def test_a_gang_whose_order_came_only_in_part_starts_soon_after_the_shortage(cluster_with, one_zone, restarts):
    cluster = cluster_with(Pool("gpu", 4), period_s=60)
    other = cluster.submit("other", "b", gpus=8)
    cluster.run(MINUTE, lambda: cluster.cloud.bought)
    cluster.cloud.sold_out.add("a")
    cluster.cancel(other)
    gang = cluster.submit("train", "a", size=3, gpus=8, one_zone=one_zone)
    if restarts:
        cluster.run(4 * MINUTE)
        cluster.restart_scheduler()
    assert cluster.run(DEADLINE_S + 5 * MINUTE, lambda: "did not grow" in cluster.why(gang))

    cluster.cloud.sold_out.clear()

    assert cluster.starts(gang, HOUR), cluster.why(gang)


def test_a_refused_gang_keeps_its_partial_order_if_the_pool_is_freed_while_that_boots(cluster_with):
    cluster = cluster_with(Pool("gpu", 4, boots_s=(200,)))
    other = running(cluster, "other", "b", gpus=8)
    gang = cluster.submit("train", "a", size=4, gpus=8)
    assert cluster.run(2 * MINUTE, lambda: "they may be too few" in cluster.why(gang))

    cluster.cancel(other)

    assert cluster.starts(gang, 5 * MINUTE), cluster.why(gang)
    assert len(cluster.cloud.bought) == 4


def test_a_refused_gang_is_told_nothing_of_other_pools_or_of_the_taint_of_leaving_nodes(cluster_with):
    cluster = cluster_with(Pool("gpu", 3), Pool("other", 3, model="a100"))
    gang = cluster.submit("train", "a", size=4, gpus=8, model="h100")

    assert not cluster.run(10 * MINUTE, lambda: "tolerate" in (why := cluster.why(gang)) or "incompatible" in why)
    assert len(cluster.cloud.bought) == 3
    assert not cluster.cloud.machines


def test_a_leaving_node_whose_taint_a_gang_does_not_tolerate_does_not_end_its_pause(cluster_with):
    cluster = cluster_with(Pool("gpu", 2))
    other = running(cluster, "other", "b", gpus=8)
    gang = cluster.submit("etl", "a", size=3, cpu=6)
    assert cluster.run(2 * MINUTE, lambda: "did not grow" in cluster.why(gang))

    cluster.cancel(other)

    assert not cluster.run(3 * MINUTE, lambda: "waits for nodes" in cluster.why(gang))
    assert not cluster.cloud.machines


def test_a_restart_does_not_take_the_present_nodes_for_the_size_of_the_pool(cluster_with):
    cluster = cluster_with(Pool("gpu", 3), period_s=60)
    other = running(cluster, "other", "b", gpus=8)
    gang = cluster.submit("train", "a", size=3, gpus=8)
    run_until_a_long_pause(cluster)

    cluster.restart_scheduler()

    assert not cluster.run(MINUTE, lambda: "at most" in cluster.why(gang))
    cluster.cancel(other)
    assert cluster.starts(gang, 10 * MINUTE)


@pytest.mark.parametrize(("model", "other"), [("h100", "a100"), ("", "")])
def test_a_job_that_never_got_a_node_is_told_nothing_of_other_pools(cluster_with, model, other):
    cluster = cluster_with(Pool("gpu", 2), Pool("other", 3, model=other))
    running(cluster, "first", size=2, gpus=8, model="h100")
    job = cluster.submit("second", "a", gpus=4, model=model)

    assert cluster.run(2 * MINUTE, lambda: "did not grow" in cluster.why(job))
    assert "incompatible" not in cluster.why(job)
    assert "enough resources" not in cluster.why(job)
