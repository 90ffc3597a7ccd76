"""reservation: hundreds of reservations are asked at once, and refuse what each of them would."""

import random
from itertools import takewhile

import numpy as np
import pytest

from tests.plugins.reservation.many import CONF
from tests.plugins.reservation.remembered import made_now
from tests.support.harness import SessionWorld
from tests.support.plugins.asking import behind_its_limit
from tests.support.plugins.reserving import START
from vcsched.model.task import Task
from vcsched.plugins.reservation import Reservation
from vcsched.plugins.reservation.kept import ActiveReservation
from vcsched.search.nodes import Nodes
from vcsched.search.rules import Verdict
from vcsched.search.summary import EPSILON

QUEUES = 6
GPU = "nvidia.com/gpu"


def cluster(seed: int) -> SessionWorld:
    """Full nodes, and gangs of several queues that have waited long; some pods say how long they run."""
    chance = random.Random(seed)
    world = SessionWorld(CONF, now=START + 60)
    world.nodes(2 * QUEUES, cpu=8)
    for number in range(2 * QUEUES):
        note = {"volcano.sh/running-estimate": f"{chance.randint(3, 90)}m"}
        world.running(f"runs-{number}", on=f"n-{number}", cpu=chance.randint(5, 8), annotations=note)
    for number in range(QUEUES):
        world.queue(f"q{number}")
    for number in range(3 * QUEUES):
        note = {"volcano.sh/running-estimate": f"{chance.randint(1, 60)}m"} if chance.random() < 0.5 else {}
        size = chance.randint(1, 8)
        queue, priority = f"q{number % QUEUES}", chance.randint(0, 2)
        world.gang(f"g{number}", cpu=size, queue=queue, priority=priority, annotations=note, phase="Inqueue")
    world.now += 120
    world.session(2)
    return world


def respected(task: Task, made: list[ActiveReservation], now: float) -> list[ActiveReservation]:
    """What the task must respect, said plainly."""
    earlier = list(takewhile(lambda kept: kept.job is not task.job, made))
    assert task.job is not None
    priority = task.job.priority
    ahead = [kept for kept in made if kept.priority > priority or (kept.priority == priority and kept in earlier)]
    return [kept for kept in ahead if not kept.sees_end_of(task, now)]


@pytest.mark.parametrize("seed", range(8))
def test_together_they_refuse_what_each_does(seed: int) -> None:
    world = cluster(seed)
    ssn = world.scheduler.open_session()
    plugin = next(plugin for _, plugin in world.scheduler.plugins if isinstance(plugin, Reservation))
    made = sorted(plugin._table.all.values(), key=lambda kept: kept.number)
    assert len(made) > 1
    told = set()

    for job in ssn.jobs.values():
        for task in job.pending.values():
            theirs = respected(task, made, ssn.now)
            expected = {
                row
                for kept in theirs
                for place, row in enumerate(kept.rows)
                if any(
                    ssn.node_table.idle[column, row] + kept.spare[place][column] <= amount - EPSILON
                    for column, amount in task.request.items
                    if amount > 0
                )
            }
            ask, rows = ssn.search.ask(task), range(ssn.node_table.n)
            told.add(bool(expected))
            passing = ssn.search.state(ask).passing(room=False)
            assert {row for row in rows if not passing[row]} == expected
            assert {row for row in rows if ssn.search.reasons_at(ask, row, room=False)} == expected
            assert job.queue is not None
            own = [kept for kept in theirs if kept.job.queue is job.queue]
            assert plugin._table.before(plugin._rules.asker(plugin._rules.standing(task), task.form), job.queue) == own
    assert told == {True, False}


@pytest.mark.limit
def test_who_waits_behind_a_gang_starts_as_soon_as_the_share_holds_both() -> None:
    world = SessionWorld(CONF.replace("{name: predicates}", "{name: predicates}, {name: proportion}"), now=START + 60)
    world.nodes(4, cpu=4)
    runs = behind_its_limit(world, on="n-0", pods=4)
    world.gang("small", cpu=1, phase="Inqueue", queue="limited")
    made_now(world, world.gang("alike", pods=2, cpu=1, phase="Inqueue", queue="limited"))
    world.session(2)
    assert world.binds() == {}
    small, alike = world.job("small").blocked, world.job("alike").blocked
    assert small is not None
    assert alike is not None
    assert small.conditions == alike.conditions  # one of them asks for both

    for pod in runs.pods[:3]:
        pod["status"]["phase"] = "Succeeded"
    world.upsert(runs.pods)
    world.session(2)

    assert set(world.binds()) == {"default/large-0", "default/small-0"}


