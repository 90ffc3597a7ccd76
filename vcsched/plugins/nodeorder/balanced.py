"""BalancedAllocation: prefers nodes whose resources are used evenly (spec 06 §3.4).

A node's balance goes from 0 to 100. As in Kubernetes 1.36, the score is 75 plus half of the amount by which the pod
changes that balance.
"""

from collections.abc import Collection
from typing import TYPE_CHECKING, Any

from vcsched.kube.keys import CPU, EPHEMERAL_STORAGE, MEMORY, NVIDIA_GPU, PODS

if TYPE_CHECKING:
    from vcsched.columns.maths import Maths
    from vcsched.framework.plugin import Ask, Nodes, Plugin
    from vcsched.framework.session import Session

MAX_SCORE = 100.0
_ALWAYS = (CPU, MEMORY, EPHEMERAL_STORAGE)


class Balanced:
    """The score that prefers nodes on which the pod evens out the use of `resources`, or else of cpu, memory and GPUs.

    As in Kubernetes, cpu, memory and ephemeral storage count for every pod, any other resource only for a pod that
    requests it, and the number of pods never.
    """

    def __init__(self, weight: int, resources: Collection[str] = ()) -> None:
        self.weight = weight
        self._resources = sorted(set(resources or (CPU, MEMORY, NVIDIA_GPU)) - {PODS})

    def register(self, plugin: Plugin, ssn: Session) -> None:
        ssn.batch_node_order.add(plugin, vector=self.score, reads="room", applies=self.applies)

    def applies(self, ask: Ask) -> bool:
        """Return whether the pod requests any of the balanced resources."""
        request = ask.request
        return any(request.get(name) for name in self._resources)

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by how much the pod improves the balance of its resources: 0 to 100, times the weight."""
        maths, request = nodes.maths, ask.request
        parts = [_filled(ask, nodes, name) for name in self._resources if name in _ALWAYS or request.get(name)]
        has = [has for _, _, has in parts]
        before = balance(maths, [before for before, _, _ in parts], has)
        after = balance(maths, [after for _, after, _ in parts], has)
        gain = MAX_SCORE / 2 + after - before
        return (MAX_SCORE / 2 + maths.trunc(gain / 2.0)) * self.weight


def balance(maths: Maths, filled: list[Any], has: list[Any]) -> Any:
    """Return how evenly a node is filled, from 0 to 100: 100 minus the standard deviation of its used percentages.

    `filled` has the used fraction of each resource, and `has` says whether the node has that resource at all. A
    resource that the node lacks does not count. The deviation of two fractions is half their difference. It is computed
    that way, because a square root would round differently from Kubernetes.
    """
    if len(filled) == 2:
        return _score(maths, maths.where(maths.both(has[0], has[1]), abs((filled[0] - filled[1]) / 2.0), 0.0))
    count: Any = 0.0
    total: Any = 0.0
    difference: Any = 0.0
    for fraction, is_there in zip(filled, has, strict=True):
        count, total = count + is_there, total + fraction
        difference = maths.where(is_there, fraction - difference, difference)
    divisor = maths.maximum(count, 1.0)
    mean = total / divisor
    squares: Any = 0.0
    for fraction, is_there in zip(filled, has, strict=True):
        off = fraction - mean
        squares = squares + off * off * is_there
    return _score(maths, maths.where(count == 2.0, abs(difference / 2.0), maths.sqrt(squares / divisor)))


def _filled(ask: Ask, nodes: Nodes, name: str) -> tuple[Any, Any, Any]:
    """Return (used fraction without the pod, used fraction with the pod, whether the node has the resource `name`).

    The fractions are at most 1.
    """
    maths, whole, used = nodes.maths, nodes.view_alloc[name], nodes.view_used[name]
    before = maths.minimum(maths.div(used, whole), 1.0)
    after = maths.minimum(maths.div(used + ask.request.get(name), whole), 1.0)
    return before, after, whole != 0


def _score(maths: Maths, deviation: Any) -> Any:
    return maths.trunc((1.0 - deviation) * MAX_SCORE)
