"""A gang that accepts any GPU type gets a single one if a pool can hold it, and otherwise starts on the mixture."""

import pytest

from tests.autoscaling.growing_pools import CLUSTER_AUTOSCALER
from tests.support.autoscaling import scaled_queues
from tests.support.autoscaling.scaled_pools import DEADLINE_S, PURCHASE_S, running, settled_size
from tests.system.week.clock import MINUTE
from tests.system.week.objects import MODEL
from tests.system.week.scaling.cloud import Pool

pytestmark = pytest.mark.slow

cluster_with, conf = scaled_queues.cluster_with, scaled_queues.conf


def pools(first, second, models=("h100", "a100"), **options):
    """Return two pools with these maxima. The autoscaler prefers the first."""
    return Pool("first", first, model=models[0], **options), Pool("second", second, model=models[1], cpu=64, **options)


def models_of(cluster, job):
    return {cluster.nodes.list()[pod.node]["metadata"]["labels"][MODEL] for pod in job.placed}


def asking_for_a100s(cluster):
    gang = cluster.submit("train", "a", size=4, gpus=8)
    assert cluster.run(PURCHASE_S, lambda: f"{MODEL}=a100" in cluster.why(gang))
    return gang


@scaled_queues.EACH_PLUGIN
@pytest.mark.parametrize("models", [("h100", "a100"), ("a100", "h100")])
@pytest.mark.parametrize("preferred", [1, 2, 3])
def test_a_gang_gets_the_type_whose_pool_can_hold_it(cluster_with, models, preferred):
    cluster = cluster_with(*pools(preferred, 4, models))
    gang = running(cluster, "train", size=4, gpus=8)

    assert models_of(cluster, gang) == {models[1]}
    assert settled_size(cluster) == 4
    assert len(cluster.cloud.bought) <= 4 + preferred + 1  # one of the mixture may go before its type's turn


@CLUSTER_AUTOSCALER
@pytest.mark.parametrize("is_required", [False, True])
@pytest.mark.parametrize("models", [("h100", "a100"), ("a100", "h100")])
def test_it_does_so_if_the_templates_have_no_type(cluster_with, models, is_required):
    cluster = cluster_with(*pools(2, 4, models, shows_model=False), idle_s=10 * MINUTE)
    gang = running(cluster, "train", size=4, gpus=8, one_model=is_required)

    assert models_of(cluster, gang) == {models[1]}
    purchases = {machine.bought_at for machine in cluster.cloud.bought if machine.pool.name == "second"}
    assert (len(purchases), len(cluster.cloud.bought)) == (2, 6)
    assert gang.running_since <= cluster.cloud.bought[-1].ready_at + 10


def test_a_gang_keeps_the_mixture_and_starts_on_it_if_no_type_has_enough_nodes(cluster_with):
    cluster = cluster_with(*pools(2, 2), idle_s=10)
    gang = cluster.submit("train", "a", size=4, gpus=8)

    assert cluster.starts(gang, PURCHASE_S + 2 * MINUTE)
    assert models_of(cluster, gang) == {"h100", "a100"}
    assert (settled_size(cluster), len(cluster.cloud.bought)) == (4, 4)


def test_a_type_that_is_sold_out_delays_the_start_by_one_deadline_at_most(cluster_with):
    cluster = cluster_with(*pools(2, 4), idle_s=30 * MINUTE)
    gang = cluster.submit("train", "a", size=4, gpus=8)
    assert cluster.run(PURCHASE_S, lambda: len(cluster.cloud.bought) == 4)
    cluster.cloud.sold_out = {"a"}

    assert cluster.run(PURCHASE_S, lambda: f"{MODEL}=a100" in cluster.why(gang))
    assert cluster.starts(gang, DEADLINE_S + MINUTE)


@pytest.mark.parametrize(("second", "models"), [(4, {"a100"}), (2, {"a100", "h100"})])
def test_small_jobs_take_neither_the_new_nodes_nor_the_mixture(cluster_with, second, models):
    cluster = cluster_with(*pools(2, second), idle_s=10 * MINUTE)
    gang = asking_for_a100s(cluster)
    for number in range(3):
        cluster.submit(f"small-{number}", "a", gpus=8)

    assert cluster.starts(gang, PURCHASE_S)
    assert models_of(cluster, gang) == models


def test_a_gang_that_asks_for_one_type_is_expected_to_start_and_does_after_a_restart(cluster_with):
    cluster = cluster_with(*pools(2, 4), idle_s=10 * MINUTE)
    gang = asking_for_a100s(cluster)

    assert "starts when its new nodes are ready" in cluster.when(gang)
    cluster.restart_scheduler()
    assert cluster.starts(gang, PURCHASE_S)


def test_no_node_is_bought_to_replace_one_of_a_fixed_pool(cluster_with):
    cluster = cluster_with(Pool("gpu", 4))
    cluster.nodes.add("owned", "a100", zone="a")

    assert cluster.starts(cluster.submit("train", "a", size=4, gpus=8), PURCHASE_S)
    assert len(cluster.cloud.bought) == 3


def test_a_gang_starts_on_the_mixture_if_request_pods_are_forbidden(cluster_with, monkeypatch):
    scaled_queues.forbid_request_pods(monkeypatch)
    cluster = cluster_with(*pools(2, 4))

    assert cluster.starts(cluster.submit("train", "a", size=4, gpus=8), PURCHASE_S + MINUTE)


@scaled_queues.EACH_PLUGIN
@pytest.mark.parametrize(("h100s", "a100s"), [(64, 16), (64, 24), (16, 16)])
def test_a_gang_gets_a_mixture_if_its_queues_limits_allow_nothing_else(cluster_with, h100s, a100s):
    cluster = cluster_with(*pools(2, 4))
    cluster.set_capability("a", h100s, model="h100")
    cluster.set_capability("a", a100s, model="a100")
    gang = cluster.submit("train", "a", size=4, gpus=8)

    assert cluster.starts(gang, 15 * MINUTE + 2 * PURCHASE_S), cluster.why(gang)
    assert sum(machine.pool.model == "a100" for machine in cluster.cloud.bought) == a100s // 8
