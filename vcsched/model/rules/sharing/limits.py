"""What device plugins read of a pod: the limits of extended resources, and some annotations and labels.

This data is part of the pod's form. It is kept raw and not interpreted here, because the device configuration may
change after the form was made (spec 07 §6.5).
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from vcsched.kube import keys
from vcsched.kube.objects import Container, Pod
from vcsched.model.amounts.quantity import QuantityError, whole
from vcsched.model.amounts.requests import is_restartable
from vcsched.model.rules.sharing.cards import NO_MARKS, ContainerRequest, SharingError

Amounts = tuple[tuple[str, int], ...]

_ANNOTATIONS = frozenset(
    (keys.VGPU_MODE, keys.VGPU_USE_UUID, keys.VGPU_NO_USE_UUID, keys.USE_GPU_TYPE, keys.NO_USE_GPU_TYPE, keys.VNPU_MODE)
)
_PREFIXES = (keys.HAMI_USE_PREFIX, keys.HAMI_NO_USE_PREFIX)
_LABELS = (keys.ATLAS_RING, keys.VNPU_LEVEL, keys.VNPU_DVPP)

GROUP_MARK, RULE_MARK = "group ", "rule "


class Limits(NamedTuple):
    """What device plugins read of a pod: each container's limits of extended resources, and some annotations and
    labels.

    - `containers`, `init_containers`: the limits, with an entry for every container.
    - `sidecars`: the indexes of the init containers that keep running.
    - `marks`: tags. Two pods with a common tag never share a card. A pod has a tag for each configured exclusivity rule
      that its labels match. It also has a tag for its PodGroup if it asks that the group be spread over cards.
    """

    containers: tuple[Amounts, ...]
    init_containers: tuple[Amounts, ...]
    sidecars: tuple[int, ...]
    annotations: tuple[tuple[str, str], ...]
    labels: tuple[tuple[str, str], ...]
    marks: frozenset[str]

    def annotation(self, key: str) -> str:
        return dict(self.annotations).get(key, "")

    def peak(self, resource: str) -> int:
        """Return the most of a resource that the containers use at one time."""
        running = most = 0
        for index, amounts in enumerate(self.init_containers):
            amount = dict(amounts).get(resource, 0)
            most = max(most, running + amount)
            running += amount if index in self.sidecars else 0
        return max(most, running + sum(dict(amounts).get(resource, 0) for amounts in self.containers))

    def parts(self, count: str, memory: str, percent: str, cores: str) -> tuple[ContainerRequest, ...]:
        """Return a `ContainerRequest` for each container that has a limit for the resource `count` or `memory`.

        All four arguments are resource names. A container that requests no memory gets all memory of its cards. Raises
        `SharingError`.
        """
        if any(amount and name in (count, memory) for amounts in self.init_containers for name, amount in amounts):
            raise SharingError(f"an init container has a limit for {count}; only regular containers can share a card")
        parts = []
        for position, amounts in enumerate(map(dict, self.containers)):
            cards = amounts.get(count, 1 if amounts.get(memory) else 0)
            part = ContainerRequest(cards, amounts.get(memory, 0), amounts.get(percent, 0), amounts.get(cores, 0))
            for name, value in ((percent, part.percent), (cores, part.cores)):
                if value > 100:
                    raise SharingError(f"{name} is {value}; it is a percentage of one card, so at most 100")
                if value and count not in amounts and not cards:
                    raise SharingError(f"a container has a limit for {name} but none for {count}; add one")
            if cards:
                part = part._replace(position=position)
                parts.append(part if part.memory or part.percent else part._replace(percent=100))
        return tuple(parts)


def limits_of(pod: Pod, rules: Sequence[Mapping[str, str]]) -> Limits | None:
    """Return what device plugins read of a pod, or None if it has no limit for an extended resource.

    `rules` are the configured exclusivity rules, each a set of labels. Pods that match the same rule never share a
    card.
    """
    containers, inits = tuple(map(_extended, pod.spec.containers)), tuple(map(_extended, pod.spec.init_containers))
    if not (any(containers) or any(inits)):
        return None
    labels, annotations = pod.metadata.labels, pod.metadata.annotations
    marks = [f"{RULE_MARK}{number}" for number, rule in enumerate(rules) if rule.items() <= labels.items()]
    group = annotations.get(keys.GROUP_NAME) or annotations.get(keys.VOLCANO_GROUP_NAME)
    if group and annotations.get(keys.VGPU_GROUP_POLICY) == "spread":
        marks.append(f"{GROUP_MARK}{pod.metadata.namespace}/{group}")
    return Limits(
        containers,
        inits,
        tuple([index for index, each in enumerate(pod.spec.init_containers) if is_restartable(each)]),
        tuple(
            sorted([each for each in annotations.items() if each[0] in _ANNOTATIONS or each[0].startswith(_PREFIXES)])
        ),
        tuple([(key, labels[key]) for key in _LABELS if key in labels]),
        frozenset(marks) if marks else NO_MARKS,
    )


def _extended(container: Container) -> Amounts:
    """Return a container's limits of extended resources.

    The requests need not be read, because the API server requires them to equal these limits.
    """
    try:
        return tuple(
            [(name, max(0, whole(value))) for name, value in container.resources.limits.items() if "/" in name]
        )
    except QuantityError:
        return ()  # the pod waits, because its request cannot be read either
