"""Node selector and node affinity: on which nodes a pod may run, and which it prefers.

The selector and the affinity are compiled into a `NodeRule`, once for each form. An invalid required term matches no
node, but the other required terms still count. An invalid preferred term is an error for the whole pod, which
`NodeRule.preferred_error` describes. `matches` and `score` apply the rule to one node, and `evaluate` applies it to
many nodes at once. Spec 06 §2.9, §3.5.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

from vcsched.kube.objects import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm, PodSpec
from vcsched.model.node import name_of
from vcsched.model.rules.selectors import (
    GREATER,
    IN,
    LABEL_OPERATORS,
    LESS,
    NOT_IN,
    Labels,
    Requirement,
    flaw,
    requirement,
)

if TYPE_CHECKING:
    from vcsched.model.form import Form

NODE_OPERATORS = (*LABEL_OPERATORS, GREATER, LESS)
NAME_FIELD = "metadata.name"

Reader = Callable[[Requirement], Any]


class Term(NamedTuple):
    """Conditions that a node must meet together: on its labels, and on its name."""

    labels: tuple[Requirement, ...]
    names: tuple[Requirement, ...]

    def matches(self, labels: Labels, name: str) -> bool:
        """Return whether a node meets all conditions."""
        get = labels.get
        return all(part.accepts(get(part.key)) for part in self.labels) and all(
            part.accepts(name) for part in self.names
        )


class NodeRule(NamedTuple):
    """The node selector and node affinity of a pod.

    - `terms`: the required affinity terms, or None without a required affinity. An empty tuple matches no node.
    - `pinned`: the only node names that the required terms can match; None if the terms do not restrict the name.
    """

    selector: tuple[Requirement, ...]
    terms: tuple[Term, ...] | None
    preferred: tuple[tuple[int, Term], ...]
    preferred_error: str
    pinned: frozenset[str] | None

    @property
    def restricts(self) -> bool:
        """Whether the rule can exclude nodes."""
        return bool(self.selector) or self.terms is not None

    @property
    def alternatives(self) -> list[tuple[Requirement, ...]]:
        """The rule's conditions on labels, as alternatives. A node's labels must meet all conditions of one
        alternative.

        Each alternative is the node selector plus one required affinity term.
        """
        return [self.selector] if self.terms is None else [self.selector + term.labels for term in self.terms]

    @property
    def is_contradictory(self) -> bool:
        """Whether the required terms contradict themselves on the node's name, so that no node can match.

        An example is a single term that requires two different names. kube-scheduler reports this case as
        `pod affinity terms conflict`.
        """
        return self.pinned is not None and not self.pinned

    @property
    def keys(self) -> tuple[str, ...]:
        """The distinct label keys that the rule reads, preferred terms included."""
        terms = [*(self.terms or ()), *(term for _, term in self.preferred)]
        parts = [*self.selector, *(part for term in terms for part in term.labels)]
        return tuple(sorted({part.key for part in parts}))

    def matches(self, labels: Labels, name: str) -> bool:
        """Return whether the pod may run on a node with these labels and this name."""
        get = labels.get
        if not all(part.accepts(get(part.key)) for part in self.selector):
            return False
        return self.terms is None or any(term.matches(labels, name) for term in self.terms)

    def score(self, labels: Labels, name: str) -> int:
        """Return the sum of the weights of the preferred terms that a node meets."""
        return sum(weight for weight, term in self.preferred if term.matches(labels, name))


def node_rule(spec: PodSpec) -> NodeRule:
    """Compile the node selector and node affinity of a pod spec into a rule."""
    selector = tuple(requirement(key, IN, (value,)) for key, value in sorted(spec.node_selector.items()))
    affinity = spec.affinity.node_affinity if spec.affinity is not None else None
    if affinity is None:
        return NodeRule(selector, None, (), "", None)
    terms: tuple[Term, ...] | None = None
    pinned: frozenset[str] | None = None
    if affinity.required is not None:
        asked = affinity.required.node_selector_terms
        terms = tuple(_term(term) for term in asked if not is_empty(term) and not problem(term))
        pinned = _pinned(asked)
    preferred = []
    error = ""
    for index, weighted in enumerate(affinity.preferred):
        if weighted.weight == 0 or is_empty(weighted.preference):
            continue
        if why := problem(weighted.preference):
            error = error or f"preferred node affinity term {index}: {why}"
        else:
            preferred.append((weighted.weight, _term(weighted.preference)))
    return NodeRule(selector, terms, tuple(preferred), error, pinned)


def required_rule(required: NodeSelector) -> NodeRule:
    """Compile a node selector that is not part of a pod, such as a volume's, into a rule."""
    terms = tuple(_term(term) for term in required.node_selector_terms if not is_empty(term) and not problem(term))
    return NodeRule((), terms, (), "", None)


