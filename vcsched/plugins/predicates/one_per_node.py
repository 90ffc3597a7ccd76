"""Recognizes the pods of which a node can run only one, such as pods with a host port.

A gang of such pods needs one node for each pod, which can be checked without a dry run.
"""

from typing import TYPE_CHECKING

from vcsched.kube.keys import HOSTNAME
from vcsched.plugins.predicates import ports

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.task import Task


class OnePerNode:
    """Tells whether a node can run only one copy of a pod, for one session.

    `by_ports` and `by_affinity` say whether the host port and pod affinity filters are enabled.
    """

    def __init__(self, ssn: Session, *, by_ports: bool, by_affinity: bool) -> None:
        self._ssn, self._by_ports, self._by_affinity = ssn, by_ports, by_affinity
        self._all_have_hostnames: bool | None = None

    def holds(self, task: Task) -> bool:
        """Return whether two copies of a pod cannot share a node.

        That is so if the pod has a host port, or a required anti-affinity by host name that selects the pod itself.
        """
        ssn, labels = self._ssn, task.pod.metadata.labels
        if self._by_ports and ports.applies(ssn.search.ask(task)):
            return True
        if not self._by_affinity or task.form.spec.affinity is None:
            return False
        terms = ssn.cluster.counters.rule_of(task.form).anti_affinity
        if not any(term.topology_key == HOSTNAME and term.selector.selects(task.namespace, labels) for term in terms):
            return False
        if self._all_have_hostnames is None:
            self._all_have_hostnames = all(HOSTNAME in node.labels for node in ssn.nodes.values())
        return self._all_have_hostnames
