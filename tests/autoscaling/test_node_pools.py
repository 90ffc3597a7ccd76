"""What the limits, labels and taints of node pools mean for answers and reservations."""

import pytest

from tests.autoscaling.expected_starts import SHORT, assert_starts_as_expected
from tests.support.autoscaling import scaled_queues
from tests.support.autoscaling.scaled_pools import PURCHASE_S, running
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.objects import GPU
from tests.system.week.scaling.cloud import Pool
from vcsched.kube.keys import AFTER

pytestmark = pytest.mark.slow

cluster_with, conf = scaled_queues.cluster_with, scaled_queues.conf
KARPENTER = pytest.mark.parametrize("cluster_with", ["karpenter"], indirect=True)
IF_ADDED = " (if the autoscaler then adds nodes)"


def cpu_pool():
    return Pool("cpu", 8, model="")


@KARPENTER
@pytest.mark.parametrize(("limited", "enough"), [(GPU, 48), ("cpu", 192), ("nodes", 6)])
def test_a_limit_counts_before_any_job_was_refused(cluster_with, limited, enough):
    cluster = cluster_with(Pool("gpu", 4, limited=limited), cpu_pool())
    cluster.set_capability("a", 24)
    running(cluster, "other", "b", size=2, gpus=8, work_s=HOUR, estimate_s=HOUR)
    running(cluster, "first", gpus=8, **SHORT)
    gang = cluster.submit("train", "a", size=3, gpus=8)
    cluster.run(MINUTE)

    assert cluster.helps(gang)[-1].endswith(f", and raise the limits of NodePool gpu to {limited} {enough}{IF_ADDED}")
    assert_starts_as_expected(cluster, gang)


@KARPENTER
@pytest.mark.parametrize(
    ("options", "obstacle"),
    [
        ({"size": 4}, "the limits of NodePool gpu allow at most 3 of its 4 pods"),
        ({"size": 4, "model": "h10o"}, "suit no NodePool"),
        ({"size": 4, "tolerates": False}, f"does not tolerate the taint {GPU} of NodePool gpu"),
    ],
    ids=["too large", "typo", "taint"],
)
@pytest.mark.parametrize("limited", [GPU, "cpu"])
def test_a_gang_that_no_pool_could_hold_is_told_so_and_reserves_nothing(cluster_with, options, obstacle, limited):
    cluster = cluster_with(Pool("gpu", 3, limited=limited), cpu_pool())
    cluster.set_capability("a", 32)
    running(cluster, "first", gpus=8, estimate_s=HOUR)
    gang = cluster.submit("train", "a", gpus=8, **options)
    cluster.run(20 * MINUTE)

    assert obstacle in cluster.when(gang)
    assert obstacle in cluster.explain(gang).warnings[0]
    assert cluster.listed(gang).starts_in_seconds is None
    assert cluster.starts(cluster.submit("small", "a", gpus=8), PURCHASE_S)


@KARPENTER
def test_several_pools_and_owned_nodes_hold_a_gang_together(cluster_with):
    cluster = cluster_with(Pool("spot", 1), Pool("reserved", 2))
    running(cluster, "first", gpus=8, **SHORT)
    cluster.nodes.add("owned", "h100", zone="a")
    gang = cluster.submit("train", "a", size=4, gpus=8, annotations={AFTER: "first"})

    assert_starts_as_expected(cluster, gang)


@KARPENTER
@pytest.mark.parametrize("after", ["prepare", "slow", "try"], ids=["with it", "while it runs", "after it"])
def test_a_gang_needs_the_whole_limit_and_a_small_pod_a_part(cluster_with, after):
    cluster = cluster_with(Pool("gpu", 2), cpu_pool())
    running(cluster, "prepare", **SHORT)
    running(cluster, "slow", work_s=30 * MINUTE, estimate_s=30 * MINUTE)
    cluster.submit("try", "a", gpus=4, annotations={AFTER: "prepare"}, **SHORT)

    assert_starts_as_expected(cluster, cluster.submit("train", "a", size=2, gpus=8, annotations={AFTER: after}))


