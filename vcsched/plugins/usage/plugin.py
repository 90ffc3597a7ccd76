"""The usage plugin: a filter by measured load, and a score that also counts new pods (spec 06 §6.3, §6.4).

`daemon.loads` fetches the measurements in another thread. A node without a fresh measurement passes the filter. But it
scores 0, so that it is never preferred as if it were idle.
"""

from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.conf.load_source import interval_s
from vcsched.framework.plugin import UNRESOLVABLE, Ask, Nodes, Plugin, Verdict, shared_by
from vcsched.plugins.usage.estimator import Estimator
from vcsched.plugins.usage.node_loads import NodeLoads
from vcsched.search.rules import no_part

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session

MAX_SCORE = 100.0
CPU_REASON = "the CPU load of the node exceeds the upper limit."
MEMORY_REASON = "the memory load of the node exceeds the upper limit."


class Usage(Plugin):
    name = "usage"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._weight = args.int("usage.weight", 5, about="Factor of the score; 0 turns it off.", least=0)
        cpu = args.int("cpu.weight", 1, about="Weight of the cpu load in the score.", least=0)
        memory = args.int("memory.weight", 1, about="Weight of the memory load in the score.", least=0)
        section = args.section("thresholds")
        self._thresholds = np.array([
            [section.int(key, 80, about=f"A node above this percentage of {name} takes no pods.", least=0, most=100)]
            for key, name in (("cpu", "cpu"), ("mem", "memory"))
        ])  # fmt: skip
        self._loads = NodeLoads(Estimator(args.section("estimator")), cpu, memory)
        self._overloaded: BoolArray = np.zeros((2, 0), dtype=np.bool_)  # cpu and memory, by row
        self._window_s = 0.0

    @override
    def open(self, ssn: Session) -> None:
        self._window_s = self._window_s or interval_s(ssn.configuration.metrics)
        version = self._loads.version
        self._loads.begin(ssn, self._window_s)
        if version != self._loads.version:
            before, self._overloaded = self._overloaded, self._loads.measured > self._thresholds
            n = min(before.shape[1], self._overloaded.shape[1])
            ssn.reconsider_nodes((before[:, :n] != self._overloaded[:, :n]).any(axis=0).nonzero()[0].tolist())
        ssn.predicate.add(self, vector=self.refuse, reads="node")
        if self._weight and ssn.cluster.loads:
            ssn.node_order.add(self, vector=self.score, reads="room", version=self.version)
            ssn.ledgers.add(self, self._loads)

    @shared_by(no_part)
    def refuse(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Refuse nodes whose measured load is above a threshold. Estimates do not count here."""
        verdict.fail(self._overloaded[0][nodes.rows], CPU_REASON, UNRESOLVABLE)
        verdict.fail(self._overloaded[1][nodes.rows], MEMORY_REASON, UNRESOLVABLE)

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by the fraction of it that is expected to be unused, times 100 and the weight."""
        return self._loads.idle[nodes.rows] * MAX_SCORE * self._weight

    def version(self, ask: Ask) -> int:
        return self._loads.version
