"""reservation: who waits beside kept nodes is not asked again until it could start, and decisions are the same."""

import random
from typing import Any

import pytest

from tests.plugins.reservation.remembered import made_now
from tests.support.harness import SessionWorld
from tests.support.plugins.reserving import START, cluster, end
from vcsched.conf.arguments import Arguments
from vcsched.framework.plugin import Plugin
from vcsched.framework.session import Session
from vcsched.kube.link import Bind, Evict
from vcsched.simulator.minting import owner_reference

CONF = """
actions: "%s"
tiers:
- plugins: [{name: priority}, {name: gang}, {name: reservation, arguments: {after: 1m, %s}}]
- plugins: [{name: predicates}, {name: binpack}%s]
"""
SHARES = ", {name: proportion}"
CONFS = {
    "nodes": CONF % ("allocate", "starving-after: 1m", ""),
    "learned lengths": CONF % ("allocate", "learn: true", ""),
    "shares": CONF % ("allocate", "starving-after: 5m", SHARES),
    "lending": CONF % ("allocate", "lend: true", SHARES),
    "evictions": CONF % ("allocate, preempt, reclaim", "starving-after: 5m", SHARES),
}
QUEUES = "abcdefghij"
ESTIMATE = "volcano.sh/running-estimate"


class Unforeseeable(Plugin):
    """Refuses nothing, but might: so no answer is kept, and no job stands for another."""

    name = "unforeseeable"

    def open(self, ssn: Session) -> None:
        ssn.predicate.add(self, self.fits)
        ssn.allocatable.add(self, lambda queue, task: True, under=lambda queue, task: [])

    def fits(self, task: object, node: object) -> None:
        return None


