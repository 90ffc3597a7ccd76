"""Evictions lose as little work as possible, in all four actions and with both plugins that compute shares."""

import itertools
import random

import pytest
import yaml

from tests.matrix.situations import state_of
from tests.matrix.teams import HOUR, RECLAIMING, RECLAIMS, Teams
from vcsched.answers.questions.waiting import obstacle
from vcsched.answers.trials.plan import plan
from vcsched.kube.keys import LAST_CHECKPOINT, MIN_RUNTIME, NVIDIA_GPU, SPARK_ROLE
from vcsched.simulator.storage.registry import stamp_of

EVICTING = pytest.mark.parametrize(
    "setup", [("preempt", "proportion"), ("gangpreempt", "capacity"), *RECLAIMS], ids="-".join
)


@EVICTING
def test_many_young_pods_go_before_one_old_pod(setup):
    cluster = Teams(setup, 2)
    cluster.started("old", [0], hours=20)
    for name in "wxyz":
        cluster.started(name, [1], hours=1, gpus=2)
    cluster.wants()

    assert cluster.outcome() == (True, list("wxyz"))


@EVICTING
def test_a_gang_costs_the_work_of_all_its_pods(setup):
    cluster = Teams(setup, 4)
    cluster.started("gang", [0, 1, 2], hours=2)
    cluster.started("single", [3], hours=5)
    cluster.wants()

    assert cluster.outcome() == (True, ["single"])


@EVICTING
def test_the_lower_priority_goes_whatever_it_loses(setup):
    cluster = Teams(setup, 2)
    cluster.started("young", [0], hours=1)
    cluster.started("old", [1], hours=50, priority_class="lowest")
    cluster.wants()

    assert cluster.outcome() == (True, ["old"])


@EVICTING
def test_a_spark_driver_costs_the_work_of_its_executors(setup):
    cluster = Teams(setup, 2)
    spark = cluster.started("spark", [0, 1], hours=5, min_member=1)
    spark.pods[1]["metadata"]["labels"] = {SPARK_ROLE: "driver"}
    spark.pods[1]["status"]["startTime"] = stamp_of(cluster.now - HOUR)
    cluster.wants()

    assert cluster.outcome()[0]
    assert [victim[0] for victim in cluster.victims] == ["spark-0"]


@pytest.mark.slow
@EVICTING
@pytest.mark.parametrize("is_valid", [True, False])
def test_a_checkpoint_of_one_pod_lowers_the_cost_of_its_gang(setup, is_valid):
    cluster = Teams(setup, 4)
    cluster.started("saved", [0, 1], hours=30)
    cluster.started("youngest", [2], hours=1)
    cluster.started("young", [3], hours=2)
    cluster.wants(name="first")
    cluster.step(times=8)

    saved = stamp_of(cluster.now - 600) if is_valid else "just now"
    cluster.get("Pod", "saved-0")["metadata"]["annotations"][LAST_CHECKPOINT] = saved
    cluster.update(cluster.get("Pod", "saved-0"))
    cluster.wants()

    assert cluster.outcome() == (True, ["saved" if is_valid else "young", "youngest"])


@pytest.mark.slow
@EVICTING
@pytest.mark.parametrize("seed", range(6))
def test_a_pod_takes_the_victims_that_lose_least(setup, seed):
    chance, cluster, losses, least = random.Random(seed), Teams(setup, 24), {}, float("inf")
    wanted = chance.choice([1, 2, 4, 8])
    for node in range(24):
        sizes = chance.choice([[8], [4, 4], [4, 2, 2], [4, 2, 1, 1], [2, 2, 2, 2]])
        jobs = [(f"j{node}x{number}", gpus, chance.randint(1, 99)) for number, gpus in enumerate(sizes)]
        for name, gpus, hours in jobs:
            cluster.started(name, [node], hours, gpus)
            losses[name] = gpus * hours
        for some in itertools.chain(*[itertools.combinations(jobs, count) for count in range(1, 5)]):
            if sum(gpus for _, gpus, _ in some) >= wanted:
                least = min(least, sum(losses[name] for name, _, _ in some))
    cluster.wants(wanted)

    starts, victims = cluster.outcome()

    assert (starts, sum(losses[name] for name in victims)) == (True, least)


