"""The tree of queues, as `vcsched queues` shows it."""

import msgspec
import pytest

from tests.support.harness import SessionWorld
from tests.support.mixed_gpus import GPU, Mixed
from vcsched.answers.questions.queue import queue
from vcsched.answers.questions.queues import queues
from vcsched.cli.queues import lines

TREE = """
actions: "enqueue, allocate"
tiers: [{plugins: [{name: predicates}, {name: capacity, enableHierarchy: true}]}]
"""


def test_each_queue_stands_below_its_parent_with_what_it_lends_and_borrows() -> None:
    world = SessionWorld(TREE)
    world.nodes(2, cpu=16, resources={"nvidia.com/gpu": 8})
    world.queue("root")
    world.queue("research", deserved={"nvidia.com/gpu": 8})
    world.queue("vision", parent="research", deserved={"nvidia.com/gpu": 2})
    world.queue("speech", parent="research", deserved={"nvidia.com/gpu": 6}, capability={"nvidia.com/gpu": 7})
    world.gang("big", pods=4, cpu=1, requests={"nvidia.com/gpu": 1}, queue="vision")
    world.gang("wide", pods=1, cpu=1, requests={"nvidia.com/gpu": 9}, queue="speech", min_resources=None)
    world.session()

    told = msgspec.to_builtins(queues(world.cache, world.scheduler, {}))

    assert (told["resource"], told["total"]) == ("nvidia.com/gpu", "16")
    by_name = {row["name"]: row for row in told["queues"]}
    assert [(name, row["depth"]) for name, row in by_name.items()] == [
        ("default", 0), ("research", 0), ("speech", 1), ("vision", 1),
    ]  # fmt: skip
    assert (by_name["vision"]["borrowed"], by_name["speech"]["lent"], by_name["research"]["lent"]) == ("2", "6", "4")
    assert (by_name["vision"]["jobs"], by_name["speech"]["waits"]) == (1, 1)
    table = list(lines(told))
    assert table[-1].split() == ["vision", "1", "0", "4", "2", "-", "-", "borrowed", "2"]
    assert table[-2].endswith("unused 6")  # only 2 of them are borrowed


def test_a_pod_without_requests_that_no_node_takes_waits(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.gang("picky", pods=1, cpu=0, node_selector={"zone": "b"})
    world.session()

    told = queues(world.cache, world.scheduler, {})

    assert told is not None
    assert [(queue.name, queue.waits) for queue in told.queues] == [("default", 1)]


def test_a_resource_that_no_node_has_is_unknown(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.session()

    told = queues(world.cache, world.scheduler, {})

    assert told is not None
    assert told.resource == "cpu"
    assert queues(world.cache, world.scheduler, {"resource": "nvidia.com/gpu"}) is None


def test_a_queue_counts_those_that_wait_as_explain_does(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    world.gang("elastic", pods=5, min_member=1, cpu=1)
    world.gang("runs", pods=1)
    world.session()

    told = queues(world.cache, world.scheduler, {})
    about = queue(world.cache, world.scheduler, {"key": "default"})

    assert told is not None
    assert about is not None
    assert [row.waits for row in told.queues] == [about.waiting.count] == [1]


def test_gpus_are_shown_although_a_shared_device_is_more_numerous() -> None:
    world = SessionWorld(TREE)
    world.nodes(2, cpu=16, resources={"nvidia.com/gpu": 8, "rdma/hca": 1000})
    world.session()

    assert msgspec.to_builtins(queues(world.cache, world.scheduler, {}))["resource"] == "nvidia.com/gpu"


def test_a_share_that_is_used_up_to_a_rounding_error_has_no_remark(world: SessionWorld, monkeypatch) -> None:
    world.nodes(1, cpu=4)
    world.running("all", on="n-0", cpu=4)
    world.session()
    monkeypatch.setattr("vcsched.answers.questions.queues.deserved_of", lambda *_: 4000.0000001)

    table = list(lines(msgspec.to_builtins(queues(world.cache, world.scheduler, {}))))

    assert table[-1].split() == ["default", "1", "0", "4", "4", "-", "-"]


def rows_of(world: SessionWorld, name: str) -> list[str]:
    table = lines(msgspec.to_builtins(queues(world.cache, world.scheduler, {})))
    return [" ".join(line.split()[1:]) for line in table if line.startswith(f"{name} ")]


def test_a_limit_on_pods_is_shown_once_with_its_use() -> None:
    world = Mixed(h100=1, t4=1).teams("a", capability={"pods": 3}).teams("b", capability={"pods": 0})

    world.submit("a", "h100", pods=6, min_member=1, gpus=1)

    assert rows_of(world, "a") == ["1 1 3 3 - - pods 3 of 3", "3 3 - -", "0 - - -"]
    assert rows_of(world, "b")[0].endswith("pods 0 of 0")
    assert "pods" not in rows_of(world, "default")[0]


@pytest.mark.slow
def test_the_total_share_has_no_gpus_of_a_type_that_the_queue_cannot_use() -> None:
    world = Mixed(h100=2, t4=2).teams("a").teams("b", guarantee={GPU: 10})

    for name in "ab":
        world.submit(name, "h100", pods=16, min_member=1, gpus=1)

    assert rows_of(world, "a")[0] == "1 1 8 8 - -"
    assert rows_of(world, "b")[0] == "1 1 8 10 10 - unused 2"
