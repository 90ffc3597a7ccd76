"""The parameters of the strategy `lowNodeUtilization`, as the arguments of the plugin give them (spec 05 §16)."""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

LOW_NODE_UTILIZATION = "lowNodeUtilization"
CRITICAL = "system-cluster-critical"
ABOUT = (
    "Entries {name, params}. The params of lowNodeUtilization are thresholds and targetThresholds ({cpu, memory} in "
    "percent, 100 each), numberOfNodes (0), nodeFit (true) and thresholdPriorityClassName (system-cluster-critical)."
)

Warn = Callable[[str, Any, str, Any], Any]
"""A function that reports an unusable argument. It takes the key, the value, what is expected, and the fallback."""


class Percent(NamedTuple):
    """A pair of cpu and memory values, usually the percentages of a node that are in use."""

    cpu: float
    memory: float


class Params(NamedTuple):
    """The parameters of `lowNodeUtilization`.

    Pods are moved from nodes whose utilisation is above `targets` to nodes below `thresholds`. Pods with at least the
    priority of the PriorityClass `threshold_class` are not evicted.
    """

    thresholds: Percent = Percent(100, 100)
    targets: Percent = Percent(100, 100)
    number_of_nodes: int = 0  # there must be more low nodes than this
    node_fit: bool = True  # only pods that a low node could take
    threshold_class: str = CRITICAL


def read(given: Any, warn: Warn) -> Params | None:
    """Return the parameters that the argument `strategies` gives, or None if it names only unknown strategies."""
    if given and not isinstance(given, list):
        warn("strategies", given, "a list of {name, params}", LOW_NODE_UTILIZATION)
    if not given or not isinstance(given, list):
        return Params()
    for entry in given:
        if isinstance(entry, Mapping) and entry.get("name") == LOW_NODE_UTILIZATION:
            return _params(_of_type(entry, "params", dict, {}, warn), warn)
        warn("strategies", entry, f"a strategy; the only one is {LOW_NODE_UTILIZATION}", None)
    return None


def _params(given: Mapping[str, Any], warn: Warn) -> Params:
    standard = Params()
    return Params(
        thresholds=_percent(given, "thresholds", warn),
        targets=_percent(given, "targetThresholds", warn),
        number_of_nodes=_of_type(given, "numberOfNodes", int, standard.number_of_nodes, warn),
        node_fit=_of_type(given, "nodeFit", bool, standard.node_fit, warn),
        threshold_class=_of_type(given, "thresholdPriorityClassName", str, standard.threshold_class, warn),
    )


def _of_type[T](given: Mapping[str, Any], key: str, kind: type[T], default: T, warn: Warn) -> T:
    value = given.get(key)
    if value is None:
        return default
    if type(value) is not kind:
        warn(key, value, f"of type {kind.__name__}", default)
        return default
    return value


def _percent(params: Mapping[str, Any], key: str, warn: Warn) -> Percent:
    """Read a pair of cpu and memory percentages from the parameter `key`.

    Both default to 100, which no node exceeds. A percentage of pods is ignored, since pods are not measured.
    """
    given = _of_type(params, key, dict, {}, warn)
    return Percent(_of_type(given, "cpu", int, 100, warn), _of_type(given, "memory", int, 100, warn))
