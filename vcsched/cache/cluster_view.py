"""The read-only interface `ssn.cluster`, through which plugins read the cluster state.

`ssn.cluster` is the `ClusterState` object itself, under a type that lacks the methods which change it. Nothing is
copied, and mypy rejects writes.
"""

from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING, Protocol

from vcsched.cache.sums.tables import Cluster

if TYPE_CHECKING:
    from vcsched.cache.affinity.partitions import Topology
    from vcsched.cache.affinity.terms import Relations
    from vcsched.columns.change_log import ChangeLog
    from vcsched.columns.rowlog import RowLog
    from vcsched.kube.objects import PodDisruptionBudget, PriorityClass, ResourceQuota
    from vcsched.model.amounts.charge import DividedCharge
    from vcsched.model.form import Form
    from vcsched.model.health import Exposure
    from vcsched.model.job import Job
    from vcsched.model.lengths import Lengths
    from vcsched.model.load import NodeLoad
    from vcsched.model.node import Node
    from vcsched.model.object_faults import ObjectFaults
    from vcsched.model.queue import Queue
    from vcsched.model.rules.pod_affinity import PodAffinityRule
    from vcsched.model.task import Nomination, Task


class PodCounts(Protocol):
    """The read-only view of the per-node pod counts for inter-pod affinity and topology spread."""

    @property
    def topology(self) -> Topology:
        """The topology domains, such as zones or hosts, into which each node label divides the nodes."""

    def relations(self, match: frozenset[int]) -> Relations:
        """Return the pod counters that decide about a pod's inter-pod affinity and topology spread.

        `match` is the pod's `Shape.match`.
        """

    def rule_of(self, form: Form) -> PodAffinityRule:
        """Return the pod affinity and anti-affinity terms of a form."""

    def use_default_spread(self) -> None:
        """Start counting pods for the default topology spread, which applies to pods without spread constraints."""


class PassedOverJobs(Protocol):
    """The admitted jobs that cannot start now. Their queues no longer reserve their minimum resources for them."""

    @property
    def jobs(self) -> Mapping[str, Job]: ...
    def asked_from(self, priority: int) -> Mapping[str, float]:
        """Return the sum of the minimum resources of the jobs in this set that have at least this priority."""


class HealthView(Protocol):
    """Faults and planned maintenance of nodes."""

    @property
    def marked(self) -> Mapping[str, Node]:
        """The nodes that have a fault or a planned maintenance, by name."""

    @property
    def starts(self) -> Collection[float]:
        """The unix times at which a maintenance starts."""

    @property
    def is_active(self) -> bool:
        """Whether faults or maintenance currently keep any pod off a node, or make it prefer other nodes."""

    def exposure(self, task: Task) -> Exposure:
        """Return the nodes on which a pod's owner has had failures, and the maintenance that would interrupt the pod.

        The result is part of the pod's shape.
        """

    def runs_into(self, task: Task) -> float:
        """Return the unix time at which a maintenance would interrupt a pod that starts now.

        If several maintenances would, return the start of the latest. If none would, return -inf.
        """

    def version(self) -> object:
        """Return a value that changes whenever `runs_into` may give another result for an unchanged pod."""

    def needed_s(self, task: Task) -> float:
        """Return how long a pod's node must stay up: its run time or, if that is unknown, the maintenance lead time."""


class ClusterView(Cluster, Protocol):
    """The read-only view of the cluster state that plugins get as `ssn.cluster`."""

    @property
    def counters(self) -> PodCounts: ...
    @property
    def object_faults(self) -> ObjectFaults: ...
    @property
    def health(self) -> HealthView: ...
    def part[T](self, kind: type[T]) -> T:
        """Return the instance of a class from `vcsched.resources` or `vcsched.policies`, such as `Storage`."""

    @property
    def divided_charges(self) -> Mapping[object, DividedCharge]:
        """The charges for resources that several jobs share, such as a common ResourceClaim."""

    @property
    def is_loading(self) -> bool:
        """Whether some kind of held resource is still loading after a start or reload, so that its pods must wait."""

    @property
    def quotas(self) -> Mapping[str, Mapping[str, ResourceQuota]]:
        """The ResourceQuotas, by namespace and name."""

    @property
    def budgets(self) -> Mapping[str, PodDisruptionBudget]: ...
    @property
    def priority_classes(self) -> Mapping[str, PriorityClass]: ...
    @property
    def loads(self) -> Mapping[str, NodeLoad]:
        """The load of each node as the metrics source last reported it, by node name."""

    @property
    def lengths(self) -> Lengths:
        """The estimates of how long pods run."""

    @property
    def waiting_admission(self) -> Mapping[str, Job]: ...
    @property
    def placeable(self) -> Mapping[str, Job]:
        """The jobs with pending pods that request resources and are not gated, by key."""

    @property
    def untried(self) -> Mapping[Job, None]:
        """The jobs that are not blocked, and so are tried in the next session.

        All jobs with nominated pods are included.
        """

    @property
    def changes(self) -> int:
        """A counter that grows with every incoming event and every committed decision."""

    @property
    def global_version(self) -> int:
        """A counter that grows when any cached result may be outdated.

        The cause can be a changed queue, the passing of time, or renumbered node rows.
        """

    @property
    def passed_over(self) -> PassedOverJobs: ...
    @property
    def departed(self) -> Mapping[str, Job]:
        """The jobs that left their queue since the last session, because they were deleted or moved, by key."""

    @property
    def touched_queues(self) -> Mapping[str, Queue]:
        """The queues whose jobs have changed since the last session, by name."""

    @property
    def foreign_nominations(self) -> Mapping[str, Nomination]:
        """The pending pods of other schedulers that are nominated to a node, by uid."""

    @property
    def job_log(self) -> ChangeLog[Job]:
        """The log of the jobs that have changed. Read it with a `Cursor`."""

    @property
    def queue_log(self) -> ChangeLog[Queue]:
        """The log of the queues whose jobs or sums have changed. Read it with a `Cursor`."""

    @property
    def node_log(self) -> RowLog:
        """The log of the rows whose Node object changed. Its position serves as a version of all Node objects."""

    @property
    def room_log(self) -> RowLog:
        """The log of the rows of nodes whose free resources or pods changed."""

    @property
    def freed_log(self) -> RowLog:
        """The log of the rows of nodes on which resources were freed."""

    @property
    def tasks(self) -> Mapping[str, Task]:
        """All pods, by uid."""

    @property
    def epoch(self) -> int:
        """A counter that grows whenever the node rows are renumbered."""
