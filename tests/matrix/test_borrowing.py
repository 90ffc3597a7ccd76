"""A share orders jobs and entitles to reclaim, but is no limit: no GPU idles beside a job that fits."""

import json
import random
from collections import Counter

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.situations import state_of
from tests.support.generators.effort import SEED
from vcsched.kube.keys import NODE_GROUP, NODE_GROUP_LIMITS, NVIDIA_GPU

TREE = "{name: capacity, enableHierarchy: true}"


@pytest.fixture(params=["proportion", "capacity", TREE], ids=["proportion", "capacity", "tree"])
def shares(request):
    return request.param


def two_teams(shares: str, nodes: int = 2, **options) -> Cluster:
    """Return nodes of 8 GPUs, of which the queues `a` and `b` own half each. In a tree each has its own parent."""
    cluster = Cluster(configuration(shares=shares, **options))
    cluster.nodes(nodes, cpu=64, resources={NVIDIA_GPU: 8})
    cluster.queue("root")
    half = {"cpu": 32 * nodes, NVIDIA_GPU: 4 * nodes}
    for name in "ab":
        if shares == TREE:
            cluster.queue(f"lab-{name}", deserved=half)
        cluster.queue(name, deserved=half, parent=f"lab-{name}" if shares == TREE else "root")
    return cluster


def submit(cluster: Cluster, name: str, pods: int = 1, gpus: int = 8, **options) -> None:
    """Add a gang to the queue that is the first letter of its name."""
    cluster.gang(name, pods=pods, cpu=1, requests={NVIDIA_GPU: gpus}, queue=name[0], **options)


@pytest.mark.slow
@pytest.mark.parametrize("evicts", ["", "reclaim", "gangreclaim"])
def test_teams_whose_gangs_need_the_whole_cluster_take_turns(shares, evicts):
    cluster = two_teams(shares, evicts=evicts)
    names, started = ["a1", "a2", "a3", "b1", "b2", "b3"], []
    for name in names:
        submit(cluster, name, pods=2)

    for _ in names:
        cluster.step(times=3)
        (running,) = filter(cluster.nodes_of, names)
        started.append(running)
        cluster.jobs.finish(running)

    assert (started, cluster.victims) == (["a1", "b1", "a2", "b2", "a3", "b3"], [])


@pytest.mark.parametrize("options", [{}, {"min_resources": None}], ids=["to admit", "admitted"])
def test_a_job_within_its_share_goes_before_an_older_one_that_would_borrow(shares, options):
    cluster = two_teams(shares)
    submit(cluster, "a-large", pods=2, **options)
    submit(cluster, "b-own", **options)

    cluster.step(times=3)

    assert (len(cluster.nodes_of("a-large")), len(cluster.nodes_of("b-own"))) == (0, 1)


def test_the_queue_that_is_furthest_below_its_share_borrows_first(shares):
    cluster = two_teams(shares, nodes=4)
    submit(cluster, "a-own")
    submit(cluster, "b-own", gpus=4)
    cluster.step(times=2)

    for name in ("a-large", "b-large"):
        submit(cluster, name, pods=2)
    cluster.step(times=3)

    assert (len(cluster.nodes_of("a-large")), len(cluster.nodes_of("b-large"))) == (0, 2)


@pytest.mark.slow
@pytest.mark.parametrize("pods", [2, 3], ids=["within its share", "above its share"])
def test_a_gang_starts_although_small_jobs_of_another_team_keep_arriving(shares, pods):
    cluster = two_teams(shares, nodes=4)
    for minute in range(45):
        submit(cluster, f"b{minute}", gpus=4, run_seconds=600)
        if minute == 10:
            submit(cluster, "a-large", pods=pods)
        cluster.step(30, times=2)

    assert len(cluster.nodes_of("a-large")) == pods, state_of(cluster, "a-large")


@pytest.mark.slow
def test_gangs_that_borrow_reserve_one_after_the_other_and_all_start():
    cluster = two_teams("proportion", nodes=8)
    cluster.queue("c", weight=10)
    for number in range(8):
        submit(cluster, f"c{number}", run_seconds=900 + 60 * number)
    cluster.step()
    for name in ("a-large", "b-large"):
        submit(cluster, name, pods=2)
    submit(cluster, "c-backlog", pods=8, min_member=1)
    cluster.step(60, times=13)
    assert [cluster.job(name).reserved is not None for name in ("a-large", "b-large")] == [True, False]

    cluster.step(30, times=22)

    assert cluster.count_running(["a-large", "b-large"]) == 2, state_of(cluster, "b-large")


