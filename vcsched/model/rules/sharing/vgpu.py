"""vGPU: memory and cores of NVIDIA cards through volcano-vgpu-device-plugin, by HAMi-core or MIG (spec 07 §8, §9)."""

from collections.abc import Mapping
from typing import Any, override

from vcsched.kube import keys
from vcsched.kube.objects import Node, Pod
from vcsched.model.gotext import parse_bool
from vcsched.model.rules.sharing import mig
from vcsched.model.rules.sharing.cards import (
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
    natural,
)
from vcsched.model.rules.sharing.config import NvidiaConfig
from vcsched.model.rules.sharing.kind import (
    BINPACK,
    NS,
    SPREAD,
    Kind,
    Maps,
    amount_of,
    by_id,
    decode,
    encode,
    has_capacity,
)
from vcsched.model.rules.sharing.limits import GROUP_MARK, Limits

VGPU = "vgpu"
HAMI_CORE, MIG = "hami-core", "mig"
_VENDOR = "NVIDIA"


class Vgpu(Kind):
    """The protocol of volcano-vgpu-device-plugin. Each card has its own mode, HAMi-core or MIG. Without a policy, the
    last card that fits is chosen.
    """

    name = VGPU
    shows_grants = True

    def __init__(self, config: NvidiaConfig) -> None:
        self._config = config
        self._count = config.resource_count_name or keys.VGPU_NUMBER
        self.percent = config.resource_memory_percentage_name or keys.VGPU_MEMORY_PERCENTAGE
        self.memory = config.resource_memory_name or keys.VGPU_MEMORY
        self.cores = config.resource_core_name or keys.VGPU_CORES
        self.resources = self._count, self.memory, self.percent, self.cores
        self._factor = max(1, config.gpu_memory_factor)

    @override
    def registered(self, node: Node, maps: Maps) -> dict[str, Card]:
        if not amount_of(node.status.allocatable, self._count):
            return {}
        entries = node.metadata.annotations.get(keys.VGPU_REGISTER, "").split(":")
        return by_id([self._card(entry) for entry in entries if entry.strip()], f"annotation {keys.VGPU_REGISTER}")

    def _card(self, entry: str) -> tuple[str, Card]:
        card_id, count, size, model, health, mode, *rest = [*entry.strip().split(","), *[""] * 6]
        slots, memory, is_healthy = natural(count), natural(size), parse_bool(health)
        if len(rest) < 6 or slots is None or not memory or is_healthy is None:
            wanted = "each must be uuid,count,memory,type,health,mode"
            raise SharingError(f"annotation {keys.VGPU_REGISTER} has the entry {entry[:100]!r}; {wanted}")
        geometries = mig.geometries_of(model, self._config) if mode == MIG else ()
        return card_id, Card(model, memory, 100, slots, is_healthy, MIG if geometries else HAMI_CORE, geometries)

    @override
    def offered(self, cards: Cards) -> dict[str, int]:
        memory = sum(card.memory for card in cards)
        return {self.percent: 100 * len(cards), self.cores: 100 * len(cards), self.memory: memory}

    @override
    def request(self, limits: Limits) -> Request | None:
        parts = limits.parts(*self.resources)
        if not parts:
            return None
        mode, models = limits.annotation(keys.VGPU_MODE), listed(limits.annotation(keys.USE_GPU_TYPE).upper())
        if mode not in ("", HAMI_CORE, MIG):
            raise SharingError(f"annotation {keys.VGPU_MODE} is {mode[:60]!r}; write {HAMI_CORE} or {MIG}")
        return Request(
            self.name,
            parts,
            mode,
            models,
            () if models else listed(limits.annotation(keys.NO_USE_GPU_TYPE).upper()),
            frozenset(listed(limits.annotation(keys.VGPU_USE_UUID))),
            frozenset(listed(limits.annotation(keys.VGPU_NO_USE_UUID))),
            limits.marks,
        )

    @override
    def accepts(self, card: Card, request: Request) -> bool:
        if not card.is_healthy or _VENDOR not in card.model or request.mode not in ("", card.mode):
            return False
        if request.models:
            return any(name in card.model.upper() for name in request.models)
        return not request.not_models or not any(name in card.model.upper() for name in request.not_models)

    @override
    def conflicts(self, card: Card, use: Use, request: Request) -> bool:
        """Return whether a card is used by a pod with which the requesting pod must not share it. Exclusivity rules do
        not apply to MIG cards, whose instances are isolated.
        """
        return any(card.mode != MIG or mark.startswith(GROUP_MARK) for mark in request.marks & use.marks)

    @override
    def grant(self, card: Card, use: Use, number: int, part: ContainerRequest, request: Request) -> Grant | None:
        memory = part.memory_on(card)
        if not has_capacity(card, use, memory, part.cores, card.cores):
            return None
        if card.mode != MIG:
            return Grant(number, memory, part.cores, "", request.marks, memory)
        found = mig.free_slot(card, use, memory * self._factor)
        if found is None:
            return None
        slot, size = found
        return Grant(number, size // self._factor, part.cores, slot, request.marks | {mig.MIG_MARK + slot}, memory)

    @override
    def rank(self, position: int, card: Card, use: Use, policy: str) -> tuple[Any, ...]:
        if policy == BINPACK:
            return -use.memory, position
        return (use.containers, position) if policy == SPREAD else (-position,)

    @override
    def score(self, request: Request, cards: Cards, uses: Uses, picks: Picks, policy: str) -> float:
        if policy == SPREAD:
            return 100.0 * len({at for at, _ in picks if not uses[at].containers})
        total, used = 0.0, {at: uses[at].memory for at, _ in picks}
        for at, grant in picks if policy == BINPACK else ():
            used[at] += grant.memory
            total += 100 * used[at] / cards[at].memory
        return total

    @override
    def annotations(self, request: Request, shares: Shares, node: str, now_ns: int) -> dict[str, str]:
        named = tuple([(f"{card_id}[{grant.label}]" if grant.label else card_id, grant) for card_id, grant in shares])
        text = ";".join(encode(named, _VENDOR))
        return {
            keys.VGPU_NODE: node,
            keys.VGPU_TIME: str(now_ns),
            keys.VGPU_IDS: text,
            keys.VGPU_TO_ALLOCATE: text,
            keys.VGPU_BIND_PHASE: "allocating",
            keys.VGPU_BIND_TIME: str(now_ns // NS),
        }

    @override
    def shares(self, pod: Pod, request: Request, cards: Mapping[str, Card]) -> Shares:
        shares = []
        for name, grant in decode(pod.metadata.annotations.get(keys.VGPU_IDS, "")):
            card_id, _, slot = name.removesuffix("]").partition("[")
            size = mig.slot_memory(cards[card_id], slot) if slot and card_id in cards else None
            memory = grant.memory if size is None else size // self._factor
            marks = request.marks | {mig.MIG_MARK + slot} if slot else request.marks
            shares.append((card_id, Grant(grant.part, memory, grant.cores, slot, marks, grant.requested)))
        return tuple(shares)

    @override
    def lock(self, request: Request) -> str:
        return "hamivgpu"