def rule_of(form: Form) -> NodeRule:
    """Return the node selector and node affinity of a form as a rule, which is cached on the form."""
    rule: NodeRule = form.compiled(_rule)
    return rule


def _rule(form: Form) -> NodeRule:
    return node_rule(form.spec)


def is_empty(term: NodeSelectorTerm) -> bool:
    """Return whether a term has no conditions; such a term matches no node."""
    return not term.match_expressions and not term.match_fields


def problem(term: NodeSelectorTerm) -> str:
    """Return why a term cannot be read, or ""."""
    for index, part in enumerate(term.match_expressions):
        if why := flaw(part.key, part.operator, part.values, NODE_OPERATORS):
            return f"matchExpressions[{index}]: {why}"
    for index, part in enumerate(term.match_fields):
        if part.key != NAME_FIELD or part.operator not in (IN, NOT_IN) or len(part.values) != 1:
            return f"matchFields[{index}]: only {NAME_FIELD} In or NotIn one name can be read"
    return ""


def readers(nodes: Any, rows: Any = None) -> tuple[Reader, Reader]:
    """Return the callbacks `label` and `name` for `evaluate`.

    `nodes` is either the `Nodes` that a filter gets, or the cluster state. For the cluster state, pass the `rows` to
    read.
    """

    def accepted(column: Any, part: Requirement) -> Any:
        return (column if rows is None else column.select(rows)).where(part.accepts)

    return lambda part: accepted(nodes.label(part.key), part), lambda part: accepted(nodes.attribute(name_of), part)


def evaluate(rule: NodeRule, everything: Any, label: Reader, name: Reader) -> Any:
    """Return a mask of the nodes that a rule matches.

    - `everything`: a mask that is true for all nodes to check.
    - `label(requirement)`: returns the mask of the nodes whose label meets the requirement.
    - `name(requirement)`: returns the mask of the nodes whose name meets the requirement.

    Masks are combined with `&` and `|`, so plain booleans can serve as masks for a single node.
    """
    fits = everything
    for part in rule.selector:
        fits = fits & label(part)
    if rule.terms is None:
        return fits
    some = everything & False
    for term in rule.terms:
        some = some | _evaluate_term(term, everything, label, name)
    return fits & some


def evaluate_score(rule: NodeRule, everything: Any, label: Reader, name: Reader) -> Any:
    """Return, for many nodes at once, the sum of the weights of the preferred terms that each node meets."""
    total = everything * 0
    for weight, term in rule.preferred:
        total = total + weight * _evaluate_term(term, everything, label, name)
    return total


def _evaluate_term(term: Term, everything: Any, label: Reader, name: Reader) -> Any:
    fits = everything
    for part in term.labels:
        fits = fits & label(part)
    for part in term.names:
        fits = fits & name(part)
    return fits


def _term(term: NodeSelectorTerm) -> Term:
    return Term(_compiled(term.match_expressions), _compiled(term.match_fields))


def _compiled(parts: tuple[NodeSelectorRequirement, ...]) -> tuple[Requirement, ...]:
    return tuple(requirement(part.key, part.operator, part.values) for part in parts)


def _pinned(terms: tuple[NodeSelectorTerm, ...]) -> frozenset[str] | None:
    """Return the only node names that the required `terms` can match.

    Return None if some term has no `metadata.name In` condition, so that a node of any name may match.
    """
    named: set[str] = set()
    for term in terms:
        pins = [set(p.values) for p in term.match_fields if p.key == NAME_FIELD and p.operator == IN]
        if not pins:
            return None
        named |= set.intersection(*pins)
    return frozenset(named) if terms else None
