"""Reads a Queue's node group affinity, which may be inherited, and its limits per node group (spec 06 §5.1 to §5.4)."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

import msgspec

from vcsched.kube.keys import NODE_GROUP_LIMITS
from vcsched.kube.objects import NodeGroupAffinity, Quantities, QueueAffinity
from vcsched.model.amounts import resources
from vcsched.model.queue import lineage

if TYPE_CHECKING:
    from vcsched.model.queue import Queue

Limits = dict[str, resources.Amounts]
"""Node group -> the most that a queue's pods may request there."""

_NO_GROUPS = NodeGroupAffinity()


@dataclass(frozen=True, slots=True, eq=False)
class Rule:
    """A queue's node group affinity, as the filter and the score use it.

    Queues with the same affinity share one instance, unless they have limits per node group.

    - `limited`: the queue's name if the queue has such limits; otherwise "".
    - `is_invalid`: if set, the queue's pods get no node.
    """

    wanted: NodeGroupAffinity
    avoided: NodeGroupAffinity
    limited: str = ""
    is_invalid: bool = False

    @property
    def groups(self) -> set[str]:
        """All groups that the affinity names."""
        return {*self.wanted.required, *self.wanted.preferred, *self.avoided.required, *self.avoided.preferred}

    def allows(self, group: str) -> bool:
        """Return whether pods may run in a node group.

        A group that the queue only prefers to avoid is allowed, and gets the lowest score.
        """
        if group in self.avoided.preferred:
            return True
        return group not in self.avoided.required and (group in self.wanted.required or group in self.wanted.preferred)

    def score(self, group: str | None, *, in_order: bool) -> float:
        """Return the score of a group. With `in_order`, earlier groups of the preferred list score higher."""
        if group in self.avoided.preferred:
            return -1.0
        score = 100.0 if group in self.wanted.required else 0.0
        positions = {name: position for position, name in enumerate(self.wanted.preferred)}
        if group is not None and group in positions:
            score += 50.0 * (len(positions) - positions[group]) / len(positions) if in_order else 50.0
        return score


def affinity_of(queue: Queue, ancestors: Mapping[str, Queue]) -> tuple[NodeGroupAffinity, NodeGroupAffinity]:
    """Return the affinity and anti-affinity of a queue, or else of its nearest ancestor in `ancestors` that has one."""
    stated = [each.obj.spec.affinity for each in lineage(queue, ancestors) if each.obj.spec.affinity is not None]
    affinity = stated[0] if stated else QueueAffinity()
    return affinity.node_group_affinity or _NO_GROUPS, affinity.node_group_anti_affinity or _NO_GROUPS


def limits_of(queue: Queue) -> Limits:
    """Return the limits per node group that a queue's annotation states. Raises ValueError if they cannot be read."""
    text = queue.obj.metadata.annotations.get(NODE_GROUP_LIMITS)
    if not text:
        return {}
    try:
        given = msgspec.json.decode(text, type=dict[str, Quantities])
    except msgspec.DecodeError as error:
        raise ValueError(str(error)) from None
    limits = {group: resources.amounts(listed) for group, listed in given.items()}
    for group, listed in given.items():
        for name, value in listed.items():
            if name not in limits[group]:
                raise ValueError(f"{name} in group {group} is not a resource")
            if limits[group][name] < 0:
                raise ValueError(f"{name} in group {group} is {value}, below 0")
    return limits
