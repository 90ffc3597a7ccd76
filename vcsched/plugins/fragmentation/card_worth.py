"""Values the free part of a shared card by how much of it future pods are expected to use.

The model assumes that requests arrive at random, in the sizes of recent jobs (see `mix`). A card can take the first
request that fits, or wait for one that fits better, at the risk that none comes. A remainder that no request fits is
worth nothing.

A node is worth the sum of its cards. It is worth less if it lacks the CPUs and memory that the expected pods need.
"""

from collections import Counter
from collections.abc import Callable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from vcsched.framework.plugin import OneNode
from vcsched.kube.keys import CPU, MEMORY
from vcsched.plugins.fragmentation.devices import ONE, SharedCards, rest

if TYPE_CHECKING:
    from vcsched.framework.plugin import Ask, Nodes
    from vcsched.framework.sharing import Need, SharedDevices, State
    from vcsched.model.rules.sharing.cards import Card, Grant, Use
    from vcsched.plugins.fragmentation.mix import Asked

RISK = 0.015  # the probability that no further request comes for a card
TIGHTNESS = 0.1  # thousandths of a card that the free CPUs which go with one card count for
SIZES = 32  # only this many of the most frequent request sizes count
MOST_CACHED = 200_000


class Table(NamedTuple):
    """How much of a card future pods are expected to use. Each list is indexed by the card's free thousandths.

    - `used`: how many of the free thousandths are expected to be used.
    - `cpu`: the milli-CPUs that the expected pods will request.
    """

    used: list[float]
    cpu: list[float]


def expected_use(chances: Mapping[int, float], cpus: Mapping[int, float]) -> Table:
    """Return how much of a card future pods are expected to use, for every amount that the card may have free.

    `chances` maps each request size, in thousandths of a card, to its probability. `cpus` maps each size to the mean
    milli-CPUs that such a pod requests.
    """
    table = Table([0.0] * (ONE + 1), [0.0] * (ONE + 1))
    for free in range(1, ONE + 1):
        taken = used = cpu = 0.0
        offers = [(size + table.used[free - size], size) for size in chances if size <= free]
        for gain, size in sorted(offers, reverse=True):
            if gain < table.used[free]:
                break  # waiting is better than this request and all further ones
            chance = (1 - RISK) * chances[size]
            taken, used, cpu = (
                taken + chance,
                used + chance * gain,
                cpu + chance * (cpus[size] + table.cpu[free - size]),
            )
            table.used[free], table.cpu[free] = used / (RISK + taken), cpu / (RISK + taken)
    return table


Sums = tuple[float, float]
"""The expected use of all cards of a node, and the milli-CPUs that this use needs."""


class CardWorth:
    """Scores nodes by how much of the free space on their shared cards future pods are expected to use.

    An instance serves one kind of shared card, and is replaced when the sizes of recent requests change. It caches the
    expected use by card, and the sums for a node by the pod's request and the state of the node's cards.

    The cached sums are dropped when there are too many.
    """

    def __init__(self, cards: SharedCards, shared: SharedDevices, asked: Asked, points: float) -> None:
        self._cards = cards
        self._shared = shared
        self._asked = asked
        self._points = points / ONE
        self._memory = asked.memory / ONE
        self._tightness = TIGHTNESS / asked.tie_cpu
        self._tables: dict[Card, Table] = {}
        self._by_sizes: dict[tuple[tuple[int, float], ...], Table] = {}
        self._sums: dict[Need | None, _Cache] = {}
        self._cached = 0

    def cost(self, card: Card, used: Use, grant: Grant) -> float:
        """Return how much expected future use a card loses if a container gets the share `grant` of it.

        `used` is what the card has given out already. Between equal losses, the fuller card costs slightly less.
        """
        table, free = self._table(card).used, rest(card, used)
        return table[free] - table[rest(card, used.plus(grant))] + 1e-6 * free

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by the change in the expected future use of its cards if it takes the pod: 0 or less.

        On a tie, the node with the fewest free CPUs wins, which leaves nodes with many free CPUs to the largest pods.
        This tie-break applies only to nodes that have usable cards.
        """
        cpu, memory, request = nodes.future[CPU], nodes.future[MEMORY], ask.request
        before, after = self._of(None, nodes), self._of(self._shared.need(ask.form), nodes)
        left = self._value(nodes, after, cpu - request.get(CPU), memory - request.get(MEMORY))
        together = nodes.maths.where(before[0] > 0, cpu, 0.0)
        return (left - self._value(nodes, before, cpu, memory) - together * self._tightness) * self._points

    def _value(self, nodes: Nodes, sums: Any, cpu: Any, memory: Any) -> Any:
        maths, (used, with_cpu) = nodes.maths, sums
        supply = maths.minimum(maths.div(cpu + 1.0, with_cpu + 1.0), maths.div(memory + 1.0, used * self._memory + 1.0))
        root = maths.sqrt(maths.minimum(maths.maximum(supply, 0.0), 1.0))
        return used * root * maths.sqrt(root)

    def _of(self, need: Need | None, nodes: Nodes) -> Any:
        """Return, for each node, the expected future use of its cards, and the milli-CPUs that this use needs.

        If `need` is not None, a pod with that request for cards is first added to each node.
        """
        if self._cached > MOST_CACHED:
            self._sums, self._cached = {}, 0
        cache = self._sums.get(need)
        if cache is None:
            cache = self._sums[need] = _Cache(partial(self._sums_with, need))
        if isinstance(nodes, OneNode):
            return cache[nodes.cards]
        return np.array(list(map(cache.__getitem__, nodes.cards.tolist()))).reshape(-1, 2).T

    def _sums_with(self, need: Need | None, number: float) -> Sums:
        self._cached += 1
        state = self._shared.states[number]
        if need is None:
            return self._summed(state)
        outcome = self._shared.chooser.outcome(need, number)
        return self._summed(outcome.applied_to(state)) if outcome.refusal is None else (0.0, 0.0)

    def _summed(self, state: State) -> Sums:
        used = cpu = 0.0
        for board, uses in state:
            for card, of_card in zip(board.cards, uses, strict=True) if board.kind.name == self._cards.name else ():
                if free := rest(card, of_card):
                    table = self._table(card)
                    used, cpu = used + table.used[free], cpu + table.cpu[free]
        return used, cpu

    def _table(self, card: Card) -> Table:
        table = self._tables.get(card)
        if table is None:
            counts: Counter[int] = Counter()
            cpus: Counter[int] = Counter()
            for form, part in self._asked.forms.items():
                request, amount = self._cards.request(form), self._cards.requested(form)
                for each in request.parts if request is not None else ():
                    assert request is not None
                    if size := self._cards.size(request, each, card):
                        cards = each.cards * part / amount
                        counts[size] += cards  # type: ignore[assignment]
                        cpus[size] += cards * form.request.get(CPU) / sum(p.cards for p in request.parts)  # type: ignore[assignment]
            key = tuple(counts.most_common(SIZES))
            if key not in self._by_sizes:
                total = sum(count for _, count in key)
                chances = {size: count / total for size, count in key}
                self._by_sizes[key] = expected_use(chances, {size: cpus[size] / count for size, count in key})
            table = self._tables[card] = self._by_sizes[key]
        return table


class _Cache(dict[float, Sums]):
    def __init__(self, compute: Callable[[float], Sums]) -> None:
        self._compute = compute

    def __missing__(self, number: float) -> Sums:
        found = self[number] = self._compute(number)
        return found
