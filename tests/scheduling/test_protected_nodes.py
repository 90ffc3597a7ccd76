"""Protected pods occupy no more GPU nodes than their queue's own share fills, and are told when that stops them."""

import random

import pytest

from tests.generators.effort import SEED
from tests.scheduling.mixed import GPU, GUIDE, H100, T4, Mixed
from vcsched.kube import keys

LIMITED = {"annotations": {keys.PROTECTION_LIMIT: "1h"}}
PROTECTED = {"annotations": {keys.PREEMPTABLE: "false"}}
TERM = {"labelSelector": {"matchLabels": {"app": "web"}}, "topologyKey": keys.HOSTNAME}
APART = {
    "labels": {"app": "web"},
    "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [TERM]}},
}
TOO_MANY_NODES = "as many nodes as its own share fills"


@pytest.fixture(params=["proportion reclaim,", "capacity reclaim,", "proportion gangreclaim,"])
def world(request):
    """Three teams own one node each."""
    return Mixed(*request.param.split(), GUIDE, h100=3).teams("abc", deserved={GPU: 8}, **LIMITED)


@pytest.mark.parametrize(("form", "starts"), [({"jobs": 3}, 1), ({"pods": 3, "min_member": 1}, 1), ({"pods": 3}, 0)])
def test_protected_pods_that_avoid_each_other_leave_the_other_teams_their_nodes(world, form, starts):
    world.submit("a", gpus=1, **form, **APART, **PROTECTED)
    world.restart()
    world.now += 7200
    world.wait()
    assert TOO_MANY_NODES in world.why("a2" if "jobs" in form else "a")

    world.submit("b")
    world.submit("c")

    assert [world.pods_by_type(team).total() for team in "abc"] == [starts, 1, 1]
    assert not world.victims()


def test_protected_pods_do_not_follow_the_gaps_of_a_full_cluster(world):
    for number in range(3):
        world.submit(f"c{number}", gpus=1, pods=8, min_member=1, on=[f"h100-{number}"] * 8)
    for number in range(3):
        world.finish(f"c{number}-0")
        world.submit(f"a{number}", gpus=1, **PROTECTED)

    world.submit("b")

    assert (world.pods_by_type("a").total(), world.placed("b"), world.events("ProtectionSuspended")) == (3, 1, [])


def test_each_type_has_its_own_number_of_nodes():
    world = Mixed("proportion", "reclaim,", GUIDE, h100=2, t4=3).teams(**LIMITED)
    world.submit("a", gpus=1, jobs=5, **APART, **PROTECTED)

    world.submit("b", pods=2)

    assert (world.pods_by_type("a"), world.placed("b")) == ({"h100": 1, "t4": 2}, 2)


def test_a_waiting_pod_starts_when_a_protected_one_ends_or_the_share_grows():
    world = Mixed("proportion", "reclaim,", GUIDE, h100=2).teams(**LIMITED)
    world.submit("a", gpus=1, jobs=3, **APART, **PROTECTED)

    world.finish("a0-0")
    world.wait()
    assert (world.placed("a1"), world.placed("a2")) == (1, 0)

    world.add_node("h100", 2)
    world.wait()
    assert world.placed("a2") == 1


@pytest.mark.parametrize("others", [2, 9, 24])
def test_a_protected_gang_of_small_pods_gets_a_node_that_holds_all_of_it(world, others):
    world.submit("b", gpus=1, on=["h100-0"])
    world.submit("c", gpus=1, jobs=others)

    world.submit("a", gpus=1, pods=8, **PROTECTED)

    assert (world.placed("a"), world.events("ProtectionSuspended")) == (8, [])


def test_teams_that_take_turns_can_each_protect_their_whole_share(world):
    for number, gpus in enumerate([1, 3, 4]):
        for team in "abc":
            world.submit(f"{team}{number}", gpus=gpus, **PROTECTED)

    assert [world.pods_by_type(team).total() for team in "abc"] == [3, 3, 3]


def test_teams_that_own_half_a_node_share_one():
    world = Mixed("proportion", "reclaim,", GUIDE, h100=2).teams(**LIMITED).teams("c", weight=2, **LIMITED)
    for team in "ab":
        world.submit(team, gpus=1, **PROTECTED)

    world.submit("c")

    assert [world.placed(team) for team in "abc"] == [1, 1, 1]


def test_a_borrower_whose_protected_pods_already_run_everywhere_gives_whole_nodes_back(world):
    for number in range(3):
        world.submit(f"a{number}", gpus=1, on=[f"h100-{number}"], **PROTECTED)
    world.submit("a-large", gpus=7, jobs=3)
    assert (len(world.events("ProtectionSuspended")), world.victims()) == (2, [])
    world.restart()

    world.submit("b")

    assert (world.placed("b"), len(world.victims())) == (1, 2)
    assert "a0-0" not in world.victims()


