"""A job without GPUs that selects some nodes reclaims its queue's part of those, however many others are idle."""

import random

import pytest

from tests.support.generators.effort import SEED
from tests.support.mixed_gpus import GPU, TREE, Mixed

PLUGINS = pytest.mark.parametrize("plugin", ["proportion", "capacity", TREE])
EVICTS = pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
THIRD = {"cpu": 64, "memory": "256Gi"}


class Pools(Mixed):
    """The pools `big`, `fast` and `old` have two nodes of 8 CPUs each. One large node is in none of them."""

    def __init__(self, plugin="proportion", evicts="reclaim,", other_cpus=144):
        super().__init__(plugin, evicts)
        for pool in "big", "fast", "old":
            for number in range(2):
                self.node(f"{pool}-{number}", cpu=8, memory="32Gi", labels={"pool": pool})
        self.node("other-0", cpu=other_cpus, memory=f"{4 * other_cpus}Gi")
        self.teams("abc", deserved=THIRD)

    def select(self, name, pools="big", **options):
        terms = [{"matchExpressions": [{"key": "pool", "operator": "In", "values": pools.split()}]}]
        affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}
        self.submit(name, **{"gpus": 0, "cpu": 2, "affinity": affinity if pools else None, **options})

    def evictions_after_restart(self):
        self.restart()  # which ends every back-off
        self.wait()
        return len(self.victims())


@pytest.mark.slow
@PLUGINS
@EVICTS
@pytest.mark.parametrize("size", [{}, {"cpu": 1, "memory": "8Gi"}])
@pytest.mark.parametrize(("form", "gets"), [({"jobs": 6}, 4), ({"pods": 3}, 3), ({"pods": 6, "min_member": 1}, 4)])
def test_a_team_reclaims_its_part_of_a_pool_while_others_idle(plugin, evicts, size, form, gets):
    world = Pools(plugin, evicts)
    world.select("a", jobs=8, **size)

    world.select("b", **size, **form)

    assert world.pods_by_type("b")["big"] == world.evictions_after_restart() == gets


@pytest.mark.slow
@PLUGINS
def test_weights_or_deserved_amounts_divide_a_pool(plugin):
    world = Pools(plugin).teams("d", weight=3, deserved={"cpu": 96}).teams("e", deserved={"cpu": 32})
    world.select("e", jobs=8)

    world.select("d", jobs=8)

    assert world.pods_by_type("d") == {"big": 6}


@pytest.mark.parametrize(("label", "victims"), [("pool", 1), ("kubernetes.io/hostname", 0)])
def test_a_node_that_a_job_names_is_no_pool(label, victims):
    world = Pools()
    world.node("single-0", cpu=8, memory="32Gi", labels={label: "single-0"})
    world.select("a", pools="", cpu=8, node_selector={label: "single-0"})

    world.select("b", pools="", node_selector={label: "single-0"})

    assert len(world.victims()) == victims


def test_teams_divide_what_other_schedulers_leave_of_a_pool():
    world = Pools()
    world.pod("foreign", node="big-0", cpu=8, scheduler="default-scheduler")
    world.select("a", jobs=4)

    world.select("b", jobs=4)

    assert world.pods_by_type("a") == world.pods_by_type("b") == {"big": 2}


@pytest.mark.slow
@PLUGINS
def test_a_gang_beyond_its_part_of_a_pool_evicts_nothing_and_does_not_hold_up_a_smaller_job(plugin):
    world = Pools(plugin)
    world.select("a", pods=8)
    world.select("b-gang", pods=5)
    assert world.victims() == []

    world.select("b-one")

    assert world.placed("b-one") == 1


@PLUGINS
@pytest.mark.parametrize("spec", [{"guarantee": {"cpu": 16}}, {"reclaimable": False}])
def test_a_pool_is_not_reclaimed_against_the_queue_of_its_pods(plugin, spec):
    world = Pools(plugin).teams("d", deserved=THIRD, **spec)
    world.select("d", jobs=8)

    world.select("b")

    assert world.victims() == []


@PLUGINS
def test_a_gpu_job_and_its_launcher_keep_their_cpus_in_a_pool(plugin):
    world = Pools(plugin).teams("d", deserved={GPU: 8, **THIRD})
    world.add_node("h100", 0)
    world.select("d", "h100", gpus=8, cpu=32, min_member=2)
    world.pod("d-launcher", gang="d", cpu=32, node_selector={"pool": "h100"})
    world.wait()

    world.select("b", "h100")

    assert (world.placed("d"), world.victims()) == (2, [])


@pytest.mark.slow
@PLUGINS
def test_a_job_with_more_choices_leaves_a_team_its_part_of_a_smaller_pool(plugin):
    world = Pools(plugin)
    world.select("a-big", jobs=4)
    world.select("b-fast", "fast", jobs=8)
    world.select("b-big", jobs=4)

    world.select("a-any", "big fast", jobs=2)

    assert (world.pods_by_type("a-any"), world.evictions_after_restart()) == ({"fast": 2}, 2)


@pytest.mark.slow
@pytest.mark.seeded
@pytest.mark.parametrize("number", [*range(4), *[pytest.param(n, marks=pytest.mark.fuzz) for n in range(4, 300)]])
def test_evictions_end_however_pools_overlap(number):
    rng = random.Random(f"{SEED}/{number}")
    plugin = rng.choice(["proportion", "proportion", "capacity", TREE])
    world = Pools(plugin, rng.choice(["reclaim,", "gangreclaim,"]), rng.choice([1, 16, 144]))
    for team in "def":
        world.teams(team, weight=rng.randint(1, 3), deserved=rng.choice([THIRD, {"cpu": 16}, {"memory": "64Gi"}]))
    for step in range(9):
        pools = rng.choice(["big", "big", "fast", "big fast", "fast old", "big old", ""])
        size = {"cpu": rng.choice([1, 2, 4, 8]), "memory": rng.choice(["1Gi", "16Gi"]), "pods": rng.choice([1, 1, 2])}
        world.select(f"{rng.choice('def')}{step}-", pools, jobs=rng.randint(1, 4), **size)

    evictions = [world.evictions_after_restart() for _ in range(5)]

    assert evictions[2] == evictions[-1]