@pytest.mark.parametrize("one_zone", [False, True], ids=["any zone", "one zone"])
@pytest.mark.parametrize(("limited", "amount"), [(GPU, f" to {GPU} 24, rounded up to whole nodes"), ("cpu", "")])
def test_a_gang_above_the_maximum_of_an_empty_pool_is_advised_to_raise_it(cluster_with, limited, amount, one_zone):
    cluster = cluster_with(pool := Pool("gpu", 2, limited=limited), idle_s=MINUTE)
    gang = cluster.submit("train", "a", size=3, gpus=8, one_zone=one_zone)
    assert cluster.run(HOUR, lambda: cluster.cloud.bought and not cluster.cloud.machines)
    cluster.run(10)

    is_named = cluster.autoscaler.NAME == "karpenter"
    what = f"the limits of NodePool gpu{amount}" if is_named else "the maximum size of its node group"
    assert cluster.helps(gang) == [f"raise {what}{IF_ADDED}"]
    cluster.autoscaler.set_maximum(pool, 3)
    assert cluster.starts(gang, PURCHASE_S)


def test_no_higher_maximum_is_advised_for_a_typo(cluster_with):
    cluster = cluster_with(Pool("gpu", 1))
    running(cluster, "first", "b", gpus=8)
    typo = cluster.submit("typo", "a", gpus=8, model="h10o")
    cluster.run(2 * MINUTE)

    assert not any("raise" in line for line in cluster.helps(typo))


def hide_gpus(cluster, pool):
    cluster.autoscaler.edit(pool, template={"metadata": {"labels": None}, "spec": {"taints": []}})


@KARPENTER
def test_a_gang_that_needs_a_pool_which_shows_no_gpus_is_not_starved(cluster_with):
    cluster = cluster_with(Pool("reserved", 3), Pool("general", 8, zones=("b",), limited="cpu"), period_s=HOUR)
    hide_gpus(cluster, "general")
    cluster.set_capability("a", 32)
    small = {"zone": "a", "gpus": 8, "work_s": 6 * HOUR, "estimate_s": 6 * HOUR}
    running(cluster, "first", **small)
    gang = cluster.submit("train", "a", size=4, gpus=8)
    cluster.run(MINUTE)
    assert "no estimate" in cluster.when(gang)
    assert "at most 3 of its 4 pods, unless NodePool general can add GPUs" in cluster.when(gang)

    for number in range(6):
        cluster.run(5 * HOUR)
        cluster.submit(f"small-{number}", "a", **small)

    assert gang.starts


@KARPENTER
def test_a_limit_of_zero_shows_that_a_pool_has_no_gpus(cluster_with):
    cluster = cluster_with(Pool("gpu", 8, limited="cpu"), cpu_pool())
    hide_gpus(cluster, "gpu")
    cluster.autoscaler.edit("cpu", limits={GPU: 0})
    running(cluster, "first", **SHORT)

    assert_starts_as_expected(cluster, cluster.submit("train", "a", size=3, gpus=8, annotations={AFTER: "first"}))


@KARPENTER
def test_a_smaller_instance_type_uses_the_rest_of_a_limit(cluster_with):
    cluster = cluster_with(pool := Pool("cpu", 1, model="", cpu=64))
    running(cluster, "long", cpu=50, estimate_s=5 * HOUR)
    running(cluster, "first", **SHORT)
    pool.cpu = 25
    cluster.autoscaler.set_maximum(pool, 4)

    assert_starts_as_expected(cluster, cluster.submit("next", "a", cpu=20, annotations={AFTER: "first"}))


