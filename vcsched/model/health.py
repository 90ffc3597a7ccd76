"""The health of a node that is in service, and how it affects a pod. `policies.node_health` derives both."""

from math import inf
from typing import Final, NamedTuple

from vcsched.model.maintenance import Window

SET_ASIDE: Final = "set aside"
IN_MAINTENANCE: Final = "in maintenance"

REJECTS_PODS: Final = "the kubelet rejects pods"
PODS_FAIL: Final = "pods keep failing there"


class Health(NamedTuple):
    """A node with a `fault` is tried last, or not at all if it `is_set_aside`. `maintenance` has not ended yet."""

    fault: str = ""
    is_set_aside: bool = False
    maintenance: Window | None = None
    is_in_maintenance: bool = False

    def marks(self) -> dict[str, str]:
        """Return the states that lists of nodes show, each with its cause or its times."""
        marks = {SET_ASIDE if self.is_set_aside else "tried last": self.fault} if self.fault else {}
        if self.maintenance is not None:
            marks[IN_MAINTENANCE if self.is_in_maintenance else "maintenance due"] = self.maintenance.words()
        return marks

    def is_due_by(self, at: float) -> bool:
        """Return whether a maintenance starts no later than a unix time."""
        return self.maintenance is not None and self.maintenance.start <= at


HEALTHY: Final = Health()


class Exposure(NamedTuple):
    """The part of a shape that the rules on health read: on which nodes the pod's predecessors failed, which of those
    keep rejecting them, and the start of the latest maintenance that is too near for it. It `may_outlast` later ones if
    its run time is unknown."""

    failed_on: frozenset[str] = frozenset()
    barred_from: frozenset[str] = frozenset()
    runs_into: float = -inf
    may_outlast: bool = False


UNEXPOSED: Final = Exposure()
