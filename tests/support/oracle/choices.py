"""Where the reference is free: exact ties and orders taken from maps (spec 03 §9, 08 §10.5).

Seed 0 takes the first in arrival order everywhere. Every other seed draws. A *guide* (pod key -> node) makes
a tie go the way somebody else's outcome went, if that way is among the permitted ones; so a right outcome is
found without trying all seeds.
"""

import random
from collections.abc import Mapping

from .statement import Operation


class Choices:
    """One run's free choices."""

    def __init__(self, seed: int = 0, guide: Mapping[str, str] | None = None) -> None:
        self.seed = seed
        self.guide = guide or {}
        self.random = random.Random(seed)
        self.ties: list[tuple[str, list[str]]] = []  # what was a free choice of node in this run

    def node(self, task_key: str, names: list[str]) -> str:
        """One of the nodes that are equally good for a task."""
        if len(names) > 1:
            self.ties.append((task_key, names))
        wanted = self.guide.get(task_key)
        if wanted in names:
            return str(wanted)
        return self.one(names)

    def domain(self, plans: Mapping[str, list[Operation]]) -> str:
        """One of the HyperNodes that are equally good, given what each would place.

        Odd seeds ignore the guide, which says nothing about the choices within a trial that is discarded.
        """
        guided = [name for name, plan in plans.items() if all(self.guide.get(op.task.key) == op.node for op in plan)]
        return self.one(guided if guided and self.seed % 2 == 0 else list(plans))

    def one[Item](self, items: list[Item]) -> Item:
        return items[0] if self.seed == 0 else self.random.choice(items)

    def shuffle[Item](self, items: list[Item]) -> list[Item]:
        """The items in an order the reference takes from a map."""
        shuffled = list(items)
        if self.seed:
            self.random.shuffle(shuffled)
        return shuffled

    def start(self, count: int) -> int:
        """Where a scan of `count` nodes begins."""
        return self.random.randrange(count)


def best(scores: Mapping[str, float]) -> list[str]:
    """The names with the highest score; float noise from map order counts as a tie."""
    top = max(scores.values())
    return [name for name, score in scores.items() if top - score <= 1e-9 * max(1.0, abs(top))]
