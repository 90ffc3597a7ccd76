"""What earlier releases offered and stored still works. Each folder here is named after a released commit."""

import json
from pathlib import Path

import msgspec
import pytest

from tests.stored.json_keys import keys
from tests.support.harness import SessionWorld
from vcsched.answers.questions.explain import explain
from vcsched.answers.questions.queues import queues
from vcsched.answers.questions.waiting import waiting
from vcsched.cli.replay.sources import read
from vcsched.framework.registry import Registry
from vcsched.kube.objects import Node
from vcsched.scheduler import Scheduler

HERE = Path(__file__).parent


def world_with(directory: Path, *plugins: str) -> SessionWorld:
    entries = "".join(f"  - name: {name}\n" for name in ("gang", *plugins))
    world = SessionWorld(f"actions: enqueue, allocate\ntiers:\n- plugins:\n{entries}")
    registry = Registry(str(directory))
    registry.load_custom()
    world._scheduler = Scheduler(world.cache, world._conf, registry=registry, seed=0)
    return world


def is_reported_valid(world: SessionWorld) -> bool:
    return b"vcsched_configuration_valid 1.0" in world.scheduler.metrics.exposition()


def test_the_configuration_is_invalid_while_a_plugin_fails_to_open(tmp_path):
    (tmp_path / "flaky.py").write_text(
        "from vcsched.framework.api import Plugin\n"
        "class New(Plugin):\n"
        "    name = 'flaky'\n"
        "    def open(self, ssn):\n"
        "        assert ssn.nodes\n"
    )
    world = world_with(tmp_path, "flaky")
    world.scheduler.metrics.set_configuration_valid(True)

    world.session()
    assert not is_reported_valid(world)

    world.nodes(1, cpu=4)
    world.session()
    assert is_reported_valid(world)


@pytest.mark.parametrize(("pattern", "pods"), [("vcsched-*.rec.gz", [3, 5, 12]), ("snapshot-*.json", [3, 3, 5])])
def test_a_recording_and_a_dump_of_format_1_open_whole(pattern, pods):
    (path,) = (HERE / "a5bf563").glob(pattern)

    workload = read(path, None)

    assert sum(isinstance(obj, Node) for obj in workload.cluster) == 4
    assert sorted(len(arrival.pods) for arrival in workload.arrivals) == pods


@pytest.mark.parametrize(
    ("sample", "ask", "args"),
    [
        ("explain.json", waiting, {}),
        ("explain-podgroup.json", explain, {"kind": "podgroup", "key": "default/waits"}),
        ("queues.json", queues, {}),
    ],
)
def test_answers_keep_their_keys(sample, ask, args):
    world = SessionWorld((HERE / "a5bf563/volcano-scheduler.conf").read_text())
    world.nodes(4, cpu=4)
    world.queue("limited", capability={"cpu": 4})
    world.gang("fits", pods=3, cpu=1, queue="limited")
    world.gang("waits", pods=5, cpu=1, queue="limited")
    world.session()
    world.now += 3
    world.session()

    answer = msgspec.to_builtins(ask(world.cache, world.scheduler, args))

    # Only a trial fills `helps` and `ahead`.
    released = keys(json.loads((HERE / "a5bf563" / sample).read_text()))
    released = {key for key in released if not key.startswith((".helps", ".ahead"))}
    assert released - keys(json.loads(json.dumps(answer))) == set()
