"""The HyperNodes in a dump: four of Volcano's six documents, and lines for the log (spec 02 §19)."""

from typing import TYPE_CHECKING, Any

from vcsched.cache.topology.domains import HYPERNODES
from vcsched.reporting.dump.values import wire

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState


def hypernode_documents(cluster_state: ClusterState) -> list[dict[str, Any]]:
    """Return four of the dump's documents: HyperNode names by tier, tiers by name, nodes by HyperNode, and HyperNodes.

    As in Volcano, a set is an object with empty values.
    """
    known = cluster_state.domains.hypernodes
    if not known:
        return [{}, {}, {}, {}]
    tree = cluster_state.domains.tree(HYPERNODES)
    by_tier: dict[str, Any] = {}
    nodes: dict[str, Any] = {}
    infos: dict[str, Any] = {}
    for name in sorted(known):
        obj, domain = known[name].obj, tree.by_name.get(name)
        by_tier.setdefault(str(obj.spec.tier), {})[name] = {}
        members = [cluster_state.node_at[row] for row in domain.rows.tolist()] if domain is not None else []
        nodes[name] = {member: {} for member in sorted(node.name for node in members if node is not None)}
        parent = domain.parent if domain is not None else None
        infos[name] = {
            "Name": name,
            "HyperNode": {"metadata": {"name": name, "uid": obj.metadata.uid}, "spec": wire(obj.spec)},
            "Parent": parent.name if parent is not None and parent is not tree.root else "",
            "Children": {child.name: {} for child in domain.children} if domain is not None else {},
        }
    return [dict(sorted(by_tier.items())), dict(sorted(tree.tier_names.items())), nodes, infos]


def hypernode_lines(cluster_state: ClusterState) -> list[str]:
    """Return a line for each HyperNode, parents first, and then for each flaw of the tree."""
    if not cluster_state.domains.hypernodes:
        return []
    tree = cluster_state.domains.tree(HYPERNODES)
    lines = [
        f"HyperNode {domain.name}: tier {domain.tier}, {len(domain.rows)} nodes, parent {domain.parent.name}"
        for domain in tree.domains
        if domain.parent is not None
    ]
    return lines + tree.flaws
