"""binpack: prefers nodes that are fuller, so that whole nodes stay free (spec 06 §4).

A node's allocatable amounts include oversubscription here. Resources that are being freed or are pipelined are ignored.
If the pod requests a resource that has a weight, a node without that resource scores lower.
"""

from typing import TYPE_CHECKING, Any, override

from vcsched.framework.plugin import Plugin
from vcsched.kube.keys import CPU, MEMORY
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.amounts.resources import in_order

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.plugin import Ask, Nodes
    from vcsched.framework.session import Session

MAX_SCORE = 100.0


class Binpack(Plugin):
    """Prefers the nodes that are fullest.

    `weights` maps each resource to its weight, in the order in which the scores are added up.
    """

    name = "binpack"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self.weight = args.int("binpack.weight", 1, about="Factor of the score; 0 turns it off.")
        others = args.str("binpack.resources", about="Resources to pack besides cpu and memory, with commas.")
        args.declare("binpack.resources.<name>", "integer", 1, "Weight of one of these resources.")
        listed = [name.strip() for name in others.split(",")]
        given = {name: _weight(args, f"binpack.resources.{name}") for name in listed if name}
        given |= {name: _weight(args, f"binpack.{name}") for name in (CPU, MEMORY)}
        self.weights = {name: given[name] for name in in_order(given)}

    @override
    def open(self, ssn: Session) -> None:
        if self.weight:
            ssn.node_order.add(self, vector=self.score, reads="room")

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by how full it would be with the pod: 0 to 100, times the weight.

        A node that the pod does not fit scores 0.
        """
        maths = nodes.maths
        used, alloc = nodes.used, nodes.alloc
        total: Any = 0.0
        fits: Any = True
        weights = 0
        for name, weight in self.weights.items():
            asked = ask.request.get(name)
            if asked < tolerance(name):
                continue
            weights += weight
            if not weight:
                continue
            whole = alloc[name]
            filled = used[name] + asked
            has = whole != 0
            total = total + maths.where(has, maths.div(filled * weight, whole), 0.0)
            fits = maths.both(fits, maths.no(maths.both(has, filled > whole)))
        if not weights:
            return 0.0
        return maths.where(fits, total / weights * MAX_SCORE * self.weight, 0.0)


def _weight(args: Arguments, key: str) -> int:
    """Read the weight of one resource from the arguments. A negative weight counts as 1."""
    weight = args.int(key, 1, about=f"Weight of {key.removeprefix('binpack.').removeprefix('resources.')}.")
    return weight if weight >= 0 else 1
