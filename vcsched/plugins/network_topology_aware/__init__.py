"""network-topology-aware: enforces `networkTopology`, and packs pods into few domains (spec 07 §5)."""

from vcsched.plugins.network_topology_aware.plugin import NetworkTopologyAware

__all__ = ["NetworkTopologyAware"]
