"""Keeps away the pods that would block a reserved gang even from a node that is not reserved.

There are two kinds of such pods:

- A pod with a required anti-affinity to the gang, in either direction, across a rack or a zone. The pod is kept out of
  that domain.
- A *rival*, which cannot run at the same time as the gang, such as another user of a ReadWriteOncePod claim. A rival is
  kept off all nodes.

If such pods already run, the reservation waits for them to end.
"""

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from vcsched.framework.plugin import UNSCHEDULABLE, OneNode
from vcsched.kube.keys import HOSTNAME

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator

    from vcsched.framework.plugin import Nodes
    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.rules.pod_affinity import PodTerm
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.plan import Plan

EXCLUDES: Final = "node(s) on which anti-affinity would exclude a gang that has waited longer"
RIVALS: Final = "node(s) on which it would take a claim from a gang that has waited longer"

Domain = tuple[str, str]
"""A topology key and its value."""
EVERYWHERE: Final[Domain] = "", ""


class Exclusions:
    """The topology domains that other pods must stay out of, so that they do not block one reserved gang."""

    def __init__(self, ssn: Session, plan: Plan) -> None:
        self._planned = [(task, ssn.nodes[name].labels) for name, part in plan.parts.items() for task in part.tasks]
        self._tasks = {task for task, _ in self._planned}
        self._domains: dict[PodTerm, set[Domain]] = {}
        for task, labels in self._planned:
            for term in wide_terms(ssn, task):
                if (key := term.topology_key) in labels:
                    self._domains.setdefault(term, set()).add((key, labels[key]))

    def closed_to(self, task: Task, terms: list[PodTerm], rivals: list[Task]) -> Iterator[Domain]:
        """Yield the domains, as (topology key, value), in which a pod would block the reserved gang.

        `terms` is the result of `wide_terms` for the pod, and `rivals` that of `rivals_of`. The domain `EVERYWHERE`
        means that the pod may not start on any node.
        """
        if not self._tasks.isdisjoint(rivals):
            yield EVERYWHERE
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


def rivals_of(task: Task) -> list[Task]:
    """Return the pods that cannot run at the same time as `task`, such as other users of its ReadWriteOncePod claim."""
    return [rival for kind in task.held for rival in kind.rivals(task)]


def is_in(node: Node, domains: Collection[Domain]) -> bool:
    """Return whether a node is in one of these domains."""
    return any(node.labels.get(key) == value for key, value in domains)


def refuse_domains(domains: Collection[Domain], nodes: Nodes, verdict: Any) -> None:
    """Filter out the nodes in `domains`, in which a pod would block a reserved gang."""
    if EVERYWHERE in domains:
        verdict.fail(True if isinstance(nodes, OneNode) else np.ones(nodes.k, dtype=np.bool_), RIVALS, UNSCHEDULABLE)
        return
    for key in {key for key, _ in domains}:
        values = {value for other, value in domains if other == key}
        verdict.fail(nodes.label(key).where(values.__contains__), EXCLUDES, UNSCHEDULABLE)


def _selects(term: PodTerm, task: Task) -> bool:
    return term.selector.selects(task.namespace, task.pod.metadata.labels)
