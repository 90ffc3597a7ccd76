"""Shares Ascend NPUs through HAMi's device plugin (spec 07 §10).

A container gets a fixed slice of a card, called a template. In the mode `hami-core`, it gets the memory and cores that
it requests instead.
"""

from collections import Counter
from collections.abc import Mapping
from typing import Annotated, Any, override

import msgspec

from vcsched.kube import keys
from vcsched.kube.objects import Node, Pod
from vcsched.model.rules.sharing.cards import (
    UNKNOWN,
    Card,
    Cards,
    ContainerRequest,
    Grant,
    Picks,
    Request,
    Shares,
    SharingError,
    Use,
    Uses,
    listed,
)
from vcsched.model.rules.sharing.config import NpuConfig
from vcsched.model.rules.sharing.kind import (
    BINPACK,
    NS,
    SPREAD,
    Candidate,
    Kind,
    Maps,
    amount_of,
    by_id,
    decode,
    encode,
    has_capacity,
)
from vcsched.model.rules.sharing.limits import Limits

CORE_MODE = "hami-core"

_Natural = Annotated[int, msgspec.Meta(ge=0, le=1 << 40)]


class _CustomInfo(msgspec.Struct):
    network: float | None = msgspec.field(default=None, name="NetworkID")


class _Registered(msgspec.Struct):
    """One entry of the node's annotation. The device plugin leaves out fields that are zero or false."""

    id: str
    count: _Natural = 0
    devmem: _Natural = 0
    devcore: _Natural = 0
    type: str = ""
    numa: int = 0
    health: bool = False
    custominfo: _CustomInfo | None = None


