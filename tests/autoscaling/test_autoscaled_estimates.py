"""`when` and `helps` on a cluster that scales, compared with what then happens."""

import pytest

from tests.autoscaling.expected_starts import SHORT, SLOW_S, assert_starts_as_expected
from tests.support.autoscaling import scaled_queues
from tests.support.autoscaling.scaled_pools import PURCHASE_S, running
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.scaling.cloud import Pool
from vcsched.kube.keys import AFTER

pytestmark = pytest.mark.slow

cluster_with, conf = scaled_queues.cluster_with, scaled_queues.conf


def test_a_job_behind_a_gang_whose_last_node_boots(cluster_with):
    cluster = cluster_with(Pool("gpu", 4, boots_s=(30, 30, 30, SLOW_S)))
    running(cluster, "long", gpus=8, estimate_s=HOUR)
    gang = cluster.submit("train", "a", size=3, gpus=8, **SHORT)
    cluster.run(2 * MINUTE)
    small = cluster.submit("small", "a", gpus=8)
    cluster.run(2 * MINUTE, lambda: "held" in cluster.why(small))

    assert cluster.listed(gang).starts_in_seconds is None
    assert cluster.helps(small)[0] == "one more node like gpu-0 (the node pool must allow that)"
    assert_starts_as_expected(cluster, small)


@pytest.mark.parametrize("ahead", [0, 1])
def test_a_gang_that_needs_more_nodes_once_its_queue_is_below_the_capability(cluster_with, ahead):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_capability("a", 32)
    running(cluster, "other", "b", size=2, gpus=8)
    running(cluster, "first", size=2, gpus=8, **SHORT)
    gangs = [cluster.submit(f"train-{number}", "a", size=3, gpus=8, **SHORT) for number in range(ahead + 1)]

    assert_starts_as_expected(cluster, gangs[-1])


def test_the_end_of_a_pipeline_on_an_empty_pool(cluster_with):
    cluster = cluster_with(Pool("gpu", 8, zones=("a", "b")))
    running(cluster, "prepare", **SHORT)
    cluster.submit("train", "a", size=2, gpus=8, model="h100", one_zone=True, annotations={AFTER: "prepare"}, **SHORT)

    assert_starts_as_expected(cluster, cluster.submit("test", "a", size=3, gpus=8, annotations={AFTER: "train"}))


def test_a_refused_gang_that_buys_the_removed_nodes_again(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))
    running(cluster, "first", size=2, gpus=8, work_s=HOUR, estimate_s=HOUR)
    gang = cluster.submit("train", "a", size=3, gpus=8)
    cluster.run(45 * MINUTE)
    assert len(cluster.cloud.machines) == 2

    assert_starts_as_expected(cluster, gang)


def test_no_nodes_are_assumed_beyond_a_known_maximum(cluster_with):
    cluster = cluster_with(Pool("gpu", 2))
    running(cluster, "first", size=2, gpus=8, **SHORT)
    big = cluster.submit("big", "a", size=3, gpus=8)
    later = [
        cluster.submit(f"after-{name}", "a", size=3, gpus=8, annotations={AFTER: name}) for name in ("first", "big")
    ]
    cluster.run(2 * MINUTE)

    for job in big, *later:
        known = "will not start unless something changes: the limits of NodePool gpu allow at most 2 of its 3 pods"
        unknown = f"no estimate, since it depends on the autoscaler; {cluster.why(job)}"
        assert cluster.when(job).endswith(known if cluster.autoscaler.NAME == "karpenter" else unknown)


def test_no_nodes_are_assumed_for_a_fixed_pool(cluster_with):
    cluster = cluster_with(Pool("cpu", 8, model=""))
    cluster.nodes.add("owned", "h100", zone="a")
    running(cluster, "first", gpus=8, **SHORT)
    job = cluster.submit("second", "a", gpus=8)
    cluster.run(2 * MINUTE)

    assert cluster.when(job).startswith("a/second starts in about 18m\n")
    assert cluster.helps(job)[0] == "one more node like owned"


def test_a_node_that_was_booting_at_a_restart_is_not_taken_for_a_fixed_pool(cluster_with):
    cluster = cluster_with(Pool("gpu", 8))
    cluster.set_capability("a", 16)
    first = cluster.submit("first", "a", gpus=8, **SHORT)
    cluster.run(PURCHASE_S, lambda: len(cluster.nodes.list()) == 2)
    cluster.restart_scheduler()
    assert cluster.starts(first, PURCHASE_S)

    assert_starts_as_expected(cluster, cluster.submit("train", "a", size=2, gpus=8))
