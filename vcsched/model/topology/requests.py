"""Reads a pod's topology request from the annotations of vcsched, Kueue and KAI (docs/scheduling/placement.md)."""

from collections.abc import Mapping
from functools import lru_cache
from typing import Final, NamedTuple

from vcsched.kube import keys
from vcsched.model.gotext import parse_int

ANNOTATIONS: Final = frozenset(keys.TOPOLOGY_ANNOTATIONS)

_PLACED_BY_KUEUE = (
    keys.KUEUE_TOPOLOGY_REQUIRED,
    keys.KUEUE_TOPOLOGY_PREFERRED,
    keys.KUEUE_SLICE_TOPOLOGY_REQUIRED,
    keys.KUEUE_UNCONSTRAINED,
)
"""The pod annotations that make Kueue choose a topology domain for the pod.

Kueue admits a pod without any of them by quota alone, and leaves the choice of the domain to the scheduler.
"""


class Levels(NamedTuple):
    """The topology levels that a set of pods asks for. Each is a node label key, such as the rack label, or "" for
    none.

    All nodes of the pods must have the same value for the label `required`. If possible, they also have the same value
    for the label `preferred`.
    """

    required: str = ""
    preferred: str = ""

    @property
    def is_set(self) -> bool:
        return bool(self.required or self.preferred)


class PodRequest(NamedTuple):
    """The topology levels that one pod requests.

    - `gang`: for the whole gang.
    - `podset`: for the pods of the same role, or of the same `podset_group`.
    - `segment`: for the pod's segment.
    - `flaw`: why the pod's annotations cannot be used, or "".
    """

    gang: Levels
    podset: Levels
    podset_group: str
    segment: Levels
    segment_size: int
    flaw: str


def request_of(pod: Mapping[str, str], group: Mapping[str, str]) -> PodRequest:
    """Return the topology request of a pod.

    `pod` has the pod's annotations, and `group` has those of its PodGroup. Where both have an annotation, the pod's
    counts.

    A pod that Kueue has placed requests nothing, because its node selector already names its domain.
    """
    if keys.KUEUE_WORKLOAD in pod and any(key in pod for key in _PLACED_BY_KUEUE):
        pod = group = {}
    return _read(tuple([pod.get(key, group.get(key)) for key in keys.TOPOLOGY_ANNOTATIONS]))


@lru_cache(maxsize=256)
def _read(values: tuple[str | None, ...]) -> PodRequest:
    given = {key: value for key, value in zip(keys.TOPOLOGY_ANNOTATIONS, values, strict=True) if value is not None}
    size_key = _first(given, keys.SEGMENT_SIZE, keys.KUEUE_SLICE_SIZE, keys.KAI_SEGMENT_SIZE)
    level_key = _first(
        given, keys.SEGMENT_TOPOLOGY_REQUIRED, keys.KUEUE_SLICE_TOPOLOGY_REQUIRED, keys.KAI_SEGMENT_TOPOLOGY_REQUIRED
    )
    size, flaw = parse_int(given.get(size_key, "").strip(), 32) or 0, ""
    if size_key and size < 1:
        flaw = f'annotation {size_key} is "{given[size_key]}"; write a whole number of pods, 1 or more'
    elif level_key and not size_key:
        flaw = f"annotation {level_key} needs a segment size; add {keys.SEGMENT_SIZE}"
    gang = Levels(
        _value(given, keys.TOPOLOGY_REQUIRED, keys.KAI_TOPOLOGY_REQUIRED),
        _value(given, keys.TOPOLOGY_PREFERRED, keys.KAI_TOPOLOGY_PREFERRED),
    )
    podset = Levels(_value(given, keys.KUEUE_TOPOLOGY_REQUIRED), _value(given, keys.KUEUE_TOPOLOGY_PREFERRED))
    return PodRequest(
        gang, podset, _value(given, keys.KUEUE_PODSET_GROUP), Levels(_value(given, level_key)), size, flaw
    )


def _first(given: dict[str, str], *spellings: str) -> str:
    return next((key for key in spellings if key in given), "")


def _value(given: dict[str, str], *spellings: str) -> str:
    return given.get(_first(given, *spellings), "").strip()
