"""Who could go is kept from session to session, and is what is found again, whatever happens to the cluster."""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Iterable

import numpy as np
import pytest

from tests.actions.playing import LiveWorld
from tests.actions.situations import HIERARCHICAL, LOOSE, ONE_TIER, SHIPPED
from vcsched.actions import preempt, reclaim
from vcsched.eviction.freeable import Freeable
from vcsched.eviction.offers import Offers
from vcsched.eviction.waiting.lower import LowerJobs
from vcsched.eviction.waiting.preemptors import Preemptors
from vcsched.framework.session import Session
from vcsched.kube.keys import HIERARCHY, HIERARCHY_WEIGHTS
from vcsched.model.queue import Queue

pytestmark = pytest.mark.inside

CONFIGURATIONS = {
    "shipped": SHIPPED,
    "one tier": ONE_TIER,
    "loose": LOOSE,
    "hierarchical": HIERARCHICAL,
    "reclaim first": SHIPPED.replace("preempt, reclaim", "reclaim, preempt"),
}
CLASSES = {"low": 10, "mid": 50, "high": 100}
QUEUES = ("a", "b", "c", "d", "e")
NODES = 12

seen: Counter[str] = Counter()
"""How often something was "kept", and what was wrong with it. An action would catch a failed assertion."""


class History:
    """A full cluster in which a few things happen between sessions."""

    def __init__(self, conf: str, seed: int) -> None:
        self.rng, self.world = random.Random(seed), LiveWorld(conf, seed=seed)
        self._made = 0
        for name, value in CLASSES.items():
            self.world.priority_class(name, value)
        for name in QUEUES:
            self.world.queue(name, annotations={HIERARCHY: f"root/{name}", HIERARCHY_WEIGHTS: "1/1"})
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


class CheckedLowerJobs(LowerJobs):
    def of(self, ssn: Session, queue: Queue, priority: int) -> Freeable:
        is_first, earlier = (queue, priority) not in self._now, self._earlier.get((queue, priority))
        kept = super().of(ssn, queue, priority)
        if is_first and earlier is not None and kept is earlier.freeable:
            seen["kept"] += 1
            anew = Freeable(ssn, self._preemptors.losers(queue, priority))
            if (kept.tasks, kept.amounts, kept._held) != (anew.tasks, anew.amounts, anew._held):
                seen[f"other pods in queue {queue.name}"] += 1
            if list(kept.counting_in(None)) != list(anew.counting_in(None)):
                seen[f"others count in the limit of queue {queue.name}"] += 1
            waiting = [ssn.search.ask(task) for job in queue.jobs.values() for task in job.pending.values()]
            if any(kept.could_help(ssn, ask) != anew.could_help(ssn, ask) for ask in waiting):
                seen[f"other hopes in queue {queue.name}"] += 1
        return kept


class CheckedOffers(Offers):
    def begin(self, ssn: Session) -> None:
        shares = self._shares
        super().begin(ssn)
        if any(one is not other for one, other in zip(shares, self._shares, strict=False)):
            self._compare(ssn, set(np.flatnonzero(self._bounds.known).tolist()) - self._outdated.rows)

    def _compare(self, ssn: Session, rows: Iterable[int]) -> None:
        anew = Offers()
        anew.begin(ssn)
        for row in rows:
            seen["kept"] += 1
            anew._look([row])
            ours, theirs = self._bounds, anew._bounds
            if not np.array_equal(ours.together[:, :, row], theirs.together[:, :, row]):
                seen[f"others could go from row {row}"] += 1
            if not np.array_equal(ours.largest[row], theirs.largest[row]):
                seen[f"others could go alone from row {row}"] += 1
            if row in self._alone and self._alone[row] != anew._likes(row):
                seen[f"others are listed for row {row}"] += 1


@pytest.mark.parametrize("conf", ["shipped", "one tier", "loose", "reclaim first"])
def test_what_lower_jobs_hold_is_what_is_found_anew(conf: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(preempt, "LowerJobs", CheckedLowerJobs)
    seen.clear()

    for seed in range(6):
        History(CONFIGURATIONS[conf], seed).play(40)

    assert set(seen) == {"kept"}


def test_room_that_was_promised_in_the_last_session_gives_hope_again() -> None:
    world = LiveWorld(SHIPPED.replace("enqueue, allocate, preempt, reclaim, backfill", "enqueue"))
    world.priority_class("high", 1)
    world.queue("other")
    world.node("n", cpu=2)
    world.running("low", cpu=1, on="n")
    world.gang("urgent", cpu=2, priority_class="high", min_resources=None)
    world.gang("foreign", cpu=1, queue="other", min_resources=None)
    world.play(4)
    preemptors = Preemptors()
    lower, found, hopes = LowerJobs(preemptors), [], []
    for is_promised in (True, False):
        ssn = world.open()
        if is_promised:
            ssn.statement().pipeline(world.task("foreign-0"), ssn.nodes["n"])
        preemptors.hear(ssn, None)
        lower.begin(ssn)
        found.append(lower.of(ssn, ssn.queues["default"], 1))
        hopes.append(found[-1].could_help(ssn, ssn.search.ask(world.task("urgent-0"))))
        ssn.close()

    assert found[0] is found[1]
    assert hopes == [False, True]


@pytest.mark.parametrize("conf", CONFIGURATIONS)
def test_when_queues_deserve_something_else_nodes_offer_what_is_found_anew(
    conf: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(reclaim, "Offers", CheckedOffers)
    seen.clear()

    for seed in range(14, 20):
        History(CONFIGURATIONS[conf], seed).play(40)

    assert set(seen) == {"kept"}
