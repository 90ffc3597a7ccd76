"""Cordoned nodes: an unschedulable node takes only pods that tolerate the unschedulable taint (spec 06 §2.8)."""

from vcsched.framework.plugin import Ask, Form, Nodes, Verdict, shared_by
from vcsched.model.node import Node
from vcsched.model.rules.taints import tolerates_unschedulable
from vcsched.model.status import UNRESOLVABLE
from vcsched.search.rules import no_part

REASON = "node(s) were unschedulable"


def applies(ask: Ask) -> bool:
    tolerated: bool = ask.form.compiled(_tolerates)
    return not tolerated


@shared_by(no_part)
def refuse(ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
    verdict.fail(nodes.attribute(_unschedulable).where(bool), REASON, UNRESOLVABLE)


def _tolerates(form: Form) -> bool:
    return tolerates_unschedulable(form.spec.tolerations)


def _unschedulable(node: Node) -> bool:
    return node.obj.spec.unschedulable
