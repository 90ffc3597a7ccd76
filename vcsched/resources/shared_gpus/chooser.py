"""Chooses the shared cards that a pod would get on a node, given the present usage of the node's cards."""

from typing import TYPE_CHECKING, NamedTuple

from vcsched.model.rules.numa import SINGLE
from vcsched.model.rules.sharing.cards import UNKNOWN, UNUSED, SharingError, with_picks
from vcsched.model.status import UNRESOLVABLE, UNSCHEDULABLE, Fit
from vcsched.resources.shared_gpus.states import BoardUse

if TYPE_CHECKING:
    from collections.abc import Hashable, Mapping, Sequence

    from vcsched.model.rules.pinned_cpus import Wanted
    from vcsched.model.rules.sharing.cards import Cost, Picks, Request
    from vcsched.model.rules.sharing.kind import Kind
    from vcsched.model.rules.sharing.limits import Limits
    from vcsched.resources.numa.nodes import NumaNodes
    from vcsched.resources.shared_gpus.states import Board, Pool, State, States

MOST_NEEDS, MOST_OUTCOMES = 10_000, 200_000

Barred = tuple[frozenset[int], ...]
"""The cards of a node that a pod must not get: a set of card indexes for each kind of device on the node.

It is () if the pod may get any card.
"""

_NONE: frozenset[int] = frozenset()


class Need:
    """What a pod requests of all kinds of shared devices. Equal needs share one instance.

    - `problem`: why no node can serve the pod, or "".
    - `requests`: one request for each kind of device that the pod uses. A pod with a `problem` may have requests too.
      They are needed to count its cards if someone else binds the pod.
    """

    __slots__ = ("names_ids", "problem", "requests")

    def __init__(self, requests: tuple[Request, ...], problem: str) -> None:
        self.requests = requests
        self.problem = problem
        self.names_ids = any(request.ids or request.not_ids for request in requests)

    def barred(self, pools: Sequence[Pool]) -> Barred:
        """Return the cards of a node that the pod's annotations exclude by UUID. `pools` has the node's cards of each
        kind.
        """
        if not self.names_ids:
            return ()
        requests = {request.kind: request for request in self.requests}
        found = []
        for pool in pools:
            request = requests.get(pool.board.kind.name)
            found.append(frozenset(at for at, each in enumerate(pool.ids) if request and not request.allows_id(each)))
        return tuple(found)


class CardChoice(NamedTuple):
    """The cards that a pod would get on a node, or why it gets none.

    - `refusal`: why the pod gets no cards, or None.
    - `picks`: a pair for each kind of device: the kind's index in the node's `State`, and the shares of cards that the
      pod gets.
    - `cpus`: a bit set of the pinned CPUs that the pod gets close to these cards. It is set only if the pod's CPUs are
      pinned and the node reports the NUMA node of each card.
    """

    refusal: Fit | None
    picks: tuple[tuple[int, Picks], ...] = ()
    score: float = 0.0
    cpus: int = 0

    def applied_to(self, state: State) -> State:
        """Return `state`, the usage of a node's cards, with the shares of this choice added."""
        after = list(state)
        for place, picks in self.picks:
            after[place] = BoardUse(state[place].board, with_picks(state[place].uses, picks))
        return tuple(after)


