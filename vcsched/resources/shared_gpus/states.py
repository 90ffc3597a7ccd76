"""The states of nodes' cards, as numbers for the column `cards` of the node table.

Nodes with equal cards in equal use have the same number, so filters and scores are computed once for all of them.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from vcsched.model.rules.sharing.cards import Card, Cards, Uses
    from vcsched.model.rules.sharing.kind import Kind

SPARE = 2_000
"""Unused numbers are dropped when there are this many more than four for each node with cards."""


class Board:
    """The cards of one kind on a node, without their ids. It is interned, so identity is equality. With a `flaw`, the
    node's registration cannot be read, and there are no cards."""

    __slots__ = ("__weakref__", "cards", "flaw", "kind")

    def __init__(self, kind: Kind, cards: Cards, flaw: str) -> None:
        self.kind = kind
        self.cards = cards
        self.flaw = flaw


class Pool:
    """A board with the ids that its cards have on one node. It `is_counted` unless the kubelet advertises less memory
    or cores than the cards have; pods there are charged only for their requests."""

    __slots__ = ("board", "ids", "is_counted", "positions")

    def __init__(self, board: Board, ids: tuple[str, ...], is_counted: bool) -> None:
        self.is_counted = is_counted
        self.board = board
        self.ids = ids
        self.positions = {card_id: position for position, card_id in enumerate(ids)}

    def by_id(self) -> dict[str, Card]:
        return dict(zip(self.ids, self.board.cards, strict=True))


class BoardUse(NamedTuple):
    """A board, and the use of each of its cards."""

    board: Board
    uses: Uses


State = tuple[BoardUse, ...]
"""One entry for each pool of a node, in the same order."""


class States:
    """Interns states. A number never gets a second meaning, because answers are cached by it; 0 is for no cards."""

    def __init__(self) -> None:
        self._numbers: dict[State, int] = {}
        self._states: dict[float, State] = {}
        self._last = 0

    def __getitem__(self, number: float) -> State:
        return self._states.get(number, ())

    def number(self, state: State) -> int:
        """Return the number of a state."""
        number = self._numbers.get(state) if state else 0
        if number is None:
            self._last = number = self._last + 1
            self._numbers[state], self._states[number] = number, state
        return number

    def are_many(self, nodes: int) -> bool:
        """Return whether it is time for `keep`, in a cluster where so many nodes have cards."""
        return len(self._states) > SPARE + 4 * nodes

    def keep(self, numbers: Iterable[float]) -> None:
        """Forget all states but those with these numbers."""
        self._states = {number: self._states[number] for number in numbers if number in self._states}
        self._numbers = {state: int(number) for number, state in self._states.items()}
