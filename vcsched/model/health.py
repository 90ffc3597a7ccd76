"""A node's health, which covers faults and planned maintenance, and how failures and maintenance affect a pod.

`policies.node_health` computes both.
"""

from math import inf
from typing import Final, NamedTuple

from vcsched.model.maintenance import Window

SET_ASIDE: Final = "set aside"
IN_MAINTENANCE: Final = "in maintenance"

REJECTS_PODS: Final = "the kubelet rejects pods"
PODS_FAIL: Final = "pods keep failing there"


class Health(NamedTuple):
    """The health of a node.

    - `fault`: what is wrong with the node, or "". A node with a fault is tried last.
    - `is_set_aside`: the faulty node is not tried at all.
    - `maintenance`: the node's current or upcoming maintenance window.
    """

    fault: str = ""
    is_set_aside: bool = False
    maintenance: Window | None = None
    is_in_maintenance: bool = False

    def marks(self) -> dict[str, str]:
        """Return the states that a list of nodes shows for this node, such as "set aside" or "maintenance due".

        Each state maps to its explanation: the node's fault, or the times of the maintenance.
        """
        marks = {SET_ASIDE if self.is_set_aside else "tried last": self.fault} if self.fault else {}
        if self.maintenance is not None:
            marks[IN_MAINTENANCE if self.is_in_maintenance else "maintenance due"] = self.maintenance.words()
        return marks

    def is_due_by(self, at: float) -> bool:
        """Return whether a maintenance starts no later than a unix time."""
        return self.maintenance is not None and self.maintenance.start <= at


HEALTHY: Final = Health()


class Exposure(NamedTuple):
    """The facts about a pod that decide which nodes it avoids because of failures or maintenance. It is part of the
    shape.

    - `failed_on`: the nodes on which earlier pods of the same owner have failed.
    - `barred_from`: the nodes in `failed_on` that keep rejecting the owner's pods.
    - `runs_into`: a unix time. A maintenance that starts at this time or earlier would interrupt the pod.
    - `may_outlast`: the pod's run time is unknown, so a maintenance after `runs_into` may interrupt the pod too.
    """

    failed_on: frozenset[str] = frozenset()
    barred_from: frozenset[str] = frozenset()
    runs_into: float = -inf
    may_outlast: bool = False


UNEXPOSED: Final = Exposure()
