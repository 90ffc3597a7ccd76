"""Staged workloads of two queues compete on random clusters, with evictions, lost pods and restarts."""

import logging
import random

import pytest

from tests.matrix.configuration import configuration
from tests.support.workloads.operator_podgroups import podgroup_for
from tests.support.workloads.operators import QUEUE, operate
from tests.support.workloads.staged import STAGED_KINDS, placed, pods_in, staged
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube.link import Evict

STEP_S, RUN_STEPS = 10, 5


class Operator:
    """Creates the later pods one by one once the first stage runs, and starts over when a pod is lost."""

    def __init__(self, world, rng, name, *, volcano_mode):
        self._world, self._rng = world, rng
        self._obj = staged(rng.choice(STAGED_KINDS), name)[0]
        self._obj["metadata"]["annotations"] = {QUEUE: rng.choice("ab")}
        self._priority = rng.choice([{}, {}, {"priority": 100, "priorityClassName": "high"}])
        self._pods, self._groups, self._volcano_mode = [], [], volcano_mode
        self._start_over()

    def _start_over(self):
        self._delete_pods()
        first, self._later = operate(self._obj)
        for pod in pods_in(first + self._later):
            pod["spec"] |= self._priority
        self._pods, self._steps = pods_in(first), 0
        if self._volcano_mode:
            queue = self._obj["metadata"]["annotations"][QUEUE]
            spec = {"queue": queue, "priorityClassName": self._priority.get("priorityClassName", "")}
            self._groups = [podgroup_for(self._obj, first + self._later, minResources={"cpu": 3}, **spec)]
        self._world.upsert([self._obj, *first, *self._groups])

    def _delete_pods(self):
        for each in self._pods + self._groups:
            self._world.delete(each)

    def step(self, evicted):
        """Act on the last session, and return whether the workload has completed."""
        lost = [pod for pod in self._pods if pod["metadata"]["uid"] in evicted]
        running = placed(self._pods)
        assert len(lost) in (0, running), "it is evicted in part"
        assert lost or running in (0, len(self._pods)), "a pod waits while others run"
        if lost or self._rng.random() < 0.02:
            self._start_over()
        elif running and self._later:
            self._pods += pods_in(self._later[:1])
            self._world.upsert([self._later.pop(0)])
        elif running:
            self._steps += 1
        if self._steps == RUN_STEPS:
            self._delete_pods()
        return self._steps == RUN_STEPS


def _marked(seed):
    return pytest.param(seed, marks=() if seed < 3 else pytest.mark.slow if seed < 30 else pytest.mark.fuzz)


@pytest.mark.slow
@pytest.mark.parametrize("volcano_mode", [False, True], ids=["derived", "volcano"])
@pytest.mark.parametrize("seed", [_marked(seed) for seed in range(200)])
def test_every_workload_runs_whole_or_not_at_all_and_completes(seed, volcano_mode, caplog):
    rng = random.Random(seed)
    evicts, shares = (
        rng.choice(["", "preempt, reclaim", "gangpreempt, gangreclaim"]),
        rng.choice(["proportion", "capacity"]),
    )
    world = WorkloadWorld(configuration(evicts=evicts, shares=shares, reclaims_gangs=True))
    world.priority_class("high", 100)
    for name in "ab":
        world.queue(name, deserved={"cpu": 3, "memory": "64Gi"})
    for number in range(4):
        world.node(f"n{number}", cpu=rng.randint(1, 3), memory="64Gi")
    world.sync()
    operators, names = [], [f"w{number}" for number in range(8)]
    for _ in range(300):
        if names and rng.random() < 0.5:
            operators.append(Operator(world, rng, names.pop(), volcano_mode=volcano_mode))
        if rng.random() < 0.05:
            world.restart()
        world.now += STEP_S
        world.create()
        world.cache.finish()
        world.create()
        evicted = {each.uid for each in world.of_type(Evict)}
        operators = [each for each in operators if not each.step(evicted)]
        if not operators and not names:
            break

    assert not operators
    assert not world.cache.cluster_state.tasks
    assert not [each.message for each in caplog.records if each.levelno >= logging.ERROR]
