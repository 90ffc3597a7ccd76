"""Several jobs of one queue want more new nodes than its capability allows."""

import pytest

from tests.support.autoscaling import scaled_queues
from tests.support.autoscaling.scaled_pools import PURCHASE_S, has_pods, running
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.scaling.cloud import Pool

pytestmark = pytest.mark.slow

cluster_with, conf = scaled_queues.cluster_with, scaled_queues.conf
PREEMPT = pytest.mark.parametrize("conf", ["preempt"], indirect=True)


@pytest.mark.parametrize("event", ["nothing", "restart_scheduler", "reload_configuration"])
@pytest.mark.parametrize("one_zone", [False, True], ids=["any zone", "one zone"])
def test_the_gang_that_asked_first_keeps_its_turn(cluster_with, event, one_zone):
    cluster = cluster_with(Pool("gpu", 8, boots_s=(6 * MINUTE,)), period_s=30)
    cluster.set_capability("a", 16)
    first = cluster.submit("one", "a", size=2, gpus=8, one_zone=one_zone)
    cluster.run(5)
    second = cluster.submit("another", "a", size=2, gpus=8, one_zone=one_zone)
    cluster.run(MINUTE)

    getattr(cluster, event, lambda: None)()
    cluster.run(MINUTE)

    assert cluster.explain(second).why.stage == "queue limit"
    assert cluster.starts(first, 6 * MINUTE)
    assert len(cluster.cloud.bought) == 2


def test_the_next_gang_asks_when_the_first_is_cancelled(cluster_with):
    cluster = cluster_with(Pool("h100", 2, boots_s=(HOUR,)), Pool("a100", 2, model="a100"))
    cluster.set_capability("a", 16)
    first, second = (cluster.submit(model, "a", size=2, gpus=8, model=model) for model in ("h100", "a100"))
    assert not cluster.starts(second, PURCHASE_S)

    cluster.cancel(first)

    assert cluster.starts(second, PURCHASE_S)


@pytest.mark.parametrize("model", ["h100", "h10o"], ids=["full pool", "typo"])
@pytest.mark.parametrize("later_s", [0, 2 * MINUTE])
def test_refused_pods_do_not_keep_their_queue_from_another_pool(cluster_with, model, later_s):
    cluster = cluster_with(Pool("h100", 1), Pool("a100", 4, model="a100"), period_s=10)
    running(cluster, "other", "b", gpus=8, model="h100")
    cluster.set_capability("a", 16)
    for number in range(5):
        cluster.submit(f"refused-{number}", "a", gpus=8, model=model)
    cluster.run(later_s)

    gang = cluster.submit("train", "a", size=2, gpus=8, model="a100")

    assert cluster.starts(gang, MINUTE + PURCHASE_S), cluster.why(gang)


