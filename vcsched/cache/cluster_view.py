"""What plugins may read of the cluster beyond jobs, queues, nodes and their sums: `ssn.cluster`.

It is the cluster state itself, typed without what changes it: reading costs nothing, and mypy refuses the rest.
"""

from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING, Protocol

from vcsched.cache.sums.tables import Cluster

if TYPE_CHECKING:
    from vcsched.cache.affinity.partitions import Topology
    from vcsched.cache.affinity.terms import Relations
    from vcsched.cache.devices.devices import Devices
    from vcsched.cache.sharing.ledger import SharedDevices
    from vcsched.cache.volumes.storage import Storage
    from vcsched.columns.change_log import ChangeLog
    from vcsched.columns.rowlog import RowLog
    from vcsched.kube.objects import PodDisruptionBudget, PriorityClass, ResourceQuota
    from vcsched.model.amounts.charge import DividedCharge
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.lengths import Lengths
    from vcsched.model.load import NodeLoad
    from vcsched.model.node import Node
    from vcsched.model.object_faults import ObjectFaults
    from vcsched.model.queue import Queue
    from vcsched.model.rules.numa import Cpus, Given
    from vcsched.model.rules.pinned_cpus import Wanted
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


class PinnedCpus(Protocol):
    """The CPUs of nodes whose kubelets pin them."""

    def known(self, number: float) -> Cpus | None:
        """What a number of `nodes.numa` says; None: nothing is known about the node."""

    def given(self, number: float, wanted: Wanted) -> Given:
        """The CPUs that a pod would get on nodes with this number."""

    def could_give(self, number: float, wanted: Wanted) -> bool:
        """Whether evictions could free CPUs for a pod on nodes with this number."""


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

    def needed_s(self, task: Task) -> float:
        """How long a pod's node must stay up; the lead time of a maintenance if its run time is unknown."""


class ClusterView(Cluster, Protocol):
    """See the module's text."""

    @property
    def counters(self) -> PodCounts: ...
    @property
    def object_faults(self) -> ObjectFaults: ...
    @property
    def numa(self) -> PinnedCpus: ...
    @property
    def health(self) -> HealthView: ...
    @property
    def storage(self) -> Storage:
        """Claims and volumes."""

    @property
    def devices(self) -> Devices:
        """Device classes, resource slices and resource claims."""

    @property
    def shared(self) -> SharedDevices:
        """The cards of shared devices, and their use."""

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
