"""The reach of a volume: the nodes that can use it, by its node affinity and by its zone (spec 06 §2.14-2.15)."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

from vcsched.kube.keys import OLD_REGION, OLD_ZONE, REGION, ZONE
from vcsched.model.rules.node_affinity import NodeRule, Term, is_empty, problem, required_rule

if TYPE_CHECKING:
    from vcsched.kube.objects import NodeSelector
    from vcsched.model.rules.selectors import Labels

NEWER = {OLD_ZONE: ZONE, OLD_REGION: REGION}
"""A node may have only the newer one of two labels that say the same."""

PLACES = (OLD_ZONE, OLD_REGION, ZONE, REGION)
_SEPARATOR = "__"

Zones = tuple[tuple[str, tuple[str, ...]], ...]
"""(label, allowed values) pairs; a node must have one of the values of each."""


@dataclass(frozen=True, slots=True, eq=False, weakref_slot=True)
class Reach:
    """Interned, so identity is equality: volumes of one zone share theirs. `rule` None: no node affinity."""

    rule: NodeRule | None
    zones: Zones

    def includes(self, labels: Labels) -> bool:
        """Whether the node affinity of the volume allows a node with these labels."""
        return self.rule is None or self.rule.matches(labels, "")


def zones_of(labels: Mapping[str, str] | None) -> Zones:
    """Where a volume is, by its labels. A label that cannot be read says nothing."""
    if not labels:
        return ()
    found = [(key, tuple(sorted(set(labels[key].split(_SEPARATOR))))) for key in PLACES if labels.get(key)]
    return tuple((key, values) for key, values in found if "" not in values)


def affinity_flaw(selector: NodeSelector | None) -> str:
    """Why the node affinity of a volume cannot be read, or ""."""
    for index, term in enumerate(selector.node_selector_terms if selector is not None else ()):
        if not is_empty(term) and (why := problem(term)):
            return f"spec.nodeAffinity.required.nodeSelectorTerms[{index}].{why}"
    return ""


def rule_of(selector: NodeSelector | None) -> NodeRule | None:
    """The node affinity of a volume as a rule. It is about labels: a node counts as one without a name."""
    rule = required_rule(selector) if selector is not None else None
    if rule is None or rule.terms is None:
        return rule
    terms = [Term(term.labels, ()) for term in rule.terms if all(part.accepts("") for part in term.names)]
    return rule._replace(terms=tuple(terms))
