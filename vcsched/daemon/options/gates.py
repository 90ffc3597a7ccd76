"""Feature gates: the scheduler's own, and those of Kubernetes (spec 02 §1.4).

As in Volcano, a Kubernetes gate has the default that it has in the connected API server's version. That way no filter
relies on objects that the server does not have. A gate that is set by a flag overrides its default.
"""

from collections.abc import Iterable, Mapping
from types import MappingProxyType

from vcsched.conf.findings import did_you_mean
from vcsched.daemon.options.kubernetes_gates import ON_FROM_MINOR

OWN: Mapping[str, bool] = MappingProxyType(
    {
        "WorkLoadSupport": True,  # watch ReplicationController, ReplicaSet, StatefulSet
        "PodDisruptionBudgetsSupport": True,  # watch PodDisruptionBudgets
        "PriorityClass": True,  # with --priority-class: watch PriorityClasses
        "ResourceTopology": True,  # watch Numatopologies
        "SchedulingGatesQueueAdmission": False,  # gate manager, capacity reservations
        "NamespaceQueue": False,  # watch NamespaceQueues
        "UnschedulableJobCache": False,  # the name only; jobs that cannot start are always skipped
        "CSIStorage": False,  # the name only; --csi-storage rules
        "VolcanoJobSupport": True,  # the controllers' gates, the names only
        "QueueCommandSync": True,
        "CronVolcanoJobSupport": True,
    }
)


READ = frozenset(
    {
        "NamespaceQueue",
        "NodeDeclaredFeatures",
        "DynamicResourceAllocation",
        "PodDisruptionBudgetsSupport",
        "PriorityClass",
        "ResourceTopology",
        "SchedulingGatesQueueAdmission",
        "StorageCapacityScoring",
        "TaintTolerationComparisonOperators",
        "WorkLoadSupport",
    }
)
"""The gates that affect vcsched. A test in `tests/docs` checks this set against the calls of `is_on`."""


def silent(gates: Iterable[tuple[str, bool]]) -> list[str]:
    """Return the known feature gates that were switched on but have no effect in vcsched."""
    return [name for name, value in gates if value and name not in READ and (name in OWN or name in ON_FROM_MINOR)]


def unknown(names: Iterable[str]) -> list[str]:
    """Return a warning for each unknown feature gate, which is either misspelt or newer than vcsched's table."""
    known = [*OWN, *ON_FROM_MINOR]
    return [
        f"feature gate {name} is not known here and has no effect{did_you_mean(name, known)}"
        for name in names
        if name not in known
    ]


class FeatureGates:
    """The gates in force. `AllAlpha` and `AllBeta` are accepted and change nothing here."""

    def __init__(self, explicit: Mapping[str, bool], server_minor: int) -> None:
        self._explicit = dict(explicit)
        self._minor = server_minor

    def is_on(self, name: str) -> bool:
        """Whether a gate is on; KeyError for an unknown name."""
        if name in self._explicit:
            return self._explicit[name]
        if name in OWN:
            return OWN[name]
        since = ON_FROM_MINOR[name]
        return since is not None and self._minor >= since


def server_minor(version: Mapping[str, str]) -> int:
    """The minor version in the answer of `/version`, as in `{"major": "1", "minor": "34+"}`."""
    digits = "".join(c for c in version.get("minor", "").split("+")[0] if c.isdigit())
    if not digits:
        raise ValueError(f"the API server's /version has no minor version: {dict(version)}")
    return int(digits)
