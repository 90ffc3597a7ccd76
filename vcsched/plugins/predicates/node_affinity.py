"""Node affinity: the filter for a pod's node selector and required node affinity (spec 06 §2.9).

Each requirement is evaluated once for each distinct label value, instead of once for each node.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

import numpy as np

from vcsched.columns.table import BoolArray
from vcsched.framework.plugin import Ask, Form, Nodes, Verdict, shared_by
from vcsched.model.node import Node
from vcsched.model.rules.node_affinity import NodeRule, evaluate, readers, rule_of
from vcsched.model.status import UNRESOLVABLE

if TYPE_CHECKING:
    from vcsched.model.task import Task

REASON = "node(s) didn't match Pod's node affinity/selector"
CONFLICT = "pod affinity terms conflict"


def applies(ask: Ask) -> bool:
    return rule_of(ask.form).restricts


@shared_by(rule_of)
def refuse(ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
    verdict.fail(~matching(rule_of(ask.form), nodes), REASON, UNRESOLVABLE)


def matching(rule: NodeRule, nodes: Nodes) -> BoolArray:
    """Return a mask of the nodes that match a node selector and required node affinity."""
    fits: BoolArray = evaluate(rule, np.ones(nodes.k, dtype=np.bool_), *readers(nodes))
    return fits


def problem(form: Form) -> str:
    """Return why the pod's node affinity contradicts itself, so that no node could ever match, or ""."""
    return CONFLICT if rule_of(form).is_contradictory else ""


def missing_labels(task: Task, nodes: Iterable[Node]) -> str:
    """Return a sentence that names the labels of the pod's nodeSelector that no node has, or ""."""
    wanted = dict(task.pod.spec.node_selector)
    for node in nodes:
        wanted = {key: value for key, value in wanted.items() if node.labels.get(key) != value}
    labels = " or ".join(f"{key}={value}" for key, value in wanted.items())
    return f"no node has {labels}, which its nodeSelector asks for" if labels else ""
