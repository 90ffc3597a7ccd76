"""A replay leaves out what changes no decision: sessions with nobody to decide about, and saying why jobs wait."""

import random
from collections import Counter
from dataclasses import replace

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from msgspec.structs import replace as with_fields

from tests.cli.replay.shipped import SHIPPED
from tests.support.generators.effort import examples, play_until
from vcsched.cli.replay.course import Course, Moved
from vcsched.cli.replay.workload import Arrival, Maker, Workload, in_order, node, queue
from vcsched.conf.loader import BUILT_IN
from vcsched.conf.reader import parse
from vcsched.kube.objects import ObjectMeta, PriorityClass

EVICTING = """
actions: "enqueue, allocate, preempt, reclaim, backfill"
tiers:
- plugins: [{name: priority}, {name: gang}, {name: conformance}]
- plugins: [{name: overcommit}, {name: predicates}, {name: proportion}, {name: nodeorder}, {name: binpack}]
"""


class Short(Course):
    """A replay that records the times of the sessions in which a job waits, and of those that ask for another."""

    def __init__(self, workload: Workload, conf: str) -> None:
        super().__init__(workload, parse(conf))
        self.sessions_s: list[float] = []
        self.continued_s: set[float] = set()

    def _session(self):
        if self._waits():
            self.sessions_s.append(self.now_s)
        return super()._session()

    def _has_changed(self, before: int) -> bool:
        if has_changed := super()._has_changed(before):
            self.continued_s.add(self.now_s)
        return has_changed


class Plain(Short):
    """The same with a session at each step of the clock, and everything is said.

    Reporting retries jobs only to update their reasons. Such an attempt must not add a step to the clock, because the
    timers of reservations are read at those steps.
    """

    def __init__(self, short: Short, conf: str) -> None:
        super().__init__(short.workload, conf)
        self.cache.options = replace(self.cache.options, is_silent=False)
        self.continued_s = short.continued_s

    def _is_worth_it(self) -> bool:
        return True

    def _has_changed(self, before: int) -> bool:
        return self.now_s in self.continued_s or self.cache.cluster_state.changes != before


def workload(chance: random.Random) -> Workload:
    """A small cluster with times in which it is too small, and times in which nobody waits. All happens at whole
    seconds, so that sessions more or less do not move the others."""
    maker, arrivals, at_s = Maker(), [], 0
    for number in range(chance.randrange(10, 50)):
        at_s += chance.choice((0, 0, 1, 5, 30, 30, 300))
        asked = {"cpu": chance.randrange(1, 9), "memory": f"{chance.randrange(1, 17)}Gi"}
        pods = chance.choice((1, 1, 1, 2, 3, 6))
        job = maker.job(
            f"j{number}", at_s, chance.randrange(1, 400), asked, pods=pods, queue=chance.choice(("a", "b", "default"))
        )
        arrivals.append(_varied(chance, job))
    queues = [queue("default"), queue("a", weight=3), queue("b")]
    nodes = [node(f"n{i}", {"cpu": 8, "memory": "16Gi"}) for i in range(chance.randrange(2, 6))]
    high = PriorityClass(metadata=ObjectMeta(name="high"), value=10)
    return Workload("random", [high, *queues, *nodes], in_order(arrivals))


def _varied(chance: random.Random, job: Arrival) -> Arrival:
    """Some are more important, some start with fewer pods than they have, some are admitted by what they ask."""
    assert job.group is not None
    priority, pods = chance.choice((0, 0, 0, 10)), job.pods
    spec = with_fields(pods[0].spec, priority=priority)
    requests = spec.containers[0].resources.requests
    group = with_fields(
        job.group.spec,
        priority_class_name="high" if priority else "",
        min_member=chance.choice((len(pods), len(pods), 1)),
        min_resources=dict(requests) if chance.random() < 0.5 else None,
    )
    return job._replace(
        group=with_fields(job.group, spec=group), pods=tuple(with_fields(pod, spec=spec) for pod in pods)
    )


def told(moves: list[Moved]) -> list[tuple[float, int, int, list[tuple[str, str]]]]:
    return [(m.at_s, m.job, m.sign, [(p.metadata.name, p.spec.node_name) for p in m.pods]) for m in moves]


@pytest.mark.seeded
@pytest.mark.slow
def test_what_a_replay_leaves_out_changes_no_decision() -> None:
    happened: Counter[str] = Counter()

    @examples(20)
    @example(106, BUILT_IN)  # one that had begun while nobody waited was still counted as admitted
    @example(327643, SHIPPED)  # reporting retries gangs while a reservation is due
    @example(3466, SHIPPED)  # the run time of one that began and ended while nobody waited was not recorded
    @given(st.integers(0, 10**6), st.sampled_from((BUILT_IN, SHIPPED, EVICTING)))
    def is_the_same(number: int, conf: str) -> None:
        work = workload(random.Random(number))
        short = Short(work, conf)
        moves, plain = told(list(short.run())), Plain(short, conf)
        assert moves == told(list(plain.run()))
        assert short.sessions_s == plain.sessions_s
        happened["evicted"] += short.evicted
        happened["waited"] += sum(short.started_s[n] > work.arrivals[n].at_s for n in short.started_s)

    play_until(is_the_same, lambda: happened["evicted"] and happened["waited"])
