"""MIG: a card is partitioned by one of its known geometries, and a container gets one instance (spec 07 §8.6).

The place of an instance is called a slot, and is written `GROUP-NUMBER`. The slots in use are recorded in the card's
`marks`. While any slot is in use, the card must keep that slot's geometry.
"""

from vcsched.model.rules.sharing.cards import Card, Geometry, Use, natural
from vcsched.model.rules.sharing.config import NvidiaConfig

MIG_MARK = "mig "


def geometries_of(model: str, config: NvidiaConfig) -> tuple[Geometry, ...]:
    """Return the MIG geometries for a card model, from the first configured entry that lists a substring of the model's
    name.
    """
    for entry in config.known_mig_geometries:
        if any(name in model for name in entry.models):
            return tuple(
                Geometry(group.group, tuple([each.memory for each in group.geometries for _ in range(each.count)]))
                for group in entry.allowed_geometries
            )
    return ()


def free_slot(card: Card, use: Use, memory: int) -> tuple[str, int] | None:
    """Return the smallest free instance with this much memory, as its slot and its memory, or None."""
    taken = {mark.removeprefix(MIG_MARK) for mark in use.marks if mark.startswith(MIG_MARK)}
    groups = {slot.rpartition("-")[0] for slot in taken}
    if use.containers and not taken:
        return None  # it is still shared in another mode
    for group, slots in card.geometries:
        free = [(size, at) for at, size in enumerate(slots) if size >= memory and f"{group}-{at}" not in taken]
        if free and groups <= {group}:
            size, at = min(free)
            return f"{group}-{at}", size
    return None


def slot_memory(card: Card, slot: str) -> int | None:
    """Return the memory of the instance in a slot, or None if the card has no such slot."""
    group, _, number = slot.rpartition("-")
    slots, at = dict(card.geometries).get(group, ()), natural(number)
    return slots[at] if at is not None and at < len(slots) else None
