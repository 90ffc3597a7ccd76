"""The HyperNodes of the cluster, and the trees of domains that jobs have asked for."""

from typing import TYPE_CHECKING, Final

from vcsched.cache.topology.hypernodes import Members, hypernode_tree
from vcsched.cache.topology.labels import label_tree

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.objects import HyperNode
    from vcsched.model.topology.tree import DomainTree

TreeKey = tuple[str, ...]
"""The label keys of a tree's levels, the widest first. The empty key names the tree of the HyperNodes."""

HYPERNODES: Final[TreeKey] = ()

_MOST_TREES: Final = 32


class Domains:
    """Stores the HyperNodes, and caches the trees of topology domains by `TreeKey`.

    A tree is built when it is first asked for, so a cluster without topology has none. All are dropped when a node is
    added, deleted or relabelled, or when a HyperNode's spec changes.
    """

    def __init__(self, cluster_state: ClusterState) -> None:
        self._state = cluster_state
        self.hypernodes: dict[str, Members] = {}
        self.version = 0
        self._is_proper = True
        self._trees: dict[TreeKey, DomainTree] = {}
        self._unmatched: dict[str, None] = {}  # nodes that changed since the selectors last saw them
        self._new: dict[str, None] = {}  # HyperNodes whose selectors have seen no node yet

    def upsert(self, obj: HyperNode) -> str:
        """Take in a new or changed HyperNode, and return what is wrong with it."""
        name = obj.metadata.name
        known = self.hypernodes.get(name)
        if known is None or known.obj.spec != obj.spec:
            known = self.hypernodes[name] = Members(obj)
            self._new[name] = None
            self._tree_changed()
        known.obj = obj
        return "; ".join(known.flaws)

    def delete(self, name: str, uid: str) -> None:
        """Drop a deleted HyperNode. A newer HyperNode with the same name but another uid is kept."""
        known = self.hypernodes.get(name)
        if known is not None and (not uid or known.obj.metadata.uid == uid):
            del self.hypernodes[name]
            self._new.pop(name, None)
            self._tree_changed()

    def node_changed(self, name: str) -> None:
        """Note that a node was added, deleted or relabelled."""
        if self.hypernodes:
            self._unmatched[name] = None
        self.invalidate()

    def invalidate(self) -> None:
        """Drop all trees."""
        self.version += 1
        self._trees.clear()

    def tree(self, key: TreeKey) -> DomainTree:
        """Return the tree of topology domains for the node label keys in `key`.

        For an empty `key`, return the HyperNodes' tree.
        """
        tree = self._trees.get(key)
        if tree is None:
            nodes, n = self._state.nodes_by_name, self._state.nodes.n
            if key:
                tree = label_tree(key, nodes.values(), n)
            else:
                self._match()
                tree, self._is_proper = hypernode_tree(self.hypernodes, nodes, n)
            if len(self._trees) == _MOST_TREES:
                del self._trees[next(iter(self._trees))]
            self._trees[key] = tree
        return tree

    def is_proper(self) -> bool:
        """Return whether the HyperNodes have no cycle and none has two parents."""
        self.tree(HYPERNODES)
        return self._is_proper

    def _tree_changed(self) -> None:
        self.invalidate()
        self._state.global_version += 1

    def _match(self) -> None:
        nodes = self._state.nodes_by_name
        for name, members in self.hypernodes.items():
            if members.selects:
                for changed in list(nodes if name in self._new else self._unmatched):
                    members.match(changed, nodes.get(changed))
        self._unmatched.clear()
        self._new.clear()
