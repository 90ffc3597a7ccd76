"""The sums of a trace that the scheduler plays with preemption, against a count of the running pods at each step."""

import random
from collections import Counter

import msgspec
import pytest

from tests.support.e2e.evicting import PREEMPT
from tests.support.history.served import HOUR
from tests.support.history.world import HistoryWorld
from vcsched.kube.link import Evict
from vcsched.simulator.storage.registry import stamp_of

STEPS = 60  # of an hour each


@pytest.mark.slow
def test_sums_agree_with_an_independent_count_despite_restarts(engine):
    world, dice = HistoryWorld(engine, PREEMPT), random.Random(1)
    world.nodes(3, resources={"nvidia.com/gpu": 8})
    world.priority_class("high", 100)
    began, facts, ran, held, lost, waits = world.now, {}, Counter(), Counter(), Counter(), {}
    for step in range(STEPS):
        team, gpus, length = dice.choice("ab"), dice.choice([1, 4, 8]), dice.randint(1, 6)
        options = {"labels": {"team": team}, "priority_class": dice.choice(["", "", "high"])}
        gang = world.gang(
            f"j{step}", pods=dice.randint(1, 3), min_member=1, requests={"nvidia.com/gpu": gpus}, **options
        )
        gang.group["metadata"]["creationTimestamp"] = stamp_of(world.now)
        facts |= {pod["metadata"]["name"]: (step, team, gpus, length) for pod in gang.pods}
        world.create()
        running = {name: pod for name, pod in world.made.items() if pod["status"]["phase"] == "Running"}
        for name in running:
            waits.setdefault(facts[name][:2], step - facts[name][0])
        for evict in [each for each in world.of_type(Evict) if each.name in running]:
            world.set_status(running[evict.name], conditions=msgspec.to_builtins(evict.conditions))
            world.delete(running.pop(evict.name))
            lost[facts[evict.name][1]] += facts[evict.name][2] * ran[evict.name]
        world.tracker = None if step % 7 == 0 else world.tracker
        world.now += HOUR
        for name, pod in running.items():
            _, team, gpus, length = facts[name]
            held[team, step] += gpus
            ran[name] += 1
            if ran[name] == length:
                world.exit(pod)
        if world.tracker is None:
            world.restart_history()

    rows = world.ask("usage", by="label:team", since=began, step=HOUR).rows
    part = world.ask("usage", by="label:team", since=began + 10 * HOUR, until=began + 25 * HOUR).rows
    assert len(rows) == len(part) == 2
    for row in rows:
        own_waits = [hours * HOUR for (_, team), hours in waits.items() if team == row.key]
        assert [each.gpu_hours for each in row.buckets] == [held[row.key, step] for step in range(STEPS)]
        assert row.lost_gpu_hours == lost[row.key] > 0
        assert row.mean_wait_seconds == pytest.approx(sum(own_waits) / len(own_waits))
    for row in part:
        assert row.gpu_hours == sum(held[row.key, step] for step in range(10, 25))