class Ascend(Kind):
    """The protocol of HAMi's device plugin for one Ascend model of the device configuration. `name` is the model's
    `commonWord`.
    """

    noun = "NPU"
    shares_within_pod = False
    serves_several = True
    reads_lock = True

    def __init__(self, config: NpuConfig, *, has_core_mode: bool) -> None:
        self.name = config.common_word
        self._config = config
        self._has_core_mode = has_core_mode
        self._cores = f"{config.resource_name}-core"
        self._templates = sorted([(each.memory, each.name) for each in config.templates])
        self._allocated = f"{keys.HAMI_PREFIX}{self.name}-devices-allocated"
        self.memory, self.cores = config.resource_memory_name, self._cores
        self.resources = config.resource_name, config.resource_memory_name, "", self._cores

    @override
    def registered(self, node: Node, maps: Maps) -> dict[str, Card]:
        key, annotations = keys.HAMI_REGISTER_PREFIX + self.name, node.metadata.annotations
        if key not in annotations or not amount_of(node.status.allocatable, self._config.resource_name):
            return {}
        try:
            entries = msgspec.json.decode(annotations[key], type=list[_Registered])
        except (msgspec.DecodeError, RecursionError) as error:
            raise SharingError(f"annotation {key} is not a JSON list of devices: {error}") from None
        if not entries:
            raise SharingError(f"annotation {key} lists no device")
        has_core_mode = annotations.get(keys.HAMI_VNPU_CORE, str(self._has_core_mode).lower()) == "true"
        mode, has_numa = CORE_MODE if has_core_mode else "", any(each.numa > 0 for each in entries)
        networks = [each.custominfo.network if each.custominfo else None for each in entries]
        has_networks = self.name.startswith("Ascend910") and None not in networks
        cards = []
        for each, network in zip(entries, networks, strict=True):
            place = each.numa if has_numa else UNKNOWN, int(network or 0) if has_networks else UNKNOWN
            cards.append(
                (each.id, Card(each.type, each.devmem, each.devcore, each.count, each.health, mode, (), *place))
            )
        return by_id(cards, f"annotation {key}")

    @override
    def offered(self, cards: Cards) -> dict[str, int]:
        memory = sum(max(card.memory, self._config.memory_capacity) for card in cards)
        return {self._config.resource_memory_name: memory, self._cores: 100 * len(cards)}

    @override
    def request(self, limits: Limits) -> Request | None:
        parts, config = limits.parts(*self.resources), self._config
        if not parts:
            return None
        mode = CORE_MODE if limits.annotation(keys.VNPU_MODE) == CORE_MODE else ""
        for part in () if mode else parts:
            named = f"{config.resource_memory_name} is {part.memory}"
            if part.memory > max(config.memory_capacity, config.memory_allocatable):
                raise SharingError(f"{named}; a card has {config.memory_capacity}")
            if part.cards > 1 and part.memory and self._trimmed(part.memory)[1]:
                raise SharingError(f"{named}; a container with several NPUs must request whole cards")
        return Request(
            self.name,
            parts,
            mode,
            ids=frozenset(listed(limits.annotation(f"{keys.HAMI_USE_PREFIX}{self.name}-uuid"))),
            not_ids=frozenset(listed(limits.annotation(f"{keys.HAMI_NO_USE_PREFIX}{self.name}-uuid"))),
            is_optional=not mode and not any(part.memory or part.cores for part in parts),
            init_containers=len(limits.init_containers),
        )

    def _trimmed(self, memory: int) -> tuple[int, str]:
        """Return (memory, name) of the smallest template that has at least `memory`.

        If no template is large enough, return the memory of a whole card and "".
        """
        return next((each for each in self._templates if each[0] >= memory), (self._config.memory_allocatable, ""))

    @override
    def accepts(self, card: Card, request: Request) -> bool:
        return card.is_healthy and card.model == self.name and request.mode in ("", card.mode)

    @override
    def grant(self, card: Card, use: Use, number: int, part: ContainerRequest, request: Request) -> Grant | None:
        memory, template = part.memory_on(card), ""
        if not request.mode:
            memory, template = self._trimmed(memory)
            if not template and use.containers:
                return None
        fits = has_capacity(card, use, memory, part.cores, 100 if request.mode else card.cores)
        return Grant(number, memory, part.cores, template, requested=memory) if fits else None

    @override
    def rank(self, position: int, card: Card, use: Use, policy: str) -> tuple[Any, ...]:
        return -_card_score(card, use, policy), position

    @override
    def select(self, candidates: list[Candidate], count: int, cards: Cards) -> list[Candidate]:
        """Return `count` of the candidate cards, preferring the cards of the NPU network (`NetworkID`) with most
        candidates.
        """
        sizes = Counter(cards[each.position].network for each in candidates)
        order = {network: place for place, (network, _) in enumerate(sizes.most_common())}
        return sorted(candidates, key=lambda each: order[cards[each.position].network])[:count]

    @override
    def score(self, request: Request, cards: Cards, uses: Uses, picks: Picks, policy: str) -> float:
        first = {grant.part: at for at, grant in reversed(picks)}
        networks = Counter(cards[at].network for at, _ in picks if cards[at].network != UNKNOWN)
        together = 10 * max(networks.values(), default=0) / len(picks)
        return together + sum(_card_score(cards[at], uses[at], policy) for at in first.values())

    @override
    def annotations(self, request: Request, shares: Shares, node: str, now_ns: int) -> dict[str, str]:
        text = ";" * request.init_containers + "".join([f"{each};" for each in encode(shares, self.name)])
        now, runtime = str(now_ns // NS), []
        for card_id, grant in shares:
            fields: dict[str, object] = {"memory": grant.memory, "core": grant.cores} if request.mode else {}
            runtime.append({k: v for k, v in {"UUID": card_id, "temp": grant.label, **fields}.items() if v})
        return {
            f"{keys.HAMI_PREFIX}{self.name}-devices-to-allocate": text,
            self._allocated: text,
            keys.NPU_PREDICATE_TIME: now,
            keys.HUAWEI_PREFIX + self.name: msgspec.json.encode(runtime).decode(),
            keys.HAMI_NODE: node,
            keys.HAMI_TIME: now,
            keys.HAMI_BIND_PHASE: "allocating",
            keys.HAMI_BIND_TIME: now,
        }

    @override
    def shares(self, pod: Pod, request: Request, cards: Mapping[str, Card]) -> Shares:
        return decode(pod.metadata.annotations.get(self._allocated, ""))

    @override
    def lock(self, request: Request) -> str:
        return keys.HAMI_LOCK


def _card_score(card: Card, use: Use, policy: str) -> float:
    if policy == BINPACK:
        return 100 * use.memory / card.memory if card.memory else 0.0
    return 100.0 if policy == SPREAD and not use.containers else 0.0
