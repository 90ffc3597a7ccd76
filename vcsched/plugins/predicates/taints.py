"""Taints: a node with a NoSchedule or NoExecute taint takes only pods that tolerate it (spec 06 §2.10)."""

from typing import TYPE_CHECKING

from vcsched.framework.plugin import Ask, Nodes, Verdict, shared_by
from vcsched.model.node import taints_of
from vcsched.model.rules.taints import tolerations_of, untolerated
from vcsched.model.status import UNRESOLVABLE

if TYPE_CHECKING:
    from vcsched.kube.objects import Taint

REASON = "node(s) had untolerated taint(s)"


@shared_by(tolerations_of)
def refuse(ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
    tolerations = tolerations_of(ask.form)

    def tainted(taints: tuple[Taint, ...] | None) -> bool:
        return untolerated(taints or (), tolerations) is not None

    verdict.fail(nodes.attribute(taints_of).where(tainted), REASON, UNRESOLVABLE)
