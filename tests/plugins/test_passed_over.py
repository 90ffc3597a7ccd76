"""An admitted job that cannot start keeps its phase, and holds no resources from other jobs."""

from collections.abc import Callable

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.asking import world_with

GPU = "nvidia.com/gpu"


def fragmented(**compatibility: bool) -> SessionWorld:
    """Ten nodes of 8 GPUs with one in use on each; ten jobs that need a whole node, then sixty of one GPU."""
    plugins = ("priority", "gang", "overcommit", "predicates", "proportion")
    world = world_with(*plugins, actions="enqueue, allocate", compatibility=compatibility)
    for node in world.nodes(10, cpu=64, resources={GPU: 8}):
        world.running(f"on-{node['metadata']['name']}", on=node["metadata"]["name"], requests={GPU: 1})
    for number in range(10):
        world.gang(f"large-{number}", requests={GPU: 8})
    for number in range(60):
        world.gang(f"small-{number}", requests={GPU: 1})
    return world


def running(world: SessionWorld, prefix: str) -> int:
    return sum(1 for pod in world.binds() if pod.startswith(f"default/{prefix}"))


@pytest.mark.slow
def test_jobs_that_fit_run_beside_admitted_ones_that_fit_nowhere() -> None:
    world = fragmented()

    for _ in range(5):
        world.session()
        world.confirm()

    assert running(world, "small") == 60
    assert {world.job(f"large-{number}").phase for number in range(10)} == {"Inqueue"}


@pytest.mark.slow
def test_in_the_reference_they_hold_the_room() -> None:
    world = fragmented(stuckHoldsRoom=True)

    for _ in range(5):
        world.session()
        world.confirm()

    assert running(world, "small") == 6


def full() -> SessionWorld:
    world = world_with("priority", "gang", "overcommit", "predicates", actions="enqueue, allocate")
    world.priority_class("high", 10)
    world.node("n", cpu=10)
    world.running("runs", on="n", cpu=10)
    world.gang("waits", cpu=2)
    world.session(2)
    return world


def test_a_full_cluster_does_not_admit_its_whole_backlog() -> None:
    world = full()
    world.gang("next", cpu=2)

    world.session(3)

    assert world.job("waits").phase == "Inqueue"
    assert world.job("next").phase == "Pending"


def test_a_more_important_job_is_admitted_beside_one_that_waits_in_vain() -> None:
    world = full()
    world.gang("urgent", cpu=2, priority_class="high")

    world.session(3)

    assert world.job("urgent").phase == "Inqueue"


def ask_for_less(world: SessionWorld) -> None:
    group = world.get("PodGroup", "waits")
    group["spec"]["minResources"] = {"cpu": "1"}
    group["status"] = {"phase": "Inqueue"}
    world.upsert([group])


def lose_importance(world: SessionWorld) -> None:
    world.delete(world.get("PriorityClass", "high"))


def get_a_gated_pod(world: SessionWorld) -> None:
    world.pod("gated", gang="waits", cpu=1, gates=["example.com/later"])


def be_deleted(world: SessionWorld) -> None:
    world.delete(world.get("PodGroup", "waits"))


@pytest.mark.parametrize("change", [ask_for_less, lose_importance, get_a_gated_pod, be_deleted])
def test_a_job_that_waits_in_vain_counts_as_it_is_now(change: Callable[[SessionWorld], None]) -> None:
    world = world_with("priority", "gang", "overcommit", "predicates", actions="enqueue, allocate")
    world.priority_class("high", 10)
    world.priority_class("mid", 5)
    world.node("n", cpu=10)
    world.running("runs", on="n", cpu=10)
    world.gang("waits", cpu=2, priority_class="high")
    world.session(2)
    world.gang("next", cpu=1, priority_class="mid")
    world.session(2)
    assert world.job("next").phase == "Pending"

    change(world)
    world.session()

    assert world.job("next").phase == "Inqueue"


@pytest.mark.parametrize("plugin", ["overcommit", "overcommit, proportion", "overcommit, capacity"])
def test_a_group_without_pods_keeps_its_room_for_five_minutes(plugin: str) -> None:
    world = world_with("gang", *plugin.split(", "), "predicates", actions="enqueue, allocate")
    world.node("n", cpu=10)
    world.gang("no-pods", pods=0, min_member=1, min_resources={"cpu": 10})
    world.session()
    world.gang("next", cpu=10)

    world.session(3)
    assert world.job("next").phase == "Pending"

    world.now += 301
    world.session(2)
    assert world.job("no-pods").phase == "Inqueue"
    assert world.bound("next") == 1


def test_a_job_that_lost_its_pod_and_finds_no_room_keeps_none_from_others() -> None:
    world = world_with("gang", "overcommit", "predicates", actions="enqueue, allocate")
    world.node("n", cpu=10)
    lost = world.running("lost", on="n", cpu=8)
    world.session()
    world.delete(lost.pods[0])
    world.running("faster", on="n", cpu=6)
    world.pod("again", gang="lost", cpu=8)
    world.session()
    world.gang("next", cpu=3)

    world.session(3)

    assert world.job("lost").phase == "Pending"
    assert world.bound("next") == 1


def ended(**compatibility: bool) -> SessionWorld:
    """A group whose pod has run to its end and was deleted."""
    world = world_with("gang", "overcommit", "predicates", actions="enqueue, allocate", compatibility=compatibility)
    world.node("n", cpu=10)
    gang = world.gang("ended", cpu=10, phase="Running", on="n")
    gang.pods[0]["status"]["phase"] = "Succeeded"
    world.session()
    assert world.job("ended").phase == "Completed"
    world.delete(gang.pods[0])
    world.session(2)
    return world


def test_a_group_that_has_ended_stays_so_when_its_pods_are_deleted() -> None:
    world = ended()
    world.gang("next", cpu=10)

    world.session()

    assert world.job("ended").phase == "Completed"
    assert world.bound("next") == 1


def test_a_group_that_has_ended_waits_again_when_it_gets_new_pods() -> None:
    world = ended()
    world.pod("again", gang="ended", cpu=1)

    world.session()

    assert world.bound("ended") == 1


def test_in_the_reference_a_group_that_has_ended_is_admitted_again() -> None:
    assert ended(endedWaitsAgain=True).job("ended").phase == "Inqueue"
