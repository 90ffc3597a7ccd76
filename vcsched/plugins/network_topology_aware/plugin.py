"""The network-topology-aware plugin class, which reads the arguments and registers the domain lists and scores."""

from typing import TYPE_CHECKING, override

from vcsched.framework.plugin import Plugin
from vcsched.kube.keys import CPU, MEMORY
from vcsched.kube.objects import HyperNode
from vcsched.plugins.network_topology_aware.gradients import Gradients
from vcsched.plugins.network_topology_aware.scores import DomainScores

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session

_BINPACK = "hypernode.binpack"


class NetworkTopologyAware(Plugin):
    """Enforces `networkTopology`, using the HyperNodes or the configured node labels as the tree of domains."""

    name = "network-topology-aware"
    kinds = (HyperNode,)

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self.levels = args.names("levels", about="Node labels that describe the network, the widest first.")
        weight = args.int("weight", 1, least=0, about="Factor of the scores.")
        weights = {
            name: args.int(f"{_BINPACK}.{name}", 1, least=0, about=f"Weight of {name} in how full a domain is.")
            for name in (CPU, MEMORY)
        }
        others = args.names(f"{_BINPACK}.resources", about="Resources that count besides cpu and memory.")
        args.declare(f"{_BINPACK}.resources.<name>", "integer", 1, "Weight of one of these resources.")
        for name in others:
            weights.setdefault(name, args.int(f"{_BINPACK}.resources.{name}", 1, least=0, about=f"Weight of {name}."))
        self._packs = args.bool(
            f"{_BINPACK}.normal-pod.enable", True, about="Whether pods without a topology prefer full domains."
        )
        fading = args.float(
            f"{_BINPACK}.normal-pod.fading", 0.8, least=0, about="For such pods, the weight of each next tier."
        )
        self._most_for_eviction = args.int(
            "hypernode.gradient.evict.max-hypernodes",
            8,
            least=1,
            about="The most domains that the gang actions try under `gangVictimScope: all`.",
        )
        self._scores = DomainScores(100.0 * weight, weights, fading if self._packs else None)

    @override
    def open(self, ssn: Session) -> None:
        topology = ssn.topology
        topology.levels = self.levels
        self._scores.begin(ssn)
        gradients = Gradients(ssn, self._most_for_eviction)
        ssn.gradient_for_job.add(self, gradients.of_job)
        ssn.gradient_for_sub_job.add(self, gradients.of_sub_job)
        ssn.hyper_node_order.add(self, self._scores.of_domains)
        if ssn.compat.volcano_topology:
            ssn.batch_node_order.add(self, vector=self._scores.as_volcano, reads="candidates")
        elif self._packs and topology.has_domains and not topology.tree.is_flat:
            ssn.batch_node_order.add(self, vector=self._scores.of_nodes, reads="node", version=self._scores.version)
        for job in ssn.touched.values():
            if job.topology is not None or job.policies:
                with ssn.isolate(job):
                    topology.locate(job)
