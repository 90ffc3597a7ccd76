"""Pod number: a node takes no more pods than its allocatable `pods` (spec 06 §2.3 rule 3b).

Every pod on the node that has not ended counts. Pods that this session has placed on the node count too. Pods that this
session has evicted do not count.
"""

from typing import Any

from vcsched.framework.plugin import Ask, Nodes
from vcsched.model.status import UNSCHEDULABLE

REASON = "node(s) pod number exceeded"


def refuse(ask: Ask, nodes: Nodes, verdict: Any) -> None:
    verdict.fail(nodes.alloc["pods"] <= nodes.view_pods, REASON, UNSCHEDULABLE)
