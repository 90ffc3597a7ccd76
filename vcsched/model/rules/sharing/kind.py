"""The base class `Kind` for the device plugins that share cards, with their common choice of cards (spec 07 §8.3)."""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar, NamedTuple

from vcsched.kube.objects import Node, Pod, Quantity
from vcsched.model.amounts.quantity import QuantityError, whole
from vcsched.model.rules.sharing.cards import (
    MOST_CARDS,
    Card,
    Cards,
    ContainerRequest,
    Cost,
    Grant,
    Picks,
    Request,
    Shares,
    SharingError,
    Use,
    Uses,
    natural,
)
from vcsched.model.rules.sharing.limits import Limits

BINPACK, SPREAD = "binpack", "spread"
NS = 1_000_000_000

MapKey = tuple[str, str]
"""The namespace and name of a ConfigMap."""
Maps = Mapping[MapKey, Mapping[str, str]]


class Candidate(NamedTuple):
    """A card that has enough free capacity for a container. The candidate with the lowest `rank` is preferred.

    `position` is the card's index on its node, and `grant` is the share that the container would get.
    """

    rank: tuple[Any, ...]
    position: int
    grant: Grant


class Kind:
    """The base class for the protocol of one device plugin that shares cards.

    - `resources`: the resource names by which pods request the cards. The kubelet calls the device plugin for the first
      name.
    - `memory`, `cores`: the resource names under which queues are charged the granted memory and cores; "" for none.
    """

    noun: ClassVar[str] = "GPU"
    memory_noun: ClassVar[str] = "memory"
    shares_within_pod: ClassVar[bool] = True
    """Whether two containers of a pod may get the same card."""
    shows_grants: ClassVar[bool] = False
    """Whether a queue's status always shows the card memory and cores that pods were granted.

    This matters only with the compatibility switch `chargesRequests`, under which pods are charged what they request.
    """
    serves_several: ClassVar[bool] = False
    """Whether the device plugin can serve more than one container of a pod."""
    reads_lock: ClassVar[bool] = False
    """Whether the device plugin reads the name of the pod to serve from the node's lock annotation (see `lock`)."""

    name = ""
    resources: tuple[str, ...] = ()
    also_serves: tuple[str, ...] = ()  # resources that a pod may name beside those, without an effect on its cards
    memory = cores = ""
    percent = ""  # the resource that requests memory as a percentage of a card

    # ------------------------------------------------------------------ objects

    def registered(self, node: Node, maps: Maps) -> dict[str, Card]:
        """Return the cards that the device plugin has registered on a node, by id, in the order of the registration.

        `maps` has the contents of the ConfigMaps that `config_maps` names. Raises `SharingError`.
        """
        raise NotImplementedError

    def config_maps(self, node: Node) -> tuple[MapKey, ...]:
        """Return the ConfigMaps that `registered` reads for a node with such cards."""
        return ()

    def offered(self, cards: Cards) -> dict[str, int]:
        """Return the most that a node's `cards` can give of resources such as card memory and cores, by resource name.

        The scheduler uses these amounts for the resources that are missing from the node's allocatable amounts.
        """
        return {}

    def request(self, limits: Limits) -> Request | None:
        """Return what a pod requests of this kind, or None. Raises `SharingError`."""
        raise NotImplementedError

    def unservable(self, limits: Limits) -> str:
        """Return why the device plugin cannot serve a pod with these limits, or "" if it can.

        If such a pod were bound, the device plugin would make it fail, or would ignore its request.
        """
        count, containers = self.resources[0], list(map(dict, limits.containers))
        if any(each.get(self.memory) and not each.get(count) for each in containers):
            return f"a container has a limit for {self.memory} but none for {count}; add one"
        if any(dict(each).get(count) for each in limits.init_containers):
            found = "an init container or sidecar has"
        elif not self.serves_several and sum(bool(each.get(count)) for each in containers) > 1:
            found = "several containers have"
        else:
            return ""
        return f"{found} a limit for {count}; its device plugin serves only one regular container of a pod"

    def annotations(self, request: Request, shares: Shares, node: str, now_ns: int) -> dict[str, str]:
        """Return the annotations from which the device plugin reads a pod's cards."""
        raise NotImplementedError

    def shares(self, pod: Pod, request: Request, cards: Mapping[str, Card]) -> Shares:
        """Return the shares of cards that a bound pod holds, according to its annotations. Invalid entries are
        skipped.
        """
        raise NotImplementedError

    def lock(self, request: Request) -> str:
        """Return the key of the node annotation that serves as a lock for the device plugin, or "" if there is none.

        The device plugin removes the lock when it has served a pod.
        """
        return ""

    # ------------------------------------------------------------------ selection

    def accepts(self, card: Card, request: Request) -> bool:
        """Return whether a card's health and properties allow the pod to use it, regardless of its current use."""
        return card.is_healthy

    def grant(self, card: Card, use: Use, number: int, part: ContainerRequest, request: Request) -> Grant | None:
        """Return the share of `card` that a container would get, or None if the container's request `part` does not
        fit.

        The card must have passed `accepts`. `use` is its present usage, and `number` is the container's index in the
        pod.
        """
        raise NotImplementedError

    def rank(self, position: int, card: Card, use: Use, policy: str) -> tuple[Any, ...]:
        """Return a card's sort key under a `policy` such as binpack or spread. The card with the lowest key is
        preferred.
        """
        return (position,)

    def select(self, candidates: list[Candidate], count: int, cards: Cards) -> list[Candidate]:
        """Choose `count` cards for a container from `candidates`, which are sorted best first."""
        return candidates[:count]

    def alternatives(self, request: Request, cards: Cards, uses: Uses) -> Sequence[tuple[ContainerRequest, ...]]:
        """Return the variants of a pod's request to try on a node, the preferred one first.

        Each variant has one request for each container. By default the only variant is the request itself. A subclass
        may add a fallback, such as a smaller vNPU template.
        """
        return (request.parts,)

    def score(self, request: Request, cards: Cards, uses: Uses, picks: Picks, policy: str) -> float:
        """Return the score of a node on which a pod would get `picks`."""
        return 0.0

    def choose(
        self, request: Request, cards: Cards, uses: Uses, policy: str, cost: Cost | None, barred: frozenset[int]
    ) -> Picks | None:
        """Choose cards for each container of a pod. Return None if some container cannot get enough cards.

        `uses` has the present usage of each of the node's `cards`. `barred` has the indexes of the cards that must not
        be chosen. If `cost` is given, the cheapest cards are preferred, and `policy` only breaks ties.
        """
        usable = [at for at, card in enumerate(cards) if at not in barred and self.accepts(card, request)]
        for parts in self.alternatives(request, cards, uses) if usable else ():
            now, left = list(uses), usable
            picks: list[tuple[int, Grant]] = []
            for part in parts:
                found = []
                for at in left:
                    card, use = cards[at], now[at]
                    if (request.marks and self.conflicts(card, uses[at], request)) or use.containers >= card.slots:
                        continue
                    if (grant := self.grant(card, use, part.position, part, request)) is not None:
                        rank = self.rank(at, card, use, policy)
                        found.append(Candidate(rank if cost is None else (cost(card, use, grant), *rank), at, grant))
                if len(found) < part.cards:
                    break
                found.sort()
                for _, at, grant in self.select(found, part.cards, cards):
                    picks.append((at, grant))
                    now[at] = now[at].plus(grant)
                if not self.shares_within_pod:
                    left = [at for at in left if now[at] is uses[at]]
            else:
                return tuple(picks)
        return None

    def conflicts(self, card: Card, use: Use, request: Request) -> bool:
        """Return whether a card is used by a pod with which the requesting pod must not share it."""
        return not request.marks.isdisjoint(use.marks)