def test_a_gang_at_the_capability_is_not_told_to_add_nodes(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_capability("a", 32)
    running(cluster, "first", size=2, gpus=8)
    gang = cluster.submit("train", "a", size=3, gpus=8)
    cluster.run(MINUTE)

    assert cluster.why(gang).endswith("would exceed that limit")
    assert cluster.helps(gang) == [
        "raise the capability of queue a (nvidia.com/gpu from 32 to 40) (if the autoscaler then adds nodes)"
    ]
    compared = cluster.compare(share="a.capability.nvidia.com/gpu=40")
    assert (compared.starts, compared.needs_autoscaler) == (["a/train"], True)
    cluster.set_capability("a", 40)
    assert cluster.starts(gang, PURCHASE_S)


def beside_a_sweep(cluster_with):
    """Return a cluster in which an array keeps queue `a` at its capability. One of its tasks ends every few minutes."""
    cluster = cluster_with(Pool("h100", 8), Pool("a100", 8, model="a100"), period_s=30)
    cluster.set_capability("a", 32)
    cluster.submit_array("sweep", "a", [7 * MINUTE + 211 * number % 401 for number in range(40)], gpus=8, model="h100")
    cluster.run(PURCHASE_S)
    return cluster


@scaled_queues.EACH_PLUGIN
def test_an_urgent_pod_gets_the_next_free_capability_for_a_node_of_another_type(cluster_with):
    cluster = beside_a_sweep(cluster_with)
    urgent = cluster.submit("urgent", "a", gpus=8, model="a100", priority="high")
    cluster.run(10 * MINUTE, lambda: "it waits for nodes" in cluster.why(urgent))

    assert "held for jobs before it, which wait for new nodes" in cluster.why(cluster.jobs["sweep-39"])
    assert cluster.starts(urgent, PURCHASE_S)
    assert len(cluster.cloud.bought) == 5


@scaled_queues.EACH_PLUGIN
@pytest.mark.parametrize("restarts", [False, True])
def test_a_gang_without_any_node_is_not_starved_by_its_own_queue(cluster_with, restarts):
    cluster = beside_a_sweep(cluster_with)
    gang = cluster.submit("train", "a", size=3, gpus=8, model="a100")
    if restarts:
        cluster.clock.after(13 * MINUTE, cluster.restart_scheduler)

    assert cluster.starts(gang, 35 * MINUTE), cluster.why(gang)
    assert len(cluster.cloud.bought) == 7


def test_a_vcjob_without_pods_is_not_starved_either(cluster_with):
    cluster = beside_a_sweep(cluster_with)

    cluster.workloads.vcjob("train", "a", size=3, gpus=8, model="a100")

    assert has_pods(cluster, "train", 3, 35 * MINUTE)


def test_a_gang_with_a_typo_stops_its_queue_at_most_once(cluster_with):
    cluster = beside_a_sweep(cluster_with)
    typo = cluster.submit("typo", "a", size=3, gpus=8, model="a10o")
    if cluster.autoscaler.NAME != "karpenter":  # only a refusal shows the mistake
        assert cluster.run(35 * MINUTE, lambda: "did not grow" in cluster.why(typo))

    for _ in range(6):
        cluster.run(7 * MINUTE)
        assert cluster.run(10, lambda: sum(job.is_running for job in cluster.jobs.values()) == 4)


@pytest.mark.parametrize("is_silent", [False, True], ids=["events", "no events"])
def test_a_reservation_stops_purchases_in_its_queue_but_not_a_job_that_has_asked(cluster_with, is_silent):
    cluster = cluster_with(Pool("gpu", 8, boots_s=(30, 30, 6 * MINUTE)), is_silent=is_silent, period_s=5)
    cluster.set_capability("a", 32)
    running(cluster, "first", size=2, gpus=8, estimate_s=HOUR)
    cluster.submit("train", "a", size=4, gpus=8)
    cluster.run(10 * MINUTE - 10)

    assert cluster.starts(cluster.submit("early", "a", gpus=8), 8 * MINUTE)
    assert not cluster.starts(cluster.submit("late", "a", gpus=8), PURCHASE_S)
    assert len(cluster.cloud.bought) == 3


@pytest.mark.parametrize(("size", "gpus"), [(1, 8), (3, 4)], ids=["pod", "gang"])
def test_a_reserved_capability_is_explained_while_it_lasts(cluster_with, size, gpus):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_capability("a", 32)
    running(cluster, "first", size=2, gpus=8, estimate_s=HOUR)
    gang = cluster.submit("train", "a", size=7, gpus=4)
    cluster.run(12 * MINUTE)
    late = cluster.submit("late", "a", size=size, gpus=gpus)
    cluster.run(MINUTE)

    kept = cluster.explain(gang).reservation
    assert (kept.nodes, kept.in_seconds) == ([], pytest.approx(47 * MINUTE, abs=MINUTE))
    assert "GPU is free" not in cluster.why(late)
    assert cluster.why(late).count("held for a/train, which has a reservation and is expected to start at") == 1
    assert "held for a/train" in cluster.pod_reason(late)
    cluster.cancel(gang)
    assert cluster.starts(late, PURCHASE_S)


def test_jobs_ask_in_their_order_when_the_capability_has_room_again(cluster_with):
    cluster = cluster_with(Pool("h100", 8), Pool("a100", 8, model="a100"))
    cluster.set_capability("a", 16)
    first = running(cluster, "first", size=2, gpus=8, model="h100")
    priorities = "normal", "high", "low"
    jobs = [cluster.submit(each, "a", size=2, gpus=8, model="a100", priority=each) for each in priorities]
    cluster.run(MINUTE)

    cluster.cancel(first)

    assert cluster.starts(jobs[1], PURCHASE_S)


def test_a_gang_that_waits_for_its_capability_keeps_no_node_from_other_queues(cluster_with):
    cluster = cluster_with(Pool("gpu", 8), idle_s=HOUR)
    cluster.set_capability("a", 24)
    running(cluster, "first", size=2, gpus=8, estimate_s=5 * HOUR)
    cluster.cancel(running(cluster, "ended", "b", gpus=8))
    cluster.submit("train", "a", size=3, gpus=8)
    cluster.run(15 * MINUTE)

    assert cluster.starts(cluster.submit("other", "b", size=2, gpus=8), PURCHASE_S)


@pytest.mark.parametrize("conf", ["shipped", "sharing"], indirect=True)
def test_drained_nodes_of_a_full_pool_are_kept(cluster_with):
    cluster = cluster_with(Pool("gpu", 6))
    cluster.set_capability("a", 24)
    running(cluster, "other", "b", size=3, gpus=8)
    for seconds in 2400, 3000, 3600:
        running(cluster, f"r{seconds}", gpus=8, work_s=seconds, estimate_s=seconds)
    gang = cluster.submit("train", "a", size=3, gpus=8)
    cluster.run(20 * MINUTE)
    later = [cluster.submit(f"b{number}", "b", gpus=8) for number in range(3)]

    assert cluster.starts(gang, HOUR), cluster.why(gang)
    assert not any(job.failures for job in later)


def beside_a_boot(cluster_with, count, gpus):
    cluster = cluster_with(Pool("h100", 2), Pool("a100", 2, model="a100", boots_s=(800,)), period_s=30)
    cluster.set_capability("a", count * gpus + 8)
    low = [running(cluster, f"low{n}", gpus=gpus, model="h100", priority="low") for n in range(count)]
    cluster.submit("booting", "a", gpus=8, model="a100", priority="high")
    cluster.run(MINUTE)
    return cluster, low, cluster.submit("urgent", "a", gpus=gpus, model="h100", priority="high")


@PREEMPT
def test_a_hold_costs_no_second_victim(cluster_with):
    cluster, low, urgent = beside_a_boot(cluster_with, 2, 8)
    cluster.run(20 * MINUTE)
    assert urgent.is_running
    assert sum(job.failures for job in low) == 1


@PREEMPT
def test_a_held_job_preempts_once_the_boot_has_ended(cluster_with):
    cluster, _, urgent = beside_a_boot(cluster_with, 1, 4)
    assert cluster.starts(urgent, 800 + MINUTE), cluster.why(urgent)


def test_a_job_whose_capability_is_filled_by_booting_nodes_evicts_no_other_team(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_capability("b", 16)
    running(cluster, "other", size=4, gpus=8)
    cluster.submit("first", "b", size=2, gpus=8)
    cluster.run(20)

    cluster.submit("urgent", "b", gpus=8, priority="high")

    assert not cluster.run(PURCHASE_S, lambda: cluster.evicted)


def test_a_typo_does_not_stop_its_queue_for_hours(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_capability("a", 32)
    running(cluster, "long", gpus=8, estimate_s=9 * HOUR)
    cluster.submit("typo", "a", size=4, gpus=8, model="h10o")
    cluster.run(20 * MINUTE)
    assert cluster.starts(cluster.submit("small", "a", gpus=8), PURCHASE_S)


@pytest.mark.parametrize(("options", "word"), [({"model": "h10o"}, "h10o"), ({"tolerates": False}, "taint")])
def test_a_flaw_is_named_at_the_capability(cluster_with, options, word):
    cluster = cluster_with(Pool("gpu", 4))
    cluster.set_capability("a", 16)
    running(cluster, "first", size=2, gpus=8, estimate_s=HOUR)
    job = cluster.submit("flawed", "a", gpus=8, **options)
    cluster.run(MINUTE)
    assert word in cluster.why(job)
    without_pools = "assumes that the autoscaler" if word == "h10o" else "no estimate"
    assert ("NodePool" if cluster.autoscaler.NAME == "karpenter" else without_pools) in cluster.when(job)


def test_an_urgent_deployment_gets_all_replicas(cluster_with):
    cluster = beside_a_sweep(cluster_with)
    cluster.workloads.deployment("urgent", "a", 3, gpus=8, model="a100", priority="high")
    assert has_pods(cluster, "urgent", 3, 40 * MINUTE)


def test_an_urgent_array_gets_all_its_tasks(cluster_with):
    cluster = beside_a_sweep(cluster_with)
    tasks = cluster.submit_array("urgent", "a", [9 * HOUR] * 3, gpus=8, model="a100", priority="high")
    assert cluster.run(40 * MINUTE, lambda: all(task.is_running for task in tasks))


@pytest.mark.parametrize("has_node", [False, True])
def test_a_broken_gang_comes_before_a_low_pod(cluster_with, has_node):
    cluster = cluster_with(Pool("h100", 8), Pool("a100", 8, minimum=int(has_node), model="a100"), period_s=30)
    cluster.set_capability("a", 16)
    gang = running(cluster, "train", size=2, gpus=8, model="h100")
    cluster.submit("low", "a", gpus=8, model="a100", priority="low")
    cluster.run(15 * MINUTE)
    cluster.cloud.terminate(gang.pods[0].node)
    assert cluster.starts(gang, PURCHASE_S), cluster.why(gang)


def test_a_refused_pod_that_finds_a_node_leaves_the_capability_to_a_gang_whose_nodes_boot(cluster_with):
    cluster = cluster_with(Pool("h100", 1), Pool("a100", 2, model="a100", boots_s=(5 * MINUTE,)), period_s=10)
    cluster.set_capability("a", 16)
    other = running(cluster, "other", "b", gpus=8, model="h100")
    cluster.submit("refused", "a", gpus=8, model="h100")
    cluster.run(MINUTE)
    gang = cluster.submit("train", "a", size=2, gpus=8, model="a100")
    cluster.run(2 * MINUTE)

    cluster.cancel(other)

    assert cluster.starts(gang, 5 * MINUTE), cluster.why(gang)


@pytest.mark.parametrize("timeout_s", [0, 5], ids=["ranks wait", "ranks exit"])
@pytest.mark.parametrize("loss", ["deleted", "dead"])
def test_a_sweep_does_not_take_the_capability_of_a_gang_that_loses_a_node(cluster_with, loss, timeout_s):
    cluster = cluster_with(Pool("h100", 8), Pool("a100", 8, model="a100"), period_s=10)
    cluster.set_capability("a", 24)
    gang = running(cluster, "train", size=3, gpus=8, model="h100", timeout_s=timeout_s, force_delete=True)
    cluster.submit_array("sweep", "a", [HOUR] * 4, gpus=8, model="a100")
    cluster.run(MINUTE)

    (cluster.cloud.terminate if loss == "deleted" else cluster.nodes.fail)(gang.pods[0].node)

    assert cluster.run(15 * MINUTE, lambda: gang.failures and gang.is_running), cluster.why(gang)
    assert not any(name.startswith("a100") for name in cluster.cloud.machines)