def test_borrowers_together_leave_a_guarantee_free_and_start_when_more_is(shares):
    cluster = two_teams(shares, nodes=4)
    cluster.queue("c", guarantee={NVIDIA_GPU: 8})
    submit(cluster, "c-small", gpus=1)
    names = [f"{queue}{number}" for number in range(8) for queue in "ab"]
    for name in names:
        submit(cluster, name, gpus=2, min_resources=None)
    cluster.step(times=3)
    assert cluster.count_running(names) == 12
    assert "the rest is guaranteed to queue c" in cluster.why("b7")

    cluster.jobs.finish("a0")
    submit(cluster, "c-rest", pods=7, gpus=1)
    cluster.step(times=3)

    assert (cluster.count_running(names), len(cluster.nodes_of("c-rest"))) == (12, 7)


def beside_a_guarantee(shares: str, **options) -> Cluster:
    """Return five nodes, of which `a` and `b` own two each. One is guaranteed to `c`, which has no jobs."""
    cluster = two_teams(shares, nodes=4, **options)
    cluster.node("fifth", cpu=64, resources={NVIDIA_GPU: 8})
    cluster.queue("c", guarantee={NVIDIA_GPU: 8})
    return cluster


def test_the_guarantee_of_a_queue_without_jobs_stays_free_for_it(shares):
    cluster = beside_a_guarantee(shares)
    submit(cluster, "a-large", pods=4)
    cluster.step(times=2)
    submit(cluster, "b-own")
    cluster.step(times=3)
    assert "guaranteed to queue c or in use" in cluster.why("b-own")

    submit(cluster, "c-own")
    cluster.step(times=2)

    assert (len(cluster.nodes_of("b-own")), len(cluster.nodes_of("c-own"))) == (0, 1)


def test_siblings_together_leave_a_guarantee_within_the_capability_of_their_parent():
    cluster = two_teams(TREE, nodes=6)
    cluster.queue("lab", capability={NVIDIA_GPU: 24}, guarantee={NVIDIA_GPU: 8})
    cluster.queue("z", parent="lab", guarantee={NVIDIA_GPU: 8})
    for name in "xy":
        cluster.queue(name, parent="lab")
        submit(cluster, name, pods=2, min_member=1)
    cluster.step(times=3)

    submit(cluster, "z")
    cluster.step(times=2)

    assert [len(cluster.nodes_of(name)) for name in "xyz"] == [1, 1, 1]


@pytest.mark.slow
@pytest.mark.parametrize("evicts", ["reclaim", "gangreclaim"])
def test_a_queue_reclaims_its_share_from_the_borrower_and_leaves_a_guarantee_free(shares, evicts):
    cluster = beside_a_guarantee(shares, evicts=evicts)
    submit(cluster, "a-elastic", pods=4, min_member=1)
    cluster.step(times=2)

    submit(cluster, "b-own", pods=2)
    cluster.settle()

    running = [len(cluster.nodes_of(name)) for name in ("a-elastic", "b-own")]
    assert (running, len(cluster.victims)) == ([2, 2], 2), state_of(cluster, "b-own")


@pytest.mark.slow
@pytest.mark.parametrize("evicts", ["reclaim", "gangreclaim"])
def test_a_reclaim_does_not_free_the_unused_guarantee_of_the_victims_sibling(evicts):
    cluster = Cluster(configuration(shares=TREE, evicts=evicts))
    cluster.node("n", cpu=12)
    cluster.queue("root")
    for name, parent, cpu in ("p1", "root", 8), ("a", "p1", 6), ("b", "p1", 2):
        cluster.queue(name, parent=parent, guarantee={"cpu": cpu})
    for name, parent in ("p2", "root"), ("c", "p2"):
        cluster.queue(name, parent=parent, deserved={"cpu": 4})
    for name, pods in ("a", 5), ("b", 5), ("c", 2):
        cluster.running(name, on="n", pods=pods, min_member=1, cpu=1, queue=name)

    cluster.gang("new", cpu=2, queue="c")
    cluster.step(times=2)
    cluster.restart()
    cluster.settle()

    assert ([len(cluster.nodes_of(name)) for name in ("a", "b", "new")], len(cluster.victims)) == ([5, 3, 1], 2)