def test_a_refused_pod_does_not_hide_the_start_of_a_gang_at_the_capability(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_capability("a", 24)
    running(cluster, "first", gpus=8, **SHORT)
    cluster.submit("typo", "a", gpus=4, model="h10o")

    assert_starts_as_expected(cluster, cluster.submit("train", "a", size=3, gpus=8))


@KARPENTER
@pytest.mark.parametrize("others", [2, 3], ids=["room for one node", "full"])
def test_a_capability_is_not_held_before_the_pool_has_room(cluster_with, others):
    cluster = cluster_with(Pool("h100", 4), Pool("a100", 4, model="a100"))
    cluster.set_capability("a", 32)
    running(cluster, "other", "b", size=others, gpus=8, model="h100", work_s=3 * HOUR, estimate_s=3 * HOUR)
    running(cluster, "first", gpus=8, model="h100", work_s=HOUR, estimate_s=HOUR)
    gang = cluster.submit("train", "a", size=4, gpus=8, model="h100")
    cluster.run(15 * MINUTE)

    short = cluster.submit("short", "a", gpus=8, model="a100", work_s=2 * HOUR, estimate_s=2 * HOUR)

    assert cluster.starts(short, PURCHASE_S), cluster.why(short)
    assert cluster.starts(gang, 3 * HOUR), cluster.why(gang)


@KARPENTER
def test_a_gang_without_gpus_is_advised_to_raise_the_cpu_pool(cluster_with):
    cluster = cluster_with(Pool("a100", 0, model="a100", limited="cpu"), Pool("cpu", 2, model=""))
    cluster.autoscaler.edit("a100", template={"spec": {"taints": []}})
    running(cluster, "first", cpu=20)
    gang = cluster.submit("train", "a", size=2, cpu=20)
    cluster.run(10 * MINUTE)

    assert cluster.helps(gang)[-1] == f"raise the limits of NodePool cpu to cpu 96{IF_ADDED}"


@KARPENTER
def test_a_pod_above_a_pools_only_instance_type_is_told_so(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    only = {"key": "node.kubernetes.io/instance-type", "operator": "In", "values": ["large"]}
    cluster.autoscaler.edit("gpu", template={"spec": {"requirements": [only]}})
    cluster.set_capability("a", 24)
    running(cluster, "first", gpus=8, estimate_s=HOUR)
    gang = cluster.submit("train", "a", size=2, gpus=12)
    cluster.run(20 * MINUTE)

    assert "NodePool gpu can add no node that holds one of its pods" in cluster.when(gang)
    assert cluster.starts(cluster.submit("small", "a", gpus=8), PURCHASE_S)


@pytest.mark.parametrize("conf", ["shipped", "sharing"], indirect=True)
@pytest.mark.parametrize("change", ["others end", "maximum raised"])
def test_a_gang_that_was_refused_once_gets_the_capability_when_its_pool_has_room(cluster_with, change):
    cluster = cluster_with(pool := Pool("h100", 4), Pool("a100", 8, model="a100"), period_s=30)
    cluster.set_capability("a", 32)
    other = running(cluster, "other", "b", size=2, gpus=8, model="h100")
    gang = cluster.submit("train", "a", size=4, gpus=8, model="h100")
    cluster.run(40 * MINUTE)
    cluster.submit_array("sweep", "a", [7 * MINUTE + 211 * number % 401 for number in range(40)], gpus=8, model="a100")
    cluster.run(10 * MINUTE)

    if change == "others end":
        cluster.cancel(other)
    else:
        cluster.autoscaler.set_maximum(pool, 6)

    assert cluster.starts(gang, 30 * MINUTE), cluster.why(gang)


def test_a_gang_whose_nodes_were_sold_out_gets_the_capability_after_a_day(cluster_with):
    cluster = cluster_with(Pool("h100", 4, zones=("b",)), Pool("a100", 4, model="a100"), period_s=HOUR)
    cluster.set_capability("a", 16)
    cluster.cloud.sold_out.add("b")
    gang = cluster.submit("train", "a", size=2, gpus=8, model="h100")
    cluster.run(MINUTE)
    cluster.submit_array("sweep", "a", [2 * HOUR] + [4 * HOUR] * 20, gpus=8, model="a100")
    cluster.run(HOUR)

    cluster.cloud.sold_out.clear()

    assert cluster.starts(gang, 30 * HOUR), cluster.why(gang)


@pytest.mark.parametrize("maximum", [3, 4])
def test_a_refused_gang_starts_although_its_own_queues_sweep_takes_over_the_pool(cluster_with, maximum):
    cluster = cluster_with(Pool("gpu", maximum), period_s=30)
    cluster.set_capability("a", 24)
    others = [running(cluster, f"other-{number}", "b", gpus=8) for number in range(maximum)]
    gang = cluster.submit("train", "a", size=3, gpus=8)
    cluster.run(MINUTE)
    cluster.submit_array("sweep", "a", [17 * MINUTE + 211 * number % 401 for number in range(40)], gpus=8)
    for other in others:
        cluster.run(MINUTE)
        cluster.cancel(other)

    assert cluster.starts(gang, HOUR), cluster.why(gang)


def test_a_gang_that_was_refused_because_of_a_leaving_node_gets_another_turn(cluster_with):
    cluster = cluster_with(Pool("h100", 3), Pool("a100", 8, model="a100"), period_s=30)
    cluster.set_capability("a", 24)
    other = running(cluster, "other", "b", gpus=8, model="h100")
    cluster.cloud.mark(cluster.cloud.machines["h100-0"], cluster.autoscaler.REMOVAL_TAINT)
    cluster.cancel(other)
    gang = cluster.submit("train", "a", size=3, gpus=8, model="h100")
    assert cluster.run(5 * MINUTE, lambda: "did not grow" in cluster.why(gang))
    cluster.submit_array("sweep", "a", [7 * MINUTE + 211 * number % 401 for number in range(40)], gpus=8, model="a100")

    cluster.cloud.terminate("h100-0")

    assert cluster.starts(gang, 40 * MINUTE), cluster.why(gang)


@pytest.mark.parametrize("restarts", [False, True])
def test_a_recent_refusal_is_no_answer_to_the_attempt_after_a_raise(cluster_with, restarts):
    cluster = cluster_with(pool := Pool("h100", 2), Pool("a100", 8, model="a100", boots_s=(30,)), period_s=5)
    cluster.set_capability("a", 16)
    running(cluster, "other", "b", size=2, gpus=8, model="h100")
    gang = cluster.submit("train", "a", size=2, gpus=8, model="h100")
    assert cluster.run(2 * MINUTE, lambda: "did not grow" in cluster.why(gang))
    small = running(cluster, "small", gpus=8, model="a100")
    cluster.run(MINUTE)
    if restarts:
        cluster.restart_scheduler()
    cluster.run(10)
    cluster.autoscaler.set_maximum(pool, 4)
    cluster.run(20)

    cluster.cancel(small)

    assert cluster.starts(gang, PURCHASE_S), cluster.why(gang)


def test_any_term_of_an_affinity_can_have_the_pool(cluster_with):
    cluster = cluster_with(Pool("gpu", 4), cpu_pool())
    running(cluster, "first", **SHORT)
    gang = cluster.submit("train", "a", size=2, gpus=8, models=("b200", "h100"), annotations={AFTER: "first"})

    assert_starts_as_expected(cluster, gang)


@KARPENTER
def test_a_refused_gang_has_an_estimate_although_its_nodes_were_never_present_at_once(cluster_with):
    cluster = cluster_with(Pool("gpu", 4, boots_s=(30, 30, 60, 150)), idle_s=10)
    running(cluster, "other", "b", size=2, gpus=8, work_s=HOUR, estimate_s=HOUR)
    gang = cluster.submit("train", "a", size=4, gpus=8)
    cluster.run(6 * MINUTE)

    assert_starts_as_expected(cluster, gang)
