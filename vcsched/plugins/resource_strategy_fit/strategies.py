"""Whether a resource is packed or spread, and its weight: from the arguments, or from a pod (spec 06 §7.1 to §7.3)."""

import logging
from functools import lru_cache
from typing import TYPE_CHECKING, NamedTuple

import msgspec

from vcsched.kube.keys import CPU, MEMORY, SCORING_TYPE, SCORING_WEIGHTS

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments

log = logging.getLogger(__name__)

LEAST, MOST = "LeastAllocated", "MostAllocated"


class Strategy(msgspec.Struct, frozen=True):
    """How one resource is scored: whether it is packed or spread, and with which weight."""

    type: str = LEAST
    weight: int = 1


class PodStrategy(NamedTuple):
    """The raw text of the two annotations by which a pod chooses its own scoring type and resource weights."""

    type: str
    weights: str


class Strategies:
    """The parsed argument `resources`: a strategy for each resource name, or for a prefix with a trailing `*`."""

    def __init__(self, args: Arguments) -> None:
        default = {CPU: Strategy(), MEMORY: Strategy()}
        about = f"Resource name, or prefix with a trailing `*`, to its type ({LEAST} or {MOST}) and weight."
        self._exact: dict[str, Strategy] = {}
        self._by_prefix: dict[str, Strategy] = {}
        for name, given in (args.typed("resources", dict[str, Strategy], default, about=about) or default).items():
            if "*" in name[:-1] or name == "*":
                args.unusable("resources", name, "a name or a prefix such as nvidia.com/*", None)
                continue
            kind = given.type
            if kind not in (LEAST, MOST):
                kind = args.unusable("resources", kind, f"{LEAST} or {MOST} as the type of {name}", LEAST)
            table = self._by_prefix if name.endswith("*") else self._exact
            table[name.removesuffix("*")] = Strategy(kind, max(given.weight, 1))

    def get(self, resource: str) -> Strategy | None:
        """Return the strategy of the exact name, else that of the longest prefix; None if the resource has none."""
        if resource in self._exact:
            return self._exact[resource]
        prefixes = [prefix for prefix in self._by_prefix if resource.startswith(prefix)]
        return self._by_prefix[max(prefixes, key=len)] if prefixes else None


@lru_cache(maxsize=1024)
def of_pod(given: PodStrategy) -> dict[str, Strategy]:
    """Return the strategy for each resource that a pod's annotations choose.

    If the annotations are invalid, log a warning once and return {}.
    """
    try:
        weights = msgspec.json.decode(given.weights, type=dict[str, int])
    except msgspec.DecodeError:
        weights = None
    if given.type not in (LEAST, MOST):
        fault = f"{SCORING_TYPE} is {given.type[:60]!r}; write {LEAST} or {MOST}"
    elif weights is None or not all(0 <= weight < 2**63 for weight in weights.values()):
        fault = f'{SCORING_WEIGHTS} is {given.weights[:60]!r}; write weights of 0 or more, like {{"cpu": 2}}'
    else:
        return {name: Strategy(given.type, weight) for name, weight in weights.items()}
    log.warning("plugin resource-strategy-fit: the pod annotation %s; such pods get no strategy score", fault)
    return {}