class Chooser:
    """Chooses the shared cards that a pod gets on a node, under one device configuration.

    Results are cached by the pod's `Need`, the id of the node's card usage, and the excluded cards. The cache is
    cleared when `rank_cards` sets another cost function, or when the cache gets too large.

    With `ignores_plugins`, a pod gets cards even if the device plugin cannot serve that pod.
    """

    def __init__(
        self, kinds: Mapping[str, Kind], policy: str, states: States, numa: NumaNodes, *, ignores_plugins: bool = False
    ) -> None:
        self.kinds = kinds
        self._ignores_plugins = ignores_plugins
        self._policy = policy
        self._states = states
        self._numa = numa
        self._costs: dict[str, Cost] = {}
        self._needs: dict[Limits, Need | None] = {}
        self._interned: dict[Hashable, Need] = {}
        self._outcomes: dict[Hashable, CardChoice] = {}
        self._refusals: dict[Hashable, CardChoice] = {}

    def rank_cards(self, kind: str, cost: Cost) -> None:
        """From now on, prefer the cards of the device `kind` for which the function `cost` is lowest.

        This has no effect if the configuration names a policy, such as binpack or spread.
        """
        if not self._policy and self._costs.get(kind) != cost:
            self._costs[kind] = cost
            self._outcomes.clear()

    def need(self, limits: Limits | None) -> Need | None:
        """Return what a pod with these `limits` requests of shared devices; None if it requests no enabled kind of
        device.
        """
        if limits is None:
            return None
        try:
            return self._needs[limits]
        except KeyError:
            if len(self._needs) >= MOST_NEEDS:
                self._needs.clear()
                self._interned.clear()
            need = self._needs[limits] = self._read(limits)
            return need

    def _read(self, limits: Limits) -> Need | None:
        try:
            requests = tuple([found for kind in self.kinds.values() if (found := kind.request(limits)) is not None])
        except SharingError as error:
            return Need((), str(error))
        for kind in () if self._ignores_plugins else self.kinds.values():
            if problem := kind.unservable(limits):
                return Need(requests, problem)
        return self._interned.setdefault(requests, Need(requests, "")) if requests else None

    def outcome(self, need: Need, number: float, barred: Barred = ()) -> CardChoice:
        """Return the cards that a pod would get on a node whose card state has the id `number`, or why it gets none."""
        key = need, number, barred
        found = self._outcomes.get(key)
        if found is None:
            if len(self._outcomes) >= MOST_OUTCOMES:
                self._outcomes.clear()
                self._refusals.clear()
            found = self._outcomes[key] = self._choose(need, self._states[number], barred)
        return found

    def _choose(self, need: Need, state: State, barred: Barred) -> CardChoice:
        if need.problem:
            return CardChoice(Fit(UNRESOLVABLE, need.problem))
        places = {each.board.kind.name: place for place, each in enumerate(state)}
        chosen, score = [], 0.0
        for request in need.requests:
            kind, place = self.kinds[request.kind], places.get(request.kind)
            if place is None:
                if request.is_optional:
                    continue
                return CardChoice(Fit(UNRESOLVABLE, f"node(s) had no registered {kind.name} device"))
            (board, uses), without = state[place], barred[place] if barred else _NONE
            picks = kind.choose(request, board.cards, uses, self._policy, self._costs.get(kind.name), without)
            if picks is None:
                return self._refusal(request, board, without)
            chosen.append((place, picks))
            score += kind.score(request, board.cards, uses, picks, self._policy)
        return CardChoice(None, tuple(chosen), score)

    def _refusal(self, request: Request, board: Board, barred: frozenset[int]) -> CardChoice:
        """Return why a node's cards cannot serve a request.

        If even empty cards could not serve the request, the refusal is UNRESOLVABLE, which means that evictions cannot
        help.
        """
        key = request, board, barred
        if key not in self._refusals:
            kind, empty = board.kind, (UNUSED,) * len(board.cards)
            if board.flaw:
                fit = Fit(UNRESOLVABLE, f"node(s) had an unreadable {kind.name} registration")
            elif kind.choose(request, board.cards, empty, self._policy, None, barred) is None:
                fit = Fit(UNRESOLVABLE, f"node(s) had too few healthy {kind.noun}s of the requested type, UUID or size")
            else:
                fit = Fit(UNSCHEDULABLE, f"node(s) had too few {kind.noun}s with a large enough free share")
            self._refusals[key] = CardChoice(fit)
        return self._refusals[key]

    def beside_cpus(self, need: Need, number: float, barred: Barred, wanted: Wanted, numa_number: float) -> CardChoice:
        """Choose cards and pinned CPUs for a pod so that they are close to each other.

        Both are taken from one NUMA node if possible, and otherwise from one socket. If that fails, the pod gets any
        cards. But a node with the topology policy single-numa-node refuses the pod unless one NUMA node has both.

        `number` is the id of the node's card usage, and `numa_number` the id of its CPU state. `wanted` has the CPUs
        that the pod needs.
        """
        anywhere, state = self.outcome(need, number, barred), self._states[number]
        cpus = self._numa.known(numa_number)
        if cpus is None or all(state[place].board.cards[0].numa == UNKNOWN for place, _ in anywhere.picks):
            return anywhere
        if not self._numa.given(numa_number, wanted).cpus:
            return anywhere
        for ids, within in cpus.layout.localities(with_sockets=cpus.policy != SINGLE):
            near = {UNKNOWN, *ids}
            far = [frozenset(at for at, card in enumerate(board.cards) if card.numa not in near) for board, _ in state]
            found = self.outcome(
                need, number, tuple(map(frozenset.union, far, barred, strict=False)) if barred else tuple(far)
            )
            if found.refusal is None and (given := self._numa.given_within(numa_number, wanted, within)):
                return found._replace(cpus=given)
        if cpus.policy == SINGLE:
            return CardChoice(Fit(UNSCHEDULABLE, "node(s) had no NUMA node with both the CPUs and the devices"))
        return anywhere
