"""Gives an id to each distinct *card state*, which is the shared cards of a node together with their usage.

The column `cards` of the node table has each node's id. Nodes with equal cards and equal usage have the same id, so
filters and scores are computed once for all of them.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from vcsched.model.rules.sharing.cards import Card, Cards, Uses
    from vcsched.model.rules.sharing.kind import Kind

SPARE = 2_000
"""Unused card states are dropped once there are more states than this, plus four for each node with cards."""


class Board:
    """The cards of one kind of shared device on a node, without their ids.

    Nodes with equal cards share one instance. If the node's registration is invalid, `flaw` says why, and there are no
    cards.
    """

    __slots__ = ("__weakref__", "cards", "flaw", "kind")

    def __init__(self, kind: Kind, cards: Cards, flaw: str) -> None:
        self.kind = kind
        self.cards = cards
        self.flaw = flaw


class Pool:
    """The cards of one kind on one node: a `Board` plus the cards' ids.

    `is_counted` is false if the kubelet advertises less memory or fewer cores than the cards have. Pods on such a node
    are charged for what they request, and not for what they are granted.
    """

    __slots__ = ("board", "ids", "is_counted", "positions")

    def __init__(self, board: Board, ids: tuple[str, ...], is_counted: bool) -> None:
        self.is_counted = is_counted
        self.board = board
        self.ids = ids
        self.positions = {card_id: position for position, card_id in enumerate(ids)}

    def by_id(self) -> dict[str, Card]:
        return dict(zip(self.ids, self.board.cards, strict=True))


class BoardUse(NamedTuple):
    """A node's cards of one kind (`board`), with the usage of each card (`uses`)."""

    board: Board
    uses: Uses


State = tuple[BoardUse, ...]
"""A node's card state: its cards and their usage, with one entry for each kind of shared device on the node.

The entries have the same order as the node's `Pool` objects.
"""


class States:
    """Gives an id to each distinct card state, which is a node's shared cards with their usage.

    The id 0 means no cards. Ids are never reused, because cached results are keyed by them.
    """

    def __init__(self) -> None:
        self._numbers: dict[State, int] = {}
        self._states: dict[float, State] = {}
        self._last = 0

    def __getitem__(self, number: float) -> State:
        return self._states.get(number, ())

    def number(self, state: State) -> int:
        """Return the id of a card state. A state that is not known yet gets a new id."""
        number = self._numbers.get(state) if state else 0
        if number is None:
            self._last = number = self._last + 1
            self._numbers[state], self._states[number] = number, state
        return number

    def are_many(self, nodes: int) -> bool:
        """Return whether there are so many states that `keep` should drop the unused ones.

        `nodes` counts nodes with cards.
        """
        return len(self._states) > SPARE + 4 * nodes

    def keep(self, numbers: Iterable[float]) -> None:
        """Forget all card states except those whose ids are in `numbers`."""
        self._states = {number: self._states[number] for number in numbers if number in self._states}
        self._numbers = {state: int(number) for number, state in self._states.items()}
