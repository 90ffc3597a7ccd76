"""Data types for shared GPUs and NPUs: cards, their usage, what a pod requests of them, and what it is granted."""

from collections.abc import Callable
from typing import Final, NamedTuple

MOST_CARDS: Final = 256
"""The most cards of one kind that a node may register."""
UNKNOWN: Final = -1
NO_MARKS: Final[frozenset[str]] = frozenset()


class SharingError(ValueError):
    """Raised when a node's card registration, a pod's request or the device configuration is invalid."""


class Geometry(NamedTuple):
    """One way to partition a MIG card: the name of its group, and the memory of the instance in each slot."""

    group: str
    slots: tuple[int, ...]


class Card(NamedTuple):
    """The properties of one GPU or NPU. `slots` is how many containers may share it.

    The card's id is not included, so that nodes with the same hardware have equal cards and can share cached results.
    """

    model: str
    memory: int
    cores: int
    slots: int
    is_healthy: bool = True
    mode: str = ""
    geometries: tuple[Geometry, ...] = ()
    numa: int = UNKNOWN
    network: int = UNKNOWN


class ContainerRequest(NamedTuple):
    """What one container requests of shared devices.

    - `cards`: the number of cards.
    - `cores`: the cores on each card.
    - `memory` or `percent`: the memory on each card, as an amount or as a percentage.
    - `position`: the container's index among the pod's regular containers.
    """

    cards: int
    memory: int = 0
    percent: int = 0
    cores: int = 0
    template: str = ""
    position: int = 0

    def memory_on(self, card: Card) -> int:
        """Return the memory that the container requests of a card."""
        return card.memory * self.percent // 100 if self.percent else self.memory


class Request(NamedTuple):
    """What a pod requests of one kind of shared device.

    - `parts`: the request of each container that needs cards.
    - `marks`: tags that keep pods apart. Two pods with a common mark never share a card.
    - `is_optional`: the pod may also run on a node that registers no cards for sharing. The device plugin there hands
      out whole devices by itself.
    """

    kind: str
    parts: tuple[ContainerRequest, ...]
    mode: str = ""
    models: tuple[str, ...] = ()
    not_models: tuple[str, ...] = ()
    ids: frozenset[str] = NO_MARKS
    not_ids: frozenset[str] = NO_MARKS
    marks: frozenset[str] = NO_MARKS
    is_optional: bool = False
    init_containers: int = 0  # how many the pod has, if the device plugin counts them in positions

    def allows_id(self, card_id: str) -> bool:
        """Return whether the pod's lists of UUIDs allow a card."""
        return card_id not in self.not_ids and (not self.ids or card_id in self.ids)


class Grant(NamedTuple):
    """The share of one card that is granted to a container.

    - `part`: the container's index among the pod's regular containers.
    - `label`: the name of the MIG instance or the vNPU template that the container gets, or "".
    - `requested`: the memory that the container asked for. The annotations for some device plugins have this amount in
      place of `memory`.
    """

    part: int
    memory: int
    cores: int = 0
    label: str = ""
    marks: frozenset[str] = NO_MARKS
    requested: int = 0


class Use(NamedTuple):
    """The usage of one card: how many containers have a share of it, and the memory and cores that they hold
    together.
    """

    containers: int = 0
    memory: int = 0
    cores: int = 0
    marks: frozenset[str] = NO_MARKS

    def plus(self, grant: Grant) -> Use:
        """Return the card's usage after `grant` is added to it."""
        marks = self.marks | grant.marks if grant.marks else self.marks
        return Use(self.containers + 1, self.memory + grant.memory, self.cores + grant.cores, marks)


UNUSED: Final = Use()

Cards = tuple[Card, ...]
Uses = tuple[Use, ...]
Picks = tuple[tuple[int, Grant], ...]
"""The shares of cards chosen for a pod, as (index of the card on its node, grant) pairs."""
Shares = tuple[tuple[str, Grant], ...]
"""The shares of cards that a pod holds, as (card id, grant) pairs."""
Cost = Callable[[Card, Use, Grant], float]
"""A function that ranks the cards that could take a grant; the card with the lowest cost is chosen."""


class CardAssignment(NamedTuple):
    """The parts of cards that a pod holds on a node, by the name of the kind of device."""

    node: str
    shares: dict[str, Shares]


def with_picks(uses: Uses, picks: Picks) -> Uses:
    """Return `uses`, the usage of each card of a node, with the grants in `picks` added."""
    after = list(uses)
    for position, grant in picks:
        after[position] = after[position].plus(grant)
    return tuple(after)


def natural(text: str) -> int | None:
    """Return the number that a text of up to 18 decimal digits stands for, or None."""
    return int(text) if text.isascii() and text.isdigit() and len(text) <= 18 else None


def listed(text: str) -> tuple[str, ...]:
    """Return the non-blank entries of a list with commas."""
    return tuple([entry.strip() for entry in text.split(",") if entry.strip()])
