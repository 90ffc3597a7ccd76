"""MIG: a card is partitioned by one of its known geometries, and a container gets one instance (spec 07 §8.6).

A geometry is a named list of instance sizes. A *slot* identifies one instance as `GROUP-NUMBER`: the geometry's name,
and the instance's index in the list. The slots in use are recorded in the card's `Use.marks`. While any slot is in use,
the card must keep that slot's geometry.
"""

from vcsched.model.rules.sharing.cards import Card, Geometry, Use, natural
from vcsched.model.rules.sharing.config import NvidiaConfig

MIG_MARK = "mig "


def geometries_of(model: str, config: NvidiaConfig) -> tuple[Geometry, ...]:
    """Return the MIG geometries that the device configuration allows for a card model.

    The geometries come from the first entry of the configuration that matches. An entry matches if one of its model
    names is a substring of `model`.
    """
    for entry in config.known_mig_geometries:
        if any(name in model for name in entry.models):
            return tuple(
                Geometry(group.group, tuple([each.memory for each in group.geometries for _ in range(each.count)]))
                for group in entry.allowed_geometries
            )
    return ()


def free_slot(card: Card, use: Use, memory: int) -> tuple[str, int] | None:
    """Return (slot name, memory) of a card's smallest free MIG instance that has at least `memory`; None if there is
    none.
    """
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
