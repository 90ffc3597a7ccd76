"""nodeorder: the scores of kube-scheduler, each with its own weight (spec 06 §3).

As in Kubernetes, each score is a whole number from 0 to 100, times its weight. All but image locality are registered at
`batch_node_order`. The scores see a node as Kubernetes does, without oversubscription and pipelined pods. A weight of 0
removes a score, and a negative weight reverses it.
"""

from typing import TYPE_CHECKING, override

from vcsched.framework.plugin import Plugin
from vcsched.plugins.nodeorder.balanced import Balanced
from vcsched.plugins.nodeorder.images import ImageLocality
from vcsched.plugins.nodeorder.nodeaffinity import NodeAffinity
from vcsched.plugins.nodeorder.podaffinity import PodAffinity
from vcsched.plugins.nodeorder.podspread import PodSpread
from vcsched.plugins.nodeorder.resources import LeastAllocated, MostAllocated
from vcsched.plugins.nodeorder.taints import TaintToleration

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session

_SCORERS = (
    ("leastrequested", 1, LeastAllocated, "emptier nodes"),
    ("mostrequested", 0, MostAllocated, "fuller nodes"),
    ("balancedresource", 1, Balanced, "nodes whose resources are used evenly"),
    ("nodeaffinity", 2, NodeAffinity, "preferred node affinity"),
    ("tainttoleration", 3, TaintToleration, "nodes without PreferNoSchedule taints"),
    ("imagelocality", 1, ImageLocality, "nodes that have the pod's images"),
    ("podaffinity", 2, PodAffinity, "preferred pod affinity and anti-affinity"),
    ("podtopologyspread", 2, PodSpread, "soft topology spread constraints"),
)


class NodeOrder(Plugin):
    """Scores nodes as kube-scheduler does.

    The scorers last as long as the plugin, so that their cached scores stay valid.
    """

    name = "nodeorder"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        weights = [
            (scorer, args.int(f"{key}.weight", default, about=f"Weight of {what}; 0 turns it off."))
            for key, default, scorer, what in _SCORERS
        ]
        about = "The resources whose use is evened out. If empty: cpu, memory and nvidia.com/gpu."
        balanced = " ".join(args.names("balancedresource.resources", about=about)).split()
        self._scorers = [
            Balanced(weight, balanced) if scorer is Balanced else scorer(weight) for scorer, weight in weights if weight
        ]

    @override
    def open(self, ssn: Session) -> None:
        for scorer in self._scorers:
            scorer.register(self, ssn)
