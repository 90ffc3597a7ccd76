"""The labels, annotations and topology that a generated PodGroup copies from its pods (spec 08 §1).

A PodGroup is generated for pods that name none. The controller and the scheduler both do that, with these functions.
"""

from collections.abc import Mapping
from typing import Final

from vcsched.kube import keys
from vcsched.kube.objects import NetworkTopology
from vcsched.model.gotext import parse_int

_LABELS: Final = (keys.PREEMPTABLE, keys.COOLDOWN_TIME)


def labels(of_pod: Mapping[str, str]) -> dict[str, str]:
    """Return the labels that a generated PodGroup copies from its pod."""
    return {name: of_pod[name] for name in _LABELS if name in of_pod}


def annotations(of_pod: Mapping[str, str]) -> dict[str, str]:
    """Return the annotations that a generated PodGroup copies from its pod."""
    budget = keys.JDB_MIN_AVAILABLE if keys.JDB_MIN_AVAILABLE in of_pod else keys.JDB_MAX_UNAVAILABLE
    return {name: of_pod[name] for name in (*_LABELS, keys.REVOCABLE_ZONE, budget) if name in of_pod}


def network_topology(of_pod: Mapping[str, str]) -> NetworkTopology | None:
    """Return the topology that a pod's annotations ask for, or None."""
    if keys.TOPOLOGY_MODE not in of_pod and keys.TOPOLOGY_HIGHEST_TIER not in of_pod:
        return None
    mode = "soft" if of_pod.get(keys.TOPOLOGY_MODE, "").lower() == "soft" else "hard"
    tier = parse_int(of_pod.get(keys.TOPOLOGY_HIGHEST_TIER, ""), 32)
    return NetworkTopology(mode=mode, highest_tier_allowed=None if tier is None or tier < 0 else tier)