class History:
    """A full cluster in which nodes and jobs of all kinds come, change and go. `forgets`: before each session."""

    def __init__(self, seed: int, conf: str, *, forgets: bool) -> None:
        self._chance, self._forgets = random.Random(seed), forgets
        world = self.world = SessionWorld(conf, now=START + 60)
        world.nodes(20, cpu=8)
        for name in ("low", "high"):
            world.priority_class(name, len(name))
        for name in QUEUES:
            world.queue(name, capability={"cpu": self._chance.randint(12, 50)})
        self._gangs: list[Any] = []
        self._leaving: list[dict[str, Any]] = []
        if forgets:
            plugins = world.scheduler.plugins
            plugins.append((plugins[-1][0]._replace(plugin=Unforeseeable.name), Unforeseeable(Arguments())))

    def step(self) -> list[tuple[str, str]]:
        """Half a minute and a session: who is bound where, and who is evicted."""
        world, cluster_state = self.world, self.world.cache.cluster_state
        self._come()
        world.sync()
        self._change()
        world.now += 30
        world.tick(30)
        if self._forgets:
            cluster_state.global_version += 1
            cluster_state.epoch += 1
        world.writes.clear()
        world.session()
        world.confirm()
        self._leaving += [world.get("Pod", each.name) for each in world.of_type(Evict)]
        return [(each.name, getattr(each, "node", "")) for each in world.writes if isinstance(each, Bind | Evict)]

    def _come(self) -> None:
        chance = self._chance
        if chance.random() < 0.08:
            self.world.node(f"new-{len(self.world)}", cpu=8)
        for _ in range(chance.randint(0, 5) if self._gangs else 50):
            gang = self.world.gang(
                f"j{len(self._gangs)}",
                pods=chance.choice((1, 1, 2, 4)),
                cpu=chance.choice((1, 2, 3, 6, 8)),
                queue=chance.choice(QUEUES),
                priority_class=chance.choice(("low", "low", "high")),
                annotations={ESTIMATE: f"{chance.randint(1, 9)}m"} if chance.random() < 0.4 else {},
                phase="Inqueue",
            )
            for pod in gang.pods:
                pod["metadata"]["ownerReferences"] = [owner_reference(gang.group)]
            self._gangs.append(gang)

    def _change(self) -> None:
        """Pods end at once or take a while; jobs that wait get another priority, or say how long they run."""
        world, chance, tasks = self.world, self._chance, self.world.cache.cluster_state.tasks
        while self._leaving:
            world.delete(self._leaving.pop())
        if chance.random() < 0.08 and len(nodes := world.cache.cluster_state.nodes_by_name) > 4:
            world.delete(world.get("Node", chance.choice(sorted(nodes))))
        for gang in self._gangs:
            luck, there = chance.random(), [pod for pod in gang.pods if pod["metadata"]["uid"] in tasks]
            running = [pod for pod in there if pod["status"]["phase"] == "Running"]
            if running and luck < 0.1:
                world.upsert({**pod, "status": {"phase": "Succeeded"}} for pod in running)
                self._leaving += there
            elif running and luck < 0.15:
                for pod in there:
                    pod["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
                world.upsert(there)
                self._leaving += there
            elif not running and luck < 0.02:
                gang.group["spec"]["priorityClassName"] = chance.choice(("low", "high"))
                world.upsert([gang.group])
            elif not running and luck < 0.04:
                for pod in there:
                    pod["metadata"]["annotations"][ESTIMATE] = "1m"
                world.upsert(there)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("conf", CONFS)
def test_who_is_not_asked_again_would_have_been_refused(seed: int, conf: str) -> None:
    fast, slow = (History(seed, CONFS[conf], forgets=forgets) for forgets in (False, True))
    was_kept = False

    for _ in range(40):
        assert fast.step() == slow.step()
        was_kept = was_kept or any(job.reserved for job in fast.world.cache.cluster_state.jobs.values())
    assert was_kept


def kept_out() -> SessionWorld:
    """There is room for the job `waits`, but only on a node that is kept."""
    world = cluster()
    end(world, "short")
    world.queue("other", weight=100)
    world.gang("waits", cpu=1, phase="Inqueue", queue="other")
    world.session(2)
    assert "held for" in world.why("waits")
    return world


def test_who_finds_only_kept_room_is_left_alone_while_others_come() -> None:
    world = kept_out()
    refused = world.job("waits").blocked

    world.gang("too-large", cpu=100, phase="Inqueue")
    world.session(2)

    assert refused is not None
    assert world.job("waits").blocked is refused


def test_a_pod_that_says_how_long_it_runs_while_it_waits_is_tried_again() -> None:
    world = kept_out()
    pod = world.get("Pod", "waits-0")

    pod["metadata"]["annotations"][ESTIMATE] = "5m"
    world.upsert([pod])
    world.session()

    assert world.bound("waits") == 1


def test_so_is_one_whose_vcjob_is_seen_late() -> None:
    world = kept_out()
    meta = {"name": "waits", "namespace": "default", "uid": "late"}
    owner = {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "metadata": meta}
    group = world.get("PodGroup", "waits")
    group["metadata"]["ownerReferences"] = [owner_reference(owner)]
    world.upsert([group])
    world.session(2)

    world.upsert([{**owner, "spec": {"runningEstimate": "5m0s"}}])
    world.session()

    assert world.bound("waits") == 1


def test_a_gang_that_becomes_less_important_keeps_its_nodes_from_fewer() -> None:
    world = kept_out()
    world.priority_class("low", -1)
    group = world.get("PodGroup", "large")

    group["spec"]["priorityClassName"] = "low"
    world.sync()
    world.upsert([group])
    world.session()

    assert world.bound("waits") == 1


def test_a_node_that_was_asked_about_for_another_job_is_asked_about_anew() -> None:
    world = kept_out()
    world.gang("urgent", cpu=1, phase="Inqueue", queue="other", priority_class="high")
    ssn = world.open()
    waits, urgent = (ssn.search.ask(world.task(name)) for name in ("waits-0", "urgent-0"))
    urgent.shape = waits.shape
    assert ssn.search.choose(waits) is None

    assert ssn.search.choice_at(urgent, ssn.nodes["n-0"].row) is not None

    assert not ssn.search.state(waits).passing(room=True).any()


def test_no_reason_names_a_gang_that_has_started() -> None:
    world = cluster(shares=False)
    end(world, "short")
    world.queue("other", weight=100)
    made_now(world, world.gang("waits", cpu=1, phase="Inqueue", queue="other"))
    world.session(2)
    assert "held for default/large" in world.why("waits")

    end(world, "rest")
    world.session(2)

    assert world.bound("large") == 1
    assert "held for" not in world.why("waits")


def test_a_gang_starts_when_there_is_room_for_its_pods_that_may_not_have_kept_nodes() -> None:
    world = cluster(shares=False)
    end(world, "short")
    world.queue("other", weight=100)
    world.node("n-2", cpu=3)
    world.running("tiny", on="n-2", cpu=3)
    pair = made_now(world, world.gang("pair", pods=2, cpu=2, phase="Inqueue", queue="other"))
    pair.pods[1]["spec"]["activeDeadlineSeconds"] = 60
    world.session(2)
    assert world.bound("pair") == 0

    end(world, "tiny")
    world.session()

    assert world.bound("pair") == 2


def test_a_kept_node_that_refuses_a_pod_anyway_is_not_taken_off_the_room_that_others_have() -> None:
    """n-0, where the port is taken, and n-1 are kept for an important gang; n-2 for one that `second` outranks."""
    world = SessionWorld(CONFS["nodes"], now=START + 60)
    world.priority_class("high", 10)
    world.priority_class("mid", 5)
    for name in "abcz":
        world.queue(name)
    world.nodes(3, cpu=4, labels={"for": ["high", "high", "low"]})
    world.nodes(4, prefix="far", cpu=64, taints=["far:NoSchedule"])
    for number in range(3):
        world.running(f"ends-{number}", on=f"n-{number}", cpu=2)
        world.running(f"stays-{number}", on=f"n-{number}", cpu=2, ports=[] if number else [80])
    world.gang("high", pods=2, cpu=4, phase="Inqueue", queue="a", priority_class="high", node_selector={"for": "high"})
    world.gang("low", cpu=4, phase="Inqueue", queue="b", node_selector={"for": "low"})
    world.now += 120
    world.session()
    world.running("comes-later", on="far-0", cpu=10, queue="z")
    world.node("other", cpu=4)
    world.running("port", on="other", cpu=1, ports=[80])
    world.running("ends-3", on="other", cpu=3)
    made_now(world, world.gang("first", cpu=2, ports=[80], phase="Inqueue", queue="c"))
    world.session(2)
    for number in range(4):
        end(world, f"ends-{number}")
    made_now(world, world.gang("second", cpu=2, ports=[80], phase="Inqueue", queue="z", priority_class="mid"))

    world.session()

    assert world.bound("second") == 1
