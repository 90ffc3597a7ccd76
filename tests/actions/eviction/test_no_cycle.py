"""Queues do not take from each other in turn, whichever plugins vote and however many queues there are."""

from pathlib import Path

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import HIERARCHICAL, UNWEIGHED
from vcsched.framework.registry import Registry
from vcsched.kube.keys import HIERARCHY, HIERARCHY_WEIGHTS

FOREIGN = """
from vcsched.framework.plugin import PERMIT, Plugin

class Generous(Plugin):
    name = "generous"

    def open(self, ssn):
        ssn.reclaimable.add(self, lambda reclaimer, tasks: (tasks, PERMIT))

New = Generous
"""


def ring(conf: str, tmp_path: Path, queues: int = 3) -> LiveWorld:
    """One place to run for the jobs `j0` …, each of a queue of its own; the first has it."""
    world = LiveWorld(conf)
    (tmp_path / "generous.py").write_text(FOREIGN)
    world.scheduler.registry = registry = Registry(str(tmp_path))
    registry.load_custom()
    world.scheduler.configure(world.scheduler.configuration)
    world.nodes(1, cpu=1)
    for number in range(queues):
        world.queue(f"q{number}", annotations={HIERARCHY: f"root/q{number}", HIERARCHY_WEIGHTS: "1/1"})
        on = "n-0" if number == 0 else ()
        phase = "Running" if number == 0 else None
        world.gang(f"j{number}", cpu=1, queue=f"q{number}", on=on, phase=phase, min_resources=None)
    return world


@pytest.mark.slow
@pytest.mark.parametrize(
    "conf",
    [UNWEIGHED, HIERARCHICAL, UNWEIGHED.replace("{name: drf}", "{name: generous}")],
    ids=["nobody weighs queues", "hierarchical drf", "a plugin of others"],
)
def test_the_room_does_not_go_round(conf: str, tmp_path: Path) -> None:
    world = ring(conf, tmp_path)

    world.play(50)

    assert len(world.victims()) == len(set(world.victims())) <= 2


def test_a_controller_that_makes_the_group_anew_does_not_make_others_forget(tmp_path: Path) -> None:
    """A job that restarts after it has lost its pods gets a new PodGroup."""
    world = ring(UNWEIGHED, tmp_path, queues=2)
    owner = [{"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "name": "j1", "uid": "j1", "controller": True}]
    world.get("PodGroup", "j1")["metadata"]["ownerReferences"] = owner
    world.play(5)
    assert world.placed("j1") == 1

    world.vanish("j1-0")
    world.delete(world.remove("PodGroup", "j1"))
    world._sent = len(world)
    again = world.running("j1", on="n-0", cpu=1, queue="q1")
    again.group["metadata"]["ownerReferences"] = owner
    world.play(10)

    assert world.victims() == ["j0-0"]


def test_a_queue_whose_claim_has_grown_takes_back_later_and_later(tmp_path: Path) -> None:
    world = ring(HIERARCHICAL, tmp_path, queues=2)
    ledger = world.cache.evictor.ledger
    world.sync()
    first, second = world.job("j0"), world.job("j1")

    pauses = []
    for winner, loser in [(second, first), (first, second), (second, first)]:
        ledger.won(winner, loser, loser.queue_name, now=100.0)
        reclaim_pause = ledger.reclaim_pause(winner, loser.queue_name)
        assert reclaim_pause is not None
        pauses.append(reclaim_pause.until - 100.0)

    assert pauses == [60.0, 120.0, 240.0]
