"""A DeviceTaintRule keeps claims away from the devices that it selects."""

import pytest

from tests.support.device_world import DeviceWorld
from vcsched.answers.recorder import Recorder
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import recording
from vcsched.simulator.devices import DRIVER


def four_pods_for_four_gpus(world: DeviceWorld, **options) -> None:
    world.gpu_nodes(2, 2)
    world.claim_template("one", **options)
    world.gang("g", pods=4, min_member=1, cpu=1, devices={"gpu": "one"})


@pytest.mark.parametrize(
    ("rule", "nodes"),
    [
        ({}, []),
        ({"driver": DRIVER, "effect": "NoExecute"}, []),
        ({"pool": "n-0"}, ["n-1", "n-1"]),
        ({"device": "gpu-0"}, ["n-0", "n-1"]),
        ({"driver": DRIVER, "pool": "n-1", "device": "gpu-1"}, ["n-0", "n-0", "n-1"]),
        ({"driver": "other"}, ["n-0", "n-0", "n-1", "n-1"]),
        ({"effect": "None"}, ["n-0", "n-0", "n-1", "n-1"]),
    ],
)
@pytest.mark.parametrize("comes_first", [True, False])
def test_only_the_devices_that_no_rule_selects_are_given_out(world, rule, nodes, comes_first):
    if not comes_first:
        four_pods_for_four_gpus(world)
        world.sync()
        world.cache.drain()
    world.device_taint_rule("drained", **rule)
    if comes_first:
        four_pods_for_four_gpus(world)
    world.run(2)

    assert sorted(world.binds().values()) == nodes


def test_a_rule_without_a_selector_selects_nothing(world):
    del world.device_taint_rule("drained")["spec"]["deviceSelector"]
    four_pods_for_four_gpus(world)
    world.run()

    assert world.bound("g") == 4


def test_a_claim_that_tolerates_the_taint_gets_the_devices(world):
    world.device_taint_rule("drained")
    four_pods_for_four_gpus(world, exactly={"tolerations": [{"key": "drained", "operator": "Exists"}]})
    world.run()

    assert world.bound("g") == 4


def test_waiting_pods_name_the_taint_and_start_when_the_rule_is_narrowed_and_then_deleted(world):
    rule = world.device_taint_rule("drained")
    four_pods_for_four_gpus(world)
    world.run(2)
    assert "have taints that it does not tolerate, such as drained" in world.why("g")

    rule["spec"]["deviceSelector"] = {"pool": "n-0"}
    world.upsert([rule])
    world.run()
    assert world.bound("g") == 2

    world.delete(rule)
    world.run()
    assert world.bound("g") == 4


def test_a_rule_is_recorded_and_replayed(world, tmp_path):
    world.device_taint_rule("drained", pool="n-0")
    four_pods_for_four_gpus(world)
    world.sync()
    world.cache.drain()
    path = Recorder(str(tmp_path)).begin(world.cache, world.scheduler, {"seconds": 0})
    world.cache.drain()

    moves = Course(recording.read(tmp_path / path), world.scheduler.configuration).run(until_s=10)

    assert [pod.spec.node_name for move in moves for pod in move.pods] == ["n-1", "n-1"]