@pytest.mark.slow
@EVICTING
@pytest.mark.parametrize("where", ["queue", "group", "pod"])
def test_nothing_is_evicted_before_its_minimum_run_time(setup, where):
    stated = {MIN_RUNTIME: "1h"}
    cluster = Teams(setup, 2, of_a=stated if where == "queue" else None)
    gang = cluster.started("gang", [0, 1], hours=0.5)
    if where != "queue":
        (gang.group if where == "group" else gang.pods[1])["metadata"].setdefault("annotations", {}).update(stated)
    cluster.wants()

    assert cluster.outcome() == (False, [])
    assert "minimum run time until" in state_of(cluster, "new")
    cluster.step(HOUR / 2)
    assert cluster.outcome() == (True, ["gang"])


@EVICTING
def test_a_minimum_run_time_counts_from_the_bind_until_the_kubelet_reports_a_start(setup):
    cluster = Teams(setup, 2, of_a={MIN_RUNTIME: "1h"})
    bound = {"type": "PodScheduled", "status": "True", "lastTransitionTime": stamp_of(cluster.now)}
    for pod in cluster.started("gang", [0, 1], hours=0).pods:
        pod["status"] |= {"startTime": None, "conditions": [bound]}
    cluster.wants()

    assert cluster.outcome() == (False, [])
    cluster.step(HOUR)
    assert cluster.outcome() == (True, ["gang"])


@pytest.mark.limit
@pytest.mark.parametrize("action", ["preempt", "gangpreempt"])
@pytest.mark.parametrize(("hours", "victim"), [(1, "gang"), (6, "single")])
def test_the_limit_of_a_queue_is_relieved_with_the_least_loss(action, hours, victim):
    cluster = Teams((action, "proportion"), 4)
    cluster.queue("limited", capability={NVIDIA_GPU: 24})
    cluster.started("gang", [0, 1], hours, queue="limited")
    cluster.started("single", [2], hours=10, queue="limited")
    cluster.wants(queue="limited")

    assert cluster.outcome() == (True, [victim])


def borrowed(setup, hours: float, **arguments) -> Teams:
    """Return two nodes that queue `a` has filled for so long. Another of its jobs has just ended."""
    cluster = Teams(setup, 2, **arguments)
    cluster.started("older", [0], hours + 1)
    cluster.started("old", [1], hours)
    cluster.ends_a_job()
    return cluster


@RECLAIMING
def test_an_expensive_reclaim_waits_for_a_job_to_end(setup):
    cluster = borrowed(setup, hours=10)
    cluster.wants(4)
    cluster.wants(4, name="equal")

    assert cluster.outcome() == (False, [])
    for name in ("new", "equal"):
        assert "would lose 80.0 GPU-hours, so it first waits for jobs to end, at the latest" in state_of(cluster, name)
    cluster.jobs.finish("older")
    assert cluster.outcome() == (True, [])


@pytest.mark.slow
@RECLAIMING
def test_a_queue_has_its_own_share_back_after_its_patience(setup):
    cluster = borrowed(setup, hours=10, patience="2h")
    cluster.wants()
    cluster.step()
    cluster.step(1.9 * HOUR)
    cluster.ends_a_job()

    assert cluster.outcome() == (False, [])
    cluster.step(0.1 * HOUR)
    assert cluster.outcome() == (True, ["old"])


@RECLAIMING
@pytest.mark.parametrize(
    ("hours", "arguments", "options"),
    [(0.5, {}, {}), (10, {"patience": "0s"}, {}), (10, {}, {"priority_class": "high"})],
    ids=["little work", "no patience", "higher priority"],
)
def test_a_reclaim_does_not_wait_with(setup, hours, arguments, options):
    cluster = borrowed(setup, hours, **arguments)
    cluster.wants(**options)

    assert cluster.outcome() == (True, ["old"])


@pytest.mark.slow
@pytest.mark.parametrize("action", ["reclaim", "gangreclaim"])
def test_no_work_is_evicted_for_the_share_of_an_idle_queue_while_jobs_end(action):
    cluster = Teams((action, "proportion"), 6, "abc")
    cluster.ends_a_job("c")
    cluster.ends_a_job("a")
    for node in range(6):
        cluster.started(f"j{node}", [node], hours=(node + 1) / 10, queue="aaaabb"[node])
    cluster.wants()

    assert cluster.outcome() == (False, [])
    assert "more than queue b owns when all queues are busy" in state_of(cluster, "new")
    cluster.step(24 * HOUR)
    assert cluster.outcome() == (True, ["j0"])


