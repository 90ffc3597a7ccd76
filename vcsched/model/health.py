"""The health of a node that is in service, and how it affects a pod. `policies.node_health` derives both."""

from math import inf
from typing import Final, NamedTuple

from vcsched.model.maintenance import Window

SET_ASIDE: Final = "set aside"
IN_MAINTENANCE: Final = "in maintenance"

REJECTS_PODS: Final = "the kubelet rejects pods"
PODS_FAIL: Final = "pods keep failing there"


class Health(NamedTuple):
    """The health of a node. A node with a `fault` is tried last, or not at all if `is_set_aside` is true. `maintenance`
    is its current or upcoming maintenance window.
    """

    fault: str = ""
    is_set_aside: bool = False
    maintenance: Window | None = None
    is_in_maintenance: bool = False

    def marks(self) -> dict[str, str]:
        """Return the health states to show in a list of nodes, each with its cause or its times."""
        marks = {SET_ASIDE if self.is_set_aside else "tried last": self.fault} if self.fault else {}
        if self.maintenance is not None:
            marks[IN_MAINTENANCE if self.is_in_maintenance else "maintenance due"] = self.maintenance.words()
        return marks

    def is_due_by(self, at: float) -> bool:
        """Return whether a maintenance starts no later than a unix time."""
        return self.maintenance is not None and self.maintenance.start <= at


HEALTHY: Final = Health()


class Exposure(NamedTuple):
    """The part of a pod's shape that the rules on node health read.

    `failed_on` has the nodes on which the pod's predecessors failed, and `barred_from` the ones among them that keep
    rejecting such pods. `runs_into` is the start of the latest maintenance before which the pod cannot finish.
    `may_outlast` is true if the pod's run time is unknown, so that it may also run into later ones.
    """

    failed_on: frozenset[str] = frozenset()
    barred_from: frozenset[str] = frozenset()
    runs_into: float = -inf
    may_outlast: bool = False


UNEXPOSED: Final = Exposure()