@pytest.mark.parametrize(
    ("evicts", "queue", "pod"), [("", LIMITED, PROTECTED), ("reclaim,", {}, PROTECTED), ("reclaim,", LIMITED, {})]
)
def test_pods_spread_freely_without_reclaim_a_limit_or_a_protection(evicts, queue, pod):
    world = Mixed("proportion", evicts, GUIDE, h100=3).teams("a", **queue).teams("bc", **LIMITED)

    world.submit("a", gpus=1, pods=3, **APART, **pod)

    assert world.placed("a") == 3


@pytest.mark.parametrize("gang", [{"gpus": 1, **APART}, {"gpus": 1, "cpu": 40}])
def test_a_gang_that_needs_too_many_nodes_neither_evicts_nor_holds_any(world, gang):
    world.submit("b", jobs=3)
    world.submit("a", pods=2, **gang, **PROTECTED)
    world.now += 7200
    world.wait()

    for number in range(3):
        world.finish(f"b{number}-0")
        world.submit(f"b-next{number}")

    assert (world.pods_by_type("b-next").total(), world.placed("a"), world.victims()) == (3, 0, [])


def test_a_protected_pod_gets_its_place_on_its_queues_node_although_small_jobs_keep_arriving(world):
    world.submit("a-first", gpus=1, on=["h100-0"], **PROTECTED)
    world.submit("b", gpus=1, jobs=7, on=["h100-0"])
    world.submit("a", gpus=4, **PROTECTED)
    world.now += 7200
    world.submit("c")
    assert (world.placed("a"), world.placed("c")) == (0, 1)

    for number in range(4):
        world.finish(f"b{number}-0")
        world.submit(f"b-next{number}", gpus=1)

    assert (world.placed("a"), world.pods_by_type("b-next").total(), world.victims()) == (1, 4, [])


@pytest.mark.seeded
@pytest.mark.parametrize("number", [*range(3), *[pytest.param(n, marks=pytest.mark.fuzz) for n in range(3, 60)]])
def test_protected_pods_never_start_on_too_many_nodes_and_are_never_evicted(number):
    rng = random.Random(f"{SEED}/{number}")
    world = Mixed(rng.choice(["proportion", "capacity"]), rng.choice(["reclaim,", "gangreclaim,"]), GUIDE, h100=2, t4=2)
    world.teams(deserved={H100: 8, T4: 8}, **LIMITED)
    for step in range(12):
        if running := [pod for pod in world.of("Pod") if pod["status"]["phase"] == "Running"]:
            world.finish(rng.choice(running)["metadata"]["name"])
        pods, options = rng.randint(1, 5), rng.choice([{}, {}, PROTECTED, PROTECTED | APART])
        size = {"pods": pods, "min_member": rng.choice([1, pods]), "gpus": rng.choice([1, 1, 2, 4])}
        world.submit(f"{rng.choice('ab')}{step}{'-safe' * bool(options)}", rng.choice(["", "t4"]), **size, **options)

        safe = [p for p in world.of("Pod") if "safe" in p["metadata"]["name"] and p["status"]["phase"] == "Running"]
        nodes = {(pod["metadata"]["name"][0], pod["spec"]["nodeName"]) for pod in safe}
        assert len(nodes) == len({(team, node.partition("-")[0]) for team, node in nodes})
    assert not any("safe" in name for name in world.victims())


# ---------------------------------------------------------------- reasons


@pytest.mark.parametrize("types", ["h100", ""])
def test_a_protected_job_at_the_share_of_a_type_is_told_so_although_the_idle_node_is_reserved(types):
    world = Mixed("proportion", "reclaim,", GUIDE, h100=2, t4=2).teams(**LIMITED)
    world.submit("a-first", "h100", **PROTECTED)
    world.submit("a-t4", "t4")
    world.submit("b-t4", "t4")
    world.submit("b-small", "h100", gpus=1)
    world.submit("b-large", "h100")
    world.now += 7200
    world.wait()
    world.add_job("a-plain", types, gpus=4)

    world.submit("a", types, gpus=4, **PROTECTED)

    assert "held for default/b-large" in world.why("a-plain")
    assert "remove the protection to borrow" in world.why("a").partition("; also")[0]
    world.finish("a-first-0")
    world.wait()
    world.finish("b-small-0")
    world.wait()
    assert world.placed("a") == 1


def test_the_pods_of_a_partly_running_array_lose_the_text_of_a_filter_once_the_nodes_are_full():
    world = Mixed("proportion", "reclaim,", GUIDE, h100=1, t4=1).teams("a", capability={T4: 4}).teams("b")
    world.submit("a", gpus=4, pods=5, min_member=1)

    def reasons():
        pending = [pod for pod in world.of("Pod") if pod["status"]["phase"] == "Pending"]
        return [world.why("a"), *[pod["status"]["conditions"][0]["message"] for pod in pending]]

    def finish_one():
        running = [pod for pod in world.of("Pod") if pod["status"]["phase"] == "Running"]
        world.finish(next(pod["metadata"]["name"] for pod in running if pod["spec"]["nodeName"] == "h100-0"))

    assert all("may take no more" in text for text in reasons())

    finish_one()
    world.submit("b", "t4", gpus=4)
    assert not any("may take no more" in text for text in reasons())

    finish_one()
    world.wait()
    assert world.placed("a") == 5
