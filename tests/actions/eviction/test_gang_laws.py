"""Laws of the gang actions on random clusters: plans are as good as an exhaustive search's, and evictions end."""

import itertools
import random
from collections import Counter
from typing import NamedTuple

import pytest

from tests.support.racks import RACK, add_node, empty, settle
from vcsched.kube import keys
from vcsched.model.status import PIPELINED
from vcsched.simulator.storage.registry import stamp_of


class Pod(NamedTuple):
    name: str
    job: str
    cpu: int
    node: int


class Cluster:
    """A few nodes in two racks, nearly full of small gangs, and one pending gang."""

    def __init__(self, seed, most_hours):
        rng, ages, self.hours = random.Random(seed), random.Random(seed), {}
        self.free = [rng.choice([2, 4, 4]) for _ in range(rng.randint(2, 6))]
        self.world = world = empty("allocate, gangpreempt")
        for number, cpu in enumerate(self.free):
            add_node(world, f"n{number}", cpu=f"{cpu}100m", labels={RACK: str(number % 2)})
        self.pods, self.minimum, self.priority = [], {}, {}
        for job in (f"v{number}" for number in range(6)):
            cpu, nodes = rng.choice([1, 1, 2]), []
            for _ in range(min(rng.randint(1, 4), 11 - len(self.pods))):
                if open_nodes := [node for node, free in enumerate(self.free) if free >= cpu]:
                    nodes.append(rng.choice(open_nodes))
                    self.free[nodes[-1]] -= cpu
            if nodes:
                self.minimum[job] = rng.choice([len(nodes), rng.randint(1, len(nodes))])
                name, self.priority[job] = rng.choice([("low", 10), ("low", 10), ("middle", 50)])
                on = [f"n{node}" for node in nodes]
                gang = world.running(job, on=on, min_member=self.minimum[job], cpu=cpu, priority_class=name)
                self.hours[job] = ages.randint(0, most_hours)
                for pod in gang.pods:
                    pod["status"]["startTime"] = stamp_of(world.now - 3600 * self.hours[job])
                self.pods += [Pod(f"{job}-{index}", job, cpu, node) for index, node in enumerate(nodes)]
        self.wanted = [rng.choice([1, 2, 3])] * rng.randint(1, 3) + [rng.choice([1, 2])] * rng.choice([0, 0, 1])
        self.in_one_rack = rng.random() < 0.4
        asked = {keys.TOPOLOGY_REQUIRED: RACK} if self.in_one_rack else {}
        job = world.gang(
            "job", pods=len(self.wanted), cpu=1, priority_class="high", annotations=asked, min_resources=None
        )
        for pod, cpu in zip(job.pods, self.wanted, strict=True):
            pod["spec"]["containers"][0]["resources"] = {"requests": {"cpu": str(cpu)}}

    def cost(self, victims, nodes=None):
        """The cost of evicting these pods, with the best placement or the given one; None if that is no plan."""
        lost, sizes = Counter(pod.job for pod in victims), Counter(pod.job for pod in self.pods)
        broken = [job for job in lost if sizes[job] - lost[job] < self.minimum[job]]
        if any(lost[job] < sizes[job] for job in broken):
            return None
        free = list(self.free)
        for pod in victims:
            free[pod.node] += pod.cpu
        choices = (
            [nodes]
            if nodes
            else itertools.product(*[[n for n, f in enumerate(free) if f >= cpu] for cpu in self.wanted])
        )
        stranded = [self.stranded(victims, free, each) for each in choices]
        if not (stranded := [count for count in stranded if count is not None]):
            return None
        work = sum(pod.cpu * self.hours[pod.job] for pod in victims)
        return max((self.priority[job] for job in lost), default=0), work, len(broken), min(stranded), len(victims)

    def stranded(self, victims, free, nodes):
        left = list(free)
        for node, cpu in zip(nodes, self.wanted, strict=True):
            left[node] -= cpu
        if min(left) < 0 or (self.in_one_rack and len({node % 2 for node in nodes}) > 1):
            return None
        large = min(sum(pod.cpu == 2 for pod in victims), sum(free // 2 for free in left))
        return len(victims) - large - min(sum(pod.cpu == 1 for pod in victims), sum(left) - 2 * large)

    def best(self):
        subsets = (each for size in range(len(self.pods) + 1) for each in itertools.combinations(self.pods, size))
        return min(filter(None, map(self.cost, subsets)), default=None)

    def decided(self):
        ssn = self.world.open()
        for action in self.world.scheduler.actions:
            action.execute(ssn)
        tasks = sorted(self.world.job("job").tasks.values(), key=lambda task: task.name)
        nodes = [int(task.node.name[1]) for task in tasks if task.node]
        is_waiting = any(task.status == PIPELINED for task in tasks)
        ssn.close()
        self.world.cache.finish()
        self.world.writes += self.world.cache.link.take()
        victims = [pod for pod in self.pods if f"default/{pod.name}" in self.world.evicted()]
        assert bool(victims) == is_waiting
        cost = self.cost(victims, nodes) if nodes else None
        assert cost or not (nodes or victims)
        return cost


@pytest.mark.slow
@pytest.mark.parametrize("clusters", [120, pytest.param(1000, marks=pytest.mark.fuzz)])
@pytest.mark.parametrize("most_hours", [0, 20])
def test_plans_are_as_good_as_those_of_an_exhaustive_search(clusters, most_hours):
    evicting = worse = 0
    for seed in range(clusters):
        cluster = Cluster(seed, most_hours)
        best, found = cluster.best(), cluster.decided()
        assert (found and found[0]) == (best and best[0]), f"cluster {seed}: {found}, but the best is {best}"
        evicting += bool(best and best[-1])
        worse += found != best
    print(f"{worse} of {evicting} plans with victims are worse than the best")
    assert evicting > clusters / 3
    assert worse <= 0.05 * evicting


@pytest.mark.slow
@pytest.mark.parametrize("shares", ["capacity", "proportion"])
@pytest.mark.parametrize("seeds", [range(3), pytest.param(range(3, 60), marks=pytest.mark.fuzz)], ids=["few", "many"])
def test_no_two_gangs_evict_each_other_in_turn(shares, seeds):
    """Evicted pods come back at once. The clock advances by an hour in all, so that every back-off ends."""
    for seed in seeds:
        rng = random.Random(seed)
        world = empty("enqueue, allocate, backfill, gangreclaim, gangpreempt", shares=shares)
        for number in range(6):
            add_node(world, f"n{number}", cpu="4100m", labels={RACK: str(number // 3)})
        for queue in "abc":
            world.queue(queue, weight=rng.randint(1, 3), deserved={"cpu": rng.choice([4, 8, 10])})
        for number in range(10):
            pods = rng.randint(1, 5)
            world.gang(
                f"g{number}",
                pods=pods,
                min_member=rng.choice([pods, rng.randint(1, pods)]),
                cpu=rng.choice([1, 2, 3]),
                queue="a" if number < 4 else rng.choice("abc"),
                priority_class=rng.choice(["low", "middle", "high"]),
                annotations=rng.choice([{}, {keys.TOPOLOGY_REQUIRED: RACK}]),
            )
            settle(world, 2, replace=True)
        victims = []
        for _ in range(20):
            victims.append(settle(world, 10, replace=True))
            world.now += 170
        assert not any(victims[5:]), f"cluster {seed} still evicts: {victims}"
