"""deviceshare: filters and scores nodes by their cards, chooses the cards, and annotates the pod with them at bind.

`resources.shared_gpus` tracks the cards and their use. That package gets this plugin's `sharing` settings when the
configuration is loaded.
"""

from typing import TYPE_CHECKING, override

from vcsched.framework.plugin import Fit, Plugin
from vcsched.framework.sharing import about_cards
from vcsched.metrics.cards import NodeCards
from vcsched.model.rules.sharing.limits import Limits, limits_of
from vcsched.model.rules.sharing.vgpu import VGPU
from vcsched.plugins.deviceshare.arguments import read_rules, read_settings
from vcsched.plugins.deviceshare.rules import CardLedger, CardRules
from vcsched.resources.shared_gpus.ledger import SharedDevices

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Pod
    from vcsched.model.node import Node
    from vcsched.model.task import Task


class DeviceShare(Plugin):
    name = "deviceshare"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self.sharing = read_settings(args)
        self._weight = args.int("deviceshare.ScheduleWeight", 0, about="Factor of the policy's node score; 0: none.")
        self._exclusive = read_rules(args)
        self._rules: CardRules | None = None

    @override
    def shape_key(self, pod: Pod) -> Limits | None:
        return limits_of(pod, self._exclusive)

    @override
    def open(self, ssn: Session) -> None:
        shared = self._shared = ssn.part(SharedDevices)
        self._nodes, self._now = ssn.nodes, ssn.now
        if self._rules is None or self._rules.chooser is not shared.chooser:
            self._rules = CardRules(shared, self._weight)
        rules = self._rules
        if shared.awaits_config and ssn.options.is_live:
            ssn.pre_predicate.add(self, _await_config)
        ssn.predicate.add(self, vector=rules.refuse, reads="room", applies=rules.applies)
        if self._weight > 0:
            ssn.node_order.add(self, vector=rules.score, reads="room", applies=rules.applies)
        ssn.ledgers.add(self, CardLedger(shared))
        ssn.binding.add(self, self.annotations)

    def annotations(self, task: Task) -> dict[str, str] | None:
        """Return the annotations that record a pod's cards, to add when it is bound; None if it has no cards."""
        return None if task.cards is None else self._shared.annotations(task, self._now)

    @override
    def close(self, ssn: Session) -> None:
        for name in self._shared.changed:
            node = ssn.nodes.get(name)
            with ssn.isolate(node):
                ssn.metrics.cards.show(name, None if node is None else self._vgpus(node))
        self._shared.changed.clear()

    def _vgpus(self, node: Node) -> NodeCards | None:
        """Return the vGPU cards of a node with the pods that are bound to them, for the metrics."""
        for pool in self._shared.pools.get(node.name, ()):
            if pool.board.kind.name == VGPU:
                pods = [(t.name, t.cards.shares.get(VGPU, ())) for t in node.tasks.values() if t.cards and t.node_name]
                return NodeCards(pool.ids, pool.board.cards, pods)
        return None

    @override
    def explain(self, task: Task) -> str:
        """Say how many cards match a pod's request, or which selector matches none."""
        return about_cards(self._shared, task, list(self._nodes.values())) if self._rules is not None else ""


def _await_config(task: Task) -> Fit | None:
    """Refuse every pod that requests an extended resource. This applies while the device ConfigMap is being read.

    Until then it is not known which resources are shared.
    """
    return None if task.form.limits is None else Fit.error("the device configuration of deviceshare is being read")
