"""Keeps pods off nodes that share their NPUs, unless `deviceshare` chooses a card for the pod (spec 07 §10)."""

from typing import TYPE_CHECKING

from vcsched.framework.plugin import Ask, Form, Nodes, Plugin, Verdict, shared_by
from vcsched.kube.keys import ASCEND_PREFIX, HAMI_REGISTER_PREFIX
from vcsched.model.node import Node
from vcsched.model.rules.sharing.kinds import ASCEND_SWITCH
from vcsched.model.status import UNRESOLVABLE
from vcsched.resources.shared_gpus.ledger import SharedDevices
from vcsched.search.rules import no_part

if TYPE_CHECKING:
    from vcsched.framework.session import Session

REASON = f"node(s) share their NPUs, which needs the plugin deviceshare with deviceshare.{ASCEND_SWITCH}"


class SharedNpus:
    """The filter that keeps an NPU pod off the nodes that share their NPUs, unless `deviceshare` assigns it a card.

    The plugin reuses one instance in all sessions, because a new instance would lose the cached filter results.
    """

    def register(self, plugin: Plugin, ssn: Session) -> None:
        self._shared = ssn.part(SharedDevices)
        ssn.predicate.add(plugin, vector=refuse, reads="node", applies=self.applies)

    def applies(self, ask: Ask) -> bool:
        return bool(ask.form.compiled(_asks)) and self._shared.need(ask.form) is None


@shared_by(no_part)
def refuse(ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
    verdict.fail(nodes.attribute(_shares).where(bool), REASON, UNRESOLVABLE)


def _asks(form: Form) -> bool:
    return any(name.startswith(ASCEND_PREFIX) for name in form.request.by_name)


def _shares(node: Node) -> bool:
    return any(key.startswith(f"{HAMI_REGISTER_PREFIX}Ascend") for key in node.obj.metadata.annotations)
