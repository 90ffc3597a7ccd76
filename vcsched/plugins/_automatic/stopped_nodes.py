"""The filter that keeps pods off a node in the session in which an internal error has stopped that node."""

from typing import TYPE_CHECKING, override

from vcsched.framework.plugin import UNRESOLVABLE, Ask, Node, Nodes, Plugin, Verdict
from vcsched.model.node import name_of
from vcsched.plugins._automatic.health_rules import SET_ASIDE

if TYPE_CHECKING:
    from vcsched.framework.session import Session


class StoppedNodes(Plugin):
    """Filters out the nodes that an error has stopped since the last session, or while other plugins were opened.

    It must be opened last. From the next session on, `NodeHealth` has set those nodes aside.
    """

    name = "stopped-nodes"

    @override
    def open(self, ssn: Session) -> None:
        stopped = {each.name for each in ssn.cluster.object_faults.new if isinstance(each, Node)}

        def refuse(ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
            verdict.fail(nodes.attribute(name_of).where(stopped.__contains__), SET_ASIDE, UNRESOLVABLE)

        if stopped:
            ssn.predicate.add(self, vector=refuse, reads="node")
