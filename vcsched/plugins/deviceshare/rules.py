"""The filter and score of deviceshare, and the ledger that assigns cards to a pod when it is placed."""

import math
from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.framework.plugin import ALLOCATE, EVICT, Ask, Ledger, Nodes, OneNode, Op, Refused

if TYPE_CHECKING:
    from vcsched.framework.sharing import CardChoice, SharedDevices


class CardRules:
    """The filter and score that evaluate nodes by their shared cards.

    The plugin reuses one instance until `SharedDevices.chooser` is replaced. A new instance in each session would lose
    the cached filter results and scores.
    """

    def __init__(self, shared: SharedDevices, weight: int) -> None:
        self._shared = shared
        self.chooser = shared.chooser
        self._weight = weight

    def applies(self, ask: Ask) -> bool:
        return self._shared.need(ask.form) is not None

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Refuse the nodes whose cards cannot serve the pod."""
        refusals = [outcome.refusal for outcome in self._outcomes(ask, nodes)]
        for fit in dict.fromkeys(refusals):
            if fit is not None:
                mask = isinstance(nodes, OneNode) or np.array([each == fit for each in refusals])
                verdict.fail(mask, fit.reason, fit.code)

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by the cards that the pod would get there."""
        scores = [float(math.floor(outcome.score + 0.5) * self._weight) for outcome in self._outcomes(ask, nodes)]
        return scores[0] if isinstance(nodes, OneNode) else np.array(scores)

    def _outcomes(self, ask: Ask, nodes: Nodes) -> list[CardChoice]:
        """Return the cards that the pod would get on each node, or why it gets none.

        Node objects are read only for pods that name card UUIDs; for other pods the node table suffices.
        """
        chooser, need, wanted = self.chooser, self._shared.need(ask.form), ask.form.pinned
        assert need is not None
        numbers = _listed(nodes.cards)
        if wanted is None and not need.names_ids:
            return [chooser.outcome(need, number) for number in numbers]
        pools, objects = self._shared.pools, nodes.objects() if need.names_ids else [None] * len(numbers)
        barred = [need.barred(pools.get(node.name, ())) if node is not None else () for node in objects]
        if wanted is None:
            return [chooser.outcome(need, *each) for each in zip(numbers, barred, strict=True)]
        keys = list(zip(numbers, barred, _listed(nodes.numa), strict=True))
        found = {key: chooser.beside_cpus(need, key[0], key[1], wanted, key[2]) for key in set(keys)}
        return [found[key] for key in keys]


class CardLedger(Ledger):
    """Chooses the cards of a pod together with its node. They are free again when the pod leaves the node."""

    lasting = True

    def __init__(self, shared: SharedDevices) -> None:
        self._shared = shared

    @override
    def apply(self, op: Op, again: Any = None) -> None:
        need = self._shared.need(op.task.form) if op.kind != EVICT else None
        if need is not None and (refusal := self._shared.take(op.task, need, op.node, to_bind=op.kind == ALLOCATE)):
            raise Refused(refusal)

    @override
    def undo(self, op: Op, token: Any) -> None:
        """Do nothing: the cluster state frees the cards when the pod leaves its node."""


def _listed(cells: Any) -> list[float]:
    return [cells] if isinstance(cells, float) else cells.tolist()
