"""Scores of domains and of their nodes: the fuller a domain, the better (spec 07 §5.3, §5.4)."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.framework.plugin import shared_by
from vcsched.model.status import PENDING

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.plugin import Ask, Form, Nodes
    from vcsched.framework.session import Session
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Request
    from vcsched.model.topology.tree import DomainTree

_MOST_TIERS = 1_000  # a wider range of tier numbers adds nothing to a score
_NODES_A_CHANGE = 8


def _request(form: Form) -> Request:
    return form.request


class DomainScores:
    """Scores topology domains, and their nodes, by how full the domains are.

    - `weights`: the weight of each resource.
    - `fading`: the weight of a tier relative to the tier below. None means that pods without a topology get no score.

    The allocatable amounts of the domains are cached until a node or the tree changes.
    """

    def __init__(self, factor: float, weights: dict[str, int], fading: float | None) -> None:
        self._factor, self._weights, self._fading = factor, weights, fading
        self._seen: tuple[DomainTree | None, int] = None, 0
        self._allocatable: dict[int, FloatArray] = {}

    def begin(self, ssn: Session) -> None:
        self._ssn = ssn

    def of_domains(self, sub: SubJob, names: list[str]) -> dict[str, float]:
        """Score the domains in `names` by how full each would be with the sub-job's pending pods.

        Under `volcanoTopology`, the sub-job's placed pods are added too, and so count twice, as in Volcano.
        """
        tree, counts_all = self._ssn.topology.tree, self._ssn.compat.volcano_topology
        asked = dict.fromkeys(self._weights, 0.0)
        for task in sub.tasks.values():
            for name in asked if counts_all or task.status == PENDING else ():
                asked[name] += task.request.get(name)
        indexes = np.array([tree.by_name[name].index for name in names])
        scores = self._with_bonus(self._fill(tree, asked)[indexes], sub, indexes)
        return dict(zip(names, (scores * self._factor).tolist(), strict=True))

    @shared_by(_request)
    def of_nodes(self, ask: Ask, nodes: Nodes) -> Any:
        """Score nodes by how full their domains are."""
        tree = self._ssn.topology.tree
        return self._packing(tree, ask.request.by_name)[tree.leaf[nodes.rows]] * self._factor

    def version(self, ask: Ask) -> object:
        """Return a value that changes when the scores of `of_nodes` must be recomputed.

        One pod hardly changes how full a large domain is. So the value changes only after many changes of nodes' free
        resources: one for every 8 nodes in the cluster.
        """
        ssn = self._ssn
        return ssn.topology.tree, ssn.cluster.room_log.position // max(1, ssn.node_table.n // _NODES_A_CHANGE)

    def as_volcano(self, ask: Ask, nodes: Nodes) -> Any:
        """Score nodes as Volcano does.

        If the pod's sub-job has a topology, nodes close to the sub-job's other pods score higher. Otherwise the scores
        are those of `of_nodes`.
        """
        tree, sub = self._ssn.topology.tree, ask.task.subjob
        if sub is None or sub.topology is None:
            return self.of_nodes(ask, nodes)
        return self._closeness(tree, sub, ask.task.hypernode, tree.leaf[nodes.rows]) * self._factor

    def _fill(self, tree: DomainTree, asked: Mapping[str, float]) -> FloatArray:
        """Return how full each domain would be with the amounts `asked`, as a weighted mean over resources from 0 to 1.

        A domain that the amounts do not fit gets 0.
        """
        table, index = self._ssn.node_table, self._ssn.space.index
        if self._seen != (tree, self._ssn.cluster.node_log.position):
            self._seen, self._allocatable = (tree, self._ssn.cluster.node_log.position), {}
        total, fits, weights = np.zeros(len(tree.domains)), np.ones(len(tree.domains), dtype=np.bool_), 0
        for name, weight in self._weights.items():
            if asked.get(name, 0.0) <= 0:
                continue
            column = index[name]
            if column not in self._allocatable:
                self._allocatable[column] = tree.sums(table.alloc[column])
            after, whole = tree.sums(table.view_used[column]) + asked[name], self._allocatable[column]
            fits &= after <= whole
            total += weight * after / np.maximum(whole, 1e-9)
            weights += weight
        return np.where(fits, total / weights, 0.0) if weights else np.zeros(len(total))

    def _packing(self, tree: DomainTree, asked: Mapping[str, float]) -> FloatArray:
        """Return, for each domain, the score of the nodes that are directly in the domain.

        The score is the weighted sum of how full the domain and its ancestors are. If a node is in no domain at some
        tier, that tier counts as full.
        """
        if self._fading is None:
            return np.zeros(len(tree.domains))
        low = max(tree.tiers[0], 0 if self._fading else 1)
        with np.errstate(over="ignore"):
            fading = np.minimum(
                self._fading ** (np.arange(low, min(tree.tiers[-1], low + _MOST_TIERS) + 1) - 1.0), 1e100
            )
        weights = np.append(fading / (fading.sum() or 1.0), 0.0)
        lacking = (1.0 - self._fill(tree, asked)) * weights[np.minimum(tree.tier_of - low, len(fading))]
        scores, above = weights.sum() - lacking, tree.parent_of
        is_below = np.arange(len(above)) > 0
        while is_below.any():
            scores -= np.where(is_below, lacking[above], 0.0)
            is_below, above = is_below & (above > 0), tree.parent_of[above]
        rounded: FloatArray = np.round(scores, 12)  # equal fills tie, whatever the order of the sums
        return rounded

    def _closeness(self, tree: DomainTree, sub: SubJob, held: str, leaves: IntArray) -> FloatArray:
        """Score nodes by their closeness to the domain `held`: the lower the tier of their common ancestor, the better.

        `leaves` has each node's domain. Only nodes in a domain of the tree's lowest tier get a score.
        """
        if held not in tree.by_name:
            return np.zeros(len(leaves))
        low, high = tree.tiers[0], tree.tiers[-1]
        by_domain = np.zeros(len(tree.domains))
        for domain in reversed(list(tree.by_name[held].upwards())):
            by_domain[domain.index : domain.end] = (high - domain.tier) / (high - low) if high > low else 1.0
        is_lowest = tree.tier_of[leaves] == low
        return self._with_bonus(np.where(is_lowest, by_domain[leaves], 0.0), sub, np.where(is_lowest, leaves, -1))

    def _with_bonus(self, scores: FloatArray, sub: SubJob, domains: IntArray) -> FloatArray:
        """Return `scores` with a bonus that breaks a tie between the best scores.

        `domains` has the domain index for each score, or -1 for no domain. The bonus is the fraction of the sub-job's
        pods that are in that domain.
        """
        best = scores == scores.max()
        rows = [task.node.row for task in sub.tasks.values() if task.node is not None]
        if self._ssn.compat.volcano_topology:  # Volcano also counts ended pods where they ran
            ran_on = [task.pod.spec.node_name for task in sub.tasks.values() if task.node is None]
            rows += [node.row for name in ran_on if (node := self._ssn.nodes.get(name)) is not None]
        if np.count_nonzero(best) < 2 or not rows:
            return scores
        tree = self._ssn.topology.tree
        inside = np.append(tree.sums(np.bincount(rows, minlength=len(tree.leaf))), 0.0)[domains]
        with_bonus: FloatArray = scores + np.where(best, inside / len(sub.tasks), 0.0)
        return with_bonus
