"""The resource-strategy-fit plugin, which has two scores and a filter (spec 06 §7.3 to §7.5).

- The strategy score packs some resources and spreads others.
- The score for scarce resource avoidance (`sra`) prefers nodes without scarce resources.
- The `proportional` filter keeps cpu and memory free for a node's idle devices.
"""

from collections.abc import Hashable
from typing import TYPE_CHECKING, Any, override

from vcsched.framework.plugin import UNRESOLVABLE, Ask, Nodes, Plugin, Verdict
from vcsched.kube.keys import CPU, MEMORY, SCORING_TYPE, SCORING_WEIGHTS
from vcsched.model.amounts import resources
from vcsched.model.amounts.algebra import tolerance
from vcsched.plugins.resource_strategy_fit.strategies import MOST, PodStrategy, Strategies, of_pod

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Pod

MAX_SCORE = 100.0


class ResourceStrategyFit(Plugin):
    name = "resource-strategy-fit"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        about = "Factor of the strategy score; 0 turns it off."
        self._weight = args.int("resourceStrategyFitWeight", 10, about=about, least=0)
        self._strategies = Strategies(args)
        self._read_scarce(args.section("sra"))
        self._read_proportional(args.section("proportional"))

    def _read_scarce(self, args: Arguments) -> None:
        is_on = args.bool("enable", False, about="Keep pods off nodes with scarce resources that they do not request.")
        names = args.names("resources", about="The scarce resources.")
        weight = args.int("weight", 0, about="Factor of this score; it must be set.", least=0)
        given = args.typed(
            "resourceWeight", dict[str, int], {}, about="Weight of each scarce resource, 1 if not given."
        )
        if is_on and args.get("weight", 0) == 0:
            args.unusable("weight", 0, "above 0, which enable needs to have an effect", 0)
        self._scarce = {name: given[name] if given.get(name, -1) >= 0 else 1 for name in names}
        self._scarce_weight = weight if is_on and any(self._scarce.values()) else 0

    def _read_proportional(self, args: Arguments) -> None:
        is_on = args.bool("enable", False, about="Keep cpu and memory free for the idle devices of a node.")
        names = args.names("resources", about="The devices. Pods that request one are exempt.")
        about = "`<device>.cpu` in cores and `<device>.memory` in GB for each idle device, 1 if not given."
        given = args.typed("resourceProportion", dict[str, float], {}, about=about)
        ratios = {key: ratio for key, ratio in given.items() if ratio >= 0}
        self._kept = {
            name: (ratios.get(f"{name}.{CPU}", 1.0), ratios.get(f"{name}.{MEMORY}", 1.0)) for name in names if is_on
        }

    @override
    def open(self, ssn: Session) -> None:
        if self._weight:
            ssn.node_order.add(self, vector=self.score, reads="room")
        if self._scarce_weight:
            ssn.node_order.add(self, vector=self.score_scarce, reads="node")
        if self._kept:
            ssn.predicate.add(self, vector=self.refuse, reads="room", applies=self.uses_no_device)

    @override
    def shape_key(self, pod: Pod) -> Hashable:
        annotations = pod.metadata.annotations
        kind = annotations.get(SCORING_TYPE)
        return PodStrategy(kind, annotations.get(SCORING_WEIGHTS, "")) if kind else None

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by the weighted mean over the pod's resources of how full or how empty the node would be.

        Fuller is better for a resource that is packed, and emptier for one that is spread. A node that has too little
        of one of these resources gets 0.
        """
        own = next((part for part in ask.form.extra if isinstance(part, PodStrategy)), None)
        strategies = self._strategies if own is None else of_pod(own)
        maths, used, alloc = nodes.maths, nodes.used, nodes.alloc
        total: Any = 0.0
        fits: Any = True
        weights = 0
        for name, asked in ask.request.by_name.items():
            strategy = strategies.get(name) if asked >= tolerance(name) else None
            if strategy is None or not strategy.weight:
                continue
            weights += strategy.weight
            whole, filled = alloc[name], used[name] + asked
            total = total + maths.div((filled if strategy.type == MOST else whole - filled) * strategy.weight, whole)
            fits = maths.both(fits, maths.either(whole == 0, filled <= whole))
        return maths.where(fits, total / weights * MAX_SCORE * self._weight, 0.0) if weights else 0.0

    def score_scarce(self, ask: Ask, nodes: Nodes) -> Any:
        """Prefer nodes with fewer kinds of scarce resources. A node that lacks a requested resource gets 0."""
        alloc = nodes.alloc
        present = sum((alloc[name] > 0) * weight for name, weight in self._scarce.items())
        score = (1 - present / sum(self._scarce.values())) * MAX_SCORE * self._scarce_weight
        for name, asked in ask.request.by_name.items():
            if asked >= tolerance(name):
                score = score * (alloc[name] != 0)
        return score

    def uses_no_device(self, ask: Ask) -> bool:
        return not any(name in ask.request.by_name for name in self._kept)

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Refuse nodes on which the pod would leave too little cpu or memory for the idle devices."""
        maths, idle = nodes.maths, nodes.idle
        cpu, memory = idle[CPU] - ask.request.get(CPU), idle[MEMORY] - ask.request.get(MEMORY)
        for name, (cores, gigabytes) in self._kept.items():
            milli = idle[name] * resources.scale(name)
            short = maths.either(cpu < milli * cores, memory < milli * gigabytes * 1e6)
            verdict.fail(maths.both(milli > 0, short), f"proportional of resource {name} check failed", UNRESOLVABLE)
