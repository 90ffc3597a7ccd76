"""What a node set or a second job filter adds to a session with few changes, on a tenth of the campus."""

import statistics
import time
from collections.abc import Hashable
from typing import Any
from unittest.mock import patch

from benchmarks.campus.measure import COMING, Life
from benchmarks.figures import Figure, Watch, ratio
from benchmarks.replay.waiting import SHIPPED
from vcsched.framework.api import Arguments, Ask, Nodes, NodeSet, Openings, Plugin, RetryHint, Session

SCALE, ROUNDS, SESSIONS = 0.1, 5, 4
NOW = time.time()  # one wall clock for all variants: reservations depend on it


class JobFilter(Plugin):
    """A filter with `reads="job"` whose answer is cached by queue. It refuses no node, so decisions stay the same."""

    name = "job-filter"

    def __init__(self, *, hints: bool) -> None:
        super().__init__(Arguments())
        self._hints = hints

    def open(self, ssn: Session) -> None:
        hint = self.hint if self._hints else None
        ssn.predicate.add(self, vector=self.filter, reads="job", version=self.version, hint=hint)

    def filter(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        verdict.fail(nodes.alloc["cpu"] < 0, "node(s) of another queue")

    def version(self, ask: Ask) -> Hashable:
        return ask.queue

    def hint(self, ask: Ask, openings: Openings) -> RetryHint:
        return RetryHint(openings.room, 1, None)


class Variant:
    """A campus with the configuration in deploy/, whose `reservation` is the first job filter."""

    def __init__(self, *, in_node_set: bool = False, plugin: Plugin | None = None) -> None:
        self._life = life = Life(SCALE, SHIPPED.read_text())
        life.stage.cache.clock = lambda: NOW
        self._nodes_of = Session.nodes_of
        if in_node_set:
            nodes = NodeSet(range(life.stage.cache.cluster_state.nodes.n))  # lists every node: the same decisions
            self._nodes_of = lambda ssn, hypernode: nodes
        if plugin is not None:
            plugins = life.stage.scheduler.plugins
            plugins.append((plugins[-1][0]._replace(plugin=plugin.name), plugin))
        with patch.object(Session, "nodes_of", self._nodes_of):
            life.settle()
        self.started = 0

    def median_s(self) -> float:
        """Return the median CPU time of some sessions, before each of which a few pods end and as many arrive."""
        life, watch = self._life, Watch()
        with patch.object(Session, "nodes_of", self._nodes_of):
            for _ in range(SESSIONS):
                life.end(COMING)
                life.come(life.campus.newcomers(0, COMING))
                self.started += life.session(watch)[0]
                life.stage.pause()
        return statistics.median(lap.cpu_s for lap in watch.laps)


def restricted() -> list[Figure]:
    """500 nodes, 20 pods come and go: placement on a given node set, and with a second job filter, to without."""
    plain = Variant()
    variants = {
        "on a node set": Variant(in_node_set=True),
        "a second job filter with a hint": Variant(plugin=JobFilter(hints=True)),
        "a second job filter without a hint": Variant(plugin=JobFilter(hints=False)),
    }
    rounds = [(plain.median_s(), [each.median_s() for each in variants.values()]) for _ in range(ROUNDS)]
    started = [each.started for each in (plain, *variants.values())]
    if len(set(started)) > 1 or not plain.started:
        raise RuntimeError(f"the variants must start the same pods, and started {started}")
    note = f"{statistics.median(base for base, _ in rounds) * 1e3:.1f} ms without"
    return [
        ratio(name, [times[number] / base for base, times in rounds], at_most=2, note=note if not number else "")
        for number, name in enumerate(variants)
    ]
