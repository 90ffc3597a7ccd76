"""What plugins may read of the cluster beyond jobs, queues, nodes and their sums: `ssn.cluster`.

It is the cluster state itself, typed without what changes it: reading costs nothing, and mypy refuses the rest.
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
    """How many pods that affinity and topology spread ask about are where."""

    @property
    def topology(self) -> Topology:
        """The domains of nodes, by label."""

    def relations(self, match: frozenset[int]) -> Relations:
        """How pods of a shape stand to others; `match` is the shape's."""

    def rule_of(self, form: Form) -> PodAffinityRule:
        """The affinity terms of a form."""

    def use_default_spread(self) -> None:
        """Pods without spread constraints are to be counted, too."""


class PassedOverJobs(Protocol):
    """Admitted jobs that cannot start as things are."""

    @property
    def jobs(self) -> Mapping[str, Job]: ...
    def asked_from(self, priority: int) -> Mapping[str, float]:
        """The minima of those of at least this priority."""


class HealthView(Protocol):
    """Faults and planned maintenance of nodes."""

    @property
    def marked(self) -> Mapping[str, Node]:
        """The nodes that have either, by name."""

    @property
    def starts(self) -> Collection[float]:
        """The unix times at which a maintenance starts."""

    @property
    def is_active(self) -> bool:
        """Whether any pod is kept from any node, or avoids one."""

    def exposure(self, task: Task) -> Exposure:
        """Return which faults and maintenance affect a pod. The result is part of the pod's shape."""

    def runs_into(self, task: Task) -> float:
        """Return `Exposure.runs_into` of a pod that starts now."""

    def version(self) -> object:
        """Return a value that changes when `runs_into` may differ for a pod that has not changed."""

    def needed_s(self, task: Task) -> float:
        """How long a pod's node must stay up; the lead time of a maintenance if its run time is unknown."""


class ClusterView(Cluster, Protocol):
    """See the module's text."""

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
        """What several jobs pay together."""

    @property
    def is_loading(self) -> bool:
        """Whether the pods of some kind of held resource cannot be placed yet, after a start or reload."""

    @property
    def quotas(self) -> Mapping[str, Mapping[str, ResourceQuota]]:
        """By namespace and name."""

    @property
    def budgets(self) -> Mapping[str, PodDisruptionBudget]: ...
    @property
    def priority_classes(self) -> Mapping[str, PriorityClass]: ...
    @property
    def loads(self) -> Mapping[str, NodeLoad]:
        """By node name, as the source of metrics last reported."""

    @property
    def lengths(self) -> Lengths:
        """How long pods run."""

    @property
    def waiting_admission(self) -> Mapping[str, Job]: ...
    @property
    def placeable(self) -> Mapping[str, Job]:
        """Jobs with pending pods that ask for something and are not held."""

    @property
    def untried(self) -> Mapping[Job, None]:
        """Jobs that are not blocked. All that have nominated pods are among them."""

    @property
    def changes(self) -> int:
        """Grows with everything that comes in from outside and everything committed."""

    @property
    def global_version(self) -> int:
        """Grows with what may change any answer: queues, the clock, the numbers of rows."""

    @property
    def passed_over(self) -> PassedOverJobs: ...
    @property
    def departed(self) -> Mapping[str, Job]:
        """Jobs that left their queue since the last session, for good or for another one."""

    @property
    def touched_queues(self) -> Mapping[str, Queue]:
        """Queues about whose jobs something changed since the last session."""

    @property
    def foreign_nominations(self) -> Mapping[str, Nomination]:
        """The pending pods of other schedulers that are nominated to a node, by uid."""

    @property
    def job_log(self) -> ChangeLog[Job]:
        """The jobs that changed. Follow it with a `Cursor`."""

    @property
    def queue_log(self) -> ChangeLog[Queue]:
        """The queues whose jobs or sums changed. Follow it with a `Cursor`."""

    @property
    def node_log(self) -> RowLog:
        """Rows of nodes whose object changed; its position is a version of all of them."""

    @property
    def room_log(self) -> RowLog:
        """The same of those whose room or pods changed."""

    @property
    def freed_log(self) -> RowLog:
        """The same of those in which resources were freed."""

    @property
    def tasks(self) -> Mapping[str, Task]:
        """All pods, by uid."""

    @property
    def epoch(self) -> int:
        """Another one when rows of nodes have new numbers."""
