"""Where pods go so that what they leave behind is of use, and when nodes are valued again."""

import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.asking import world_with
from vcsched.scheduler import Scheduler
from vcsched.simulator.fragments import NodeOptions

GPU = "nvidia.com/gpu"
PLUGINS = ("gang", "predicates", "nodeorder", "fragmentation")


def gpu_world(*free: int, jobs_of: int = 8) -> SessionWorld:
    """Nodes of 8 GPUs with so many free, and a dozen jobs that wait for `jobs_of` GPUs each, and their share of CPUs,
    on nodes that are not there yet."""
    world = world_with(*PLUGINS)
    for number, gpus in enumerate(free):
        world.node(f"n-{number}", cpu=96, memory="384Gi", resources={GPU: 8})
        if gpus < 8:
            world.running(f"r-{number}", on=f"n-{number}", cpu=8 - gpus, memory="8Gi", requests={GPU: 8 - gpus})
    for number in range(12):
        world.gang(f"w-{number}", cpu=12 * jobs_of, requests={GPU: jobs_of}, node_selector={"pool": "none"})
    return world


def place(world: SessionWorld, gpus: int) -> str:
    """The node of a new pod."""
    world.gang("new", cpu=4, memory="8Gi", requests={GPU: gpus} if gpus else {}, phase="Inqueue")
    world.session()
    return world.binds()["default/new-0"]


def test_a_whole_node_is_left_to_those_that_need_one() -> None:
    assert place(gpu_world(8, 8, 3), gpus=1) == "n-2"


@pytest.mark.parametrize(("jobs_of", "node"), [(4, "n-1"), (5, "n-0")])
def test_what_is_left_suits_what_others_ask_for(jobs_of: int, node: str) -> None:
    assert place(gpu_world(4, 5, jobs_of=jobs_of), gpus=1) == node


def test_a_pod_without_gpus_leaves_cpus_beside_free_gpus_alone() -> None:
    world = gpu_world(8, 8)
    world.node("plain", cpu=8, memory="16Gi")

    assert place(world, gpus=0) == "plain"


@pytest.mark.parametrize("rare", [{"labels": {"model": "new"}}, {"memory": "2Ti"}], ids=["model", "size"])
def test_nodes_that_others_cannot_do_without_are_left_to_them(rare: NodeOptions) -> None:
    world = world_with(*PLUGINS)
    node: NodeOptions = {"cpu": 96, "memory": "1Ti", "resources": {GPU: 8}}
    world.node("rare", **(node | rare))
    world.nodes(3, **node)
    for number in range(4):
        if "labels" in rare:
            world.gang(f"w-{number}", cpu=4, requests={GPU: 1}, node_selector={"model": "new"}, phase="Pending")
        else:
            world.gang(f"w-{number}", cpu=4, memory="1.5Ti", requests={GPU: 1}, phase="Pending")

    assert place(world, gpus=1) == "n-0"


def test_where_no_node_has_devices_nothing_is_scored() -> None:
    world = world_with("fragmentation")
    world.nodes(2, cpu=4)

    assert not world.open().node_order


def test_nodes_are_valued_anew_only_when_other_things_are_asked_for() -> None:
    world = gpu_world(8, 8)
    before = world.open().node_order.scores
    for number in range(40):
        world.gang(f"alike-{number}", cpu=96, requests={GPU: 8}, node_selector={"pool": "none"})
    assert world.open().node_order.scores == before

    for number in range(40):
        world.gang(f"small-{number}", cpu=4, memory="8Gi", requests={GPU: 2})
    assert world.open().node_order.scores != before


def test_after_a_restart_what_runs_and_waits_tells_what_is_asked_for() -> None:
    world = gpu_world(4, 5, jobs_of=4)
    world.session()
    world._scheduler = Scheduler(world.cache, world._conf, seed=1)

    assert place(world, gpus=1) == "n-1"
