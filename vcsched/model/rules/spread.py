"""Topology spread: distribute similar pods evenly over zones, hosts or any node label.

Hard constraints (`DoNotSchedule`) exclude nodes, soft ones (`ScheduleAnyway`) give scores. A pod without constraints
gets soft ones from its Services and the workload that owns it. This module has the constraints as values and the
formulas; `cache.affinity` does the counting. Spec 06 §2.16, §3.7.
"""

import math
from collections.abc import Iterable, Sequence
from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from vcsched.kube.keys import HOSTNAME, ZONE
from vcsched.kube.objects import LabelSelector, PodSpec, TopologySpreadConstraint
from vcsched.model.rules.selectors import (
    EVERYBODY,
    IN,
    NOBODY,
    LabelRule,
    Labels,
    Selector,
    compile_label_selector,
    compile_pairs,
    problem,
    requirement,
)

_DEFAULT_SKEWS = ((HOSTNAME, 3), (ZONE, 5))
_NO_DOMAIN = 2**31 - 1
_MAX_SCORE = 100.0

IntArray = npt.NDArray[np.int64]
FloatArray = npt.NDArray[np.float64]
BoolArray = npt.NDArray[np.bool_]


class Constraint(NamedTuple):
    """One topology spread constraint of a pod. Hashable.

    - `selector`: matches the pods that are counted.
    - `rule`: tells whether the pod that is being placed would count too.

    The two differ only for an empty label selector. As in kube-scheduler, such a selector counts no existing pods, but
    does match the pod that is being placed.
    """

    topology_key: str
    max_skew: int
    selector: Selector
    rule: LabelRule
    min_domains: int = 1
    honors_affinity: bool = True  # only nodes that meet the pod's node selector and affinity are counted on
    honors_taints: bool = False  # only nodes whose taints the pod tolerates are counted on

    def counts_itself(self, labels: Labels) -> bool:
        """Return whether the pod being placed adds to the count of its domain."""
        return self.rule.matches(labels)


class Spread(NamedTuple):
    """The topology spread constraints of a pod. Hashable.

    - `needs_all_keys`: if set, scoring ignores nodes that lack any of the topology keys. It is false for the default
      constraints.
    - `error`: says which constraint is invalid, or is "".
    """

    hard: tuple[Constraint, ...] = ()
    soft: tuple[Constraint, ...] = ()
    needs_all_keys: bool = True
    error: str = ""


def spread_of(spec: PodSpec, namespace: str, labels: Labels, default: LabelRule) -> Spread:
    """Return the topology spread constraints of a pod. A pod that declares none gets default soft constraints over the
    pods that `default` selects (see `default_rule`).
    """
    declared = spec.topology_spread_constraints
    if not declared:
        return Spread(soft=_default_constraints(namespace, default), needs_all_keys=False)
    hard, soft = (
        tuple(_constraint(said, namespace, labels) for said in declared if said.when_unsatisfiable == mode)
        for mode in ("DoNotSchedule", "ScheduleAnyway")
    )
    return Spread(hard, soft, needs_all_keys=True, error=_error(declared))


def default_rule(services: Iterable[Labels], owner: LabelSelector | Labels | None) -> LabelRule:
    """Return the selector for the default topology spread of a pod that has no spread constraints.

    - `services`: the selectors of the Services that select the pod.
    - `owner`: the selector of the pod's ReplicationController, ReplicaSet or StatefulSet.

    An empty result means that the pod is not spread.
    """
    merged: dict[str, str] = {}
    for selector in services:
        merged.update(selector)
    if isinstance(owner, LabelSelector):
        more = compile_label_selector(owner).requirements or ()
        return compile_pairs(merged).joined(more)
    return compile_pairs({**merged, **(owner or {})})


def _default_constraints(namespace: str, rule: LabelRule) -> tuple[Constraint, ...]:
    if rule in (EVERYBODY, NOBODY):
        return ()
    selector = Selector(frozenset((namespace,)), rule)
    return tuple(Constraint(key, skew, selector, rule) for key, skew in _DEFAULT_SKEWS)


def _error(declared: Sequence[TopologySpreadConstraint]) -> str:
    for index, said in enumerate(declared):
        if why := problem(said.label_selector):
            return f"topologySpreadConstraints[{index}].labelSelector.{why}"
    return ""


def _constraint(said: TopologySpreadConstraint, namespace: str, labels: Labels) -> Constraint:
    own = (requirement(key, IN, (labels[key],)) for key in said.match_label_keys if key in labels)
    rule = compile_label_selector(said.label_selector).joined(own)
    return Constraint(
        topology_key=said.topology_key,
        max_skew=said.max_skew,
        selector=Selector(frozenset((namespace,)), NOBODY if rule == EVERYBODY else rule),
        rule=rule,
        min_domains=1 if said.min_domains is None else said.min_domains,
        honors_affinity=said.node_affinity_policy != "Ignore",
        honors_taints=said.node_taints_policy == "Honor",
    )


# ---------------------------------------------------------------- formulas


def least_count(counts: Sequence[int] | IntArray, min_domains: int) -> int:
    """Return the smallest count per domain, from which the skew is measured.

    With fewer domains than `minDomains` it is 0.
    """
    if len(counts) < min_domains:
        return 0
    return int(np.min(counts, initial=_NO_DOMAIN))


def fits_skew(count: IntArray, counts_itself: bool, least: int, max_skew: int) -> BoolArray:
    """Return whether a domain with `count` pods can take one more within the skew (arrays or numbers)."""
    return count + int(counts_itself) - least <= max_skew


def topology_weight(size: int) -> float:
    """Return the factor by which the score multiplies a domain's number of pods.

    `size` is the number of domains among the candidate nodes.
    """
    return math.log(size + 2)


def weighed(counts: IntArray, weight: float, max_skew: int) -> FloatArray:
    """Return what one constraint adds to a node's raw score, from the number of pods in the node's domain. Higher is
    worse.
    """
    return np.multiply(counts, weight, dtype=np.float64) + float(max_skew - 1)


def whole(total: FloatArray) -> FloatArray:
    """Round raw scores to whole numbers. Halves are rounded up, as in kube-scheduler, and not to the even number."""
    cut = np.trunc(total)
    cut += total - cut >= 0.5
    return cut


def final_scores(raw: FloatArray, ignored: BoolArray) -> FloatArray:
    """Normalize the raw scores of candidate nodes to 0..100. The lowest raw score gives the highest result, and ignored
    nodes get 0.

    `raw` holds whole numbers, none below 0.
    """
    counted = raw[~ignored] if ignored.any() else raw
    if not len(counted):
        return np.zeros(len(raw))
    least, most = float(counted.min()), float(counted.max())
    if not most:
        return np.where(ignored, 0.0, _MAX_SCORE)
    # exact: a quotient of whole numbers this small is never rounded up to the next one
    return np.where(ignored, 0.0, np.trunc(_MAX_SCORE * (most + least - raw) / most))
