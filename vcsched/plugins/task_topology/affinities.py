"""The affinities between the roles of a job, as its PodGroup's annotations state them (spec 07 §2.1, §2.2)."""

from collections.abc import Collection, Mapping
from itertools import permutations

from vcsched.kube.keys import TASK_TOPOLOGY_AFFINITY, TASK_TOPOLOGY_ANTI_AFFINITY, TASK_TOPOLOGY_ORDER

ANNOTATIONS = frozenset({TASK_TOPOLOGY_AFFINITY, TASK_TOPOLOGY_ANTI_AFFINITY, TASK_TOPOLOGY_ORDER})

_APART, _ALONE_TOGETHER, _TOGETHER, _ALONE_APART = 1, 2, 3, 4  # strengths: a role with a stronger one is placed first


class Affinities:
    """The pairs of a job's roles that attract or repel each other, parsed from its annotations.

    The constructor raises ValueError for a role that is unknown or named twice.
    """

    def __init__(self, annotations: Mapping[str, str], roles: Collection[str]) -> None:
        self.strength: dict[str, int] = {}
        self._attract = self._pairs(_groups(annotations, TASK_TOPOLOGY_AFFINITY, roles), _ALONE_TOGETHER, _TOGETHER)
        self._repel = self._pairs(_groups(annotations, TASK_TOPOLOGY_ANTI_AFFINITY, roles), _ALONE_APART, _APART)
        order = [role for group in _groups(annotations, TASK_TOPOLOGY_ORDER, roles) for role in group]
        self._order = {role: place - len(order) for place, role in enumerate(order)}

    def rank(self, role: str) -> tuple[int, int]:
        """Return the key by which roles are sorted for placement: the annotated order, then the kind of affinity."""
        return self._order.get(role, 0), -self.strength.get(role, 0)

    def attraction(self, role: str, pods: Mapping[str, int]) -> int:
        """Return how many of `pods`, given as counts by role, have an affinity with `role`."""
        return sum(count for other, count in pods.items() if (role, other) in self._attract)

    def repulsion(self, role: str, pods: Mapping[str, int]) -> int:
        """Return how many of `pods`, given as counts by role, have an anti-affinity with `role`."""
        return sum(count for other, count in pods.items() if (role, other) in self._repel)

    def _pairs(self, groups: list[list[str]], alone: int, with_others: int) -> set[tuple[str, ...]]:
        pairs: set[tuple[str, ...]] = set()
        for group in groups:
            pairs.update([(group[0], group[0])] if len(group) == 1 else permutations(group, 2))
            for role in group:
                self.strength[role] = max(self.strength.get(role, 0), alone if len(group) == 1 else with_others)
        return pairs


def _groups(annotations: Mapping[str, str], key: str, roles: Collection[str]) -> list[list[str]]:
    groups = [[role for role in group.split(",") if role] for group in annotations.get(key, "").split(";")]
    for group in groups:
        for role in group:
            if role not in roles:
                raise ValueError(f'annotation {key} names the role "{role}", which no pod of the job has')
        if len(set(group)) < len(group):
            raise ValueError(f"annotation {key} names a role twice in {','.join(group)}")
    return groups
