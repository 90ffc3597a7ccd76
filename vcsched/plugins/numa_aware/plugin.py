"""numa-aware: places pods with exclusive CPUs on nodes where the kubelet can align those CPUs (spec 07 §1).

A pod that names a topology policy (`volcano.sh/numa-topology-policy`) goes to nodes whose kubelet has the same policy.
A pod that names none must still satisfy the policy of its node, because the kubelet enforces that policy. A pod's CPUs
are chosen when the pod is placed (`resources.numa.nodes`), and are written to the pod when it is bound.
"""

from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.framework.plugin import ERROR, UNRESOLVABLE, UNSCHEDULABLE, Ask, Fit, Nodes, OneNode, Plugin
from vcsched.kube.objects import Numatopology
from vcsched.model.rules.numa import SINGLE, STATIC, Cpus
from vcsched.model.rules.pinned_cpus import Wanted, wanted_by
from vcsched.plugins.numa_aware.shortage import shortage
from vcsched.resources.numa.nodes import NumaNodes

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Pod
    from vcsched.model.task import Task

_FULL = "cpu allocatable map is empty"


class NumaAware(Plugin):
    name = "numa-aware"
    kinds = (Numatopology,)

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._weight = args.int(
            "weight", 1, about="Factor of the score, which prefers nodes where a pod spans fewer NUMA nodes."
        )

    @override
    def shape_key(self, pod: Pod) -> Wanted | None:
        return wanted_by(pod)

    @override
    def open(self, ssn: Session) -> None:
        self._cluster, self._numa = ssn.cluster, ssn.part(NumaNodes)
        ssn.predicate.add(self, vector=self.refuse, reads="room", applies=self.matters)
        ssn.batch_node_order.add(
            self, vector=self.touched, reads="room", applies=self.differs, normalise=self.fewer_are_better
        )

    # ------------------------------------------------------------------ which nodes

    def matters(self, ask: Ask) -> bool:
        """Return whether the NUMA filter applies to a pod, because it has pinned CPUs or names a policy."""
        return ask.form.pinned is not None

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Any) -> None:
        """Filter out the nodes whose kubelet has another topology policy, or no free CPUs that satisfy the policy."""
        asked = ask.form.pinned
        assert asked is not None
        if isinstance(nodes, OneNode):
            if fit := self._fit(nodes.numa, asked):
                verdict.fail(True, fit.reason, fit.code)
            return
        numbers = nodes.numa.tolist()
        fits = {number: self._fit(number, asked) for number in set(numbers)}
        for fit in set(fits.values()):
            if fit is not None:
                verdict.fail(np.array([fits[number] == fit for number in numbers]), fit.reason, fit.code)

    def _fit(self, number: float, asked: Wanted) -> Fit | None:
        """Return why a node refuses a pod's request for pinned CPUs, `asked`, or None.

        `number` identifies the node's NUMA layout and free CPUs. Nodes that are equal in these have the same number.
        """
        if obstacle := _obstacle(self._numa.known(number), asked.policy):
            return Fit(UNSCHEDULABLE if obstacle == _FULL and self._numa.could_give(number, asked) else ERROR, obstacle)
        refused = self._numa.given(number, asked).refused
        if not refused:
            return None
        code = UNSCHEDULABLE if self._numa.could_give(number, asked) else UNRESOLVABLE
        return Fit(code, f"container {refused} cannot be assigned by numa")

    # ------------------------------------------------------------------ which is best

    def differs(self, ask: Ask) -> bool:
        """Return whether the NUMA score applies to a pod.

        It does if the pod names a topology policy under which its CPUs may span different numbers of NUMA nodes.
        """
        asked = ask.form.pinned
        if asked is None or not asked.policy:
            return False
        return asked.policy != SINGLE or len(asked.containers) + len(asked.inits) != 1

    def touched(self, ask: Ask, nodes: Nodes) -> Any:
        """Return, for each node, how many NUMA nodes the pod's CPUs would span."""
        numbers = nodes.numa
        if isinstance(nodes, OneNode):
            return self._touched(numbers, ask)
        found = {number: self._touched(number, ask) for number in set(numbers.tolist())}
        return np.array([found[number] for number in numbers.tolist()])

    def _touched(self, number: float, ask: Ask) -> float:
        asked, cpus = ask.form.pinned, self._numa.known(number)
        assert asked is not None
        return float(cpus.layout.touched(self._numa.given(number, asked).cpus)) if cpus is not None else 0.0

    def fewer_are_better(self, ask: Ask, raw: Any) -> Any:
        """Turn the numbers of NUMA nodes that a pod would span into scores. Fewer are better, and the worst gets 0."""
        most = raw.max()
        return self._weight * (100.0 - np.floor(100.0 * raw / most if most else raw))

    # ------------------------------------------------------------------ explanations

    @override
    def explain(self, task: Task) -> str:
        """Return a sentence that says how many aligned CPUs the best node lacks for a pod, or "".

        Only nodes that have enough free resources in total, but cannot align the pod's CPUs, are considered.
        """
        asked = task.form.pinned
        if asked is None:
            return ""
        numbers, room = self._cluster.nodes.cells.numa, self._cluster.nodes.cells.future
        found: dict[float, str] = {}  # the first node of each kind
        for node in self._cluster.node_at:
            if node is not None and all(room[column][node.row] >= amount for column, amount in task.request.items):
                found.setdefault(numbers[node.row], node.name)
        lacks = []
        for number, name in found.items():
            cpus, refused = self._numa.known(number), self._numa.given(number, asked).refused
            if cpus is not None and refused and not _obstacle(cpus, asked.policy):
                lacks.append((shortage(cpus, asked, refused), name))
        if not lacks:
            return ""
        least, name = min(lacks, key=lambda each: each[0].needed - each[0].most)
        return least.told(name)


def _obstacle(cpus: Cpus | None, policy: str) -> str:
    """Return why a node refuses all pods with this topology policy, however many CPUs they request, or ""."""
    if not policy:
        return ""
    if cpus is None:
        return "numa info is empty"
    if cpus.cpu_manager != STATIC:
        return "cpu manager policy isn't static"
    if cpus.policy != policy:
        return f"task topology policy[{policy}] is different with node[{cpus.policy}]"
    if cpus.free is None:
        return "no topo information"
    return "" if cpus.free else _FULL