@RECLAIMING
def test_explain_names_the_borrower_and_the_current_loss(setup):
    cluster = borrowed(setup, hours=10)
    cluster.wants()
    cluster.step(times=3)
    cluster.get("Pod", "old-0")["metadata"]["annotations"][LAST_CHECKPOINT] = stamp_of(cluster.now - 5 * HOUR)
    cluster.update(cluster.get("Pod", "old-0"))
    cluster.step()

    sentence = obstacle(cluster.scheduler, cluster.job("new")).sentence

    assert "borrowed: 8 by queue a; evicting pods of other queues would lose 40.0 GPU-hours" in sentence


@pytest.mark.parametrize(
    ("key", "text"),
    [(MIN_RUNTIME, "1hr"), (MIN_RUNTIME, "-5m"), (LAST_CHECKPOINT, "yesterday"), (LAST_CHECKPOINT, "2099-01-01")],
)
def test_an_unusable_annotation_gets_one_warning(key, text):
    cluster = Teams(RECLAIMS[0], 1)
    cluster.started("job", [0], hours=1).pods[0]["metadata"]["annotations"][key] = text
    cluster.step()
    cluster.update(cluster.get("Pod", "job-0"))
    cluster.step()

    assert [event.about.name for event in cluster.events() if f"{key} is {text!r}" in event.message] == ["job-0"]


def reserved_by_a_borrower(setup) -> Teams:
    """Return four nodes. Queue `a` runs on three, and its gang of three has reserved the idle one and two others."""
    cluster = Teams(setup, 4)
    for node in range(3):
        cluster.started(f"j{node}", [node], hours=10)
    cluster.wants(pods=3, name="large", queue="a")
    cluster.step(400, times=4)
    assert "reserved for it" in state_of(cluster, "large")
    return cluster


@RECLAIMING
def test_an_owner_takes_the_idle_node_of_a_borrowers_reservation_instead_of_evicting(setup):
    cluster = reserved_by_a_borrower(setup)
    cluster.wants(name="borrower", queue="a")
    cluster.step(times=3)
    cluster.wants()

    assert cluster.outcome() == (True, [])
    assert not cluster.nodes_of("borrower")


@pytest.mark.slow
@EVICTING
def test_plan_states_the_gpu_hours_that_the_eviction_then_loses(setup):
    cluster, draft = Teams(setup, 2), Teams(setup, 2)
    cluster.started("gang", [0, 1], hours=3)
    cluster.step()
    draft.wants()
    draft.sync()

    (job,) = cluster.ask(plan, manifest=yaml.safe_dump_all([*draft.of("PodGroup"), *draft.of("Pod")]))
    cluster.wants()

    assert job["gpuHoursLost"] == pytest.approx(48, abs=0.1)
    assert cluster.outcome() == (True, ["gang"])


@pytest.mark.parametrize("has_pods", [True, False])
@pytest.mark.parametrize("end", ["finish", "delete"])
def test_a_job_outside_a_full_cluster_reclaims_once_a_third_queue_has_left(end, has_pods):
    cluster = Teams(("reclaim", "proportion"), nodes=2, queues="abc")
    cluster.started("borrower", on=[0, 1], hours=0, gpus=7)
    cluster.started("short", on=[0], hours=0, gpus=1, queue="c")
    options = {"cpu": 1, "requests": {NVIDIA_GPU: 8}}
    cluster.gang("owner", pods=int(has_pods), min_member=1, min_resources={NVIDIA_GPU: 8}, queue="b", **options)
    cluster.step(times=3)
    assert cluster.job("owner").phase == "Pending"

    getattr(cluster.jobs, end)("short")
    cluster.step(10, times=2 if end == "finish" else 14)  # deleted pods may be restarting
    assert cluster.job("owner").phase != "Pending"
    if not has_pods:
        cluster.pod("owner-0", gang="owner", **options)
    cluster.step(times=8)

    assert len(cluster.nodes_of("owner")) == 1


@RECLAIMING
def test_a_job_outside_a_full_cluster_reclaims_once_a_drained_node_is_back(setup):
    cluster = Teams(setup, nodes=2)
    lost = cluster.started("borrower", on=[0, 1], hours=0).pods[1]
    cluster.step()
    node = cluster.get("Node", "n-1")
    node["spec"]["unschedulable"] = True
    cluster.update(node)
    cluster.delete(lost)
    cluster.replace_pod(lost, "r")
    cluster.gang("owner", cpu=1, requests={NVIDIA_GPU: 8}, queue="b")
    cluster.step(times=3)

    node["spec"]["unschedulable"] = False
    cluster.update(node)
    cluster.step(2, times=15)

    assert len(cluster.nodes_of("owner")) == 1
