"""How much of a device a pod requests and a node has, for whole devices and for shared cards."""

from collections import Counter
from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.model.rules.sharing.cards import UNUSED

if TYPE_CHECKING:
    from collections.abc import Hashable

    from vcsched.framework.plugin import Form, Node, Nodes
    from vcsched.framework.sharing import Board, SharedDevices
    from vcsched.model.rules.sharing.cards import Card, ContainerRequest, Request, Use

ONE = 1000  # a whole device: amounts are in thousandths


class Devices:
    """One kind of device that is an extended resource, such as `nvidia.com/gpu`, and that pods take whole."""

    def __init__(self, name: str) -> None:
        self.name = name

    def requested(self, form: Form) -> float:
        """Return the thousandths of devices that a pod requests."""
        return form.request.get(self.name)

    def selector(self, form: Form) -> Hashable:
        """Return the pod's constraints on which devices it may use, apart from node affinity; None if it has none."""
        return None

    def installed(self, nodes: Nodes) -> Any:
        """Return the thousandths of devices that each node has."""
        return nodes.alloc[self.name]

    def need(self, form: Form) -> Hashable:
        """Return a cache key that is equal for the forms for which `suffice` gives the same answer."""
        return self.requested(form)

    def suffice(self, form: Form, nodes: Nodes) -> Any:
        """Return for each node whether its devices could serve a pod if they were free."""
        return self.installed(nodes) >= self.requested(form)


class SharedCards(Devices):
    """One kind of card that `deviceshare` divides among pods, such as vGPUs.

    A request's size as a fraction of a card depends on the card. So it is measured on the cluster's most common card
    that can serve the request.
    """

    def __init__(self, name: str, shared: SharedDevices) -> None:
        super().__init__(name)
        self._shared = shared
        self.chooser = shared.chooser
        self._kind = shared.chooser.kinds[name]
        self._common: list[Card] = []
        self._nodes_version = -1
        self._boards: tuple[Any, list[Board | None], Any] = None, [], None

    def survey(self, nodes_version: int) -> bool:
        """Return whether the cluster has any cards of this kind.

        This also records the cluster's card models, the most common first. Once some are found, they are not read
        again. Until then, they are read whenever `nodes_version` changes.
        """
        if self._nodes_version != nodes_version and not self._common:
            boards = Counter(pool.board for pools in self._shared.pools.values() for pool in pools)
            cards = [card for board, _ in boards.most_common() if board.kind is self._kind for card in board.cards]
            self._common, self._nodes_version = list(dict.fromkeys(cards)), nodes_version
        return bool(self._common)

    def request(self, form: Form) -> Request | None:
        """Return a pod's request for cards of this kind, or None."""
        need = self._shared.need(form)
        return next((each for each in need.requests if each.kind == self.name), None) if need is not None else None

    def size(self, request: Request, part: ContainerRequest, card: Card) -> int:
        """Return the thousandths of an empty card that a container takes; 0 if it does not fit."""
        grant = self._kind.grant(card, UNUSED, 0, part, request)
        return 0 if grant is None else max(1, ONE - rest(card, UNUSED.plus(grant)))

    @override
    def requested(self, form: Form) -> float:
        request, total = self.request(form), 0
        for part in request.parts if request is not None else ():
            assert request is not None
            total += part.cards * next((size for card in self._common if (size := self.size(request, part, card))), ONE)
        return float(total)

    @override
    def selector(self, form: Form) -> Hashable:
        request = self.request(form)
        return None if request is None else (request.models, request.not_models, request.mode)

    @override
    def installed(self, nodes: Nodes) -> Any:
        boards, of_rows = self._boards_of(nodes)
        return np.array([0.0 if board is None else ONE * len(board.cards) for board in boards])[of_rows]

    @override
    def need(self, form: Form) -> Hashable:
        return self.request(form)

    @override
    def suffice(self, form: Form, nodes: Nodes) -> Any:
        request, (boards, of_rows) = self.request(form), self._boards_of(nodes)
        return np.array([self._serves(board, request) for board in boards], dtype=bool)[of_rows]

    def _serves(self, board: Board | None, request: Request | None) -> bool:
        if board is None or request is None:
            return False
        return self._kind.choose(request, board.cards, (UNUSED,) * len(board.cards), "", None, frozenset()) is not None

    def _boards_of(self, nodes: Nodes) -> tuple[list[Board | None], Any]:
        """Return the distinct sets of cards (boards) that `nodes` have, and for each node an index into that list.

        The result is cached for the last `nodes`.
        """
        if self._boards[0] is not nodes:
            index: dict[Board | None, int] = {}
            of_rows = [index.setdefault(self._board(node), len(index)) for node in nodes.objects()]
            self._boards = nodes, list(index), np.array(of_rows, dtype=np.intp)
        return self._boards[1:]

    def _board(self, node: Node | None) -> Board | None:
        pools = self._shared.pools.get(node.name, ()) if node is not None else ()
        return next((pool.board for pool in pools if pool.board.kind is self._kind), None)


def rest(card: Card, use: Use) -> int:
    """Return the thousandths of a card that are free: of its memory or of its cores, whichever is less."""
    if use.containers >= card.slots or not card.is_healthy or not card.memory:
        return 0
    cores = 100 if card.mode else card.cores
    free = ONE * (card.memory - use.memory) // card.memory
    return max(0, min(free, ONE * (cores - use.cores) // cores) if cores else free)