def has_capacity(card: Card, use: Use, memory: int, cores: int, total_cores: int) -> bool:
    """Return whether a card has enough free memory and cores for a container.

    A container that requests 100 % of the cores needs the card to itself. A container that requests no cores cannot use
    a card whose cores are all taken.
    """
    if use.memory + memory > card.memory or use.cores + cores > total_cores:
        return False
    return not (use.containers and cores == total_cores == 100) and not 0 < total_cores <= use.cores


def amount_of(amounts: Mapping[str, Quantity], name: str) -> int:
    """Return the amount of the resource `name` in a node's capacity or allocatable; 0 if it is missing or invalid."""
    try:
        return max(0, whole(amounts.get(name, "0")))
    except QuantityError:
        return 0


def by_id(entries: Sequence[tuple[str, Card]], where: str) -> dict[str, Card]:
    """Return the (id, card) `entries` of a node's registration as a dict. `where` names their source in error messages.

    Raises `SharingError` if there are too many cards, or if an id is empty, is repeated, or has a character that
    separates fields in pod annotations.
    """
    if len(entries) > MOST_CARDS:
        raise SharingError(f"{where} has {len(entries)} cards; at most {MOST_CARDS} are read")
    cards: dict[str, Card] = {}
    for card_id, card in entries:
        if not card_id or card_id in cards or not set(card_id).isdisjoint(",:;["):
            raise SharingError(f"{where} has the card id {card_id[:60]!r}; ids must be unique, without any of , : ; [")
        cards[card_id] = card
    return cards


def encode(shares: Shares, card_type: str) -> list[str]:
    """Return HAMi's text for a pod's cards, as one string per container.

    A string has `id,type,memory,cores:` for each card. It is "" for a container without cards.
    """
    texts = [""] * (shares[-1][1].part + 1)
    for card_id, grant in shares:
        texts[grant.part] += f"{card_id},{card_type},{grant.requested},{grant.cores}:"
    return texts


def decode(text: str) -> Shares:
    """Parse HAMi's annotation text for a pod's cards, skipping malformed entries.

    The text consists of the strings that `encode` returns for the containers, joined by `;`.
    """
    shares = []
    for number, container in enumerate(text.split(";")):
        for entry in container.split(":"):
            fields = entry.split(",")
            memory, cores = (natural(fields[2]), natural(fields[3])) if len(fields) >= 4 else (None, None)
            if memory is not None and cores is not None:
                shares.append((fields[0], Grant(number, memory, cores, requested=memory)))
    return tuple(shares)
