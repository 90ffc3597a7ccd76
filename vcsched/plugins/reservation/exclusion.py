"""Required anti-affinity that reaches beyond one node, such as to a rack or a zone.

A pod on an unreserved node can then keep a reserved gang from starting, by its own term or by one of the gang's. Such
a pod is kept out of the whole domain. `plan` awaits those that run there already.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from vcsched.framework.plugin import UNSCHEDULABLE
from vcsched.kube.keys import HOSTNAME

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator

    from vcsched.framework.plugin import Nodes
    from vcsched.framework.session import Session
    from vcsched.model.rules.pod_affinity import PodTerm
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.plan import Plan

EXCLUDES: Final = "node(s) on which anti-affinity would exclude a gang that has waited longer"

Domain = tuple[str, str]
"""A topology key and its value."""


class Exclusions:
    """The domains in which other pods would exclude the pods of one plan."""

    def __init__(self, ssn: Session, plan: Plan) -> None:
        self._planned = [(task, ssn.nodes[name].labels) for name, part in plan.parts.items() for task in part.tasks]
        self._domains: dict[PodTerm, set[Domain]] = {}
        for task, labels in self._planned:
            for term in wide_terms(ssn, task):
                if (key := term.topology_key) in labels:
                    self._domains.setdefault(term, set()).add((key, labels[key]))

    def closed_to(self, task: Task, terms: list[PodTerm]) -> Iterator[Domain]:
        """Yield the domains that a pod with these `wide_terms` must stay out of."""
        for term, domains in self._domains.items():
            if _selects(term, task):
                yield from domains
        for term in terms:
            for planned, labels in self._planned:
                if (key := term.topology_key) in labels and _selects(term, planned):
                    yield key, labels[key]


def wide_terms(ssn: Session, task: Task) -> list[PodTerm]:
    """Return the terms of a pod's required anti-affinity whose domains can have several nodes."""
    if task.form.spec.affinity is None:
        return []
    return [term for term in ssn.cluster.counters.rule_of(task.form).anti_affinity if term.topology_key != HOSTNAME]


def refuse_domains(domains: Collection[Domain], nodes: Nodes, verdict: Any) -> None:
    """Fail the nodes of these domains."""
    for key in {key for key, _ in domains}:
        values = {value for other, value in domains if other == key}
        verdict.fail(nodes.label(key).where(values.__contains__), EXCLUDES, UNSCHEDULABLE)


def _selects(term: PodTerm, task: Task) -> bool:
    return term.selector.selects(task.namespace, task.pod.metadata.labels)