@pytest.mark.slow
@pytest.mark.parametrize("evicts", ["reclaim", "gangreclaim", "preempt, reclaim", "gangpreempt, gangreclaim"])
def test_a_new_guarantee_is_freed_only_when_its_owner_has_a_job(shares, evicts):
    cluster = beside_a_guarantee(shares, evicts=evicts)
    submit(cluster, "a", pods=5, min_member=1, on=["n-0", "n-1", "n-2", "n-3", "fifth"], phase="Running")

    for count, name in enumerate(["a-urgent" if "preempt" in evicts else "b", "c"], 1):
        submit(cluster, name, priority_class="high")
        cluster.step(times=7)

        assert (len(cluster.nodes_of(name)), len(cluster.victims)) == (1, count), state_of(cluster, name)


@pytest.mark.parametrize("evicts", ["preempt", "gangpreempt"])
def test_an_urgent_job_preempts_in_its_queue_and_leaves_a_guarantee_free(shares, evicts):
    cluster = beside_a_guarantee(shares, evicts=evicts)
    for name in "ab":
        submit(cluster, name, pods=2, min_member=1, priority_class="low")
    cluster.step(times=2)

    submit(cluster, "b-urgent", priority_class="high")
    cluster.settle()

    assert ([len(cluster.nodes_of(name)) for name in ("a", "b", "b-urgent")], len(cluster.victims)) == ([2, 1, 1], 1)


@pytest.mark.slow
@pytest.mark.parametrize("pods", [1, 2, 3])
def test_a_gang_starts_beside_a_guarantee_although_small_jobs_keep_arriving(shares, pods):
    cluster = beside_a_guarantee(shares)
    for minute in range(45):
        submit(cluster, f"b{minute}", gpus=4, run_seconds=600)
        if minute == 10:
            submit(cluster, "a-large", pods=pods)
        cluster.step(30, times=2)

    assert len(cluster.nodes_of("a-large")) == pods, state_of(cluster, "a-large")


def test_the_owner_reclaims_its_share_from_a_gang_that_has_borrowed(shares):
    cluster = two_teams(shares, evicts="gangreclaim")
    submit(cluster, "a-large", pods=2)
    cluster.step(times=2)

    submit(cluster, "b-own")
    cluster.settle()

    assert (len(cluster.nodes_of("b-own")), len(cluster.victims)) == (1, 2), state_of(cluster, "b-own")


@pytest.mark.parametrize("evicts", ["reclaim", "gangreclaim"])
def test_spare_cpus_do_not_entitle_a_queue_to_gpus_beyond_its_share(shares, evicts):
    cluster = two_teams(shares, nodes=4, evicts=evicts)
    submit(cluster, "a-elastic", pods=3, min_member=1)
    cluster.step(times=2)

    submit(cluster, "b-large", pods=5, gpus=4)
    cluster.settle()

    assert cluster.victims == []


@pytest.mark.parametrize("pods", [1, 0], ids=["with pods", "as a vcjob"])
def test_a_queue_below_its_share_is_told_who_has_borrowed_it(shares, pods):
    cluster = two_teams(shares)
    submit(cluster, "a-large", pods=2)
    cluster.step(times=2)

    submit(cluster, "b-own", pods=pods, min_member=1, min_resources={NVIDIA_GPU: 8})
    submit(cluster, "b-large", pods=2 * pods, min_member=2, min_resources={NVIDIA_GPU: 16})
    cluster.step(times=2)

    told = "queue b is below its share of GPUs, which others have borrowed: 8 by queue a; reclaim is off"
    assert told in cluster.why("b-own")
    assert "borrowed" not in cluster.why("b-large")


def test_a_queue_below_its_share_is_told_that_the_borrower_is_not_reclaimable(shares):
    cluster = two_teams(shares)
    cluster.get("Queue", "a")["spec"]["reclaimable"] = False
    submit(cluster, "a-large", pods=2)
    cluster.step(times=2)

    submit(cluster, "b-own")
    cluster.step(times=2)

    assert "8 by queue a (not reclaimable)" in cluster.why("b-own")


@pytest.mark.parametrize("pods", [1, 0], ids=["with pods", "as a vcjob"])
def test_a_job_is_told_the_same_borrowed_amount_with_and_without_pods(shares, pods):
    cluster = two_teams(shares, nodes=4)
    submit(cluster, "a-large", pods=4)
    cluster.step(times=2)

    submit(cluster, "b-own", pods=pods, min_member=1, min_resources={NVIDIA_GPU: 8})
    cluster.step(times=2)

    assert f"borrowed: {8 if shares == 'proportion' else 16} by queue a" in cluster.why("b-own")


