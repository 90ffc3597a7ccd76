"""gpu-share: Volcano's older device plugin, which gives a pod memory on one card, or whole cards (spec 07 §7)."""

from collections.abc import Mapping
from typing import override

from vcsched.kube import keys
from vcsched.kube.objects import Node, Pod
from vcsched.model.rules.sharing.cards import (
    MOST_CARDS,
    Card,
    ContainerRequest,
    Grant,
    Request,
    Shares,
    SharingError,
    Use,
    listed,
    natural,
)
from vcsched.model.rules.sharing.kind import Kind, Maps, amount_of
from vcsched.model.rules.sharing.limits import Limits

_ANY_NUMBER = 1 << 30


class GpuShare(Kind):
    """The protocol of Volcano's gpu-share device plugin. Cards are numbered from 0, and the lowest that fits is
    chosen.
    """

    name = "gpu-share"
    also_serves = keys.GPU_SHARE_MEMORY, keys.GPU_SHARE_NUMBER

    def __init__(self, *, by_memory: bool) -> None:
        self._by_memory = by_memory
        self.resources = (keys.GPU_SHARE_MEMORY if by_memory else keys.GPU_SHARE_NUMBER,)

    @override
    def registered(self, node: Node, maps: Maps) -> dict[str, Card]:
        count = amount_of(node.status.capacity, keys.GPU_SHARE_NUMBER)
        if not count or keys.GPU_SHARE_MEMORY not in node.status.capacity:
            return {}
        if count > MOST_CARDS:
            raise SharingError(f"capacity {keys.GPU_SHARE_NUMBER} is {count}; at most {MOST_CARDS} cards are read")
        memory = amount_of(node.status.capacity, keys.GPU_SHARE_MEMORY) // count
        unhealthy = set(map(natural, listed(node.metadata.annotations.get(keys.GPU_UNHEALTHY_IDS, ""))))
        return {str(index): Card("", memory, 0, _ANY_NUMBER, index not in unhealthy) for index in range(count)}

    @override
    def request(self, limits: Limits) -> Request | None:
        amount = limits.peak(self.resources[0])
        part = ContainerRequest(1, amount) if self._by_memory else ContainerRequest(amount, percent=100)
        return Request(self.name, (part,)) if amount else None

    @override
    def grant(self, card: Card, use: Use, number: int, part: ContainerRequest, request: Request) -> Grant | None:
        memory = part.memory_on(card)
        fits = use.memory + memory <= card.memory if self._by_memory else not use.containers
        return Grant(number, memory) if fits else None

    @override
    def annotations(self, request: Request, shares: Shares, node: str, now_ns: int) -> dict[str, str]:
        return {keys.GPU_PREDICATE_TIME: str(now_ns), keys.GPU_INDEX: ",".join([card_id for card_id, _ in shares])}

    @override
    def shares(self, pod: Pod, request: Request, cards: Mapping[str, Card]) -> Shares:
        indexes = [natural(text) for text in listed(pod.metadata.annotations.get(keys.GPU_INDEX, ""))]
        part, ids = request.parts[0], [] if None in indexes else list(map(str, indexes))
        return tuple([(each, Grant(0, part.memory_on(cards[each]) if each in cards else 0)) for each in ids])

    @override
    def lock(self, request: Request) -> str:
        return "gpu" if self._by_memory else ""
