"""Declared features: a pod runs only on nodes whose kubelet declares the features that its spec needs."""

from vcsched.framework.plugin import Ask, Form, Node, Nodes, Verdict, shared_by
from vcsched.model.rules.declared_features import required_features
from vcsched.model.status import UNRESOLVABLE

REASON = "node(s) didn't match Pod's required features"


def _required(form: Form) -> frozenset[str]:
    return frozenset(required_features(form.spec))


def applies(ask: Ask) -> bool:
    return bool(ask.form.compiled(_required))


@shared_by(_required)
def refuse(ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
    required = ask.form.compiled(_required)
    lacking = nodes.attribute(_declared).where(lambda declared: not required.issubset(declared or ()))
    verdict.fail(lacking, REASON, UNRESOLVABLE)


def _declared(node: Node) -> tuple[str, ...]:
    return node.obj.status.declared_features
