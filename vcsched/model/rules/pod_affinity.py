"""Pod affinity and anti-affinity: pods that must or should be near, or away from, other pods.

A term selects pods and names a topology key (a node label) over which they are counted. Here terms are converted to
values; `cache.affinity` does the counting. The API server has already put `matchLabelKeys` into the label selector.
Spec 06 §2.12, §3.6.
"""

from collections.abc import Callable
from functools import cached_property
from typing import NamedTuple

from vcsched.kube.objects import PodAffinity, PodAffinityTerm, PodSpec
from vcsched.model.rules.selectors import (
    EVERYBODY,
    LabelRule,
    Labels,
    Selector,
    compile_label_selector,
    conjunction,
    problem,
)

FindNamespaces = Callable[[LabelRule], frozenset[str]]
"""A function that returns the names of the namespaces whose labels match a rule."""


class PodTerm(NamedTuple):
    """One pod affinity or anti-affinity term: the pods that it selects, and its topology key. Hashable.

    - `weight`: 0 for a required term, positive for preferred affinity, and negative for preferred anti-affinity.
    - `by_namespace_labels`: the term selects namespaces by their labels. It must then be compiled again when the labels
      of a namespace change.
    """

    selector: Selector
    topology_key: str
    weight: int = 0
    by_namespace_labels: bool = False


class PodAffinityRule:
    """All pod affinity and anti-affinity terms of a pod.

    `error` says which term is invalid, or is "". A pod with an invalid term cannot be placed.
    """

    def __init__(
        self,
        affinity: tuple[PodTerm, ...],
        anti_affinity: tuple[PodTerm, ...],
        preferred: tuple[PodTerm, ...],
        error: str,
    ) -> None:
        self.affinity = affinity
        self.anti_affinity = anti_affinity
        self.preferred = preferred
        self.error = error

    @cached_property
    def together(self) -> Selector:
        """A selector for the pods that match all required affinity terms.

        As in kube-scheduler, only such pods can satisfy the affinity. A pod that matches just some of the terms
        satisfies none.
        """
        return conjunction(term.selector for term in self.affinity)

    def matches_itself(self, namespace: str, labels: Labels) -> bool:
        """Return whether a pod matches its own required affinity terms.

        Such a pod may start while no matching pod exists. Otherwise the first pod of a group could never start.
        """
        return self.together.selects(namespace, labels)

    def with_heaviest(self, most: float) -> PodAffinityRule:
        """Return the rule with at most `most` preferred terms, keeping the ones with the highest absolute weight."""
        if len(self.preferred) <= most:
            return self
        heaviest = sorted(self.preferred, key=lambda term: -abs(term.weight))[: int(most)]
        return PodAffinityRule(self.affinity, self.anti_affinity, tuple(heaviest), self.error)

    @property
    def terms(self) -> tuple[PodTerm, ...]:
        """All terms."""
        return (*self.affinity, *self.anti_affinity, *self.preferred)


def pod_affinity_rule(spec: PodSpec, namespace: str, find_namespaces: FindNamespaces) -> PodAffinityRule:
    """Compile the affinity and anti-affinity terms of a pod in this namespace."""
    near = (spec.affinity and spec.affinity.pod_affinity) or PodAffinity()
    far = (spec.affinity and spec.affinity.pod_anti_affinity) or PodAffinity()

    def compiled(term: PodAffinityTerm, weight: int = 0) -> PodTerm:
        return pod_term(term, namespace, find_namespaces, weight)

    return PodAffinityRule(
        affinity=tuple(compiled(term) for term in near.required),
        anti_affinity=tuple(compiled(term) for term in far.required),
        preferred=(
            *(compiled(weighted.pod_affinity_term, weighted.weight) for weighted in near.preferred),
            *(compiled(weighted.pod_affinity_term, -weighted.weight) for weighted in far.preferred),
        ),
        error=_error("podAffinity", near) or _error("podAntiAffinity", far),
    )


def pod_term(term: PodAffinityTerm, owner_namespace: str, find_namespaces: FindNamespaces, weight: int) -> PodTerm:
    """Compile one affinity term. A term with neither namespaces nor a namespace selector applies to the owner's
    namespace.
    """
    namespaces: frozenset[str] | None = frozenset(term.namespaces)
    by_labels = False
    if term.namespace_selector is not None:
        rule = compile_label_selector(term.namespace_selector)
        by_labels = rule != EVERYBODY
        namespaces = frozenset(term.namespaces) | find_namespaces(rule) if by_labels else None
    elif not namespaces:
        namespaces = frozenset((owner_namespace,))
    selector = Selector(namespaces, compile_label_selector(term.label_selector))
    return PodTerm(selector, term.topology_key, weight, by_labels)


def _error(field: str, said: PodAffinity) -> str:
    required = [(f"required[{index}]", term) for index, term in enumerate(said.required)]
    preferred = [(f"preferred[{index}]", term.pod_affinity_term) for index, term in enumerate(said.preferred)]
    for where, term in required + preferred:
        for part, selector in (
            ("labelSelector", term.label_selector),
            ("namespaceSelector", term.namespace_selector),
        ):
            if why := problem(selector):
                return f"{field}.{where}.{part}.{why}"
    return ""
