"""Lists the domains to try for a job or sub-job, grouped by tier. Volcano calls these groups gradients (spec 07 §5.5).

They are used only under the switches `volcanoTopology` and `gangVictimScope: all`. By default, the gang placer chooses
its domains itself.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING

import numpy as np

from vcsched.model.amounts.algebra import tolerance
from vcsched.model.status import PENDING
from vcsched.queues.demand import total_by_name

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray, FloatArray
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob
    from vcsched.model.topology.tree import Domain


class Gradients:
    """Lists the domains to try for a job or sub-job, in groups of one tier (Volcano's gradients), for one session."""

    def __init__(self, ssn: Session, most_for_eviction: int) -> None:
        self._ssn, self._most_for_eviction = ssn, most_for_eviction
        table = ssn.node_table
        self._free = [table.idle, table.future]
        if ssn.compat.volcano_topology:  # Volcano compares with the amounts at the start of the session
            self._free = [amounts.copy() for amounts in self._free]

    def of_job(self, job: Job, start: str, purpose: str) -> list[list[str]]:
        """Return the names of the domains within the domain `start` that can hold the job's `minResources`, by tier.

        If `purpose` is "evict", a domain is judged by its total size. Otherwise it is judged by its free resources.
        """
        limit = self._ssn.topology.tier_limit(job, job.topology)
        return self._groups(limit, job.allocated_hypernode, job.min_resources or {}, start, purpose)

    def of_sub_job(self, sub: SubJob, start: str, purpose: str) -> list[list[str]]:
        """Return the names of the domains within the domain `start` that can hold the sub-job's pending pods, by tier.

        If `purpose` is "evict", a domain is judged by its total size. Otherwise it is judged by its free resources.
        """
        need = total_by_name([task.request.without_types() for task in sub.tasks.values() if task.status == PENDING])
        limit = self._ssn.topology.tier_limit(sub.job, sub.topology)
        return self._groups(limit, sub.allocated_hypernode, need, start, purpose)

    def _groups(
        self, limit: int | None, held: str, need: Mapping[str, float], start: str, purpose: str
    ) -> list[list[str]]:
        if limit is None:
            return [[start]]
        tree = self._ssn.topology.tree
        inside = self._search_root(tree.by_name[start], tree.by_name.get(held), limit)
        if inside is None:
            return []
        eligible = tree.tier_of <= limit
        if not held:
            columns = [self._ssn.node_table.alloc] if purpose == "evict" else self._free
            eligible &= np.any([self._has(amounts, need) for amounts in columns], axis=0)
        by_tier: dict[int, list[str]] = {}
        for domain in tree.domains[inside.index : inside.end]:
            if eligible[domain.index]:
                by_tier.setdefault(domain.tier, []).append(domain.name)
        groups = [by_tier[tier] for tier in sorted(by_tier)]
        return self._widest(groups) if purpose == "evict" else groups

    def _search_root(self, start: Domain, held: Domain | None, limit: int) -> Domain | None:
        """Return the domain within which a job's further pods must be placed, or None if no domain qualifies.

        `held` is the domain of the pods that are placed already; without any, the result is `start`. Otherwise the pods
        must stay in the widest domain that contains `held` and whose tier is at most `limit`. The result is the overlap
        of that domain with `start`.
        """
        if held is None:
            return start
        bound = None
        for domain in held.upwards():
            if domain.tier > limit:
                break
            bound = domain
        if bound is None or bound.contains(start):
            return start if bound is not None else None
        return bound if start.contains(bound) else None

    def _has(self, amounts: FloatArray, need: Mapping[str, float]) -> BoolArray:
        tree, index = self._ssn.topology.tree, self._ssn.space.index
        has: BoolArray = np.ones(len(tree.domains), dtype=np.bool_)
        for name, amount in need.items():
            has &= (tree.sums(amounts[index[name]]) if name in index else 0.0) > amount - tolerance(name)
        return has

    def _widest(self, groups: list[list[str]]) -> list[list[str]]:
        left, widest = self._most_for_eviction, []
        for group in reversed(groups):
            if left > 0:
                widest.append(group[-left:])
                left -= len(widest[-1])
        return widest