def test_the_backlog_of_a_small_node_group_leaves_no_other_node_idle(shares):
    cluster = Cluster(configuration(shares=shares, plugins=[{"name": "nodegroup"}]))
    cluster.queue("root")
    for group, nodes in ("small", 1), ("large", 5):
        cluster.nodes(nodes, cpu=4, labels={NODE_GROUP: group})
        required = {"requiredDuringSchedulingIgnoredDuringExecution": [group]}
        cluster.queue(group)["spec"]["affinity"] = {"nodeGroupAffinity": required}
        cluster.gang(group, pods=5, min_member=1, cpu=4, queue=group)

    cluster.step(times=2)

    assert (len(cluster.nodes_of("small")), len(cluster.nodes_of("large"))) == (1, 5)


@pytest.mark.slow
@pytest.mark.parametrize("obstacle", ["a full group", "a limit", "a gang larger than the group"])
def test_demand_that_node_groups_cannot_hold_does_not_shrink_what_others_reclaim(obstacle):
    cluster = Cluster(configuration(evicts="gangreclaim", plugins=[{"name": "nodegroup"}]))
    for group, nodes in ("small", 1), ("large", 6):
        cluster.nodes(nodes, cpu=64, resources={NVIDIA_GPU: 8}, labels={NODE_GROUP: group})
    for name, groups in ("a", ["large"]), ("b", ["large"]), ("c", ["small"]):
        queue = cluster.queue(name)
        if name == "c" and obstacle == "a limit":
            groups.append("large")
            queue["metadata"]["annotations"] = {NODE_GROUP_LIMITS: json.dumps({"large": {NVIDIA_GPU: "0"}})}
        queue["spec"]["affinity"] = {"nodeGroupAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": groups}}
    submit(cluster, "a-elastic", pods=6, min_member=1)
    submit(cluster, "c-backlog", pods=5, min_member=5 if "gang" in obstacle else 1)
    cluster.step(times=3)

    submit(cluster, "b-own", pods=3)
    cluster.settle()

    assert (len(cluster.nodes_of("b-own")), len(cluster.victims)) == (3, 3), state_of(cluster, "b-own")


def play(shares: str, seed: int) -> None:
    """Let random jobs come and go, for less time than a reservation takes, and check the law after each change."""
    rng, cluster = random.Random(seed), Cluster(configuration(shares=shares))
    nodes = [node["metadata"]["name"] for node in cluster.nodes(rng.randint(2, 6), cpu=64, resources={NVIDIA_GPU: 8})]
    total, guaranteed = 8 * len(nodes), rng.choice([0, 0, 4])
    cluster.queue("root", capability={NVIDIA_GPU: total})
    cluster.queue("absent", guarantee={NVIDIA_GPU: guaranteed}, deserved={NVIDIA_GPU: guaranteed})
    limits = {queue: rng.choice([total, total, 8, 12]) for queue in "abc"}
    for queue, limit in limits.items():
        deserved = {NVIDIA_GPU: rng.choice([0, 2, 4])}
        cluster.queue(queue, weight=rng.randint(1, 4), deserved=deserved, capability={NVIDIA_GPU: limit})
    jobs: dict[str, tuple[int, int]] = {}
    for turn in range(6):
        for name in [name for name in jobs if cluster.nodes_of(name) and rng.random() < 0.4]:
            cluster.jobs.finish(name)
            del jobs[name]
        for number in range(rng.randint(0, 4)):
            name = f"{rng.choice('abc')}{turn}-{number}"
            jobs[name] = rng.randint(1, 4), rng.choice([1, 2, 4, 8])
            submit(cluster, name, *jobs[name], **rng.choice([{}, {"min_resources": None}]))
        cluster.step(times=5)

        used = Counter()  # by node and by queue
        for name, (_, gpus) in jobs.items():
            for node in cluster.nodes_of(name):
                used.update({node: gpus, name[0]: gpus})
        for name, (pods, gpus) in jobs.items():
            left = min(limits[name[0]], total - guaranteed) - used[name[0]]
            fits = sum((8 - used[node]) // gpus for node in nodes) >= pods and pods * gpus <= left
            fits = fits and pods * gpus <= sum(8 - used[node] for node in nodes) - guaranteed
            assert left >= 0, (seed, name)
            assert sum(used[node] for node in nodes) <= total - guaranteed, seed
            assert cluster.nodes_of(name) or not fits, (seed, name, cluster.why(name))


@pytest.mark.limit
@pytest.mark.slow
def test_a_job_that_fits_idle_gpus_starts_unless_a_capability_or_guarantee_forbids_it(shares):
    for seed in range(SEED, SEED + 20):
        play(shares, seed)


@pytest.mark.fuzz
def test_the_same_law_holds_in_ten_times_as_many_clusters(shares):
    for seed in range(SEED, SEED + 200):
        play(shares, seed)
