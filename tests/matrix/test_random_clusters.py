"""Random clusters that mix all rows: several pools of nodes, two queues, priorities, evictions and restarts.

`Cluster.step` checks that nothing is given twice. The other laws are checked here, from API objects alone.
"""

import random
from collections import Counter
from dataclasses import dataclass
from itertools import combinations

import pytest

from tests.matrix import constraints
from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.needs import Need
from tests.matrix.objects import node_of, occupies_node
from tests.matrix.rows import ROWS, Row
from tests.matrix.situations import SHARE_PLUGINS, state_of
from vcsched.kube import keys
from vcsched.simulator.fragments import number

EVICTS = ("preempt", "reclaim", "reclaim, preempt", "gangreclaim, gangpreempt")
NEEDS = list({row.need.name: row.need for row in ROWS.values()}.values())
CONSTRAINTS = list({row.constraint.name: row.constraint for row in ROWS.values()}.values())
PLUGINS = list({plugin["name"]: plugin for row in ROWS.values() for plugin in row.plugins}.values())
PROTECTED = {keys.PREEMPTABLE: "false"}
RUN_S = 900
"""Longer than a gang waits for a reservation."""


@dataclass
class Job:
    name: str
    row: Row
    pool: list[str]
    queue: str
    members: int
    units: int


class RandomCluster:
    """Three pools of four nodes. The jobs of a pool have any need that its equipment serves, and any constraint."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.shares = self.random.choice(SHARE_PLUGINS)
        self.cluster = Cluster(configuration(evicts=self.random.choice(EVICTS), shares=self.shares, plugins=PLUGINS))
        self.cluster.jobs.replaces_at_once = self.random.random() < 0.5
        self.jobs: list[Job] = []
        self.started: set[str] = set()
        self.pools = [(need, self._add_pool(index, need)) for index, need in enumerate(self.random.sample(NEEDS, 3))]
        self.limit = self._quota(self.random.randint(4, 6))
        for queue, capability in (("a", self.limit), ("c", None)):
            ROWS["node-group"].add_queue(self.cluster, queue, capability=capability, deserved=self._quota(4))

    def _add_pool(self, index: int, need: Need) -> list[str]:
        for row in [Row(each) for each in served_alike(need)] + [Row(need, each) for each in CONSTRAINTS]:
            row.prepare(self.cluster)
        nodes = [f"{rack}{index}-{node}" for rack in "AB" for node in range(2)]
        Row(need, constraints.LocalVolumes()).add_nodes(self.cluster, *nodes, labels={"pool": str(index)})
        return nodes

    def _quota(self, units: int) -> dict[str, object]:
        return {name: amount for need in NEEDS for name, amount in (need.quota(units) or {}).items()}

    def submit(self, *, is_filler: bool) -> None:
        """Add a small job or a big gang. Fillers have low priority; most are small and in the queue without a limit.
        A pool has local volumes for one gang, which is never evicted."""
        choose, index = self.random.choice, self.random.randrange(len(self.pools))
        need, nodes = self.pools[index]
        name, queue, row = f"j{len(self.jobs)}", choose("accc" if is_filler else "ac"), Row(choose(served_alike(need)))
        priority = "low" if is_filler else choose(["low", "high", "high"])
        options = {"queue": queue, "priority_class": priority, "node_selector": {"pool": str(index)}}
        options["run_seconds"] = choose([RUN_S, 2 * RUN_S])
        if self.random.random() < (0.85 if is_filler else 0.4):
            row.add_small_job(self.cluster, name, **options)
            self.jobs.append(Job(name, row, nodes, queue, members=1, units=1))
            return
        row = Row(row.need, choose(CONSTRAINTS))
        if has_volumes(row) and any(has_volumes(job.row) and job.pool is nodes for job in self.jobs):
            return
        row.add_big_gang(self.cluster, name, **options | ({"annotations": PROTECTED} if has_volumes(row) else {}))
        self.jobs.append(Job(name, row, nodes, queue, members=2, units=2))

    def step(self, seconds: float, times: int) -> None:
        for _ in range(times):
            self.cluster.step(seconds)
            running = [job for job in self.jobs if self.cluster.nodes_of(job.name)]
            self.started |= {job.name for job in running if self.is_complete(job)}
            self.check_limit([job for job in running if job.queue == "a"])

    def is_complete(self, job: Job) -> bool:
        nodes = self.cluster.nodes_of(job.name)
        return job.units == 1 or job.row.is_valid_placement(nodes)

    def check_limit(self, running: list[Job]) -> None:
        taken = Counter()
        for job in running:
            members = len(self.cluster.nodes_of(job.name)) // job.row.need.pods_per_member
            taken.update({name: members * number(n) for name, n in (job.row.need.quota(job.units) or {}).items()})
        assert all(amount <= number(self.limit[name]) for name, amount in taken.items()), taken

    def fits_empty_nodes(self, job: Job) -> bool:
        used = {node_of(pod) for pod in self.cluster.of("Pod") if occupies_node(pod)}
        empty = [node for node in job.pool if node not in used]
        return any(job.row.constraint.allows(some) for some in combinations(empty, job.members))


def served_alike(need: Need) -> list[Need]:
    """Return the needs that the same nodes serve."""
    kind = type(need)
    return [each for each in NEEDS if (type(each).equip, each.node_options()) == (kind.equip, need.node_options())]


def has_volumes(row: Row) -> bool:
    return isinstance(row.constraint, constraints.LocalVolumes)


def play(seed: int) -> None:
    world = RandomCluster(seed)
    cluster = world.cluster
    for count in (24, 5, 5):
        for _ in range(count):
            world.submit(is_filler=count > 5)
        world.step(1, times=2)
        if world.random.random() < 0.3:
            cluster.restart()
        world.step(2, times=8)
        world.step(20, times=4)
        victims = len(cluster.victims)
        world.step(20, times=2)

        assert len(cluster.victims) == victims, "evictions come to an end"
        winners = {entry.beneficiary.removeprefix("default/") for entry in cluster.cache.evictor.ledger.latest}
        assert winners <= world.started, "pods are evicted only for a gang that then starts"
        for job in [job for job in world.jobs if not cluster.nodes_of(job.name)]:
            may_start = job.queue == "c" and world.shares == "capacity" and cluster.job(job.name).phase == "Inqueue"
            assert not (may_start and world.fits_empty_nodes(job)), state_of(cluster, job.name)

    for _ in range(4 * len(world.jobs)):
        if world.started >= {job.name for job in world.jobs}:
            return
        world.step(RUN_S, times=1)
        world.step(2, times=3)
    waiting = [state_of(cluster, job.name) for job in world.jobs if job.name not in world.started]
    pytest.fail(f"some gangs never start: {waiting}")


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(6), 118])
def test_the_laws_hold_in_a_cluster_that_mixes_all_rows(seed: int) -> None:
    play(seed)


@pytest.mark.fuzz
@pytest.mark.parametrize("seed", range(6, 300))
def test_they_hold_in_many_more(seed: int) -> None:
    play(seed)
