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
"""The current name of each deprecated zone or region label. A node may have only the current one."""

PLACES = (OLD_ZONE, OLD_REGION, ZONE, REGION)
_SEPARATOR = "__"

Zones = tuple[tuple[str, tuple[str, ...]], ...]
"""A volume's zone and region labels, as (label key, allowed values) pairs.

A node can use the volume if it has one of the allowed values for each key.
"""


@dataclass(frozen=True, slots=True, eq=False, weakref_slot=True)
class Reach:
    """The nodes that can use a volume.

    `rule` is the volume's node affinity, or None if it has none. `zones` has its zone and region labels. Volumes with
    the same reach, such as those of one zone, share one instance.
    """

    rule: NodeRule | None
    zones: Zones

    def includes(self, labels: Labels) -> bool:
        """Return whether the node affinity of the volume allows a node with these labels."""
        return self.rule is None or self.rule.matches(labels, "")


def zones_of(labels: Mapping[str, str] | None) -> Zones:
    """Return the zones and regions that a volume's labels state. Malformed labels are ignored."""
    if not labels:
        return ()
    found = [(key, tuple(sorted(set(labels[key].split(_SEPARATOR))))) for key in PLACES if labels.get(key)]
    return tuple((key, values) for key, values in found if "" not in values)


def affinity_flaw(selector: NodeSelector | None) -> str:
    """Return why the node affinity of a volume cannot be read, or ""."""
    for index, term in enumerate(selector.node_selector_terms if selector is not None else ()):
        if not is_empty(term) and (why := problem(term)):
            return f"spec.nodeAffinity.required.nodeSelectorTerms[{index}].{why}"
    return ""


def rule_of(selector: NodeSelector | None) -> NodeRule | None:
    """Compile a volume's node affinity into a rule, or return None if it has none. Only labels are matched: conditions
    on the node's name are evaluated against an empty name.
    """
    rule = required_rule(selector) if selector is not None else None
    if rule is None or rule.terms is None:
        return rule
    terms = [Term(term.labels, ()) for term in rule.terms if all(part.accepts("") for part in term.names)]
    return rule._replace(terms=tuple(terms))
