"""Computes the card memory and cores that pods are charged for shared cards.

A pod may request an amount, a percentage of a card, or a whole card.
"""

from collections import Counter
from typing import TYPE_CHECKING

from vcsched.model.amounts.charge import NO_CHARGE, Charge, all_of, exactly, one_of
from vcsched.model.rules.sharing.cards import UNUSED, Grant
from vcsched.resources.shared_gpus.chooser import MOST_NEEDS

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from vcsched.model.amounts.resources import Amounts
    from vcsched.model.rules.sharing.cards import Card, ContainerRequest, Request
    from vcsched.model.rules.sharing.kind import Kind
    from vcsched.model.task import Task
    from vcsched.resources.shared_gpus.chooser import Need
    from vcsched.resources.shared_gpus.states import Pool


def amounts_of(kind: Kind, grants: Iterable[Grant]) -> Amounts:
    """Return the total card memory and cores of `grants`, in thousandths, by resource name.

    The result is empty for a kind of device whose memory and cores are not charged to queues.
    """
    if not kind.memory:
        return {}
    memory = cores = 0
    for grant in grants:
        memory, cores = memory + grant.memory, cores + grant.cores
    return {kind.memory: 1000.0 * memory, kind.cores: 1000.0 * cores}


def taken(task: Task, grants: Iterable[tuple[Pool, list[Grant]]]) -> Amounts:
    """Return the card memory and cores that a pod is charged for its shares of cards on one node.

    `grants` has a pair for each kind of device: the node's cards of that kind, and the pod's shares of them.
    """
    charges = [exactly(amounts_of(pool.board.kind, each)) for pool, each in grants if pool.is_counted and each]
    return at_least_asked(task, all_of(charges).most)


def at_least_asked(task: Task, amounts: Amounts) -> Amounts:
    """Return the card `amounts`, each raised to at least what the pod's spec requests of that resource.

    The kubelet counts the full request against the node, even if the pod is granted less.
    """
    asked = task.form.as_asked().request
    return {name: max(amount, asked.get(name)) for name, amount in amounts.items()}


class CardSizes:
    """Tracks the distinct card models of the cluster, to compute bounds on a pending pod's charge.

    The bounds are cached by `Need`, which is what a pod requests of shared cards. When a card model appears or
    disappears, the cache is cleared and `has_changed` is set.
    """

    def __init__(self) -> None:
        self._cards: Counter[tuple[Kind, Card, bool]] = Counter()  # with `Pool.is_counted`
        self._bounds: dict[Need, Charge] = {}
        self.has_changed = False

    def replace(self, old: Iterable[Pool], new: Iterable[Pool]) -> None:
        """Update the known card models after one node's cards have changed from `old` to `new`."""
        before = set(self._cards)
        self._cards += Counter(_cards_of(new))
        self._cards -= Counter(_cards_of(old))
        if before != set(self._cards):
            self._bounds.clear()
            self.has_changed = True

    def bounds(self, need: Need, kinds: Mapping[str, Kind]) -> Charge:
        """Return the least and the most card memory and cores that a pending pod with this `need` could be charged."""
        found = self._bounds.get(need)
        if found is None:
            if len(self._bounds) >= MOST_NEEDS:
                self._bounds.clear()
            parts = [(kinds[request.kind], request, part) for request in need.requests for part in request.parts]
            found = self._bounds[need] = all_of([self._of_part(*each) for each in parts])
        return found

    def least_memory(self, asked: Mapping[str, float]) -> Amounts:
        """Return the least card memory that pods with the summed resource requests `asked` could be charged.

        A request for a percentage of a card, or for a whole card, is converted with the memory of the smallest card.
        """
        least: Amounts = {}
        for kind, card, is_counted in self._cards:
            if kind.memory and (cards := asked.get(kind.resources[0])):
                memory, percent = asked.get(kind.memory, 0.0), asked.get(kind.percent, 0.0)
                if is_counted:
                    memory += card.memory * (percent if memory or percent else 100 * cards) // 100
                least[kind.memory] = min(memory, least.get(kind.memory, memory))
        return least

    def _of_part(self, kind: Kind, request: Request, part: ContainerRequest) -> Charge:
        possible = [NO_CHARGE] if request.is_optional else []  # on a node that registers no cards
        for other, card, is_counted in self._cards:
            if other is kind and kind.accepts(card, request) and (grant := kind.grant(card, UNUSED, 0, part, request)):
                possible.append(exactly(amounts_of(kind, [grant] if is_counted else ())))
                if card.geometries and is_counted:  # on a card that is in use, only a larger instance may be free
                    sizes = part.memory_on(card), card.memory
                    possible += [exactly(amounts_of(kind, [Grant(0, size, part.cores)])) for size in sizes]
        return one_of(possible).times(part.cards, part.cards)


def _cards_of(pools: Iterable[Pool]) -> set[tuple[Kind, Card, bool]]:
    return {(pool.board.kind, card, pool.is_counted) for pool in pools for card in pool.board.cards}
