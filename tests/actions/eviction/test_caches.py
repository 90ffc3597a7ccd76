"""No cache changes a decision: the same history gives the same binds and evictions with all of them turned off."""

import random
from dataclasses import replace

import pytest
from hypothesis import HealthCheck, given, settings

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import (
    CAPACITY,
    CONFIGURATIONS,
    HIERARCHICAL,
    LOOSE,
    ONE_TIER,
    SHIPPED,
    situations,
)
from tests.support.generators.effort import examples
from vcsched.actions.eviction.search import index
from vcsched.kube.keys import HIERARCHY, HIERARCHY_WEIGHTS

OF_HISTORIES = {
    "shipped": SHIPPED,
    "one tier": ONE_TIER,
    "loose": LOOSE,
    "hierarchical": HIERARCHICAL,
    "capacity": CAPACITY,
    "reclaim first": SHIPPED.replace("preempt, reclaim", "reclaim, preempt"),
}
CLASSES = {"low": 10, "mid": 50, "high": 100}
QUEUES = ("a", "b", "c", "d", "e")
NODES = 12


def decisions(world: LiveWorld):
    return [(each.binds, [(gone.pod, gone.beneficiary) for gone in each.evictions]) for each in world.rounds]


@pytest.mark.seeded
@pytest.mark.slow
@pytest.mark.parametrize("conf", CONFIGURATIONS)
def test_a_full_cluster_is_decided_the_same_without_caches(conf: str) -> None:
    @settings(examples(8), suppress_health_check=[HealthCheck.too_slow])
    @given(situations(conf))
    def play(situation) -> None:
        situation = replace(situation, gangs=(*situation.gangs, *[gang for gang in situation.gangs if not gang.on]))
        cached, uncached = situation.world(), situation.world()
        uncached.cache.cluster_state.uses_caches = False

        cached.play(5)
        uncached.play(5)

        assert decisions(cached) == decisions(uncached)

    play()


class History:
    """A full cluster in which a few things happen between sessions."""

    def __init__(self, conf: str, seed: int, *, uses_caches: bool) -> None:
        self.rng, self.world = random.Random(seed), LiveWorld(conf, seed=seed)
        self.world.cache.cluster_state.uses_caches = uses_caches
        self._made = 0
        for name, value in CLASSES.items():
            self.world.priority_class(name, value)
        for name in QUEUES:
            self.world.queue(
                name, deserved={"cpu": 9}, annotations={HIERARCHY: f"root/{name}", HIERARCHY_WEIGHTS: "1/1"}
            )
        self.world.nodes(NODES, cpu=4)
        for _ in range(20):
            self.gang_comes()

    def play(self, sessions: int) -> None:
        often = [self.gang_comes, self.gang_comes, self.pod_ends, self.pod_vanishes, self.group_changes] * 3
        seldom = [self.group_goes, self.node_goes, self.node_comes, self.weight_changes, self.class_changes]
        for _ in range(sessions):
            self.world.session()
            if self.rng.random() < 0.6:  # else the API server is slow, and only sessions have changed the jobs
                self.world.answer()
            self.world.now += 1.0
            for _ in range(self.rng.choice([0, 0, 1, 1, 3])):
                self.rng.choice(often + seldom)()

    def _name(self) -> str:
        self._made += 1
        return f"x{self._made}"

    def _any(self, kind: str) -> dict:  # type: ignore[type-arg]
        return self.rng.choice(list(self.world.of(kind)))

    def gang_comes(self) -> None:
        rng, pods = self.rng, self.rng.randint(1, 4)
        asks = {"cpu": rng.randint(1, 2), "priority_class": rng.choice(list(CLASSES)), "min_resources": None}
        self.world.gang(self._name(), pods=pods, min_member=rng.randint(1, pods), queue=rng.choice(QUEUES), **asks)

    def pod_ends(self) -> None:
        self.world.finish(self._any("Pod")["metadata"]["name"])

    def pod_vanishes(self) -> None:
        self.world.vanish(self._any("Pod")["metadata"]["name"])

    def group_changes(self) -> None:
        group = self._any("PodGroup")
        field, values = self.rng.choice([("queue", QUEUES), ("priorityClassName", [*CLASSES]), ("minMember", [1, 2])])
        group["spec"][field] = self.rng.choice(values)
        self.world.show(group)

    def group_goes(self) -> None:
        self.world.take("PodGroup", self._any("PodGroup")["metadata"]["name"])

    def node_goes(self) -> None:
        self.world.take("Node", self._any("Node")["metadata"]["name"])

    def node_comes(self) -> None:
        self.world.node(self._name(), cpu=4)

    def weight_changes(self) -> None:
        queue = self.world.get("Queue", self.rng.choice(QUEUES))
        queue["spec"]["weight"] = self.rng.randint(1, 4)
        self.world.show(queue)

    def class_changes(self) -> None:
        priority_class = self._any("PriorityClass")
        priority_class["value"] = self.rng.choice([10, 30, 50, 100])
        self.world.show(priority_class)


@pytest.mark.slow
@pytest.mark.parametrize("conf", OF_HISTORIES)
def test_a_cluster_that_keeps_changing_is_decided_the_same_without_caches(conf: str, monkeypatch) -> None:
    monkeypatch.setattr(index, "FEW", 2)  # so that some of twelve nodes stay unread
    evictions = 0
    for seed in range(3):
        cached, uncached = (History(OF_HISTORIES[conf], seed, uses_caches=on) for on in (True, False))

        cached.play(30)
        uncached.play(30)

        assert decisions(cached.world) == decisions(uncached.world)
        evictions += sum(len(each.evictions) for each in cached.world.rounds)
    assert evictions