@pytest.mark.limit
def test_who_shares_an_answer_does_not_wait_for_more_than_it_asks_for_itself() -> None:
    """A pod's request can be changed while it waits."""
    world = SessionWorld(CONF.replace("{name: predicates}", "{name: predicates}, {name: proportion}"), now=START + 60)
    world.nodes(3, cpu=4)
    for number in range(2):
        world.running(f"others-{number}", on=f"n-{number}", cpu=3)
    runs = behind_its_limit(world, on="n-2", pods=3)
    grows = world.gang("grows", cpu=1, phase="Inqueue", queue="limited")
    world.gang("stays", cpu=1, phase="Inqueue", queue="limited")
    world.session(3)
    grows.pods[0]["spec"]["containers"][0]["resources"]["requests"]["cpu"] = "2"
    world.upsert(grows.pods)
    world.session(2)
    for pod in runs.pods[:2]:
        pod["status"]["phase"] = "Succeeded"
    world.upsert(runs.pods[:2])

    world.session(2)

    assert world.bound("stays") == 1


@pytest.mark.limit
def test_a_pod_without_gpus_does_not_wait_for_a_gang_that_lacks_only_those_of_its_share() -> None:
    world = SessionWorld(CONF.replace("{name: predicates}", "{name: predicates}, {name: proportion}"), now=START + 60)
    world.nodes(2, cpu=8, resources={GPU: 4})
    world.queue("limited", capability={GPU: 4})
    world.running("runs", on="n-0", cpu=1, requests={GPU: 3}, queue="limited")
    world.gang("large", cpu=1, requests={GPU: 4}, phase="Inqueue", queue="limited")
    world.now += 120
    world.session()
    world.gang("with", cpu=1, requests={GPU: 1}, phase="Inqueue", queue="limited")
    world.gang("without", cpu=1, phase="Inqueue", queue="limited")

    world.session()

    assert set(world.binds()) == {"default/without-0"}


def test_asking_node_by_node_does_not_make_a_reason_for_each_gang() -> None:
    """A filter has 255 reasons at most, and further ones read as the last."""
    world = cluster(0)
    world.gang("asks", cpu=8, priority=-1, phase="Inqueue", queue="q0")
    ssn = world.open()
    ask = ssn.search.ask(world.task("asks-0"))

    reasons = [text for row in range(ssn.node_table.n) for _, text in ssn.search.reasons_at(ask, row, room=False)]

    assert len(reasons) > 1
    assert set(reasons) == {"node(s) kept for gangs that have waited longer"}


@pytest.mark.parametrize("is_slice", [True, False])
def test_refused_nodes_name_their_gang_if_they_have_only_one(is_slice: bool) -> None:
    world = SessionWorld(CONF, now=START + 60)
    world.nodes(4, cpu=8)
    for number, length in enumerate(["90m", "10m", "20m", "90m"]):
        world.running(f"runs-{number}", on=f"n-{number}", cpu=6, annotations={"volcano.sh/running-estimate": length})
    for name in ("first", "second"):
        world.queue(name)
        world.gang(name, cpu=8, queue=name, phase="Inqueue")
    world.now += 120
    world.session(2)
    world.gang("asks", cpu=2, phase="Inqueue")
    ssn = world.open()
    plugin = next(plugin for _, plugin in world.scheduler.plugins if isinstance(plugin, Reservation))
    holders = {row: kept.job.name for kept in plugin._table.all.values() for row in kept.rows}
    assert holders.keys() == {1, 2}

    def named(rows: list[int]) -> set[str]:
        nodes = Nodes(ssn.cluster_state, slice(0, len(rows)) if is_slice else np.array(rows), len(rows))
        verdict = Verdict(len(rows), [])
        plugin._rules.filter(ssn.search.ask(world.task("asks-0")), nodes, verdict)
        (reason,) = verdict.texts
        return {name for name in holders.values() if name in reason}

    assert named([0, 1, 2]) == set()
    assert named([0, 1]) == {holders[1]}
    assert is_slice or named([0, 2]) == {holders[2]}
