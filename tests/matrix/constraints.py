"""Where the big gang may run: anywhere, in one rack, beside its volumes, or in the node groups of its queue.

The first letter of a node's name is its rack, A or B, and also its node group.
"""

from collections.abc import Sequence

from tests.matrix.cluster import Cluster
from vcsched.kube import keys
from vcsched.simulator.fragments import Obj, PodOptions
from vcsched.simulator.world import Gang

RACK = "example.com/rack"


def rack_of(node: str) -> str:
    return node[0]


class Constraint:
    """The base of all constraints, which allows every node."""

    name = ""
    plugins: tuple[Obj, ...] = ()
    """The entries that the configuration needs beyond the shipped ones."""

    def prepare(self, cluster: Cluster) -> None:
        """Add what a cluster needs once."""

    def equip(self, cluster: Cluster, node: str) -> None:
        """Add what belongs to a new node."""

    def restrict_queue(self, queue: Obj) -> None:
        """Edit a new queue."""

    def pod_options(self) -> PodOptions:
        """Return further options for the pods of a constrained gang."""
        return {}

    def restrict_gang(self, gang: Gang) -> None:
        """Edit a new gang so that it has the constraint."""

    def allows(self, nodes: Sequence[str]) -> bool:
        """Whether a constrained gang may run on these nodes."""
        return True


class LocalVolumes(Constraint):
    """Each pod needs a local volume, and only the nodes of rack B have any."""

    name = "local-volume"

    def prepare(self, cluster: Cluster) -> None:
        if cluster.find("StorageClass", "local") is None:  # another row in the same cluster may have added it
            cluster.storage_class("local", provisioner=keys.NO_PROVISIONER)

    def equip(self, cluster: Cluster, node: str) -> None:
        if rack_of(node) == "B":
            for index in range(2):
                cluster.volume(f"pv-{node.lower()}-{index}", storage_class="local", node=node)

    def pod_options(self) -> PodOptions:
        return {"claims": {"data": {"storage_class": "local"}}}

    def allows(self, nodes: Sequence[str]) -> bool:
        return all(rack_of(node) == "B" for node in nodes)


class OneRack(Constraint):
    """The gang requires one value of the rack label."""

    name = "rack"

    def restrict_gang(self, gang: Gang) -> None:
        gang.group["metadata"].setdefault("annotations", {})[keys.TOPOLOGY_REQUIRED] = RACK

    def allows(self, nodes: Sequence[str]) -> bool:
        return len({rack_of(node) for node in nodes}) == 1


class OneHyperNode(OneRack):
    """The gang requires one HyperNode of the lowest tier, which is a rack."""

    name = "hypernode"
    plugins = ({"name": "network-topology-aware"},)

    def prepare(self, cluster: Cluster) -> None:
        if cluster.find("HyperNode", "spine") is None:  # another row in the same cluster may have added them
            for rack in "AB":
                cluster.hypernode(rack.lower(), 1, match_labels={RACK: rack}, tier_name="rack")
            cluster.hypernode("spine", 2, children=["a", "b"])

    def restrict_gang(self, gang: Gang) -> None:
        gang.group["spec"] |= _in_lowest_tier()


class OneSubGroup(OneHyperNode):
    """All pods form one sub-group, which requires one HyperNode of the lowest tier."""

    name = "sub-group"

    def restrict_gang(self, gang: Gang) -> None:
        policy = {"name": "workers", "subGroupSize": len(gang.pods), "minSubGroups": 1, "matchLabelKeys": ["part"]}
        gang.group["spec"]["subGroupPolicy"] = [policy | _in_lowest_tier()]
        for pod in gang.pods:
            pod["metadata"]["labels"]["part"] = "0"


class NodeGroups(Constraint):
    """Queue `b` may use only the node group B. All other queues may use both groups."""

    name = "node-group"
    plugins = ({"name": "nodegroup"},)

    def prepare(self, cluster: Cluster) -> None:
        self.restrict_queue(cluster.get("Queue", "default"))

    def restrict_queue(self, queue: Obj) -> None:
        groups = ["B"] if queue["metadata"]["name"] == "b" else ["A", "B"]
        queue["spec"]["affinity"] = {"nodeGroupAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": groups}}


def _in_lowest_tier() -> Obj:
    return {"networkTopology": {"mode": "hard", "highestTierAllowed": 1}}
