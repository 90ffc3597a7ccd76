"""The rows of the matrix. A row pairs a need with a constraint, and builds the nodes, queues and jobs for them."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from tests.matrix import constraints, needs
from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.constraints import RACK, Constraint, rack_of
from tests.matrix.needs import Need
from vcsched.kube import keys
from vcsched.simulator.fragments import Obj
from vcsched.simulator.world import Gang

NODES = ("A0", "A1", "B0", "B1")


@dataclass(frozen=True, slots=True)
class Row:
    """Builds objects in any cluster that has its `plugins` and that it has prepared, so rows can share a cluster."""

    need: Need
    constraint: Constraint = field(default_factory=Constraint)

    @property
    def name(self) -> str:
        """`constraint+need`, without the constraint if there is none, and without the need if that is plain GPUs."""
        if not self.constraint.name:
            return self.need.name
        if isinstance(self.need, needs.Gpus):
            return self.constraint.name
        return f"{self.constraint.name}+{self.need.name}"

    @property
    def plugins(self) -> tuple[Obj, ...]:
        return self.constraint.plugins + self.need.plugins

    def cluster(self, *, nodes: Iterable[str] = NODES, evicts: str = "", shares: str = "proportion") -> Cluster:
        """Return an idle cluster for this row alone. `evicts` and `shares` are as for `configuration`."""
        cluster = Cluster(configuration(evicts=evicts, shares=shares, plugins=self.plugins))
        self.prepare(cluster)
        self.add_nodes(cluster, *nodes)
        return cluster

    def prepare(self, cluster: Cluster) -> None:
        """Add what the row needs once in a cluster. Call it before the first step."""
        self.need.prepare(cluster)
        self.constraint.prepare(cluster)

    def add_nodes(self, cluster: Cluster, *names: str, labels: Mapping[str, str] | None = None) -> None:
        """Add nodes with two units each. The first letter of a name is the rack."""
        for name in names:
            all_labels = {RACK: rack_of(name), keys.NODE_GROUP: rack_of(name), **(labels or {})}
            node = cluster.node(name, labels=all_labels, **{"cpu": 64, "memory": "256Gi", **self.need.node_options()})
            self.need.equip(cluster, node)
            self.constraint.equip(cluster, name)

    def add_queue(self, cluster: Cluster, name: str, **options: Any) -> None:
        self.constraint.restrict_queue(cluster.queue(name, **options))

    def add_small_job(self, cluster: Cluster, name: str, **options: Any) -> Gang:
        """Add a job that takes one unit on any node."""
        return self.need.gang(cluster, name, members=1, units=1, **options)

    def add_big_gang(self, cluster: Cluster, name: str = "big", *, nodes: int = 2, **options: Any) -> Gang:
        """Add a gang that has the row's constraint and needs so many whole nodes."""
        gang = self.need.gang(cluster, name, members=nodes, units=2, **self.constraint.pod_options(), **options)
        self.constraint.restrict_gang(gang)
        return gang

    def is_valid_placement(self, placed: Sequence[str], *, nodes: int = 2) -> bool:
        """Whether `placed`, the node of each running pod, is a complete big gang that keeps its constraint."""
        is_complete = len(placed) == nodes * self.need.pods_per_member and len(set(placed)) == nodes
        return is_complete and self.constraint.allows(placed)


ROWS = {
    row.name: row
    for row in (
        Row(needs.Gpus()),
        Row(needs.TemplateClaims()),
        Row(needs.SelectedDevices()),
        Row(needs.NamedClaims()),
        Row(needs.SharedClaims()),
        Row(needs.FirstAvailable()),
        Row(needs.AllDevices()),
        Row(needs.ExtendedResource()),
        Row(needs.ConsumableCapacity()),
        Row(needs.VgpuMemory()),
        Row(needs.VgpuWholeCard()),
        Row(needs.VgpuPercentage()),
        Row(needs.PinnedCpus()),
        Row(needs.HostPorts()),
        Row(needs.Gpus(), constraints.LocalVolumes()),
        Row(needs.Gpus(), constraints.OneRack()),
        Row(needs.Gpus(), constraints.OneHyperNode()),
        Row(needs.Gpus(), constraints.OneSubGroup()),
        Row(needs.Gpus(), constraints.NodeGroups()),
        Row(needs.TemplateClaims(), constraints.OneRack()),
        Row(needs.SelectedDevices(), constraints.OneRack()),
        Row(needs.AllDevices(), constraints.OneRack()),
        Row(needs.VgpuMemory(), constraints.OneRack()),
        Row(needs.PinnedCpus(), constraints.OneRack()),
        Row(needs.HostPorts(), constraints.OneRack()),
        Row(needs.TemplateClaims(), constraints.OneSubGroup()),
        Row(needs.VgpuMemory(), constraints.OneHyperNode()),
    )
}

QUOTA_ROWS = [name for name, row in ROWS.items() if row.need.quota(1) is not None]
"""The rows whose units a queue can count."""

RACK_ROWS = [name for name, row in ROWS.items() if isinstance(row.constraint, constraints.OneRack)]
"""The rows whose big gang must stay in one rack."""
